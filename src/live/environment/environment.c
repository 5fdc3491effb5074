/* SPDX-License-Identifier: MIT */
#include "live/environment/environment.h"

#include <pwd.h>
#include <sched.h>
#include <string.h>

#include "live/disks/disks.h"
#include "live/environment/capacity.h"
#include "live/net/network.h"
#include "live/net/services/ospf.h"
#include "live/net/sysctls.h"
#include "live/netlink/namespace.h"
#include "live/node/container/container.h"
#include "live/process/cgroups.h"
#include "live/uml/vm.h"
#include "topo/check.h"
#include "topo/load/load.h"
#include "util/compat.h"
#include "util/log.h"
#include "util/priority.h"
#include "util/spawn.h"
#include "util/sysctl.h"
#include "util/user_namespace.h"

/* ---- trying a rootless run: users ---- */

struct check {
	const struct gn_topology *t;
	const struct gn_environment *environment;
};

/* A program that starts as root expects to change users and the owners of files, which needs several IDs. */
static int check_users(const struct gn_topology *t, struct gn_err *err)
{
	if (geteuid() && gn_ospf_daemons(t))
		return gn_fail(err, -EPERM, "on the host kernel, only root can run FRR for `routing: ospf`");
	for (uint32_t v = 0; geteuid() && v < t->n_nodes; v++) {
		const struct gn_program *program = gn_exec_settings(t, v);
		const struct passwd *user = program && program->user ? getpwnam(program->user) : NULL;

		if (user && !user->pw_uid)
			return gn_fail(err, -EPERM,
				       "node %s: on the host kernel, only root can run a program as user %s",
				       t->nodes[v].name, program->user);
	}
	return 0;
}

/* ---- trying a rootless run: sysctls ---- */

static int check_default_sysctls(struct gn_err *err)
{
	GN_CLEANUP(gn_netns_settings_done) struct gn_netns_settings settings = { .proc = -1 };
	int r = 0;

	for (int use = 0; !r && use < GN_NETNS_USES; use++) {
		GN_CLEANUP(gn_close_p) int netns = -1;

		r = gn_netns_new((enum gn_netns_use)use, &settings, &netns, err);
	}
	return r;
}

/* The trial namespace has none of the node's interfaces. */
static bool is_of_interface(const struct gn_sysctl *s)
{
	return strstr(s->path, "/conf/") || strstr(s->path, "/neigh/");
}

static int try_sysctls(const void *node, struct gn_err *err)
{
	const struct gn_node *n = node;
	int r = unshare(CLONE_NEWNET) ? gn_fail(err, -errno, "cannot create a network namespace: %m") : 0;

	for (const struct gn_sysctl *s = n->sysctls; !r && s->name; s++) {
		const struct gn_sysctl one[] = { *s, { .name = NULL } };

		if (!is_of_interface(s))
			r = gn_sysctls_apply(&(struct gn_node){ .sysctls = one }, false, err);
	}
	return r ? r : gn_sysctls_new_ipc_namespace(n, err);
}

static bool are_equal(const struct gn_sysctl *a, const struct gn_sysctl *b)
{
	for (; a->name && b->name; a++, b++)
		if (strcmp(a->path, b->path) || strcmp(a->value, b->value))
			return false;
	return !a->name && !b->name;
}

/* The kernel hides or protects some sysctls in a user namespace, depending on its version. */
static int check_sysctls(const struct gn_topology *t, struct gn_err *err)
{
	const struct gn_sysctl *tried = NULL;

	for (const struct gn_node *n = t->nodes; n < t->nodes + t->n_nodes; n++) {
		if (!n->sysctls || (tried && are_equal(tried, n->sysctls)))
			continue;
		const int r = gn_run_in_child(try_sysctls, n, err);

		if (r)
			return gn_wrap(err, r, "node %s", n->name);
		tried = n->sysctls;
	}
	return 0;
}

/* ---- trying a rootless run: the sandbox of programs and commands ---- */

static bool has_sandbox(const struct gn_topology *t)
{
	return gn_has_programs(t) || t->n_commands || t->n_clients || gn_any_check_pings(t);
}

/* The kernel refuses a new /proc in a user namespace if parts of the existing one are hidden. */
static int try_sandbox(const void *context GN_UNUSED, struct gn_err *err)
{
	if (!sethostname("node", strlen("node")) &&
	    !mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL))
		return 0;
	return gn_fail(err, -EPERM,
		       "programs and commands need their own /proc and host name, which the "
		       "container or service that confines this process forbids; unmask "
		       "its /proc and allow it to mount");
}

static int check_sandbox(struct gn_err *err)
{
	struct gn_child_call c = { .spawn = { .name = "a process in namespaces of its own",
					      .clone_flags = CLONE_NEWPID | CLONE_NEWNS | CLONE_NEWUTS |
							     CLONE_NEWIPC },
				   .function = try_sandbox };

	return gn_call_in_child(&c, err);
}

