# SPDX-License-Identifier: MIT
name: CI
on: [push, pull_request]
permissions:
  contents: read

jobs:
  # The README's two commands, directly on a virtual machine whose kernel has netem. Ubuntu has no User-Mode
  # Linux, so the other network tests run in the job `debian`. With CI set, a skipped test fails.
  readme:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
      - name: Load netem and allow unprivileged user namespaces
        run: |
          if ! sudo modprobe sch_netem; then
            sudo apt-get update && sudo apt-get install -y "linux-modules-extra-$(uname -r)"
            sudo modprobe sch_netem
          fi
          sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: sudo make demo
      - run: sudo --preserve-env=CI make check
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-readme
          path: build/*/logs

  # The kernel for virtual time in each series of Linux, on a distribution without a Debian mirror. The job
  # builds the packages, and runs the README's replay from them.
  kernel:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        linux: [7.2.12, 7.3.8]
    steps:
      - uses: actions/checkout@v6
      - uses: actions/cache@v5
        with:
          path: ~/.cache/gossipnet/kernel-*
          key: kernel-ubuntu-24.04-${{ matrix.linux }}-${{ hashFiles('kernel/*') }}
      - run: sudo make deps-kernel deps-deb && sudo apt-get install -y etcd-server
      - run: make deb-kernel LINUX=${{ matrix.linux }}
      - run: sudo apt-get install -y ./build/gossipnet_*.deb ./build/gossipnet-kernel_*.deb
      - name: Replay a run on the packaged kernel
        env:
          XDG_CACHE_HOME: ${{ runner.temp }}
        run: gossipnet run topo/etcd.yaml --virtual-time && gossipnet replay etcd --capture
      - uses: actions/upload-artifact@v7
        with:
          name: packages-linux-${{ matrix.linux }}
          path: build/*.deb

  # The Debian package on a stock Debian 13.
  vm:
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@v6
      - run: sudo make check-vm
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: vm
          path: build/vm

  # The formatter and the linters differ between versions, so these jobs use those of Debian 12.
  debian:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        script: [run, full]
    steps:
      - name: Allow unprivileged user namespaces on the runner
        run: echo 0 >/proc/sys/kernel/apparmor_restrict_unprivileged_userns
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v6
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@v6
        with:
          go-version-file: tests/interop/node/go.mod
          cache: false
      - if: matrix.script == 'full'
        uses: actions/cache@v5
        with:
          path: /var/cache/gossipnet/kernel-*
          key: kernel-debian-12-${{ hashFiles('kernel/*') }}
      - run: .ci/${{ matrix.script }}
      # A run that passes keeps the logs of its flaky tests.
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.script }}
          path: |
            build/ci
            build/*/logs
