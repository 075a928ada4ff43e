/* SPDX-License-Identifier: MIT
 *
 * main.c - the entry point of raftsim, the Raft simulator.
 */
#include "cmd/raftsim/program.h"
#include "net/standard_streams.h"

int main(int argc, char **argv)
{
    net_reserve_standard_streams();
    raftsim_catch_crashes();
    return raftsim_main(argc, argv, stdout, stderr);
}
