#!/bin/bash
# SPDX-License-Identifier: MIT
# In a copy of the sources: the installed program works elsewhere, uninstall removes it, and the demo runs.
# After sudo, the user owns everything that was built, even after a failure.
. "$(dirname "$0")/../lib.sh"
unset DESTDIR PREFIX CC SAN V
export CFLAGS='-O0 -g0' # compiles much faster
copy=$work/copy
mkdir "$copy"
tar -C "$top" -c --exclude=./build --exclude=./gossipnet --exclude=./results/* --exclude=./.git . | tar -C "$copy" -x
cd "$copy" || exit 1
person=()
[ "$(id -u)" != 0 ] || person=(env SUDO_UID=65534 SUDO_GID=65533)
# given_back DESCRIPTION: nothing that was made belongs to root.
given_back() {
	[ "$(id -u)" = 0 ] || return
	same "$1: made" "$(ls -d build 2>&1)" build
	same "$1: not given back" "$(find build gossipnet results ! \( -uid 65534 -gid 65533 \) 2>/dev/null | head -3)" ""
}

cp src/cmd/control.c "$work/act.c"
echo '#error' >>src/cmd/control.c
"${person[@]}" make -s demo >"$work/said" 2>&1
same "a demo that does not compile: exit status" $? 2
given_back "a demo that does not compile"
cp "$work/act.c" src/cmd/control.c
rm -rf build
# package.sh builds from nothing. This test saves that time.
mkdir -p build/plain
cp -a "$top/build/plain/src" build/plain

"${person[@]}" make -s -j2 install DESTDIR="$work/root" PREFIX=/opt/gn >"$work/said" 2>&1
same "install: exit status" $? 0
given_back "install"
there=$work/root/opt/gn
share=$there/share
same "installed outside of the prefix" "$(find "$work/root" ! -path "$there*" ! -path "$work/root" ! -path "$work/root/opt")" ""
mv gossipnet gossipnet-moved # nothing may depend on the place where it was built
mv topo topo-moved
mv netem netem-moved
same "version, from elsewhere" "$(cd / && "$there/bin/gossipnet" --version 2>&1)" "$(gn --version)"
examples=0
for example in "$share"/gossipnet/topo/*.yaml; do
	[[ $example != *.study.yaml ]] || continue # gossipnet study checks those
	said=$(cd / && "$there/bin/gossipnet" validate -q "$example" 2>&1)
	same "installed ${example##*/} is valid" "$? $said" "0 "
	examples=$((examples + 1))
done
printf 'nodes:\n  - {name: n, count: 2}\n  - {name: lan, kind: switch}\nlinks:\n  - {between: [n, lan], profile: dsl}\n' >"$work/dsl.yaml"
has "the profiles are found" "$(cd / && "$there/bin/gossipnet" plan "$work/dsl.yaml" 2>&1)" '^link .* rate 16mbit'
same "examples" "$examples" "$(find topo-moved -maxdepth 1 -name '*.yaml' ! -name '*.study.yaml' | wc -l)"
check "the Compose examples" diff -r -I yaml-language-server topo-moved/compose "$share/gossipnet/topo/compose"
for example in "$share"/gossipnet/topo/{quickstart,compose/etcd/outage}.yaml; do
	check "the schema that ${example##*/} names" test -f "${example%/*}/$(sed -n '1s/.*schema=//p' "$example")"
done
has "the schema is JSON" "$(python3 -m json.tool "$share/gossipnet/topology.schema.json" 2>&1)" 'json-schema.org/draft/2020-12/schema'
for page in man/*.[1-8]; do
	check "page $page" cmp -s "$page" "$share/man/man${page##*.}/${page##*/}"
