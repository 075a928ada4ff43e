/* SPDX-License-Identifier: MIT
 *
 * main.c - the entry point of raftbench, which measures a cluster's throughput
 * and latency under load. */
#include "cmd/raftbench/bench.h"
#include "net/standard_streams.h"

int main(int argc, char **argv)
{
    net_reserve_standard_streams();
    return bench_main(argc, argv, stdout, stderr);
}
