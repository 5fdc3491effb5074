#!/bin/bash
# SPDX-License-Identifier: MIT
# Where kernel/build gets the source of Linux, what it refuses, and which kernel gossipnet then uses. The
# sources are miniatures on a local server; tests/virtual has the real ones.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1
unset DEBIAN_MIRROR "${!http_@}" "${!all_@}" "${!ALL_@}"
cp -r "$top/kernel" kernel
export TMPDIR=$work/tmp
mkdir -p tmp www/{empty,mirror/pool,mirror/dists/x/main/binary-all,archive,forged/pool}

# release VERSION: make the tree linux-VERSION and its archive. The "kernel" that it builds is a text.
release() {
	local numbers
	IFS=. read -ra numbers <<<"$1"
	mkdir -p "linux-$1"/arch/um/{kernel,include/shared}
	echo before >"linux-$1/patched"
	cat >"linux-$1/Makefile" <<-EOF
		VERSION = ${numbers[0]}
		PATCHLEVEL = ${numbers[1]}
		SUBLEVEL = ${numbers[2]}
		EXTRAVERSION =
		allnoconfig: ; cp \$(KCONFIG_ALLCONFIG) .config
		linux: ; echo \$(KERNELRELEASE) \$\$(cat patched) \$(wildcard *.o) >linux; echo >>$work/compilations
	EOF
	tar -cJf "linux-$1.tar.xz" "linux-$1"
}
digest() { sha256sum <"$1" | cut -c-64; }
for version in 7.2.1 7.3.1 7.10.0 6.12.1; do release $version; done

python3 -u -m http.server --bind 127.0.0.1 --directory www 0 >server.log 2>&1 &
server=$!
trap 'kill $server; rm -rf "$work"' EXIT
await shows 'port [0-9]+' cat server.log
url=http://127.0.0.1:$(sed -n '1s/.* port \([0-9]*\) .*/\1/p' server.log)
cat >kernel/sources <<EOF
# a comment
7.2.1 $(digest linux-7.2.1.tar.xz) pool/linux-7.2.1.tar.xz
7.2.1 $(digest linux-7.2.1.tar.xz) $url/archive/linux-7.2.1.tar.xz

7.3.1 $(digest linux-7.3.1.tar.xz) pool/linux-7.3.1.tar.xz
EOF
cp linux-7.{2,3}.1.tar.xz www/mirror/pool
cp linux-7.2.1.tar.xz www/archive
cp linux-7.3.1.tar.xz www/forged/pool/linux-7.2.1.tar.xz

# ---- kernel/fetch ----

# fetch ARGUMENT...: print the version, or the last message. All messages go to the file "said".
fetch() {
	rm -rf tree
	kernel/fetch tree "$@" 2>said || echo "status $?: $(tail -n 1 said)"
}
# tried: the addresses of the last fetch.
tried() { sed -n "s|^downloading ||p" said | sed "s|$url/||" | xargs; }

export DEBIAN_MIRROR=$url/mirror/
same "the mirror comes first" "$(fetch) $(tried)" "7.2.1 mirror/pool/linux-7.2.1.tar.xz"
check "the tree is that of the archive" diff -r tree linux-7.2.1
same "a version" "$(fetch 7.3.1) $(tried)" "7.3.1 mirror/pool/linux-7.3.1.tar.xz"
same "a mirror that lacks the file" "$(DEBIAN_MIRROR=$url/empty fetch) $(tried)" \
	"7.2.1 empty/pool/linux-7.2.1.tar.xz archive/linux-7.2.1.tar.xz"
has "the cause is shown" "$(<said)" 'failed: .*404'
same "a mirror with another file" "$(DEBIAN_MIRROR=$url/forged fetch)" 7.2.1
has "the digest is blamed" "$(<said)" 'failed: .*wrong SHA-256 digest'
check "that file is not unpacked" diff -r tree linux-7.2.1
has "a version is not replaced by another" "$(DEBIAN_MIRROR=$url/empty fetch 7.3.1)" '^status 1.*all downloads have failed'
same "a password is not shown" "$(DEBIAN_MIRROR=http://me:secret@${url#*//}/mirror fetch) $(grep -c secret said)" "7.2.1 0"
rm www/{mirror/pool,archive}/linux-7.2.1.tar.xz
same "the next version, if the first is gone everywhere" "$(fetch)" 7.3.1
cp linux-7.2.1.tar.xz www/mirror/pool
cp linux-7.2.1.tar.xz www/archive
unset DEBIAN_MIRROR

