# SPDX-License-Identifier: MIT
# The libraries, by their pkg-config names, and the source files that depend on the optional ones.

PKG_CONFIG ?= pkg-config
OBJDUMP    ?= objdump

LINKED   := yaml-0.1 expat sqlite3 libmnl libpcre2-8 jansson libmd
OPTIONAL := libmicrohttpd libpcap libcurl libpq librabbitmq libarchive libsodium libcrypto

# If an optional library is missing, without_LIBRARY.c replaces the files in USES_LIBRARY and reports it.
USES_libmicrohttpd := src/util/http_server.c src/ui/web_server/http.c src/ui/web_server/server.c
USES_libpcap       := src/topo/packet_filter.c
USES_libcurl       := src/live/node/exchange/http.c
USES_libpq         := src/live/node/exchange/postgres.c
USES_libarchive    := src/image/tar.c
USES_libsodium     := src/util/aead.c
USES_libcrypto     := src/util/aes_gcm.c
USES_librabbitmq   := $(filter-out %/without_librabbitmq.c,$(wildcard src/remote/amqp/*.c))
NEEDS_librabbitmq  := '>= 0.11' libssl
# File sharing needs two of the optional libraries.
SHARING := libmicrohttpd libcurl

installed = $(foreach l,$(1),$(if $(shell $(PKG_CONFIG) --exists $(l) $(NEEDS_$(l)) 2>&- && echo yes),$(l)))
FOUND   := $(strip $(call installed,$(OPTIONAL)))
MISSING := $(filter-out $(FOUND),$(OPTIONAL))
MISSING_REQUIRED := $(filter-out $(call installed,$(LINKED) libkmod),$(LINKED) libkmod)
EXCLUDED := $(FOUND:%=\%/without_%.c) $(foreach l,$(MISSING),$(USES_$(l))) \
	$(if $(filter $(SHARING),$(MISSING)),src/workload/sharing/%,src/workload/without_sharing.c)

# These libraries are not linked, but loaded on demand (src/util/library.h).
LOADED := libkmod $(FOUND)
soname  = $(shell $(OBJDUMP) -p $$($(PKG_CONFIG) --variable=libdir $(1))/$(1).so | \
	awk '$$1 == "SONAME" { print $$2 }')
loads   = -DGN_FILE_$(1)='"$(or $(call soname,$(1)),$(error $(OBJDUMP) cannot read $(1).so))"'

PKG_CFLAGS := $(shell $(PKG_CONFIG) --cflags $(LINKED) $(LOADED) 2>&-)
PKG_LIBS   := $(shell $(PKG_CONFIG) --libs $(LINKED) 2>&-) -lm -lpthread -ldl

%/src/live/uml/modules.o: PKG_CFLAGS += $(call loads,libkmod)
%/src/util/http_server.o: PKG_CFLAGS += $(call loads,libmicrohttpd)
%/src/workload/sharing/client.o: PKG_CFLAGS += $(call loads,libcurl)
%/src/live/node/exchange/http.o: PKG_CFLAGS += $(call loads,libcurl)
%/src/live/node/exchange/postgres.o: PKG_CFLAGS += $(call loads,libpq)
%/src/topo/packet_filter.o: PKG_CFLAGS += $(call loads,libpcap)
%/src/image/tar.o: PKG_CFLAGS += $(call loads,libarchive)
%/src/util/aead.o: PKG_CFLAGS += $(call loads,libsodium)
%/src/util/aes_gcm.o: PKG_CFLAGS += $(call loads,libcrypto)
%/src/remote/amqp/broker.o: PKG_CFLAGS += $(call loads,librabbitmq)
%/src/remote/batch/upload.o: PKG_CFLAGS += -DGN_FILES_LOADED='"$(foreach l,$(LOADED),$(call soname,$(l)))"'

# The library and the vDSO that clock faults put into programs. They are embedded in the executable, and built
# without sanitizers or the user's flags because they run in other programs. The digest keeps a compiler cache
# from reusing an old image, and link-time optimization would hide the symbols that embedded.c defines.
CLOCK := src/live/node/faults/clock
EXCLUDED += $(CLOCK)/preload.c $(CLOCK)/vdso.c
PRELOAD := build/preload/$(notdir $(lastword $(CC))).so
VDSO := $(PRELOAD:.so=-vdso.so)
$(PRELOAD) $(VDSO): $(CLOCK)/clock.h src/live/node/faults/intercept/settings.h src/util/time.h
$(VDSO): $(CLOCK)/vdso.c $(CLOCK)/vdso.lds
	$(call say,CC,$<)
	$(Q)mkdir -p $(@D)
	$(Q)case $$($(CC) -dumpmachine) in x86_64-*) \
		$(CC) -std=gnu11 -D_GNU_SOURCE -Isrc -O2 $(WARN) $(if $(WERROR),-Werror) -shared -fPIC -s \
		-ffreestanding -nostdlib -fno-stack-protector -fno-jump-tables -o $@.$$$$ $< \
		-Wl,-T,$(CLOCK)/vdso.lds,-e,start,-soname,linux-vdso.so.1,--hash-style=both,-z,defs \
		-Wl,--build-id=none;; *) : >$@.$$$$;; esac && mv $@.$$$$ $@
$(PRELOAD): $(CLOCK)/preload.c
	$(call say,CC,$<)
	$(Q)mkdir -p $(@D)
	$(Q)$(CC) -std=gnu11 -D_GNU_SOURCE -Isrc -O2 $(WARN) $(if $(WERROR),-Werror) -shared -fPIC -s \
		-fstack-protector-strong -Wl,-z,relro,-z,now -o $@.$$$$ $< -ldl && mv $@.$$$$ $@
build/%/$(CLOCK)/embedded.o: $(CLOCK)/embedded.c $(PRELOAD) $(VDSO)
	$(call say,CC,$<)
	$(Q)mkdir -p $(@D)
	$(Q)$(CC) $(FLAGS) -fno-lto -DGN_PRELOAD='"$(PRELOAD)"' -DGN_VDSO='"$(VDSO)"' \
		-DGN_PRELOAD_DIGEST=$$(cat $(PRELOAD) $(VDSO) | sha256sum | cut -c1-12) -c -o $@ $<

required-libraries:
	$(if $(MISSING_REQUIRED),$(error development files are missing for these libraries: $(MISSING_REQUIRED); \
		docs/install.md lists the packages))

.PHONY: required-libraries
