/* SPDX-License-Identifier: MIT */
#include "cmd/cmd.h"
#include "net/udhcpc.h"

int cmd_dhcp_hook(const struct gn_options *o GN_UNUSED, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	return gn_udhcpc_hook(argv[2], err);
}
