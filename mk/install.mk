# SPDX-License-Identifier: MIT
# Installation, the HTML manual and the Debian package. No recipe here runs the built program, so they also
# work when cross-compiling.

PREFIX     ?= /usr/local
BINDIR     ?= $(PREFIX)/bin
INCLUDEDIR ?= $(PREFIX)/include
DATADIR    ?= $(PREFIX)/share
MANDIR     ?= $(DATADIR)/man
UNITDIR    ?= $(PREFIX)/lib/systemd/system
INSTALL    ?= install
APPARMORDIR ?= /etc/apparmor.d

in_usr  := $(filter /usr,$(PREFIX))
PKGDATA := $(DATADIR)/gossipnet
BASHDIR ?= $(DATADIR)/bash-completion/completions
ZSHDIR  ?= $(DATADIR)/zsh/$(if $(in_usr),vendor-completions,site-functions)
FISHDIR ?= $(DATADIR)/fish/vendor_completions.d
# Wireshark finds dissectors only in its own directory; elsewhere, pass it `-X lua_script:FILE`.
LUADIR  ?= $(if $(in_usr),/usr/lib/$(shell $(CC) -print-multiarch)/wireshark/plugins,$(PKGDATA))

# The program finds its examples and link profiles in ../share relative to itself. Only another layout is
# compiled in.
FIXED_DATADIR := $(if $(filter $(abspath $(BINDIR)/../share),$(abspath $(DATADIR))),,$(PKGDATA))
%/src/util/data_files.o: PKG_CFLAGS += $(if $(FIXED_DATADIR),-DGN_DATADIR='"$(FIXED_DATADIR)"')
$(B)/src/util/data_files.o: $(B)/datadir
$(B)/datadir: force
	$(Q)mkdir -p $(@D) && echo $(FIXED_DATADIR) | cmp -s - $@ || echo $(FIXED_DATADIR) >$@

# AppArmor 4 may restrict user namespaces to programs with a profile; earlier versions cannot parse ours. The
# profile is named after the executable's path. With DESTDIR, the package enables it (debian/postinst).
PROFILE_NAME := $(subst /,.,$(patsubst /%,%,$(abspath $(BINDIR)))).gossipnet
PROFILE      := $(APPARMORDIR)/$(PROFILE_NAME)
wants_profile = [ -z "$(DESTDIR)" ] && [ -e $(APPARMORDIR)/abi/4.0 ] && [ -w $(APPARMORDIR) ]
apparmor      = if aa-enabled --quiet 2>/dev/null; then apparmor_parser --skip-cache $(1) $(PROFILE) || :; fi

man_dir = $(DESTDIR)$(MANDIR)/man$(subst .,,$(suffix $(1)))
install_data = $(INSTALL) -d $(DESTDIR)$(2) && $(INSTALL) -m 644 $(1) $(DESTDIR)$(2)/$(3)