if command -v apt-get >/dev/null; then
	mkdir -p apt/{etc/apt/{apt.conf.d,preferences.d},var/lib/apt/lists/partial,var/cache/apt}
	echo "Dir \"$work/apt\"; APT::Sandbox::User \"$(id -un)\";" >apt/conf
	echo "deb [trusted=yes arch=all] mirror+file:$work/apt/mirrors x main" >apt/etc/apt/sources.list
	printf '%s\tpriority:%d\n' "$url/empty" 1 "$url/mirror" 2 >apt/mirrors
	index=main/binary-all/Packages
	echo 'Package: x' >www/mirror/dists/x/$index
	export APT_CONFIG=$work/apt/conf
	# distribution LABEL: let apt's only source be that distribution.
	distribution() {
		printf '%s\n' "Label: $1" "Suite: x" "Date: $(date -Ru)" SHA256: " $(digest www/mirror/dists/x/$index) 11 $index" \
			>www/mirror/dists/x/Release
		rm -f apt/var/lib/apt/lists/*_*
		check "apt reads the index of $1" apt-get -qq update
	}
	distribution Debian
	same "apt with mirror+file:" "$(fetch) $(tried)" "7.2.1 mirror+file:$work/apt/mirrors/pool/linux-7.2.1.tar.xz"
	mv www/mirror/pool/linux-7.2.1.tar.xz www/away
	same "apt's mirror lacks the file" "$(fetch) $(tried | wc -w)" "7.2.1 2"
	has "apt's cause is shown" "$(<said)" 'failed: .*404'
	mv www/away www/mirror/pool/linux-7.2.1.tar.xz
	distribution Ubuntu
	same "the mirror of another distribution is not asked" "$(fetch) $(tried)" "7.2.1 archive/linux-7.2.1.tar.xz"
fi
mkdir tools
for tool in awk cmp curl cut dirname grep mkdir rm sed sha256sum tar xz; do ln -s "$(command -v $tool)" tools; done
rm -rf tree
same "without apt" "$(PATH=$work/tools kernel/fetch tree 2>said) $(tried)" "7.2.1 archive/linux-7.2.1.tar.xz"

mkdir 'my files'
cp linux-7.3.1.tar.xz 'my files/linux (1).xz'
cp linux-7.10.0.tar.xz 'my files'
same "a listed file" "$(fetch 'my files/linux (1).xz') $(tried)" "7.3.1 "
same "a directory with a listed file" "$(fetch 'my files') $(tried)" "7.3.1 "
has "a directory without one" "$(fetch www)" '^status 1.*www is not a source tree of Linux'
has "a wrong path does not start a download" "$(fetch linx) $(tried)" '^status 1.*linx is neither .* 7.2.1 7.3.1 $'
has "an unlisted file" "$(fetch linux-7.10.0.tar.xz) $(ls tree)" '^status 1.*LINUX_SHA256 .* argument $'
has "with a wrong digest" "$(fetch linux-7.10.0.tar.xz "$(digest linux-7.2.1.tar.xz)") $(ls tree)" '^status 1.*check both $'
sum=$(digest linux-7.10.0.tar.xz)
same "with its digest" "$(fetch linux-7.10.0.tar.xz "${sum^^}")" "7.10.0+${sum:0:8}"
has "a file that is no archive" "$(fetch kernel/config "$(digest kernel/config)")" '^status 1.*cannot unpack'
mkdir -p deb/usr/src
cp linux-7.3.1.tar.xz deb/usr/src/linux-source-7.3.tar.xz
tar -C deb -cJf data.tar.xz ./usr && ar rc source.deb data.tar.xz
has "one of Debian's packages" "$(fetch source.deb "$(digest source.deb)")" '^7.3.1\+'

local_version=$(fetch linux-7.10.0)
has "a tree" "$local_version $(<said)" '^7.10.0\+[0-9a-f]{8} .*without verification'
sum=$(grep -oE '[0-9a-f]{64}' said)
touch linux-7.10.0/{stale.o,.config}
same "a tree with its digest, after another build" "$(fetch linux-7.10.0 "$sum")$(<said)" "$local_version"
echo >>linux-7.10.0/Makefile
has "a changed tree has another digest" "$(fetch linux-7.10.0 "$sum")" '^status 1.*check both'

# ---- kernel/build ----

[ "$(uname -m)" = x86_64 ] || finish
printf '%s\n' '--- a/patched' '+++ b/patched' '@@ -1 +1 @@' -before +after >kernel/hooks.patch
: >kernel/files.patch
printf '#!/bin/sh\ntest ! -e %s/broken\n' "$work" >kernel/prove
id=$(kernel/build --id)
for tool in flex bison bc; do ln -s /bin/true tools/$tool; done
export DEBIAN_MIRROR=$url/mirror PATH=$PATH:$work/tools
touch compilations
user=() cache=$XDG_CACHE_HOME/gossipnet
if [ "$(id -u)" = 0 ]; then
	chown 65534 tmp compilations
	user=(as_user 0) cache=$work/home-0/.cache/gossipnet
fi
# build ARGUMENT...: print the name of the kernel, or the last message.
build() {
	"${user[@]}" kernel/build "$@" 2>said | sed "s|^$cache/||"
	[ "${PIPESTATUS[0]}" = 0 ] || echo "failed: $(tail -n 1 said)"
}

has "a gossipnet of another version is refused before the download" "$(build) $(tried)" '^failed.*run make.* $'
echo "$id" >gossipnet
has "a digest without a file" "$(build 7.2.1 "$sum")" '^failed.*needs an existing file'
has "a malformed digest" "$(build linux-7.10.0 abc)" '^failed.*abc is not a SHA-256 digest'
has "a missing TMPDIR" "$(TMPDIR=$work/none build)" '^failed.*set TMPDIR to a directory'
install -d -m 777 'my tmp'
has "a space in TMPDIR" "$(TMPDIR="$work/my tmp" build) $(tried)" '^failed.*without spaces.* $'
touch broken
has "a failed proof" "$(build) $(ls "$cache")" "^failed.*failed its proof.* kernel-7.2.1-$id.unproven\$"
has "it fails again" "$(build)" '^failed.*failed its proof'
rm broken
same "an attempt without the cause" "$(build)" "kernel-7.2.1-$id"
same "it does not compile again" "$(wc -l <compilations) $(ls "$cache")" "1 kernel-7.2.1-$id"
same "the kernel is patched, and has its version" "$(<"$cache/kernel-7.2.1-$id")" "7.2.1 after"
same "a kernel that exists needs no download" "$(build) $(tried)" "kernel-7.2.1-$id "
touch broken
has "it must pass the proof too" "$(build)" "^failed.*delete $cache/kernel-7.2.1-$id to compile it again"
rm broken
same "a second version" "$(build 7.3.1) $(build)" "kernel-7.3.1-$id kernel-7.3.1-$id"
same "back to the first" "$(build 7.2.1) $(tried)$(build) $(wc -l <compilations)" "kernel-7.2.1-$id kernel-7.2.1-$id 2"
name=$(build linux-7.10.0)
has "a tree is built without its old objects" "$(<"$cache/$name")" '^7.10.0\+[0-9a-f]{8} after$'
same "that tree is unchanged" "$(<linux-7.10.0/patched)" before
has "an old series" "$(build linux-6.12.1)" '^failed.*Linux 6.12.1\+.* is older than 7.2'
echo other >linux-7.10.0/patched
has "a series to which the patch does not apply" "$(build linux-7.10.0)" '^failed.*patch does not apply to Linux 7.10.0'
echo before >linux-7.10.0/patched
sed -i 's/^allnoconfig:.*/&; sed -i \/NETEM\/d .config/' linux-7.10.0/Makefile
has "a series that lacks an option" "$(build linux-7.10.0) $(grep NETEM said)" '^failed.*lacks the options above.*NETEM=y$'
same "no temporary file remains" "$(ls tmp)" ''

# ---- gossipnet ----

id=$("$top/kernel/build" --id) cache=$XDG_CACHE_HOME/gossipnet
mkdir -p "$cache"
age=0
for name in "kernel-7.9-$id.unproven" kernel-7.9-0123456789ab "kernel-7.2-$id" "kernel-7.1-$id" "kernel-7.3-$id"; do
	install /dev/null "$cache/$name" && touch -d "$((++age)) minutes ago" "$cache/$name"
done
has "gossipnet uses the newest proven kernel of its version" "$(gn doctor 2>&1)" " $cache/kernel-7.2-$id\$"
finish
