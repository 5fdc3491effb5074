# SPDX-License-Identifier: MIT
# Compiling and linking ./gossipnet.

CC := $(if $(filter default,$(origin CC)),gcc,$(CC))

comma := ,
B   := build/$(if $(filter gcc,$(CC)),,$(notdir $(lastword $(CC)))-)$(or $(subst $(comma),-,$(SAN)),plain)
BIN := $(if $(filter build/plain,$(B)),gossipnet,$(B)/gossipnet)
LIB := $(B)/libgossipnet.a

WARN := -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wpointer-arith \
	-Wwrite-strings -Wvla -Wundef $(if $(filter %gcc,$(CC)),-Wcast-align=strict)
OPT  := $(if $(SAN),-O1 -fno-omit-frame-pointer,-O2)
SAN_FLAGS := -fsanitize=$(SAN) -fno-sanitize-recover=all
# The sanitizers' tables are full of pointers, which a position-independent program relocates at every start.
SAN_LINK  := -fsanitize=$(SAN) -no-pie
LANGUAGE_FLAGS = -std=gnu11 -D_GNU_SOURCE -D_FILE_OFFSET_BITS=64 -DGN_VERSION='"$(VERSION)"' -Isrc -Iinclude \
	$(PKG_CFLAGS) -g -MMD -MP
FLAGS = $(LANGUAGE_FLAGS) $(OPT) -fstack-protector-strong $(WARN) $(if $(WERROR),-Werror) \
	$(if $(SAN),$(SAN_FLAGS)) $(CPPFLAGS) $(CFLAGS)
# -z now resolves every symbol once at startup, instead of in each node after its fork.
LINK = $(CC) -Wl,-z,relro,-z,now $(if $(SAN),$(SAN_LINK)) $(LDFLAGS) -o $@

SOURCES := $(sort $(shell find src include -type f ! -name '.*' ! -name '*~'))
SRC := $(filter-out $(EXCLUDED),$(filter %.c,$(SOURCES)))
OBJ := $(SRC:%.c=$(B)/%.o)

# tests/sanitizers.c replaces the handler of clang's check for pointer overflow.
ifneq ($(and $(findstring clang,$(CC)),$(findstring undefined,$(SAN))),)
SAN_FLAGS += -fsanitize-recover=pointer-overflow
SAN_LINK  += -Wl,--wrap=__ubsan_handle_pointer_overflow
OBJ       += $(B)/tests/sanitizers.o
endif

# Protocol plugins resolve the functions of the public header in the executable, so all of them are exported.
paren := (
PLUGIN_API = $(shell sed -nE '/^static/d; s/^[a-z][a-z0-9_ ]* \**(gn_[a-z0-9_]+)\$(paren).*/\1/p' \
	include/gossipnet/protocol.h)
PLUGIN_EXPORTS = $(foreach f,$(PLUGIN_API),-Wl,-u,$(f) -Wl,--export-dynamic-symbol=$(f))

all: $(BIN)

# A new gossip process takes a page fault for each 64 KiB of code that it enters. Linking that code first, and
# thus together, shortens the start of a large network.
NODE_START := $(filter $(patsubst %,$(B)/src/%.o,util/spawn util/privileges live/process/processes \
	live/process/cgroups live/node/shared live/node/event_table live/node/socket live/node/ipc_socket \
	live/node/addresses live/node/gossip/process live/node/gossip/loop live/node/gossip/stepper \
	live/node/gossip/socket_server proto/core/% proto/push%),$(OBJ))

$(BIN): $(NODE_START) $(LIB)
	$(call say,LD,$@)
	$(Q)$(LINK) $(PLUGIN_EXPORTS) $^ $(PKG_LIBS) $(LDLIBS)
	$(if $(MISSING),@echo "  built without $(MISSING)")

$(LIB): $(OBJ) $(B)/objects
	$(call say,AR,$@)
	$(Q)rm -f $@ && $(AR) qcs $@ $(OBJ)

# This file changes when the set of objects does, for example after an optional library was installed.
$(B)/objects: force
	$(Q)mkdir -p $(@D) && echo $(OBJ) | cmp -s - $@ || echo $(OBJ) >$@
$(B)/src/remote/batch/upload.o: $(B)/objects

$(B)/%.o: %.c Makefile mk/build.mk mk/libraries.mk | required-libraries
	$(call say,CC,$<)
	$(Q)mkdir -p $(@D)
	$(Q)$(CC) $(FLAGS) -c -o $@ $<

# The build identifier is a hash of the sources (src/util/version.h).
$(B)/src/util/version.o: $(SOURCES)
%/src/util/version.o: PKG_CFLAGS += -DGN_SOURCES='"$(shell cat $(SOURCES) | sha256sum | cut -c1-12)"'

# kernel/build names the kernel for virtual time after the same hash.
$(B)/src/live/uml/virtual_kernel.o: $(wildcard kernel/*)
%/src/live/uml/virtual_kernel.o: PKG_CFLAGS += -DGN_KERNEL_ID='"$(shell kernel/build --id)"'

# The HTML report's template, bundled from src/report/web and embedded in the executable. It is empty if the
# bundler is missing; make then tries again on every build.
PAGE := build/page/index.html
$(PAGE): $(wildcard src/report/web/*) $(if $(shell [ -s $(PAGE) ] || echo empty),force)
	$(call say,BUNDLE,$@)
	$(Q)mkdir -p $(@D) && src/report/web/bundle $@
$(B)/src/report/html_template.o: $(PAGE)
$(B)/src/report/html_template.o: FLAGS += -DGN_PAGE='"$(PAGE)"'

.PHONY: force
.SECONDARY:
-include $(shell find $(B) -name '*.d' 2>&-)
