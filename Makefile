# SPDX-License-Identifier: MIT
#
#   make            build ./gossipnet            make check   every test (as root: with the live ones)
#   make install    PREFIX=/usr/local DESTDIR=   make lint    layers, format, static analysis, man pages
#   make deb        a Debian package         make help    what else there is
#   V=1 shows commands; SAN=address,undefined builds with sanitizers in a folder of its own; CC=clang likewise.

PREFIX  ?= /usr/local
DESTDIR ?=
CC      := $(if $(filter default,$(origin CC)),gcc,$(CC))

# The one list of distribution packages: what a user needs to build and run, and what the tests add.
PACKAGES := gcc make pkg-config libc6-dev libyaml-dev libsqlite3-dev libmnl-dev libexpat1-dev \
	libkmod-dev libpcre2-dev libjansson-dev libmicrohttpd-dev libpcap-dev esbuild node-d3 gnuplot-nox \
	libcurl4-openssl-dev libssl-dev libmd-dev librabbitmq-dev iputils-ping traceroute \
	user-mode-linux iproute2 iptables dnsmasq-base busybox fonts-wqy-microhei fonts-noto-color-emoji
DEB_PACKAGES := build-essential debhelper
CHECK_PACKAGES := libcmocka-dev clang libclang-rt-14-dev clang-format cppcheck shellcheck mandoc valgrind \
	sqlite3 curl tcpdump ethtool python3 procps util-linux git lintian serf netcat-openbsd \
	chromium chromium-driver python3-selenium node-typescript eslint tshark frr strace \
	openvswitch-switch rabbitmq-server python3-pika openssl openssh-client openssh-server slurm-wlm \
	slurm-wlm-torque systemd tcsh fish $(DEB_PACKAGES)
ACCURACY_PACKAGES := iperf3 iputils-ping python3 iproute2

VERSION := 0.4.0
# From the bottom up: a folder sees those before it, and no other.
LAYERS  := util proto plugin config app topo import store view net node vm control live sim run study job \
	amqp queue machine batch proxy cmd
