/* SPDX-License-Identifier: MIT */
#include "vm/guest_modules.h"

#include <libkmod.h>
#include <string.h>
#include <sys/utsname.h>

#include "net/firewall.h"
#include "net/rstp.h"
#include "topo/ethernet.h"
#include "util/apart.h"
#include "util/library.h"

#define MODULES "/usr/lib/uml/modules"
#define ALWAYS	"veth bridge nf_tables sch_netem sch_ingress cls_bpf ifb cls_matchall act_mirred overlay"

#define KMOD(F)                            \
	F(kmod_module_new_from_name)       \
	F(kmod_module_probe_insert_module) \
	F(kmod_module_unref)               \
	F(kmod_new)                        \
	F(kmod_unref)
static struct {
	KMOD(GN_FUNCTION)
} lib;

static int load_module(struct kmod_ctx *ctx, const char *name, struct gn_err *err)
{
	struct kmod_module *module = NULL;
	int r = lib.kmod_module_new_from_name(ctx, name, &module);

	if (r == 0)
		r = lib.kmod_module_probe_insert_module(module, 0, NULL, NULL, NULL, NULL);
	if (module)
		lib.kmod_module_unref(module);
	return r < 0 ? gn_fail(err, r, "guest: module %s: %s", name, strerror(-r)) : 0;
}

/* @names: with blanks between them. */
static int load_modules(const void *names, struct gn_err *err)
{
	/* Not the host's /etc/modprobe.d: it is about another kernel. */
	const char *const no_configuration[] = { NULL };
	struct utsname u;
	int r = gn_library_load(GN_FILE_libkmod, KMOD(GN_FUNCTION_NAME), &lib, err);

	if (r < 0)
		return r;
	uname(&u);
	GN_CLEANUP(gn_free_p) char *folder = gn_format(MODULES "/%s", u.release);
	struct kmod_ctx *ctx = folder ? lib.kmod_new(folder, no_configuration) : NULL;

	if (!ctx)
		return gn_fail(err, -ENOMEM, "guest: modules: out of memory");
	for (char *rest = strdupa(names); r == 0 && rest;)
		r = load_module(ctx, strsep(&rest, " "), err);
	lib.kmod_unref(ctx);
	return r;
}

/* What libkmod brings along cannot be unloaded, and would be in every node. */
int gn_guest_load_modules(struct gn_err *err)
{
	return gn_call_apart(load_modules, ALWAYS, err);
}

int gn_guest_load_modules_for(const struct gn_topology *t, struct gn_err *err)
{
	const struct {
		bool needed;
		const char *names;
	} groups[] = {
		{ gn_ethernet_has(t, GN_INTERFACE_VLAN), "8021q" },
		{ gn_ethernet_has(t, GN_INTERFACE_VXLAN), "vxlan" },
		{ gn_ethernet_has(t, GN_INTERFACE_IPIP), "ipip" },
		{ gn_ethernet_has(t, GN_INTERFACE_GRE), "ip_gre" },
		{ gn_firewall_has_nat(t), "iptable_nat xt_addrtype xt_nat xt_MASQUERADE xt_tcpudp" },
		{ gn_firewall_has_drops(t), "iptable_raw ip6table_raw xt_tcpudp" },
		{ gn_rstp_serves_any(t), "macvlan tun" },
	};
	int r = 0;

	for (size_t i = 0; r == 0 && i < GN_ARRAY_LEN(groups); i++)
		if (groups[i].needed)
			r = gn_call_apart(load_modules, groups[i].names, err);
	return r;
}
