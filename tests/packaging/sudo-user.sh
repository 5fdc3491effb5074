#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: deterministic
# tests/sudo-user, through which .ci/run calls the README's test command: it uses the real sudo, hides no
# failure, and leaves no account.
# shellcheck disable=SC2016 # the commands expand their own variables
. "$(dirname "$0")/../lib.sh"
need_root
command -v sudo >/dev/null || skip "needs the package sudo"
install -D "$top/tests/sudo-user" "$work/project/tests/sudo-user"
cd "$work/project" || exit 1
# outcome COMMAND: print the exit status and the output on one line.
outcome() {
	local output
	output=$(tests/sudo-user sh -c "$1" 2>&1)
	echo "$? ${output//$'\n'/ }"
}

read -r status user uid mode <<<"$(outcome 'id -un; id -u; stat -c %a ..')"
same "the home directory is private" "$status $mode" "0 700"
within "the account is an ordinary one" "$uid" 1000 60000
same "the account is removed" "$(getent passwd "$user"; getent group "$user"; compgen -G "/home/$user")" ""
has "sudo names the user, and keeps CI" "$(CI=true outcome 'id -u; sudo printenv SUDO_UID USER CI')" \
	'^0 ([0-9]+) \1 root true$'
same "the rule for sudo is invisible to other processes" \
	"$(outcome "sudo ls /proc/$$/root/etc/sudoers.d")" "$(outcome "echo '$(ls /etc/sudoers.d)'")"

same "a command that fails" "$(outcome 'mkdir -p build/plain/logs; echo why >build/plain/logs/a.log; exit 7')" "7 "
same "its log is kept" "$(cat build/plain/logs/a.log)" why
has "a file of root in the checkout" "$(outcome 'sudo mkdir tests/__pycache__')" '^1 FAIL .* root tests/__pycache__$'
has "a directory that the user cannot empty" "$(outcome 'chmod 555 tests')" '^1 .* cannot delete the checkout$'
finish
