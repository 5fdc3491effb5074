/* SPDX-License-Identifier: MIT */
/* Enables the features of the guest kernel that a run needs, by loading their modules and setting their
 * sysctls. */
#include <libkmod.h>
#include <string.h>
#include <sys/utsname.h>

#include "live/net/firewall.h"
#include "live/net/rstp.h"
#include "live/uml/guest_init.h"
#include "topo/disk.h"
#include "topo/ethernet.h"
#include "util/library.h"
#include "util/spawn.h"
#include "util/sysctl.h"

#define MODULES "/usr/lib/uml/modules"
#define ALWAYS	"veth bridge nf_tables sch_netem sch_ingress cls_bpf ifb cls_u32 act_mirred overlay"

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
	return r < 0 ? gn_fail(err, r, "cannot load the module %s in the guest kernel: %s", name,
			       strerror(-r))
		     : 0;
}

/* Load the modules in the space-separated list @names. Call this in a child: libkmod's dependencies cannot
 * be unloaded, and every node would inherit them. */
static int load_modules(const void *names, struct gn_err *err)
{
	/* Ignore the host's /etc/modprobe.d, which configures a different kernel. */
	const char *const no_configuration[] = { NULL };
	struct utsname u;

	if (gn_guest_has_virtual_time())
		return 0;
	int r = gn_library_load(GN_FILE_libkmod, KMOD(GN_FUNCTION_NAME), &lib, err);

	if (r < 0)
		return r;
	uname(&u);
	GN_CLEANUP(gn_free_p) char *dir = gn_format(MODULES "/%s", u.release);
	struct kmod_ctx *ctx = lib.kmod_new(dir, no_configuration);

	if (!ctx)
		return gn_fail(err, -ENOMEM, "out of memory while loading the guest kernel's modules");
	for (char *rest = strdupa(names); r == 0 && rest;)
		r = load_module(ctx, strsep(&rest, " "), err);
	lib.kmod_unref(ctx);
	return r;
}

/* Load the congestion control algorithms that nodes choose, and allow them in namespaces. Building the node
 * reports a name that has no module. */
static void offer_congestion_control(const struct gn_topology *t)
{
	const char *loaded = NULL;
	char text[256] = "";

	for (uint32_t v = 0; v < t->n_nodes; v++) {
		const char *name = gn_sysctl_value(t->nodes[v].sysctls, GN_SYSCTL_CONGESTION_CONTROL);
		struct gn_err ignored;

		if (!name || name == loaded)
			continue;
		snprintf(text, sizeof(text), "tcp_%s", name);
		gn_run_in_child(load_modules, text, &ignored);
		loaded = name;
	}
	GN_CLEANUP(gn_fclose_p)
	FILE *f = loaded ? fopen("/proc/sys/net/ipv4/tcp_available_congestion_control", "re") : NULL;

	if (f && fgets(text, sizeof(text), f))
		gn_sysctl_write("/proc/sys/net/ipv4/tcp_allowed_congestion_control", text);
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
		{ gn_has_nat(t), "iptable_nat xt_addrtype xt_nat xt_MASQUERADE xt_tcpudp" },
		{ gn_has_nat(t), "iptable_filter ipt_REJECT xt_socket" },
		{ gn_firewall_has_drops(t), "iptable_raw ip6table_raw xt_tcpudp" },
		{ gn_rstp_any_uses_ovs(t), "macvlan tun" },
		{ gn_any_real_disk(t), "loop fuse" },
	};
	int r = 0;

	for (size_t i = 0; r == 0 && i < GN_ARRAY_LEN(groups); i++)
		if (groups[i].needed)
			r = gn_run_in_child(load_modules, groups[i].names, err);
	offer_congestion_control(t);
	if (gn_any_real_disk(t)) { /* Linux's defaults, in place of the early write-back of guest_init.c */
		gn_sysctl_write("/proc/sys/vm/dirty_expire_centisecs", "3000");
		gn_sysctl_write("/proc/sys/vm/dirty_writeback_centisecs", "500");
	}
	return r;
}

int gn_guest_load_base_modules(struct gn_err *err)
{
	return gn_run_in_child(load_modules, ALWAYS, err);
}
