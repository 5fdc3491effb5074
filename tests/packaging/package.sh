#!/bin/bash
# SPDX-License-Identifier: MIT
# make deb: lintian finds nothing, and what is in the package works where it is unpacked.
. "$(dirname "$0")/../lib.sh"
unset DESTDIR PREFIX CC CFLAGS SAN V
mkdir "$work/copy"
tar -C "$top" -c --exclude=./build --exclude=./gossipnet --exclude='./results/*/*' --exclude=./.git . | tar -C "$work/copy" -x
cd "$work/copy" || exit 1
export DEB_CFLAGS_APPEND='-O1 -g1' # compiles faster, and keeps Debian's hardening
export DEBFULLNAME="A Person" DEBEMAIL=person@debian.org
said=$(make -s deb 2>&1)
same "make deb: exit status, $said" $? 0
package=$(echo build/gossipnet_*.deb)
same "lintian" "$(lintian --allow-root "$package" 2>&1)" ""
dpkg-deb -x "$package" "$work/there"
cd "$work" || exit 1
same "an example, by its name" "$("$work/there/usr/bin/gossipnet" validate quickstart 2>&1)" \
	"quickstart: fine: 51 nodes, 50 links, 50 of them gossip, 1 event"
has "what it needs" "$(dpkg-deb -f "copy/$package" Depends)" 'libyaml-0-2.*gnuplot-nox'
for shell in bash-completion/completions/gossipnet zsh/vendor-completions/_gossipnet fish/vendor_completions.d/gossipnet.fish; do
	check "there is $shell" test -s "there/usr/share/$shell"
done
check "there is a dissector where Wireshark looks for it" test -s there/usr/lib/*/wireshark/plugins/gossipnet.lua

# maintain SCRIPT ACTION: run a maintainer script on the unpacked package, and list the AppArmor profiles.
dpkg-deb -e "copy/$package" scripts
maintain() { DPKG_ROOT=$work/there "scripts/$1" "$2" >/dev/null 2>&1 && find there/etc/apparmor.d -type l -printf %l; }
mkdir -p there/etc/apparmor.d/abi
same "AppArmor 3 gets no profile, which it could not parse" "$(maintain postinst triggered)" ""
touch there/etc/apparmor.d/abi/4.0
has "AppArmor 4 gets one" "$(cat "there$(maintain postinst triggered)")" '^profile .* /usr/bin/gossipnet '
same "removing the package removes it" "$(maintain prerm remove)" ""
finish
