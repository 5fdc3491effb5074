#!/bin/bash
# SPDX-License-Identifier: MIT
# gossipnet's Debian package on Debian 13, with its stock kernel and systemd, in QEMU. Two machines without a
# network boot from one image. In each, a login user runs tests/vm/guest/cases, with or without sudo.
# The consoles' output and the README's plots are kept in build/vm.
# tests/run: alone
# tests/run: deterministic
# tests/run: timeout 3600
. "$(dirname "$0")/../lib.sh"
need_root
[ "$(uname -m)" = x86_64 ] || skip "needs an x86-64 machine"
cd "$work" || exit 1
kept=$top/build/vm
mkdir -p "$kept" && rm -f "$kept"/*.{console,png}

in_system() { SUITE=trixie "$top/tests/debian-root" system "$@"; }
build_image() {
	local sources=system/usr/src/gossipnet
	in_system mkdir /usr/src/gossipnet &&
		tar -C "$top" -c --exclude=./build --exclude=./gossipnet --exclude='./results/*/*' --exclude=./.git . |
		tar -C $sources -x --no-same-owner &&
		in_system env -C /usr/src/gossipnet tests/vm/guest/prepare &&
		rm -r $sources &&
		mkfs.ext4 -q -d system disk 8G
}

# qemu ACCELERATOR CONSOLE KERNEL_ARGUMENTS [OPTION...]: run a machine until it powers off or its kernel
# panics.
qemu() {
	# With several emulated CPUs, the kernel can panic while it patches its own code, as seen with QEMU 7.2.
	local cpus=(-cpu qemu64 -smp 1)
	[ "$1" != kvm ] || cpus=(-cpu host -smp 2)
	timeout --foreground "${limit:-3000}" qemu-system-x86_64 -accel "$1" "${cpus[@]}" -m 2G -nodefaults \
		-nic none -display none -no-reboot -serial "file:$2" -kernel system/boot/vmlinuz-* \
		-initrd system/boot/initrd.img-* -append "console=ttyS0 panic=-1 $3" "${@:4}"
}
# Inside some virtual machines, /dev/kvm exists, but a stock kernel hangs on it.
has_kvm() { limit=20 qemu kvm probe rdinit=/bin/true 2>/dev/null && grep -q 'Attempted to kill init' probe; }

# session NAME [sudo]: boot a machine, and print the cases of its user's login session.
session() {
	install -d -m 777 "$1"
	echo "sudo=${2-} ~/gossipnet/tests/vm/guest/cases </dev/null >/mnt/cases 2>&1" >"$1/commands"
	echo 'echo $? >/mnt/status' >>"$1/commands"
	qemu "$accelerator" "$kept/$1.console" 'root=/dev/vda rw quiet systemd.default_device_timeout_sec=900' \
		-drive file=disk,format=raw,if=virtio,snapshot=on \
		-virtfs "local,path=$1,mount_tag=share,security_model=none"
	sed -E "s/^(not )?ok - /&$1: /" "$1/cases"
	[ -e "$1/status" ] || tail -30 "$kept/$1.console"
	same "$1: the exit status of the cases" "$(cat "$1/status")" 0
	cp "$1/readme.png" "$kept/$1.png"
}

if build_image >image.log 2>&1; then
	ok "the image is built, after $SECONDS s"
else
	not_ok "the image cannot be built" && tail -30 image.log
	finish
fi
accelerator=tcg
! has_kvm || accelerator=kvm
echo "QEMU's accelerator is $accelerator."
in_background session with-sudo sudo
in_background session without-sudo
finish
