/* SPDX-License-Identifier: MIT */
/* Tests whether this machine can run a topology in a user namespace, without root. */
#include <pwd.h>
#include <sched.h>
#include <string.h>

#include "live/environment/capacity.h"
#include "live/environment/environment.h"
#include "live/net/network.h"
#include "live/net/services/ospf.h"
#include "live/net/sysctls.h"
#include "live/netlink/namespace.h"
#include "live/process/cgroups.h"
#include "topo/check.h"
#include "util/compat.h"
#include "util/spawn.h"
#include "util/user_namespace.h"

/* ---- users ---- */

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

/* ---- sysctls ---- */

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

/* ---- the sandbox of programs and commands ---- */

static bool has_sandbox(const struct gn_topology *t)
{
	return gn_has_programs(t) || gn_all_commands(t) || t->n_clients || gn_any_check_pings(t);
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

/* ---- the trial ---- */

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

int gn_try_rootless(const struct gn_topology *t, const struct gn_environment *environment, struct gn_err *err)
{
	return gn_run_in_child(try_rootless, &(struct check){ t, environment }, err);
}
