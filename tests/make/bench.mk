# SPDX-License-Identifier: MIT
#
# bench.mk - the benchmarks of docs/benchmarks.md.

##@ Measure
bench: release ## measure three servers under load, and the limits of this machine
	@B=$(B) bash tests/bench/bench.sh

bench-peers bench-etcd: release ## compare raftd with etcd and Consul
	@B=$(B) bash tests/bench/bench_peers.sh

bench-https: release ## compare HTTPS with plain HTTP (installs h2load)
	@sh cmd/packaging/deps.sh install h2load
	@B=$(B) bash tests/bench/bench_https.sh

bench-library: release ## compare the library with Debian's libraft (installs libraft-dev)
	@sh cmd/packaging/deps.sh install library libraft
	@B=$(B) CC='$(CC)' bash tests/bench/bench_library.sh

bench-snapshot: ## measure memory, write and snapshot costs with a million keys
	@$(MAKE) --no-print-directory -s B=$(B)/o2 OPTIMIZE='-O2 -g' \
		$(B)/o2/kv_snapshot
	@$(B)/o2/kv_snapshot

bench-million: release ## measure snapshots, a restart and a join with a million keys
	@B=$(B) bash tests/bench/bench_million.sh

bench-log: release ## measure the log's size on disk while keys are overwritten
	@B=$(B) bash tests/bench/bench_log.sh

bench-size: release ## measure memory and disk use (BENCH_KEYS, BENCH_VALUE_BYTES)
	@B=$(B) bash tests/bench/bench_size.sh

$(B)/kv_snapshot: $(B)/tests/bench/kv_snapshot.o $(B)/libkv.a $(B)/libstorage.a
	$(call SAY,LINK)
	$(LINK) $^ -lpthread $(LDLIBS)

cost: release ## compare instructions and system calls per operation with a baseline
	@RAFTD=$(B)/release/raftd RAFTBENCH=$(B)/release/raftbench \
		bash tests/bench/cost.sh

cost-baseline: release
	@RAFTD=$(B)/release/raftd RAFTBENCH=$(B)/release/raftbench \
		bash tests/bench/cost.sh --write

.PHONY: bench bench-peers bench-etcd bench-https bench-library bench-snapshot \
	bench-million bench-log bench-size cost cost-baseline