done
check "the header of protocols" cmp -s include/gossipnet/protocol.h "$there/include/gossipnet/protocol.h"
same "the sources of the kernel for virtual time" "$("$share/gossipnet/kernel/build" --id)" "$(kernel/build --id)"
same "files" "$(find "$there" -type f | wc -l)" "$((1 + $(find topo-moved netem-moved -name '*.yaml' -o -name '*.py' -o -name '*.go' -o -name go.mod -o -name '*.trace' | grep -vc /gallery/) + 1 + $(find man -name '*.[1-8]' | wc -l) + 1 + 3 + 1 + 1 + 1 + $(find kernel -type f | wc -l)))"
has "the worker's unit" "$(cat "$there/lib/systemd/system/gossipnet-worker.service")" '^ExecStart=/opt/gn/bin/gossipnet '
check "the dissector for Wireshark" cmp -s wireshark/gossipnet.lua "$share/gossipnet/gossipnet.lua"
mv gossipnet-moved gossipnet
mv topo-moved topo
mv netem-moved netem
make -s uninstall DESTDIR="$work/root" PREFIX=/opt/gn >/dev/null
same "uninstall leaves" "$(find "$work/root" ! -type d)$(find "$work/root" -name '*gossipnet*')" ""

# Directories of the packager's choice: the program still finds its examples.
custom=(PREFIX="$work/custom" BINDIR="$work/custom/tools/bin" MANDIR="$work/custom/manual"
	APPARMORDIR="$work/custom/apparmor.d")
mkdir -p "$work/custom/apparmor.d/abi"
make -s install "${custom[@]}" >/dev/null
same "AppArmor 3 gets no profile, which it could not parse" "$(ls "$work/custom/apparmor.d")" abi
mkdir "$work/custom/apparmor.d/abi/4.0"
make -s install "${custom[@]}" >/dev/null
has "AppArmor 4 gets one" "$(cat "$work"/custom/apparmor.d/*.tools.bin.gossipnet)" \
	"^profile .*\.tools\.bin\.gossipnet $work/custom/tools/bin/gossipnet "
check "BINDIR: the examples are found" env -C / "$work/custom/tools/bin/gossipnet" validate -q quickstart
check "MANDIR" test -s "$work/custom/manual/man1/gossipnet.1"
make -s uninstall "${custom[@]}"
same "uninstall leaves nothing there" "$(find "$work/custom" ! -type d)" ""
# A cross-compiled program cannot run, so installing must not run it.
make -s
cp gossipnet "$work/gossipnet"
printf '#!/bin/sh\ntouch %s\n' "$work/was-run" >gossipnet
make -s install DESTDIR="$work/cross" >/dev/null
check "install does not run the program" test -s "$work/cross/usr/local/bin/gossipnet" -a ! -e "$work/was-run"
cp "$work/gossipnet" gossipnet

make -s html >/dev/null
has "html: pages link to each other" "$(cat build/html/gossipnet.1.html)" 'href="gossipnet-topology.5.html"'

"${person[@]}" make -s demo >"$work/said" 2>&1
same "demo: exit status, $(tail -1 "$work/said")" $? 0
given_back "demo"
has "demo: says where the database is" "$(cat "$work/said")" 'results/quickstart/.*/?run\.db'
has "demo: says where the plot is" "$(cat "$work/said")" 'coverage\.png'
same "demo: first arrivals" "$(sql results/quickstart/latest/run.db 'SELECT count(*) FROM arrival WHERE first = 1')" 50
same "demo: the plot is a PNG" \
	"$(python3 -c 'import struct, sys; d = open(sys.argv[1], "rb").read(); w, h = struct.unpack(">II", d[16:24]); print(d[:8] == b"\x89PNG\r\n\x1a\n" and d[-8:-4] == b"IEND" and w > 300 and h > 200)' \
		results/quickstart/latest/coverage.png)" True

# Tests that fail: the real ones would test themselves here.
rm -r tests/*/
mkdir tests/cli
printf '#!/bin/sh\necho "not ok - always"\nexit 1\n' >tests/cli/bad.sh
chmod +x tests/cli/bad.sh
if [ "$(id -u)" = 0 ]; then
	chown -R 0:0 build gossipnet
	"${person[@]}" make -s check >"$work/said" 2>&1
	same "a check that fails: exit status" $? 2
	has "a check that fails: says so" "$(cat "$work/said")" '0 passed, 1 failed'
	given_back "a check that fails"
fi
finish
