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
      - uses: actions/checkout@v4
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
        uses: actions/upload-artifact@v4
        with:
          name: logs-readme
          path: build/*/logs

  # The Debian package on a stock Debian 13.
  vm:
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@v4
      - run: sudo make check-vm
      - if: always()
        uses: actions/upload-artifact@v4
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
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@v5
        with:
          go-version-file: tests/interop/node/go.mod
          cache: false
      - run: .ci/${{ matrix.script }}
      # A run that passes keeps the logs of its flaky tests.
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ matrix.script }}
          path: |
            build/ci
            build/*/logs
