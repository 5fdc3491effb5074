#!/bin/bash
# SPDX-License-Identifier: MIT
# make deb-kernel: lintian finds nothing, and the installed packages need no other kernel for virtual time.
. "$(dirname "$0")/lib"
need_root
unset DESTDIR PREFIX CC SAN V LINUX LINUX_SHA256
mkdir copy
tar -C "$top" -c --exclude=./build --exclude=./gossipnet --exclude='./results/*/*' --exclude=./.git . | tar -C copy -x
export DEB_CFLAGS_APPEND='-O1 -g1' DEBFULLNAME="A Person" DEBEMAIL=person@debian.org
said=$(make -s -C copy -o all -o kernel deb-kernel 2>&1)
same "make deb-kernel: exit status, $said" $? 0
package=$(echo copy/build/gossipnet-kernel_*.deb)
kernel=$("$top/kernel/build" 2>/dev/null)
same "lintian" "$(lintian --allow-root "$package" 2>&1)" ""
has "it needs the same version of gossipnet" "$(dpkg-deb -f "$package" Depends)" "^libc6 [^,]*, gossipnet \(= [0-9.]+\)$"
has "it names the version of Linux" "$(dpkg-deb -f "$package" Description)" "Linux $("$kernel" --version),"

for file in copy/build/*.deb; do dpkg-deb -x "$file" root; done
installed() {
	# shellcheck disable=SC2016
	XDG_CACHE_HOME=$work/empty without_kernels unshare --mount sh -c \
		'mount -t overlay -o "lowerdir=$0:/usr" none /usr && exec "$@"' "$work/root/usr" "$@" 2>&1
}
has "the installed script finds and proves the kernel" "$(installed /usr/share/gossipnet/kernel/build | xargs)" \
	"repeated exactly /usr/lib/gossipnet/kernel-[^ ]*\$"
installed /usr/bin/gossipnet run quickstart --virtual-time -q -o result
has "gossipnet finds it" "$(installed /usr/bin/gossipnet replay result -q)" '^replay: exact'
finish
