#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: real-time
# `plan` and `doctor` name the shaper and the kernel that a run then uses and records.
. "$(dirname "$0")/../lib.sh"
need_live
cd "$work" || exit 1
cat >shaped.yaml <<'Y'
duration: 300ms
nodes: [{name: n, count: 2}, {name: lan, kind: switch}]
links: [{between: [n, lan], delay: 1ms}]
events: []
Y
choice() { gn plan "$@" 2>&1 >/dev/null | sed 's/^gossipnet: a live run would use //'; }
meta() { sql "run/run.db" "SELECT value FROM meta WHERE key = '$1'"; }

has "plan: --shaper user" "$(choice shaped.yaml --shaper user)" '^shaper: user, kernel: '
same "plan: the standard output does not depend on the shaper" "$(gn plan shaped.yaml --shaper user 2>/dev/null)" \
	"$(gn plan shaped.yaml 2>/dev/null)"
same "plan: -q omits the choice" "$(choice -q shaped.yaml)" ""
same "plan: so does a topology without shaped links" "$(choice shaped.yaml --set 'links=[{between: [n, lan]}]')" ""
echo '{nodes: [{name: n, count: 2}], network: {delay: 1ms, call_loss: 0.0%}}' >ideal.yaml
has "plan: a network section needs the userspace shaper" "$(choice ideal.yaml)" '^shaper: user, '

planned=$(choice shaped.yaml)
has "plan: the default" "$planned" '^shaper: (netem, kernel: host$|(user|netem), kernel: (host|guest); .)'
# A build with AddressSanitizer crashes at startup in User-Mode Linux.
[[ -z ${SAN:-} || $planned != *guest* ]] || finish
summary=$(gn run shaped.yaml -o run 2>/dev/null)
completed "the run" $?
same "the summary agrees with plan" "$(grep '^shaper' <<<"$summary")" "$planned"
reason=$(meta shaper_reason)
same "so does run.db" "shaper: $(meta shaper), kernel: $(meta where)${reason:+; $reason}" "$planned"
name=netem
[ "$(meta shaper)" = netem ] || name="the userspace shaper"
has "and doctor" "$(gn doctor)" "^  Shaped links use $name in (this|the guest) kernel"
finish
