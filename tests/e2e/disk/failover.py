# SPDX-License-Identifier: MIT
"""failover.py - checks the cases of availability that availability.py's table leaves out: idle
clusters, graceful stops, and election timeouts that are long compared with a lock's TTL."""
import concurrent.futures
import os
import sys

from cluster import PATIENCE, Outcome, until
from faulty_cluster import FaultyCluster

# No overload starts an election at this timeout, and no failover ends within 2 seconds.
TIMEOUT_MS = 3000


def wait_for(what, condition):
    if not until(condition):
        raise Outcome("timed out waiting for " + what)


def expect_handover_to_g(cluster, make_leader_step_aside):
    """F would win the tie, but is low on space."""
    cluster.begin_faults({"F": "low"})
    wait_for("F's warning", lambda: "the disk is full" in cluster.log(cluster.number["F"]))
    wait_for("a write", lambda: cluster.put("k", "last"))
    # The leader learns of F's applied index and of its offer from the same report.
    wait_for("F's report",
             lambda: len({member["applied"] for member in cluster.view("L")["members"]}) == 1)
    make_leader_step_aside()
    wait_for("a new leader", lambda: cluster.leader() not in (None, cluster.number["L"]))
    if cluster.leader() != cluster.number["G"]:
        raise Outcome("G did not become the leader")


def stopping_leader_hands_over_to_a_server_that_offers(cluster):
    expect_handover_to_g(cluster, cluster.running[cluster.number["L"]].terminate)


def idle_leader_without_a_directory_hands_over_to_a_server_that_offers(cluster):
    expect_handover_to_g(cluster, lambda: cluster.begin_faults({"F": "low", "L": "deleted"}))


def holder_of_a_lock_leaves_a_server_that_waits_for_an_election(cluster):
    holder = cluster.hold_lock("F", "lock", "10s")
    cluster.begin_faults({"F": "isolated"})
    if until(holder.poll, 14):
        raise Outcome(holder.communicate()[0])


def request_waits_for_a_failover_that_takes_longer_than_two_seconds(cluster):
    term = cluster.view("F")["term"]
    cluster.begin_faults({"L": "dead"})
    status, body = cluster.request(cluster.number["F"], "GET", "/v1/kv/k", seconds=PATIENCE)
    # A split vote can make the election outlast the request.
    vote_was_split = status == 500 and cluster.view("F")["term"] != term
    if status != 200 and not vote_was_split:
        raise Outcome("status %d: %s" % (status, body))


CASES = [stopping_leader_hands_over_to_a_server_that_offers,
         idle_leader_without_a_directory_hands_over_to_a_server_that_offers,
         holder_of_a_lock_leaves_a_server_that_waits_for_an_election,
         request_waits_for_a_failover_that_takes_longer_than_two_seconds]


def main(work, http_ports, raft_ports):
    def run(case, ports):
        folder = os.path.abspath(os.path.join(work, case.__name__))
        with FaultyCluster(folder, ports, TIMEOUT_MS) as cluster:
            try:
                cluster.set_up()
                case(cluster)
                return "ok"
            except Outcome as ended:
                return "FAILED: " + ended.args[0]

    with concurrent.futures.ThreadPoolExecutor(len(CASES)) as pool:
        results = list(pool.map(run, CASES, zip(http_ports.split(), raft_ports.split())))
    for case, result in zip(CASES, results):
        print("%s: %s" % (case.__name__, result))
    return 0 if results == ["ok"] * len(CASES) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
