# shellcheck shell=bash
# SPDX-License-Identifier: MIT
# The environment of every test, which is the same whoever starts the tests. tests/run and tests/lib.sh source
# this file.

# Under sudo, gossipnet reads Compose files and runs programs as the invoking user, who cannot enter a test's
# private directory. A test of that behavior sets these variables itself, as tests/net/sudo.sh does.
unset "${!SUDO_@}"
# Tests parse the messages and numbers of other tools, and compare sorted lists.
unset LANGUAGE "${!LC_@}"
export LANG=C.UTF-8
# No test opens a browser on the user's desktop.
unset DISPLAY WAYLAND_DISPLAY
# The programs in nodes run as other users, and read the files that a test has written.
umask 022
# After sudo, the user could not delete root's __pycache__ from the checkout.
export PYTHONDONTWRITEBYTECODE=1
# A repeated simulation must not come from the cache.
export GOSSIPNET_CACHE_SIZE=0
unset MAKEFLAGS MFLAGS MAKELEVEL TESTS