/* ---- the choice ---- */

/* In a child process, try each privileged step that a rootless run needs. Return: 0, or -Exxx with the first
 * obstacle and its remedy in @err. */
static int try_rootless(const void *context, struct gn_err *err)
{
	const struct check *c = context;
	int r = check_users(c->t, err);

	if (!r)
		r = gn_cgroups_check(c->t, false, err);
	if (!r)
		r = gn_capacity_check_limits(c->t, c->environment, err);
	if (!r)
		r = gn_user_namespace_enter(err);
	if (!r)
		r = gn_network_check_kernel(c->t, c->environment->shaper, err);
	if (!r)
		r = check_default_sysctls(err);
	if (!r)
		r = check_sysctls(c->t, err);
	return r || !has_sandbox(c->t) ? r : check_sandbox(err);
}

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
	for (uint32_t i = 0; i < t->n_commands; i++)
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
	return rootless ? gn_run_in_child(try_rootless, &(struct check){ t, ret }, err)
			: gn_network_check_kernel(t, shaper, err);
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
	const bool fits_guest = !gn_first_container(t) && !t->placement;

	if (!node || ((host->shaper == GN_SHAPER_NETEM || is(shaper, "user")) && has_netem()))
		return 0;
	gn_fail(err, 0, "node %s runs tc with netem, which it may lack on the host kernel", node);
	if (fits_guest && !is(kernel, "host") && gn_vm_available(NULL) == 0)
		return -EOPNOTSUPP;
	gn_log(GN_LOG_WARNING, "%s%s", err->text, fits_guest ? "; use --kernel uml" : "");
	return 0;
}

int gn_environment_plan(const struct gn_topology *t, const char *kernel, const char *shaper,
			struct gn_environment *ret, struct gn_err *ret_reason, struct gn_err *err)
{
	const char *key = beyond_netem(t);
	const struct gn_node *container = gn_first_container(t);
	struct gn_err missing = { "" }, no_guest = { "" };

	*ret_reason = missing;
	if (container && is(kernel, "uml"))
		return gn_fail(
			err, -EINVAL,
			"--kernel uml: node %s runs a container, which the guest kernel does not support; use --kernel host",
			container->name);
	if (key && is(shaper, "netem"))
		return gn_fail(err, -EINVAL,
			       "--shaper netem: netem does not support %s; use --shaper auto or user", key);
	if (key && !is(shaper, "user")) {
		gn_fail(ret_reason, 0, "netem does not support %s", key);
		shaper = "user";
	}
	if (!is(kernel, "uml")) {
		int r = plan_host(t, kernel, shaper, ret, ret_reason, &missing);

		if (r == 0 && ret->shaper == GN_SHAPER_NETEM && t->until_command && !is(shaper, "netem") &&
		    !has_netem()) {
			gn_fail(ret_reason, 0,
				"the test command may shape links, and this kernel has no netem");
			r = plan_host(t, kernel, "user", ret, ret_reason, &missing);
		}
		if (r == 0)
			r = check_netem_in_nodes(t, kernel, shaper, ret, &missing);
		if (r == 0)
			return 0;
		/* Callers treat -EINVAL as invalid user input. */
		if (t->placement) /* an agent has no alternative */
			return gn_fail(err, r == -EINVAL ? -EIO : r, "%s", missing.text);
		if (container)
			return gn_fail(
				err, r == -EINVAL ? -EIO : r,
				"%s; the guest kernel is no alternative, because node %s runs a container",
				missing.text, container->name);
		if (is(kernel, "host"))
			return gn_fail(err, r == -EINVAL ? -EIO : r,
				       "--kernel host: %s; use --kernel auto or uml to run in a guest kernel",
				       missing.text);
		*ret_reason = missing;
	}
	*ret = GN_GUEST_ENVIRONMENT;
	ret->shaper = is(shaper, "user") ? GN_SHAPER_USER : GN_SHAPER_NETEM;
	const int r = gn_vm_available(&no_guest);

	if (r < 0 && is(kernel, "uml"))
		return gn_fail(err, r, "--kernel uml: %s", no_guest.text);
	if (r < 0)
		return gn_fail(err, r, "%s; the User-Mode Linux guest kernel cannot be used instead: %s",
			       missing.text, no_guest.text);
	return 0;
}

int gn_environment_choose(const struct gn_topology *t, const char *kernel, const char *shaper,
			  struct gn_environment *ret, struct gn_err *err)
{
	struct gn_err reason;
	const int r = gn_environment_plan(t, kernel, shaper, ret, &reason, err);

	snprintf(ret->reason, sizeof(ret->reason), "%.*s", (int)sizeof(ret->reason) - 1, reason.text);
	if (r == 0 && ret->is_guest && !is(kernel, "uml"))
		gn_log(GN_LOG_INFO, "running in a User-Mode Linux guest instead of the host kernel: %s",
		       reason.text);
	return r;
}
