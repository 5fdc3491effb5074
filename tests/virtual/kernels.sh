#!/bin/bash
# SPDX-License-Identifier: MIT
# The proof rejects a kernel that does not repeat, a replay uses the kernel of its original, and the patch
# applies to each listed version of Linux.
. "$(dirname "$0")/lib"
kernel=$(realpath "$("$top/kernel/build")")
id=$("$top/kernel/build" --id)
release=$("$kernel" --version)
same "the kernel's name has its version" "${kernel##*/}" "kernel-$release-$id"

# wrapper FILE COMMAND: make a kernel that runs a shell command before the real one. It may change "$@".
wrapper() { printf '%s\n' '#!/bin/bash' "$2" "exec $kernel \"\$@\"" >"$1" && chmod +x "$1"; }
prove() { "$top/kernel/prove" "$GN" "$1" 2>&1 | tr '\n' ' '; echo "status ${PIPESTATUS[0]}"; }

has "the kernel passes the proof" "$(prove "$kernel")" 'has repeated exactly status 0$'
mkdir -m 700 private
has "also through sudo, in a private directory" "$(SUDO_UID=1 SUDO_GID=1 TMPDIR=$work/private prove "$kernel")" 'status 0$'
echo 'int personality(void) { return -1; }' | gcc -shared -x c -o forbid.so -
wrapper randomized "export LD_PRELOAD=$work/forbid.so"
has "also if its own addresses are random, as in a container" "$(prove randomized)" 'status 0$'
# shellcheck disable=SC2016
wrapper random 'set -- "${@/virtual_time.seed=/virtual_time.seed=$SRANDOM}"'
has "a kernel with other random numbers at each boot fails" "$(prove random)" 'NOT exact.*status 1$'
# shellcheck disable=SC2016
wrapper dead '[ "$1" = --version ] || exit'
has "a kernel that does not boot fails" "$(prove dead)" 'guest kernel died.*status 1$'

pair 'uname -r; sleep 9' >uname.yaml
ln -sf "$kernel" "$XDG_CACHE_HOME/gossipnet"
wrapper "$XDG_CACHE_HOME/gossipnet/kernel-9.9-$id" "echo >>$work/boots"
virtual result uname.yaml
same "a run uses the newest kernel, and programs see its version" "$(wc -l <boots) $(output result)" "1 $release"
same "a replay uses the kernel that the result names" "$(gn replay result -q 2>&1 | grep -o '^replay: exact') $(wc -l <boots)" "replay: exact 1"
sql result/run.db "UPDATE meta SET value = '7.0' WHERE key = 'kernel'"
sql result/run.db "UPDATE output SET line = '7.0'"
sed -i "s/Linux version $release/Linux version 7.0/" result/inputs
said=$(gn replay result 2>&1)
has "without that kernel, it names both" "$said" "ran on Linux 7.0, but the replay uses .*/kernel-9.9-$id .*LINUX=7.0"
has "it blames the kernel for a difference" "$said" '^changed: the build of the kernel, from Linux version 7.0'

for version in $(awk '/^[0-9.]+ / { print $1 }' "$top/kernel/sources" | uniq); do
	same "Linux $version is available" "$("$top/kernel/fetch" linux "$version")" "$version"
	check "the patch applies to it" patch --silent --force --fuzz=0 -p1 -d linux -i <(cat "$top"/kernel/*.patch)
	rm -rf linux
done
finish
