# SPDX-License-Identifier: MIT
# Static checks. `make deps-lint` installs the tools.

# The layers of src/, from the bottom up. A file may use its own layer and those before it. A subdirectory
# that is not listed belongs to the layer of its parent.
LAYERS := util proto plugin config workload link topo import history store metrics judge image report sim \
	live/netlink live/shaper live/net live/node live/channel live/uml live/control live replay ui study hunt \
	remote/job remote/amqp remote/queue remote/machine remote/batch remote/agent remote/proxy cmd

# The only external symbols that src/proto may use: no socket, clock, file, log or global state. The compiler
# itself calls __divti3 for 128-bit division.
PROTO_MAY := gn_(random_exponential|log2_q32|ln_q32|exp2_minus_q63)|mem(cpy|set|cmp|move)|strcmp|__u?divti3
PROTO_MAY := $(PROTO_MAY)|__(assert|stack_chk)_fail|_GLOBAL_OFFSET_TABLE_

MAN := $(sort $(wildcard man/*.[1-8]))
FROZEN      := ':!tests/data/released'
C_FILES      = $(shell git ls-files '*.c' '*.h' $(FROZEN))
SHELL_FILES  = $(shell git grep -lE '^\#(!| shellcheck shell=).*sh$$' -- tests deploy kernel mk .ci src/report/web)
PYTHON_FILES = $(filter-out $(shell grep -v '^\#' mk/python-exempt),$(shell git ls-files '*.py' $(FROZEN)))

lint: lint-layers lint-format lint-cppcheck lint-shell lint-python lint-go lint-web lint-man

lint-layers: $(LIB)
	@! nm -g --defined-only $(OBJ) | awk 'NF == 3 { print $$3 }' | sort | uniq -d | grep . || \
		{ echo "the symbols above are defined twice"; exit 1; }
	@ld -r -o $(B)/proto-whole.o $(filter $(B)/src/proto/%,$(OBJ))
	@! nm -u $(B)/proto-whole.o | awk 'NF == 2 { print $$2 }' | grep -vxE '$(PROTO_MAY)' || \
		{ echo "src/proto uses the symbols above, which a sans-IO protocol may not"; exit 1; }
	@! git grep -hoE '^(struct|union|enum) gn_\w+ \{' src include | sort | uniq -d | grep . || \
		{ echo "the tags above have two meanings"; exit 1; }
	@! git grep -nE '\b(v?fork|posix_spawnp?|popen)\([^)]|\bv?fork\(\)[;,) ] *($$|[^ a-z])|syscall\(SYS_clone' -- \
		'src/*.c' ':!src/util/spawn.c' | grep -vE ':\s*/?\*' || \
		{ echo "create child processes with util/spawn.h"; exit 1; }
	@tests/layers.py $(B) $(LAYERS)

lint-format:
	$(Q)clang-format --dry-run --Werror $(C_FILES)
	@! awk 'length > 110 && ($$1 == "#" || FILENAME ~ /md$$/ && !/^[|!]/) { print FILENAME ":" FNR ": " $$0 }' \
		$(SHELL_FILES) $(shell git ls-files '*.md') Makefile mk/*.mk | grep . || \
		{ echo "the lines above are wider than 110 columns"; exit 1; }

lint-cppcheck:
	$(Q)cppcheck --quiet --error-exitcode=1 --inline-suppr --std=c11 --enable=warning,performance,portability \
		--suppress=missingIncludeSystem -D_GNU_SOURCE -DGN_VERSION=\"\" -DGN_SOURCES=\"\" \
		-DGN_KERNEL_ID=\"\" '-D__GLIBC_PREREQ(major,minor)=1' -Isrc -Iinclude src

lint-shell:
	$(Q)shellcheck $(SHELL_FILES)

# flake8 checks tests and sources; mypy checks only sources.
lint-python:
	$(Q)$(if $(PYTHON_FILES),flake8 --max-line-length=110 $(PYTHON_FILES))
	$(Q)for file in $(filter-out tests/%,$(PYTHON_FILES)); do \
		mypy --strict --no-error-summary --cache-dir=build/mypy $$file || exit; done

# go vet needs the modules, so it runs in `make check-interop`.
lint-go:
	@! gofmt -l tests/interop topo 2>&1 | grep . || { echo "gofmt rejects the files above"; exit 1; }

lint-web:
	$(Q)NODE_PATH=/usr/share/nodejs eslint --format unix src/report/web
	$(Q)tsc -p src/report/web/tsconfig.json

lint-man: all
	$(Q)mandoc -T lint -W warning $(MAN)
	$(Q)tests/man-matches-help ./gossipnet man/gossipnet.1

.PHONY: lint lint-layers lint-format lint-cppcheck lint-shell lint-python lint-go lint-web lint-man
