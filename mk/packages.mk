# SPDX-License-Identifier: MIT
# The Debian and Ubuntu packages that each job needs. `make deps-JOB` installs REQUIRED_JOB, and those of
# OPTIONAL_JOB that the distribution has. docs/install.md names the packages of other distributions.

REQUIRED_build := gcc make pkg-config libc6-dev libyaml-dev libsqlite3-dev libmnl-dev libexpat1-dev \
	libkmod-dev libpcre2-dev libjansson-dev libmd-dev gnuplot-nox iproute2
OPTIONAL_build := libmicrohttpd-dev libpcap-dev libcurl4-openssl-dev libssl-dev librabbitmq-dev esbuild \
	node-d3 iputils-ping traceroute iptables dnsmasq-base busybox fonts-wqy-microhei fonts-noto-color-emoji \
	libarchive-dev libsodium-dev libpq-dev skopeo uidmap
GUEST_PACKAGES := user-mode-linux e2fsprogs
RECIPE_PACKAGES := etcd-server redis-server nats-server mosquitto mosquitto-clients libcoap3-bin postgresql
GALERA_PACKAGES := mariadb-server galera-4 rsync python3-pymysql

REQUIRED_check    := libcmocka-dev sqlite3 python3 procps util-linux strace tcpdump ethtool
OPTIONAL_check    := $(GUEST_PACKAGES) mold
REQUIRED_net      := curl netcat-openbsd tshark valgrind libcap2-bin docker-registry zstd openssl
REQUIRED_net      += python3-pytest python3-psycopg2 e2fsprogs xfsprogs stun-client stun-server
OPTIONAL_net      := serf frr openvswitch-switch etcd-client nginx-light haproxy $(RECIPE_PACKAGES)
REQUIRED_web      := python3-selenium
OPTIONAL_web      := chromium chromium-driver
REQUIRED_remote   := rabbitmq-server python3-pika openssl openssh-client openssh-server slurm-wlm systemd \
	tcsh fish
# docker.io would replace a Docker Engine from another source.
OPTIONAL_remote   := slurm-wlm-torque $(if $(shell PATH="$$PATH:/usr/sbin" command -v dockerd),,docker.io)
REQUIRED_deb      := build-essential debhelper
REQUIRED_packaging := $(REQUIRED_deb) git lintian mandoc sudo
REQUIRED_servers  := apache2 bind9 bind9-dnsutils curl etcd-client etcd-server influxdb ldap-utils \
	memcached netcat-openbsd nginx-light postgresql prometheus python3-kazoo python3-pika \
	rabbitmq-server redis-server slapd squid varnish zookeeper $(GALERA_PACKAGES)
REQUIRED_vm       := debootstrap debian-archive-keyring e2fsprogs qemu-system-x86
REQUIRED_fuzz     := clang
OPTIONAL_fuzz     := libclang-rt-dev
REQUIRED_lint     := git clang-format cppcheck shellcheck mandoc node-typescript eslint flake8 mypy \
	$(if $(shell command -v gofmt),,golang-go)
REQUIRED_html     := mandoc
REQUIRED_kernel   := bc binutils bison ca-certificates curl flex patch xz-utils
REQUIRED_virtual  := $(REQUIRED_deb) lintian curl gdb python3-dbg
REQUIRED_accuracy := iperf3 python3
OPTIONAL_accuracy := $(GUEST_PACKAGES)
REQUIRED_bench    := $(REQUIRED_accuracy) ethtool procps sqlite3
OPTIONAL_bench    := $(GUEST_PACKAGES) crun serf patroni python3-etcd $(RECIPE_PACKAGES)
# Debian's old Go would hide a newer one.
GO_PACKAGE := $(if $(shell command -v go),,golang-go)
# No test needs these, so deps-all leaves them out.
deps-bench: OPTIONAL_bench += zookeeper python3-kazoo default-jdk-headless erlang-base gosu \
	musl-tools rustc python3-lmdb lmdb-utils xfsprogs $(GALERA_PACKAGES) $(GO_PACKAGE)
REQUIRED_gallery  := python3 patch redis-server go-dqlite netcat-openbsd ca-certificates $(GALERA_PACKAGES) \
	$(GO_PACKAGE)

JOBS := check net web remote deb packaging fuzz lint html accuracy bench
# Install the packages of the jobs $(1) in one apt transaction.
install_packages = mk/install-packages $(sort $(foreach j,$(1),$(REQUIRED_$(j)))) -- \
	$(sort $(foreach j,$(1),$(OPTIONAL_$(j))))

deps:
	$(Q)$(call install_packages,build)
$(JOBS:%=deps-%): deps-%:
	$(Q)$(call install_packages,build $*)
deps-kernel:
	$(Q)$(call install_packages,build kernel)
deps-all:
	$(Q)$(call install_packages,build $(JOBS))

.PHONY: deps deps-kernel deps-all $(JOBS:%=deps-%)