reverse  = $(if $(1),$(call reverse,$(wordlist 2,99,$(1))) $(firstword $(1)))
# Where an optional library is missing, src/*/without_LIBRARY.c takes the place of what uses it, and says so.
OPTIONAL := libmicrohttpd libpcap libcurl librabbitmq
SHARING  := libmicrohttpd libcurl
USES_libmicrohttpd := src/util/mhd.c src/live/http.c src/live/visitor.c
USES_libpcap       := src/topo/packet_filter.c
USES_librabbitmq   := $(filter-out src/amqp/without_%,$(wildcard src/amqp/*.c))
NEEDS_librabbitmq  := '>= 0.11' libssl
FOUND   := $(foreach l,$(OPTIONAL),$(if $(shell pkg-config --exists $(l) $(NEEDS_$(l)) && echo yes),$(l)))
MISSING := $(filter-out $(FOUND),$(OPTIONAL))
LIBS    := yaml-0.1 expat sqlite3 libmnl libpcre2-8 jansson libmd
# These are not linked, but loaded when they are needed: src/util/library.h.
LOADED  := libkmod $(FOUND)
soname   = $(shell objdump -p $$(pkg-config --variable=libdir $(1))/$(1).so | awk '$$1 == "SONAME" { print $$2 }')

empty :=
comma := ,
B     := build/$(if $(filter gcc,$(CC)),,$(notdir $(CC))-)$(or $(subst $(comma),-,$(SAN)),plain)
Q     := $(if $(V),,@)
say    = $(if $(V),,@echo "  $(1)	$(2)")

PKG_CFLAGS = $(shell pkg-config --cflags $(LIBS) $(LOADED))
PKG_LIBS   = $(shell pkg-config --libs $(LIBS))
WARN := -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wpointer-arith \
	-Wwrite-strings -Wvla -Wundef $(if $(filter gcc,$(CC)),-Wcast-align=strict)
OPT  := $(if $(SAN),-O1 -fno-omit-frame-pointer,-O2)
FLAGS = -std=gnu11 -D_GNU_SOURCE -D_FILE_OFFSET_BITS=64 -DGN_VERSION='"$(VERSION)"' -Isrc -Iinclude $(PKG_CFLAGS) \
	-g $(OPT) -fstack-protector-strong -MMD -MP $(WARN) $(if $(WERROR),-Werror) \
	$(if $(SAN),-fsanitize=$(SAN) -fno-sanitize-recover=all) $(CPPFLAGS) $(CFLAGS)
# Every function is looked up once, when the program starts, and not by each node after its fork.
LINK  = $(CC) -Wl,-z,relro,-z,now $(if $(SAN),-fsanitize=$(SAN)) $(LDFLAGS) -o $@

SRC := $(filter-out $(FOUND:%=src/\%/without_%.c) $(foreach l,$(MISSING),$(USES_$(l))) \
	$(if $(filter $(SHARING),$(MISSING)),src/app/share_%.c,src/app/without_sharing.c), \
	$(sort $(wildcard $(LAYERS:%=src/%/*.c))))
OBJ := $(SRC:%.c=$(B)/%.o)
ARCHIVES := $(LAYERS:%=$(B)/lib%.a)
BIN := $(if $(filter build/plain,$(B)),gossipnet,$(B)/gossipnet)

# The functions of the public header: a protocol in a shared object finds them in the program, used by others
# or not.
open :=(
TOOLKIT = $(shell sed -nE '/^static/d; s/^[a-z][a-z0-9_ ]* \**(gn_[a-z0-9_]+)\$(open).*/\1/p' include/gossipnet/protocol.h)

TARGETS := help all unit tools check check-unit demo study accuracy plot deb deps deps-check fuzz bench lint \
	lint-layers lint-format lint-cppcheck lint-shell lint-web lint-man install uninstall clean

all: $(BIN)

$(BIN): $(patsubst %,$(B)/lib%.a,$(call reverse,$(LAYERS)))
	$(call say,LD,$@)
	$(Q)$(LINK) $(foreach f,$(TOOLKIT),-Wl,-u,$(f) -Wl,--export-dynamic-symbol=$(f)) $^ $(PKG_LIBS) -lm -lpthread
	$(if $(MISSING),@echo "  without $(MISSING)")

define archive
$(B)/lib$(1).a: $(filter $(B)/src/$(1)/%,$(OBJ))
	$$(call say,AR,$$@)
	$$(Q)rm -f $$@ && ar rcs $$@ $$(filter %.o,$$^)
endef
$(foreach l,$(LAYERS),$(eval $(call archive,$(l))))

# Libraries come and go: what they are for is then made again.
$(B)/found: $(if $(shell echo $(FOUND) | cmp -s - $(B)/found || echo changed),look-again)
	$(Q)mkdir -p $(@D) && echo $(FOUND) >$@
$(B)/libutil.a $(B)/libapp.a $(B)/liblive.a $(B)/libtopo.a $(B)/libamqp.a: $(B)/found

loads = -DGN_FILE_$(1)='"$(or $(call soname,$(1)),$(error objdump cannot read $(1).so))"'
%/src/vm/guest_modules.o: PKG_CFLAGS += $(call loads,libkmod)
%/src/util/mhd.o: PKG_CFLAGS += $(call loads,libmicrohttpd)
%/src/app/share_client.o: PKG_CFLAGS += $(call loads,libcurl)
%/src/topo/packet_filter.o: PKG_CFLAGS += $(call loads,libpcap)
%/src/amqp/broker.o: PKG_CFLAGS += $(call loads,librabbitmq)
%/src/batch/self.o: PKG_CFLAGS += -DGN_FILES_LOADED='"$(foreach l,$(LOADED),$(call soname,$(l)))"'
$(B)/src/batch/self.o: $(B)/found
%/tests/tools/load_modules: LIBS += libkmod

SOURCES := $(sort $(wildcard src/*/*.[ch] src/web/* include/gossipnet/*.h))
$(B)/src/util/version.o: $(SOURCES)
%/src/util/version.o: PKG_CFLAGS += -DGN_SOURCES='"$(shell cat $(SOURCES) | sha256sum | cut -c1-12)"'

$(B)/%.o: %.c Makefile
	$(call say,CC,$<)
	$(Q)mkdir -p $(@D)
	$(Q)$(CC) $(FLAGS) -c -o $@ $<

# The page, of src/web, as one file that stands within the program. Without the tools it is empty, and the
# program says so where it would be needed; the next time they may be there.
PAGE := build/page/index.html
$(PAGE): $(wildcard src/web/*) $(if $(shell [ -s $(PAGE) ] || echo empty),look-again)
	$(call say,PAGE,$@)
	$(Q)mkdir -p $(@D) && src/web/bundle $@
look-again:
$(B)/src/view/page.o: $(PAGE)
$(B)/src/view/page.o: FLAGS += -DGN_PAGE='"$(PAGE)"'

# Unit tests mirror src/: tests/unit/LAYER/x_test.c is linked with the layers that LAYER may see and no other.
up_to = $(if $(filter $(firstword $(2)),$(1)),$(1),$(firstword $(2)) $(call up_to,$(1),$(wordlist 2,99,$(2))))
UNIT_SRC := $(sort $(wildcard tests/unit/*/*_test.c))
UNIT     := $(UNIT_SRC:%.c=$(B)/%)

define unit
$(B)/tests/unit/$(1)/%_test: $(B)/tests/unit/$(1)/%_test.o $(patsubst %,$(B)/lib%.a,$(call up_to,$(1),$(LAYERS)))
	$$(call say,LD,$$@)
	$$(Q)$$(LINK) $$< -Wl,--start-group $$(filter %.a,$$^) -Wl,--end-group $$(PKG_LIBS) -lcmocka -lm -lpthread
endef
$(foreach l,$(LAYERS),$(eval $(call unit,$(l))))
.SECONDARY:

unit: $(UNIT)

TOOLS := $(patsubst %.c,$(B)/%,$(sort $(wildcard tests/tools/*.c tests/bench/*.c)))
$(B)/tests/tools/%: $(B)/tests/tools/%.o $(ARCHIVES)
	$(call say,LD,$@)
	$(Q)$(LINK) $< -Wl,--start-group $(filter %.a,$^) -Wl,--end-group $(PKG_LIBS) -lm -lpthread
$(B)/tests/bench/%: $(B)/tests/bench/%.o $(ARCHIVES)
	$(call say,LD,$@)
	$(Q)$(LINK) $< -Wl,--start-group $(filter %.a,$^) -Wl,--end-group $(PKG_LIBS) -lm -lpthread
tools: $(TOOLS)

# Random scenarios in the simulator, see tests/sim/properties.c. It brings a store of its own, so it comes
# before the archives.
PROPERTIES := $(patsubst %.c,$(B)/%,$(wildcard tests/sim/properties.c))
$(B)/tests/sim/properties: $(B)/tests/sim/properties.o $(B)/tests/sim/scenario.o $(ARCHIVES)
	$(call say,LD,$@)
	$(Q)$(LINK) $(filter %.o,$^) -Wl,--start-group $(filter %.a,$^) -Wl,--end-group $(PKG_LIBS) -lm -lpthread

# The simulator against plain loops, and against what is known; the loops also as a program of their own.
LOOPS := $(patsubst %.c,$(B)/%.o,$(filter-out %/main.c,$(sort $(wildcard tests/reference/*.c))))
MODELS := $(patsubst %.c,$(B)/%,$(wildcard tests/sim/reference.c tests/sim/theory.c tests/sim/swim.c tests/sim/members.c))
$(B)/tests/sim/reference: $(LOOPS)
$(B)/tests/sim/reference $(B)/tests/sim/theory $(B)/tests/sim/swim $(B)/tests/sim/members: %: %.o $(ARCHIVES)
	$(call say,LD,$@)
	$(Q)$(LINK) $(filter %.o,$^) -Wl,--start-group $(filter %.a,$^) -Wl,--end-group $(PKG_LIBS) -lm -lpthread
$(B)/tests/reference/reference: $(B)/tests/reference/main.o $(LOOPS)
	$(call say,LD,$@)
	$(Q)$(LINK) $^ -lm

# Of the tests with networks those that mind nobody beside them: they measure no time, or the fastest of
# several.
BESIDE_OTHERS := $(wildcard tests/net/*.py) $(wildcard $(patsubst %,tests/net/%.sh,ethernet exec guest hostile lab \
	daemon dhcp memory overlay regions seeds study firewall grade rstp send sharing topologies zoo))

check-unit: unit
	$(Q)tests/run $(UNIT)

# Everything. Live tests need root and say so; under CI nothing may be skipped.
check: deps-check
	$(Q)trap : INT TERM; $(MAKE) --no-print-directory -j$$(nproc) all unit tools $(PROPERTIES) $(MODELS) && \
		tests/run $(PROPERTIES) $(MODELS) $(BESIDE_OTHERS) $(sort $(wildcard tests/cli/*.sh tests/cli/*.py tests/web/*.py \
			tests/machines/*.sh tests/machines/*.py)) $(UNIT) -- \
			$(filter-out $(BESIDE_OTHERS),$(sort $(wildcard tests/net/*.sh))); $(call give_back,build gossipnet)

# Status 3, a machine too busy for the timers, has been said and is worth a plot too.
demo: deps
	$(Q)trap : INT TERM; $(MAKE) --no-print-directory all && \
		{ ./gossipnet run topo/quickstart.yaml || [ $$? = 3 ]; } && \
		./gossipnet plot quickstart -o results/quickstart/latest/coverage.png; \
		$(call give_back,build gossipnet results)

# Does gossip learn of an event in O(log log N) rounds? A study that was interrupted goes on.
study: deps
	$(Q)trap : INT TERM; $(MAKE) --no-print-directory all && ./gossipnet study topo/loglog.study.yaml; \
		$(call give_back,build gossipnet results)

# RUN=: a result folder, a run.db or a topology's name; default the newest run of all.
plot: all
	$(Q)./gossipnet plot $(or $(RUN),$(shell ls -td results/*/*/run.db 2>/dev/null | head -1)) $(if $(OUT),-o $(OUT))

help:
	@sed -n '3,/^$$/s/^# *//p' Makefile; echo "make TARGET: $(sort $(filter-out lint-%,$(TARGETS)))"

deps:
	$(Q)tests/deps $(PACKAGES)
deps-check:
	$(Q)tests/deps $(PACKAGES) $(CHECK_PACKAGES)

# The end of a recipe: after sudo, what was made belongs to the person who typed it, however it ended.
give_back = status=$$?; for made in $(1); do [ -z "$$SUDO_UID" ] || [ ! -e $$made ] || \
	chown -Rh "$$SUDO_UID:$$SUDO_GID" $$made; done; exit $$status

# FUZZ_RUNS=N: N inputs for each parser, the same ones each time, which needs addresses that do not change.
FUZZ_SECONDS ?= 60
FUZZ := $(patsubst tests/fuzz/%.c,%,$(sort $(wildcard tests/fuzz/*.c)))
FUZZ_B := build/fuzz
FUZZ_OBJ := $(patsubst %.c,$(FUZZ_B)/%.o,src/store/packet_text.c src/store/pcapng.c src/view/miminet_label.c \
	src/job/outcome_json.c \
	$(filter $(addsuffix /%,$(addprefix src/,$(call up_to,import,$(LAYERS)))),$(SRC)))
FUZZ_CC = clang -std=gnu11 -D_GNU_SOURCE -DGN_VERSION='"$(VERSION)"' -Isrc -Iinclude $(PKG_CFLAGS) -g -O1 -MMD -MP \
	-fno-sanitize-recover=all -fsanitize=address,undefined
fuzz: $(FUZZ:%=fuzz-%)
$(FUZZ_B)/%.o: %.c Makefile
	$(call say,CC,$@)
	$(Q)mkdir -p $(@D)
	$(Q)$(FUZZ_CC),fuzzer-no-link -c -o $@ $<
fuzz-%: $(FUZZ_B)/tests/fuzz/%.o $(FUZZ_OBJ)
	$(Q)mkdir -p $(FUZZ_B)/$*-corpus
	$(Q)$(FUZZ_CC),fuzzer -o $(FUZZ_B)/$* $^ $(PKG_LIBS) -lm
	$(if $(FUZZ_RUNS),setarch -R) $(FUZZ_B)/$* \
		$(if $(FUZZ_RUNS),-reload=0 -seed=1 -runs=$(FUZZ_RUNS),-max_total_time=$(FUZZ_SECONDS)) -timeout=10 -print_final_stats=0 \
		$(FUZZ_B)/$*-corpus tests/fuzz/corpus/$*

bench: all tools
	$(Q)status=0; for b in $(sort $(wildcard tests/bench/*.sh)); do echo "# $$b"; $$b || status=1; done; exit $$status

# Does the network do what the file says? Some minutes; a machine with nothing else to do.
# tests/bench/accuracy.py -o docs/accuracy.md renews the table there.
accuracy: deps
	$(Q)tests/deps $(ACCURACY_PACKAGES)
	$(Q)trap : INT TERM; $(MAKE) --no-print-directory all && tests/bench/accuracy.py; $(call give_back,build gossipnet results)

# What src/proto as a whole may lack, and nothing else: no socket, clock, file, log or global state.
# (Divisions of 128 bits are the compiler's own.)
PROTO_MAY := gn_(random_exponential|log2_q32|ln_q32|exp2_minus_q63)|mem(cpy|set|cmp|move)|strcmp|__u?divti3|__(assert|stack_chk)_fail|_GLOBAL_OFFSET_TABLE_
MAN := $(sort $(wildcard man/*.[1-8]))
C_FILES = $(shell git ls-files '*.c' '*.h')
SHELL_FILES = $(shell git grep -lE '^\#!.*(sh|bash)$$' -- tests deploy .ci src/web)

lint: lint-layers lint-format lint-cppcheck lint-shell lint-web lint-man
lint-layers: $(ARCHIVES) unit
	@! nm -g --defined-only $(OBJ) | awk 'NF == 3 { print $$3 }' | sort | uniq -d | grep . || \
		{ echo "the symbols above are defined twice: which one is linked is a matter of luck"; exit 1; }
	@ld -r -o $(B)/proto-whole.o $(filter $(B)/src/proto/%,$(OBJ))
	@! nm -u $(B)/proto-whole.o | awk 'NF == 2 { print $$2 }' | grep -vxE '$(PROTO_MAY)' || \
		{ echo "src/proto uses the symbols above, which a sans-IO protocol may not"; exit 1; }
	@tests/layers $(LAYERS)
lint-format:
	$(Q)clang-format --dry-run --Werror $(C_FILES)
	@! awk 'length > 110 && ($$1 == "\#" || FILENAME ~ /md$$/ && !/^[|!]/) { print FILENAME ":" FNR ": " $$0 }' \
		$(SHELL_FILES) $(shell git ls-files '*.md') Makefile | grep . || { echo "wider than 110 columns"; exit 1; }
lint-cppcheck:
	$(Q)cppcheck --quiet --error-exitcode=1 --inline-suppr --std=c11 --enable=warning,performance,portability \
		--suppress=missingIncludeSystem -D_GNU_SOURCE -DGN_VERSION=\"\" -DGN_SOURCES=\"\" -Isrc -Iinclude src
lint-shell:
	$(Q)shellcheck $(SHELL_FILES)
lint-web:
	$(Q)NODE_PATH=/usr/share/nodejs eslint --format unix src/web
	$(Q)tsc -p src/web/tsconfig.json
lint-man: all
	$(Q)mandoc -T lint -W warning $(MAN)
	$(Q)tests/man-matches-help ./gossipnet man/gossipnet.1

SHARE = $(DESTDIR)$(PREFIX)/share
ZSH   = $(SHARE)/zsh/$(if $(filter /usr,$(PREFIX)),vendor-completions,site-functions)
BASH  = $(SHARE)/bash-completion/completions
FISH  = $(SHARE)/fish/vendor_completions.d
# Wireshark looks for dissectors beside its own; elsewhere it has to be told: -X lua_script:FILE.
LUA   = $(if $(filter /usr,$(PREFIX)),$(DESTDIR)/usr/lib/$(shell $(CC) -print-multiarch)/wireshark/plugins,$(SHARE)/gossipnet)
# The worker's unit, which nothing enables.
UNITS = $(DESTDIR)$(PREFIX)/lib/systemd/system
install:
	$(Q)trap : INT TERM; $(MAKE) --no-print-directory all; $(call give_back,build gossipnet)
	install -d $(DESTDIR)$(PREFIX)/bin $(SHARE)/gossipnet/topo $(SHARE)/gossipnet/netem $(foreach s,1 3 5 7,$(SHARE)/man/man$(s)) \
		$(DESTDIR)$(PREFIX)/include/gossipnet $(BASH) $(ZSH) $(FISH) $(LUA) $(UNITS)
	install -m 755 gossipnet $(DESTDIR)$(PREFIX)/bin/
	install -m 644 include/gossipnet/protocol.h $(DESTDIR)$(PREFIX)/include/gossipnet/
	install -m 644 topo/*.yaml topo/*.py $(SHARE)/gossipnet/topo/
	install -m 644 netem/*.yaml $(SHARE)/gossipnet/netem/
	install -m 644 completions/gossipnet.bash $(BASH)/gossipnet
	install -m 644 completions/_gossipnet $(ZSH)/
	install -m 644 completions/gossipnet.fish $(FISH)/
	install -m 644 wireshark/gossipnet.lua $(LUA)/
	install -m 644 deploy/gossipnet-worker.service $(UNITS)/
	sed -i 's|=/usr/bin/|=$(PREFIX)/bin/|' $(UNITS)/gossipnet-worker.service
	./gossipnet validate --schema > $(SHARE)/gossipnet/topology.schema.json
	$(foreach m,$(MAN),install -m 644 $(m) $(SHARE)/man/man$(subst .,,$(suffix $(m)))/ && ) true

uninstall:
	rm -f $(DESTDIR)$(PREFIX)/bin/gossipnet $(BASH)/gossipnet $(ZSH)/_gossipnet $(FISH)/gossipnet.fish $(LUA)/gossipnet.lua
	rm -f $(UNITS)/gossipnet-worker.service
	rm -rf $(SHARE)/gossipnet $(DESTDIR)$(PREFIX)/include/gossipnet
	rm -f $(foreach m,$(MAN),$(SHARE)/man/man$(subst .,,$(suffix $(m)))/$(notdir $(m)))

# A package of this checkout for this Debian. Who builds it, is its maintainer: DEBFULLNAME and DEBEMAIL, or git's.
DEB := build/deb/gossipnet-$(VERSION)
deb: deps
	$(Q)tests/deps $(DEB_PACKAGES)
	$(Q)rm -rf build/deb && mkdir -p $(DEB)
	$(Q)tar -c --exclude=./build --exclude=./gossipnet --exclude='./results/*/*' --exclude=./.git . | tar -x -C $(DEB)
	$(Q)trap : INT TERM; debian/changelog-now $(VERSION) $(DEB) && \
		(cd $(DEB) && dpkg-buildpackage -b -us -uc) >build/deb/log 2>&1 && \
		mv build/deb/gossipnet_*.deb build/ && ls build/gossipnet_*.deb || \
		{ tail build/deb/log && false; }; $(call give_back,build)

clean:
	rm -rf build gossipnet

.PHONY: $(TARGETS) look-again
-include $(OBJ:.o=.d) $(FUZZ_OBJ:.o=.d) $(UNIT:%=%.d) $(TOOLS:%=%.d) $(wildcard $(B)/tests/sim/*.d $(B)/tests/reference/*.d)
