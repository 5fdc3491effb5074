#!/bin/bash
# SPDX-License-Identifier: MIT
# The tutorial on replays.
here=$(cd "$(dirname "$0")" && pwd)
exec env -u SUDO_UID -u SUDO_GID "$here/../net/tutorials.sh" "$here/../../docs/tutorials/replay.md"
