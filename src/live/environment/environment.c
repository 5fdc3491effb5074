/* SPDX-License-Identifier: MIT */
#include "live/environment/environment.h"

#include <string.h>

#include "live/disks/disks.h"
#include "live/environment/virtual_time.h"
#include "live/net/network.h"
#include "live/node/container/container.h"
#include "live/uml/virtual_kernel.h"
#include "live/uml/vm.h"
#include "topo/ethernet.h"
#include "topo/load/load.h"
#include "util/log.h"
#include "util/priority.h"
#include "util/spawn.h"
#include "util/sysctl.h"
#include "util/user_namespace.h"

/* Return: the part of @t that only the userspace shaper implements, such as "the key trace"; or NULL. */
static const char *beyond_netem(const struct gn_topology *t)
{
	const char *key =
		gn_is_pairwise(t) ? "the key \"network\"" : gn_actions_beyond_netem(t->actions, t->n_actions);

	for (uint32_t d = 0; !key && d < 2 * t->n_links; d++)
		key = gn_shape_beyond_netem(&t->links[d / 2].shape[d % 2]);
	return key;
}

static bool uses_netem(const char *command)
{
	return strstr(command, "qdisc") && strstr(command, "netem");
}

/* Return: a node whose program or scheduled command runs tc with netem, or NULL. */
static const char *user_of_netem(const struct gn_topology *t)
{
	for (const struct gn_node *n = t->nodes; !t->ideal && n < t->nodes + t->n_nodes; n++)
		if (n->program && uses_netem(n->program->command_text))
			return n->name;
	for (uint32_t i = 0; i < gn_all_commands(t); i++)
		if (t->commands[i].n_nodes && uses_netem(t->commands[i].command_text))
			return t->nodes[*t->commands[i].nodes].name;
	return NULL;
}

static bool is(const char *option, const char *value)
{
	return option && !strcmp(option, value);
}

/* Creating a veth pair in a new namespace, the second feature, needs both CAP_SYS_ADMIN and CAP_NET_ADMIN. */
static bool needs_user_namespace(void)
{
	return gn_network_probe(gn_network_feature(1), NULL) == -EPERM;
}

static int probe_rootless(const void *feature, struct gn_err *err)
{
	const int r = gn_user_namespace_enter(err);

	return r ? r : gn_network_probe(feature, err);
}

int gn_environment_probe(const struct gn_kernel_feature *f, struct gn_err *err)
{
	return needs_user_namespace() ? gn_run_in_child(probe_rootless, f, err) : gn_network_probe(f, err);
}

static bool has_netem(void)
{
	const struct gn_kernel_feature *f = gn_network_feature(0);

	for (size_t i = 1; strcmp(f->name, "netem"); i++)
		f = gn_network_feature(i);
	return gn_environment_probe(f, NULL) == 0;
}

/* Describe a run on the host kernel in @ret, and check that it is possible. */
static int try_host(const struct gn_topology *t, enum gn_shaper_kind shaper, bool rootless,
		    struct gn_environment *ret, struct gn_err *err)
{
	/* Only the initial user namespace maps all user IDs onto themselves. */
	const bool initial = gn_sysctl_read("/proc/self/uid_map", " 0          0", 0) == UINT32_MAX;

	*ret = (struct gn_environment){
		.shaper = shaper,
		.is_rootless = rootless,
		.is_real_root = initial && !getuid(),
		.shares_page_cache = true,
		.shares_session = shaper == GN_SHAPER_USER && (rootless || !gn_priority_can_raise()),
	};
	const int r = gn_disks_check_kernel(t, ret, err);

	if (r < 0)
		return r;
	return rootless ? gn_try_rootless(t, ret, err) : gn_network_check_kernel(t, shaper, err);
}

/* Return: 0, or -Exxx with the obstacle in @err. @ret_reason is set if netem is passed over. */
static int plan_host(const struct gn_topology *t, const char *kernel, const char *shaper,
		     struct gn_environment *ret, struct gn_err *ret_reason, struct gn_err *err)
{
	const bool rootless = needs_user_namespace();

	if (is(shaper, "user"))
		return try_host(t, GN_SHAPER_USER, rootless, ret, err);
	/* netem works in a user namespace, but not the eBPF programs for link failures and captures. */
	const int r = rootless && !(is(shaper, "netem") && is(kernel, "host"))
			      ? gn_fail(err, -EPERM, "netem with eBPF on the host kernel requires root")
			      : try_host(t, GN_SHAPER_NETEM, rootless, ret, err);

	if (r == 0 || is(shaper, "netem"))
		return r;
	*ret_reason = *err;
	return try_host(t, GN_SHAPER_USER, rootless, ret, err);
}

/* Return: -EOPNOTSUPP if a command needs netem that only the guest can offer. The command may cope without
 * it, so there is just a warning if the guest is no alternative. */
static int check_netem_in_nodes(const struct gn_topology *t, const char *kernel, const char *shaper,
				const struct gn_environment *host, struct gn_err *err)
{
	const char *node = user_of_netem(t);
	const bool fits_guest = !gn_first_container(t) && !t->placement && !gn_first_nat_with_options(t);

	if (!node || ((host->shaper == GN_SHAPER_NETEM || is(shaper, "user")) && has_netem()))
		return 0;
	gn_fail(err, 0, "node %s runs tc with netem, which it may lack on the host kernel", node);
	if (fits_guest && !is(kernel, "host") && gn_vm_available(NULL) == 0)
		return -EOPNOTSUPP;
	gn_log(GN_LOG_WARNING, "%s%s", err->text, fits_guest ? "; use --kernel uml" : "");
	return 0;
}

