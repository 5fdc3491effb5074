#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: light
# Tests changes to a running network: links going down and up, partitions, new shaping and a shared rate. The
# cases are in tests/tools/change_test.c. They run on the host kernel with eBPF and with the userspace shaper,
# and in the guest kernel with netem.
. "$(dirname "$0")/../lib.sh"
need_root

echo "# host kernel"
timeout 100 "$tools/change_test" down partition replace routed || bad=1

echo "# userspace shaper"
SHAPER=user timeout 100 "$tools/change_test" down partition replace routed flight set scheduled shared || bad=1

echo "# guest kernel"
need_guest
cases_in_guest "sch_netem veth bridge nf_tables sch_ingress cls_bpf ifb cls_u32 act_mirred" \
	"$tools/change_test" down partition replace routed flight set scheduled shared
finish