install:
	$(recursive)$(Q)trap : INT TERM HUP; $(call submake,all); $(call restore_owner,build gossipnet)
	$(INSTALL) -D -m 755 $(BIN) $(DESTDIR)$(BINDIR)/gossipnet
	$(call install_data,include/gossipnet/protocol.h,$(INCLUDEDIR)/gossipnet)
	$(call install_data,topo/*.yaml topo/*.py topo/*.go topo/*.trace,$(PKGDATA)/topo)
	$(call install_data,topo/compose/etcd/*.yaml,$(PKGDATA)/topo/compose/etcd)
	$(call install_data,$(addprefix topo/compose/postgres/*.,yaml py go mod),$(PKGDATA)/topo/compose/postgres)
	$(call install_data,topo/compose/redis/*.yaml,$(PKGDATA)/topo/compose/redis)
	$(call install_data,netem/*.yaml,$(PKGDATA)/netem)
	$(call install_data,kernel/*,$(PKGDATA)/kernel)
	chmod +x $(addprefix $(DESTDIR)$(PKGDATA)/kernel/,build fetch prove)
	$(call install_data,completions/topology.schema.json,$(PKGDATA))
	find $(DESTDIR)$(PKGDATA)/topo -name '*.yaml' -exec sed -i '1s|/completions/|/|' {} +
	$(call install_data,completions/gossipnet.bash,$(BASHDIR),gossipnet)
	$(call install_data,completions/_gossipnet,$(ZSHDIR))
	$(call install_data,completions/gossipnet.fish,$(FISHDIR))
	$(call install_data,wireshark/gossipnet.lua,$(LUADIR))
	$(call install_data,deploy/gossipnet-worker.service,$(UNITDIR))
	sed -i 's|=/usr/bin/|=$(BINDIR)/|' $(DESTDIR)$(UNITDIR)/gossipnet-worker.service
	$(call install_data,deploy/apparmor-profile,$(PKGDATA))
	sed -i 's|usr\.bin\.gossipnet|$(PROFILE_NAME)|; s| /usr/bin/| $(abspath $(BINDIR))/|' \
		$(DESTDIR)$(PKGDATA)/apparmor-profile
	$(Q)if $(wants_profile); then \
		$(INSTALL) -m 644 $(PKGDATA)/apparmor-profile $(PROFILE) && $(call apparmor,--replace); fi
	$(Q)$(foreach m,$(MAN),$(INSTALL) -D -m 644 -t $(call man_dir,$(m)) $(m) &&) true

uninstall:
	$(Q)if $(wants_profile) && [ -e $(PROFILE) ]; then $(call apparmor,--remove); rm $(PROFILE); fi
	rm -f $(addprefix $(DESTDIR),$(BINDIR)/gossipnet $(BASHDIR)/gossipnet $(ZSHDIR)/_gossipnet \
		$(FISHDIR)/gossipnet.fish $(LUADIR)/gossipnet.lua $(UNITDIR)/gossipnet-worker.service)
	rm -rf $(DESTDIR)$(PKGDATA) $(DESTDIR)$(INCLUDEDIR)/gossipnet
	$(Q)rm -f $(foreach m,$(MAN),$(call man_dir,$(m))/$(notdir $(m)))

# Regenerate the JSON Schema and the index of keys after a change of the key table. tests/cli/schema.sh and
# tests/cli/topology-man.sh fail if they are out of date.
schema: all
	./$(BIN) validate --schema >completions/topology.schema.json
	mk/key-index.py man/gossipnet-keys.5

# References to pages of other packages lead to Debian's manual.
html: $(MAN:man/%=build/html/%.html)
	@echo "open build/html/gossipnet.1.html"
build/html/%.html: man/% | have-mandoc
	$(call say,HTML,$@)
	$(Q)mkdir -p $(@D) && cd man && \
		mandoc -T html -O 'toc,man=%N.%S.html;https://manpages.debian.org/%N.%S' $* >../$@
have-mandoc:
	$(Q)$(call install_packages,html)

# The package's maintainer is whoever builds it: DEBFULLNAME and DEBEMAIL, or else the git identity.
DEB := build/deb/gossipnet-$(VERSION)
deb-kernel: export DEB_BUILD_PROFILES += pkg.gossipnet.kernel
deb-kernel: kernel
deb deb-kernel: deps-deb
	$(Q)rm -rf build/deb && mkdir -p $(DEB)
	$(Q)tar -c --exclude=./build --exclude=./gossipnet --exclude='./results/*/*' --exclude=./.git . | \
		tar -x -C $(DEB)
	$(Q)trap : INT TERM HUP; debian/changelog-now $(VERSION) $(DEB) && \
		(cd $(DEB) && dpkg-buildpackage -b -us -uc) >build/deb/log 2>&1 && \
		(cd build/deb && for file in gossipnet_*.deb $(if $(filter deb-kernel,$@),gossipnet-kernel_*.deb); \
			do mv $$file .. && echo build/$$file || exit; done) || \
		{ tail build/deb/log && false; }; $(call restore_owner,build)

.PHONY: install uninstall schema html have-mandoc deb deb-kernel
