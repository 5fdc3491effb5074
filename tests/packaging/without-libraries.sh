#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: deterministic
# If optional libraries and tools are missing, make reports them, and so does a command that needs them.
. "$(dirname "$0")/../lib.sh"
unset DESTDIR PREFIX CC SAN V
mkdir -p "$work/copy/build/plain" "$work/bin"
cd "$top" || exit 1
cp -a Makefile mk kernel include src "$work/copy"
cp -a build/plain/src "$work/copy/build/plain" # saves compiling the other files again
cd "$work" || exit 1
ln -s /usr/bin/* bin
rm bin/esbuild bin/pkg-config bin/apt-get
cat >bin/pkg-config <<-'EOF'
	#!/bin/sh
	case "$*" in *libmicrohttpd* | *libpcap* | *libpq* | *librabbitmq* | *libarchive* | *libsodium* | *libcrypto*) exit 1 ;; esac
	exec /usr/bin/pkg-config "$@"
EOF
chmod +x bin/pkg-config
has "make says what is missing" "$(PATH=$work/bin make -C copy 2>&1 | grep -o 'without .*' | tr '\n' ';')" \
	'without the HTML report.*without libmicrohttpd libpcap libpq librabbitmq libarchive libsodium libcrypto'

# On a system without apt, make names a required library that is missing.
sed 's/\*libpcap\*/*libmnl*/' bin/pkg-config >bin/pkg-config-without-mnl
chmod +x bin/pkg-config-without-mnl
has "make demo without apt" "$(PATH=$work/bin make -C copy demo PKG_CONFIG=pkg-config-without-mnl 2>&1)" \
	'missing for these libraries: libmnl; +docs/install.md'

GN=$work/copy/gossipnet
cat >small.yaml <<-EOF
	duration: 2s
	nodes: [{name: n, count: 3}, {name: lan, kind: switch}]
	links: [{between: [n, lan], delay: 5ms}]
	events: [{at: 1s, from: n1}]
EOF
gn sim -q small.yaml -o run
same "a run leaves no page: exit status" $? 0
same "and its files" "$(cd run && echo *)" "log run.db topology.yaml"
has "report" "$(gn report run 2>&1)" 'built without the HTML report'
has "view" "$(gn view run --no-open 2>&1)" 'built without libmicrohttpd'
has "a filter of packets" "$(gn validate small.yaml --set capture.filter=udp 2>&1)" 'built without libpcap'
has "sharing files" "$(gn app supernode 2>&1)" 'built without one of libmicrohttpd'
has "a worker" "$(gn worker 2>&1)" 'built without librabbitmq'
has "an image" "$(gn cache add docker-archive:small.yaml 2>&1)" 'built without libarchive'
has "doctor" "$(gn doctor)" '^  librabbitmq +NO '
has "doctor on PostgreSQL" "$(gn doctor)" '^  libpq +NO '
has "doctor on distributed runs" "$(gn doctor)" '^  libsodium +NO '
# shellcheck disable=SC2016
hidden='for p in ssh sbatch rabbitmq-server; do
	for f in /usr/bin/$p /usr/sbin/$p; do [ ! -e $f ] || mount --bind /dev/null $f; done
done; PATH=/usr/bin "$GN" doctor'
same "doctor without broker, Slurm and ssh" "$(unshare -rm sh -c "$hidden" | grep -cE '^  (ssh|sbatch|rabbitmq-server) +NO ')" 3
finish
