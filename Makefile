# SPDX-License-Identifier: MIT
#
#   make             build ./gossipnet (V=1 shows the commands)
#   make demo        install missing packages, build, run 50 nodes and plot the result
#   make check       the main tests; as root, they include runs in real network namespaces
#   make check-all   every test: check, check-net, check-web, check-remote, check-packaging and
#                    check-servers (each of these targets takes TESTS=FILES to run only some tests)
#   make check-vm    try the Debian package on a stock Debian 13 in QEMU
#   make lint        layering, formatting, static analysis and man pages
#   make install     install below PREFIX (also DESTDIR, BINDIR, MANDIR); make uninstall reverts it
#   make html        render the man pages into build/html
#   make deb         build a Debian package; make deb-kernel adds one with the kernel for --virtual-time
#   make plot        plot the newest result, or RUN=NAME; OUT=FILE names the image
#   make study       run the example study, topo/loglog.study.yaml
#   make kernel      build the optional kernel for --virtual-time, in about ten minutes; LINUX=SOURCE
#                    names a version, an archive or a source tree
#   make fuzz, make bench, make accuracy, make check-sanitizers: see tests/README.md
#
#   CC=clang and SAN=address,undefined each build in a separate directory below build/.

VERSION := 0.23.0

Q   := $(if $(V),,@)
say  = $(if $(V),,@echo "  $(1)	$(2)")
# Build the goals $(1) on all cores. A second make process also sees the libraries that `deps` just installed.
submake = $(MAKE) --no-print-directory $(if $(findstring -j,$(MAKEFLAGS)),,-j$$(nproc)) $(1)
# The prefix of a recipe that calls `submake` and then runs something. It passes the job slots on, except with
# `make -n`, which would execute such a recipe.
recursive := $(if $(findstring n,$(firstword -$(MAKEFLAGS))),,+)
# The last command of a recipe: after sudo, hand the files $(1) to the user and keep the exit status. Such a
# recipe starts with `trap : INT TERM HUP`, so that this step also runs after Ctrl-C or a hangup.
restore_owner = status=$$?; for path in $(1); do [ -z "$$SUDO_UID" ] || [ ! -e $$path ] || \
	chown -Rh "$$SUDO_UID:$$SUDO_GID" $$path; done; exit $$status

all:

include mk/libraries.mk mk/build.mk mk/packages.mk mk/tests.mk mk/lint.mk mk/install.mk

# Exit status 3 means that the run is invalid; plot it anyway.
demo: deps
	$(recursive)$(Q)trap : INT TERM HUP; $(call submake,all) && \
		{ ./gossipnet run topo/quickstart.yaml || [ $$? = 3 ]; } && \
		./gossipnet plot quickstart -o results/quickstart/latest/coverage.png; \
		$(call restore_owner,build gossipnet results)

study: deps
	$(recursive)$(Q)trap : INT TERM HUP; $(call submake,all) && ./gossipnet study topo/loglog.study.yaml; \
		$(call restore_owner,build gossipnet results)

plot: all
	$(Q)./gossipnet plot $(or $(RUN),$(shell ls -td results/*/*/run.db 2>/dev/null | head -1)) \
		$(if $(OUT),-o $(OUT)); $(call restore_owner,build gossipnet)

kernel: deps-kernel
	$(recursive)$(Q)trap : INT TERM HUP; $(call submake,all) && \
		kernel/build "$$LINUX" "$$LINUX_SHA256"; $(call restore_owner,build gossipnet)

help:
	@sed -n '3,/^$$/s/^# \{0,3\}//p' Makefile

clean:
	rm -rf build gossipnet

.PHONY: all demo study plot kernel help clean
