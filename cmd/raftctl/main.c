/* SPDX-License-Identifier: MIT
 *
 * main.c - the entry point of raftctl, the command-line client for raftd. It
 * shows a cluster's status, changes its membership, and reads and writes keys.
 */
#include "cmd/raftctl/ctl.h"
#include "net/standard_streams.h"

int main(int argc, char **argv)
{
    net_reserve_standard_streams();
    return ctl_main(argc, argv, stdout, stderr);
}