/* Reject the options that contradict the topology. */
static int check_options(const struct gn_topology *t, const char *kernel, const char *shaper,
			 struct gn_err *err)
{
	const char *key = beyond_netem(t), *nat = gn_first_nat_with_options(t);
	const struct gn_node *container = gn_first_container(t);

	if (container && is(kernel, "uml"))
		return gn_fail(
			err, -EINVAL,
			"--kernel uml: node %s runs a container, which this guest kernel does not support; "
			"use --kernel host or --virtual-time",
			container->name);
	if (nat && is(kernel, "uml"))
		return gn_fail(
			err, -EINVAL,
			"--kernel uml: node %s has \"masquerade\" with options, which this guest kernel does not "
			"support; use --kernel host or --virtual-time, or \"masquerade: true\"",
			nat);
	if (key && is(shaper, "netem"))
		return gn_fail(err, -EINVAL,
			       "--shaper netem: netem does not support %s; use --shaper auto or user", key);
	for (uint32_t i = 0; !gn_is_virtual_kernel(kernel) && i < t->n_actions; i++)
		if (t->actions[i].what == GN_ACTION_PREEMPT)
			return gn_fail(
				err, -EINVAL,
				"entry %u of the schedule: \"preempt\" needs --virtual-time; add that option, or use \"cpu\"",
				t->actions[i].entry);
	return 0;
}

/* Like plan_host(), but also provide for the test command and the nodes, which may need netem themselves. */
static int choose_host(const struct gn_topology *t, const char *kernel, const char *shaper,
		       struct gn_environment *ret, struct gn_err *ret_reason, struct gn_err *err)
{
	int r = plan_host(t, kernel, shaper, ret, ret_reason, err);

	if (r == 0 && ret->shaper == GN_SHAPER_NETEM && t->until_command && !is(shaper, "netem") &&
	    !has_netem()) {
		gn_fail(ret_reason, 0, "the test command may shape links, and this kernel has no netem");
		r = plan_host(t, kernel, "user", ret, ret_reason, err);
	}
	return r ? r : check_netem_in_nodes(t, kernel, shaper, ret, err);
}

/* Return 0 if the guest kernel may replace the host kernel, which has failed with @code for the reason
 * @missing. */
static int check_fallback(const struct gn_topology *t, const char *kernel, int code, const char *missing,
			  struct gn_err *err)
{
	const struct gn_node *container = gn_first_container(t);
	const char *nat = gn_first_nat_with_options(t);
	const int r = code == -EINVAL ? -EIO : code; /* callers treat -EINVAL as invalid user input */

	if (t->placement) /* an agent has no alternative */
		return gn_fail(err, r, "%s", missing);
	if (container)
		return gn_fail(err, r,
			       "%s; the guest kernel is no alternative, because node %s runs a container",
			       missing, container->name);
	if (nat)
		return gn_fail(
			err, r,
			"%s; the guest kernel is no alternative, because node %s has \"masquerade\" with "
			"options; use --virtual-time, or \"masquerade: true\"",
			missing, nat);
	if (is(kernel, "host"))
		return gn_fail(err, r, "--kernel host: %s; use --kernel auto or uml to run in a guest kernel",
			       missing);
	return 0;
}

int gn_environment_plan(const struct gn_topology *t, const char *kernel, const char *shaper,
			struct gn_environment *ret, struct gn_err *ret_reason, struct gn_err *err)
{
	const char *key = beyond_netem(t);
	struct gn_err missing = { "" };
	int r = check_options(t, kernel, shaper, err);

	*ret_reason = missing;
	if (r < 0)
		return r;
	if (key && !is(shaper, "user")) {
		gn_fail(ret_reason, 0, "netem does not support %s", key);
		shaper = "user";
	}
	if (gn_is_virtual_kernel(kernel)) {
		r = gn_virtual_time_plan(t, ret, err);
		ret->shaper = is(shaper, "user") ? GN_SHAPER_USER : GN_SHAPER_NETEM;
		return r;
	}
	if (!is(kernel, "uml")) {
		r = choose_host(t, kernel, shaper, ret, ret_reason, &missing);
		if (r == 0)
			return 0;
		r = check_fallback(t, kernel, r, missing.text, err);
		if (r)
			return r;
		*ret_reason = missing;
	}
	*ret = GN_GUEST_ENVIRONMENT;
	ret->shaper = is(shaper, "user") ? GN_SHAPER_USER : GN_SHAPER_NETEM;
	r = gn_vm_available(err);
	if (r < 0 && is(kernel, "uml"))
		return gn_wrap(err, r, "--kernel uml");
	return r < 0 ? gn_wrap(err, r, "%s; the User-Mode Linux guest kernel cannot be used instead",
			       missing.text)
		     : 0;
}

int gn_environment_load_images(const struct gn_topology *t, const char *kernel, struct gn_err *err)
{
	return gn_is_virtual_kernel(kernel) ? gn_containers_pack(t, err) : gn_containers_load(t, err);
}

int gn_environment_choose(const struct gn_topology *t, const char *kernel, const char *shaper,
			  struct gn_environment *ret, struct gn_err *err)
{
	struct gn_err reason;
	const int r = gn_environment_plan(t, kernel, shaper, ret, &reason, err);

	snprintf(ret->reason, sizeof(ret->reason), "%.*s", (int)sizeof(ret->reason) - 1, reason.text);
	if (r == 0 && t->start_date && !gn_is_virtual_kernel(kernel) && labs(t->start_date - time(NULL)) > 60)
		gn_log(GN_LOG_WARNING,
		       "the key \"start_date\" is ignored without --virtual-time, so the programs see today's date");
	if (r == 0 && ret->is_guest && !gn_is_virtual_kernel(kernel) && !is(kernel, "uml"))
		gn_log(GN_LOG_INFO, "running in a User-Mode Linux guest instead of the host kernel: %s",
		       reason.text);
	return r;
}
