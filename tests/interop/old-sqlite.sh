#!/bin/bash
# SPDX-License-Identifier: MIT
# The queries of gossipnet work with SQLite 3.34, the oldest version that it accepts. A Go module has the
# source of that version.
# tests/run: deterministic
. "$(dirname "$0")/../lib.sh"
command -v go >/dev/null || skip "needs Go"
cd "$work" || exit 1

module=github.com/mattn/go-sqlite3@v1.14.6
check "the source is downloaded" go mod download $module
check "the library is built" cc -w -shared -fPIC -DSQLITE_ENABLE_JSON1 -DSQLITE_ENABLE_DESERIALIZE \
	-Wl,-soname,libsqlite3.so.0 -o libsqlite3.so.0 "$(go env GOMODCACHE)/$module/sqlite3-binding.c"
# Only gossipnet gets the library, because the queries of the tests may be newer.
printf '#!/bin/sh\nLD_LIBRARY_PATH=%s exec %s "$@"\n' "$work" "$GN" >gossipnet
chmod +x gossipnet

./gossipnet sim "$top/topo/quickstart.yaml" -q -o result
same "the version that wrote a result" "$(od -An -tu4 --endian=big -j 96 -N 4 result/run.db | xargs)" 3034000
for test in report.py report.sh explain.py export.py outages.py checks.py consistency.py members.sh \
	compare.sh study-estimates.sh hunt.sh; do
	GN=$work/gossipnet "$top/tests/cli/$test" >log 2>&1
	same "tests/cli/$test passes" "$? $(grep '^not ok' log)" "0 "
done
finish
