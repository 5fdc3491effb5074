# SPDX-License-Identifier: MIT
# Test programs and test tiers. tests/run executes them; tests/README.md describes the tiers.

programs = $(patsubst %.c,$(B)/%,$(sort $(1)))
UNIT   := $(call programs,$(shell find tests/unit -name '*_test.c' 2>&-))
TOOLS  := $(call programs,$(wildcard tests/tools/*.c))
BENCH  := $(call programs,$(wildcard tests/bench/*.c))
MODELS := $(call programs,$(filter-out %/scenario.c,$(wildcard tests/sim/*.c)))
REFERENCE_OBJ := $(patsubst %.c,$(B)/%.o,$(filter-out %/main.c,$(sort $(wildcard tests/reference/*.c))))

# mold links the many test programs in half the time. The product uses the default linker.
FAST_LINKER := $(shell $(CC) -fuse-ld=mold -Wl,--version >/dev/null 2>&1 && echo -fuse-ld=mold)

$(B)/tests/%.o: FLAGS += -Itests
$(UNIT): LDLIBS += -lcmocka
$(B)/tests/tools/load_modules: LDLIBS += -lkmod
$(B)/tests/tools/gossipnet_shared: LDLIBS += -Wl,--wrap=gn_planning_gossip $(PLUGIN_EXPORTS)
$(B)/tests/sim/properties: $(B)/tests/sim/scenario.o
$(B)/tests/sim/reference: $(REFERENCE_OBJ)
$(B)/tests/reference/reference: $(B)/tests/reference/main.o $(REFERENCE_OBJ)
$(UNIT) $(TOOLS) $(BENCH) $(MODELS): %: %.o
# A test's own objects come before the library, so that they can replace parts of it.
$(UNIT) $(TOOLS) $(BENCH) $(MODELS) $(B)/tests/reference/reference: $(LIB)
	$(call say,LD,$@)
	$(Q)$(LINK) $(FAST_LINKER) -Wl,--allow-multiple-definition $(filter %.o,$^) $(LIB) $(PKG_LIBS) $(LDLIBS)

unit: $(UNIT)
tools: $(TOOLS) $(BENCH)

# These tests read third-party data that may not be redistributed. They belong to their tiers only where the
# optional directory ../shared holds that data.
SHARED_TESTS := tests/cli/import-others.sh tests/net/miminet-answers.py tests/net/zoo.sh
LEFT_OUT := $(if $(wildcard ../shared),,$(SHARED_TESTS))
scripts = $(filter-out $(LEFT_OUT),$(sort $(wildcard $(1)/*.sh $(1)/*.py)))
# The live tests of `make check`: building a network, running gossip in it, shaping, the verdict, and sudo.
MAIN_NET_TESTS := $(wildcard $(patsubst %,tests/net/%.sh,network run seeds overlay shaping sudo tutorials))
# The other live tests of .ci/run. They wait for conditions, not for time. .ci/full runs all that are not
# named.
TESTS_gate := $(patsubst %,tests/net/%.py,compose-as-docker image-layers key-effects node-differences start-order) \
	$(patsubst %,tests/net/%.sh,abandoned-cgroups change clear container-files container-runtime crashes dhcp \
		explain faults-hold gaps informed interrupt lifecycle machine-etc networks ports power-loss read-back restarts \
		rootless selectors separation states uplinks verdicts workloads) \
	tests/remote/shell.sh tests/web/report.py
# These tests of faults and protocols run twice. As NAME@shared, their nodes share gossip processes.
BOTH_WAYS := $(patsubst %,tests/net/%.sh,agree api beliefs capture eventually hostile interrupt kill members \
	overlay power-loss random-faults schedule seeds shaping streams top) tests/remote/distributed-faults.sh
shared = $(addsuffix @shared,$(filter tests/$(1)/%,$(BOTH_WAYS)))
TESTS_check  := $(MODELS) $(call scripts,tests/cli) $(UNIT) $(MAIN_NET_TESTS)
TESTS_unit   := $(UNIT)
TESTS_net    := $(filter-out $(MAIN_NET_TESTS),$(call scripts,tests/net)) $(call shared,net)
TESTS_web    := $(call scripts,tests/web)
TESTS_remote := $(call scripts,tests/remote) $(call shared,remote)
TESTS_packaging := $(call scripts,tests/packaging)
TESTS_interop := $(call scripts,tests/interop)
TESTS_virtual := $(call scripts,tests/virtual)
TESTS_servers := $(call scripts,tests/servers)
TIERS := net web remote packaging servers
TESTS_rest := $(filter-out $(TESTS_gate),$(foreach t,$(TIERS),$(TESTS_$(t))))

# Install the packages of the tiers $(1) and $(2), build, and run the tests of the tiers $(1), or those in
# TESTS. A C test may be named by its source file.
selected = $(patsubst %.c,$(B)/%,$(or $(foreach t,$(TESTS),$(or $(wildcard $(t)),$(t))),\
	$(foreach t,$(1),$(TESTS_$(t)))))
run_tests = $(call install_packages,build check $(1) $(2)) || exit; trap : INT TERM HUP; \
	$(if $(TESTS),,$(if $(LEFT_OUT),echo "Without ../shared the tiers do not include $(LEFT_OUT).";)) \
	$(call submake,test-programs PROGRAMS="$(filter $(B)/%,$(call selected,$(1)))") && \
	GN=$(CURDIR)/$(BIN) GN_TOOLS=$(CURDIR)/$(B)/tests/tools GN_LOGS=$(B)/logs tests/run $(call selected,$(1)); \
	$(call restore_owner,build gossipnet)

test-programs: all $(TOOLS) $(PROGRAMS)
	@:

check:
	$(recursive)$(Q)$(call run_tests,check)
# check-interop needs Go and downloads its modules, so check-all does not include it.
$(sort check-unit check-interop $(TIERS:%=check-%)): check-%:
	$(recursive)$(Q)$(call run_tests,$*)
# This tier needs the kernel for virtual time, so check-all does not include it.
check-virtual: kernel
	$(recursive)$(Q)$(call run_tests,virtual)
check-gate:
	$(recursive)$(Q)$(call run_tests,gate,net web remote)
check-rest:
	$(recursive)$(Q)$(call run_tests,rest,$(TIERS))
check-all:
	$(recursive)$(Q)$(call run_tests,check $(TIERS))
# This tier builds its own gossipnet, for the virtual machine.
check-vm:
	$(Q)$(call install_packages,vm) || exit; trap : INT TERM HUP; \
		GN_MUST_RUN=1 GN_LOGS=build/vm/logs tests/run tests/vm/stock.sh; $(call restore_owner,build)

# The unit tests, the command line and one live run under AddressSanitizer and UndefinedBehaviorSanitizer.
# This build also shows that a second compiler has no warnings, and that it gives the same results.
TESTS_sanitized := $(filter-out %/runner.sh,$(call scripts,tests/cli)) $(UNIT) tests/net/overlay.sh \
	tests/compilers.sh
ifdef SAN
check-sanitizers: export GN_SCHEDULES ?= 20
check-sanitizers:
	$(recursive)$(Q)$(call run_tests,sanitized)
else
check-sanitizers: all deps-fuzz
	$(Q)$(MAKE) --no-print-directory CC=clang SAN=address,undefined WERROR=1 $@
endif

# Each fuzzer runs for FUZZ_SECONDS. With FUZZ_RUNS=N it tries the same N inputs every time instead, which
# requires address space randomization to be off. FUZZ_RUNS=0 only replays the corpus.
FUZZ_SECONDS ?= 60
FUZZERS  := $(patsubst tests/fuzz/%.c,%,$(sort $(wildcard tests/fuzz/*.c)))
FUZZ_OBJ := $(patsubst %.c,build/fuzz/%.o,src/store/capture/packet_text.c src/store/capture/pcapng.c \
	src/live/uml/inputs.c src/live/features/behavior/assertion.c src/live/features/behavior/counters.c \
	src/report/export/miminet_label.c src/remote/job/outcome_json.c src/live/shaper/frame.c \
	src/live/node/exchange/resp.c src/image/config.c src/image/manifest.c \
	src/live/shaper/address_keys.c src/live/features/usage/flows.c src/live/features/usage/tcp_events.c \
	src/live/shaper/tunnel/datagram.c src/live/shaper/tunnel/packing.c tests/sanitizers.c \
	$(filter $(patsubst %,src/%/%,util proto plugin config workload link topo import history),$(SRC)))
FUZZ_CC = clang $(LANGUAGE_FLAGS) -O1 $(CFLAGS) -fno-sanitize-recover=all -fsanitize=address,undefined
fuzz: $(FUZZERS:%=fuzz-%)
# Only this fuzzer has the stubs of the cache that these files need.
fuzz-erofs: $(patsubst %,build/fuzz/src/image/%.o,erofs packed stack tar)
build/fuzz/%.o: %.c Makefile | deps-fuzz
	$(call say,CC,$@)
	$(Q)mkdir -p $(@D)
	$(Q)$(FUZZ_CC),fuzzer-no-link -c -o $@ $<
fuzz-%: build/fuzz/tests/fuzz/%.o $(FUZZ_OBJ)
	$(Q)mkdir -p build/fuzz/$*-corpus
	$(Q)$(FUZZ_CC),fuzzer $(FAST_LINKER) -o build/fuzz/$* $^ $(PKG_LIBS)
	$(if $(FUZZ_RUNS),setarch -R) build/fuzz/$* -timeout=10 -print_final_stats=0 -verbosity=0 \
		$(if $(FUZZ_RUNS),-reload=0 -seed=1 -runs=$(FUZZ_RUNS),-max_total_time=$(FUZZ_SECONDS)) \
		build/fuzz/$*-corpus tests/fuzz/corpus/$*
-include $(shell find build/fuzz -name '*.d' 2>&-)

# The GossipSub node on go-libp2p-pubsub. Go itself knows what is out of date.
interop-node:
	$(Q)cd tests/interop/node && CGO_ENABLED=0 go build -o $(CURDIR)/build/interop/node .

# The software of topo/gallery. Each program gets a module of its own, which requires exactly the versions
# $(1); Go derives the versions of all other modules from those.
GALLERY := $(addprefix build/gallery/,etcd-3.5.4 etcd-3.5.13 raft-1.7.3 memberlist-0.5.1 nats-2.10.22 \
	nats-2.10.23 wal-0.4.0 patched-wal-0.4.0 seaweed-1.2.4 patched-seaweed-1.2.4 badger-4.9.6 \
	patched-badger-4.9.6)
go_build = rm -rf $@.mod && mkdir -p $@.mod && $(if $<,cp $< $@.mod &&) cd $@.mod && \
	go mod init gallery 2>/dev/null && go mod edit $(1:%=-require=%) && \
	CGO_ENABLED=0 nice go build -mod=mod -buildvcs=false -ldflags=-s -o ../$(@F) $(2)
# Builds the program $< again, with the rule's patch applied to a copy of the module $(1).
go_build_patched = rm -rf $@.mod && cp -r $<.mod $@.mod && cd $@.mod && \
	cp -r --no-preserve=mode "$$(go list -m -f '{{.Dir}}' $(1))" library && \
	patch -s -p1 -d library <../../../$(filter %.patch,$^) && go mod edit -replace=$(1)=./library && \
	CGO_ENABLED=0 nice go build -mod=mod -buildvcs=false -ldflags=-s -o ../$(@F)
build/gallery/etcd-%: topo/gallery/etcd.go
	$(call say,GO,$@)
	$(Q)$(call go_build,go.etcd.io/etcd/server/v3@v$*)
build/gallery/raft-%: topo/gallery/raft.go
	$(call say,GO,$@)
	$(Q)$(call go_build,github.com/hashicorp/raft@v$* github.com/hashicorp/raft-boltdb/v2@v2.3.0)
build/gallery/wal-%: topo/gallery/wal.go
	$(call say,GO,$@)
	$(Q)$(call go_build,github.com/hashicorp/raft-wal@v$* github.com/hashicorp/raft@v1.7.3)
build/gallery/patched-wal-%: build/gallery/wal-% topo/gallery/wal.patch
	$(call say,GO,$@)
	$(Q)$(call go_build_patched,github.com/hashicorp/raft-wal)
build/gallery/seaweed-%: topo/gallery/seaweed.go
	$(call say,GO,$@)
	$(Q)$(call go_build,github.com/seaweedfs/raft@v$*)
build/gallery/patched-seaweed-%: build/gallery/seaweed-% topo/gallery/seaweed.patch
	$(call say,GO,$@)
	$(Q)$(call go_build_patched,github.com/seaweedfs/raft)
build/gallery/badger-%: topo/gallery/badger.go
	$(call say,GO,$@)
	$(Q)$(call go_build,github.com/dgraph-io/badger/v4@v$*)
build/gallery/patched-badger-%: build/gallery/badger-% topo/gallery/badger.patch
	$(call say,GO,$@)
	$(Q)$(call go_build_patched,github.com/dgraph-io/badger/v4)
build/gallery/memberlist-%: topo/gallery/memberlist.go
	$(call say,GO,$@)
	$(Q)$(call go_build,github.com/hashicorp/memberlist@v$*)
build/gallery/nats-%:
	$(call say,GO,$@)
	$(Q)$(call go_build,github.com/nats-io/nats-server/v2@v$*,github.com/nats-io/nats-server/v2)
gallery:
	$(Q)$(call install_packages,build gallery)
	$(recursive)$(Q)trap : INT TERM HUP; $(call submake,all $(GALLERY)); $(call restore_owner,build gossipnet)

bench: all tools
	$(Q)status=0; for b in $(sort $(wildcard tests/bench/*.sh)) $(patsubst %,tests/bench/%.py,shaper tunnel services recipes containers stream-model hunt-speed hunt-planted hunt-protocols study-advice distributed distributed-failures); \
		do echo "# $$b"; $$b || status=1; done; exit $$status

# Compare the two shapers with each other and with the configured link properties. This takes about 12
# minutes on an otherwise idle machine.
accuracy: deps-accuracy
	$(recursive)$(Q)trap : INT TERM HUP; $(call submake,all tools) && tests/bench/versus-netem.py -o results/versus-netem.md && \
		tests/bench/accuracy.py; \
		$(call restore_owner,build gossipnet results)

.PHONY: unit tools test-programs check check-unit check-interop $(TIERS:%=check-%) check-gate check-rest \
	check-all check-virtual check-vm check-sanitizers fuzz interop-node gallery bench accuracy
