/* SPDX-License-Identifier: MIT */
/* Plans the key `sysctl` of nodes. */
#include <fnmatch.h>
#include <string.h>

#include "config/scalar.h"
#include "topo/programs/programs.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./"

/* The following lists have patterns for fnmatch(3). */
static const char *const of_ipc[] = {
	"kernel/msgmax", "kernel/msgmnb", "kernel/msgmni",	    "kernel/sem",  "kernel/shmall",
	"kernel/shmmax", "kernel/shmmni", "kernel/shm_rmid_forced", "fs/mqueue/*", NULL
};

static const char *const of_network[] = { "net/bridge/*", "net/core/*",	 "net/ipv4/*",	    "net/ipv6/*",
					  "net/mpls/*",	  "net/mptcp/*", "net/netfilter/*", "net/sctp/*",
					  "net/unix/*",	  NULL };

static const char *const of_machine[] = {
	/* Some kernels let any network namespace write these, although there is only one value. */
	"net/netfilter/nf_hooks_lwtunnel", "net/netfilter/nf_conntrack_max",
	"net/netfilter/nf_conntrack_buckets", "net/netfilter/nf_conntrack_expect_max",
	"net/ipv4/tcp_allowed_congestion_control", "net/ipv4/vs/debug_level",
	/* The kernel protects these and others itself. Tuning guides name them, so report them early. */
	"net/core/[rw]mem_*", "net/core/netdev_*", "net/core/default_qdisc", "net/ipv4/tcp_mem",
	"net/ipv4/udp_mem", "net/ipv[46]/neigh/default/*", NULL
};

static bool matches(const char *const *patterns, const char *path)
{
	while (*patterns && fnmatch(*patterns, path, 0))
		patterns++;
	return *patterns;
}

/* Convert a name as sysctl.d(5) describes: if the first separator is a dot, dots and slashes are swapped. */
static const char *path_of(struct gn_planning *p, const char *name)
{
	char *path = gn_arena_copy(&p->arena, name, strlen(name));

	if (name[strcspn(name, "./")] == '.')
		for (char *c = path; (c = strpbrk(c, "./")); c++)
			*c = *c == '.' ? '/' : '.';
	return path;
}

/* No component may be empty or begin with a dot, so that a setting has only one path. */
static bool is_well_formed(const char *path)
{
	return strchr(path, '/') && !path[strspn(path, NAME_CHARACTERS)] && !strstr(path, "//") &&
	       !strstr(path, "/.") && path[strlen(path) - 1] != '/';
}

static void check(struct gn_planning *p, const struct gn_yaml *y, const struct gn_sysctl *earlier,
		  const struct gn_sysctl *s)
{
	const struct gn_location at = y->key ? y->key_loc : y->loc;
	uint64_t number;

	if (!is_well_formed(s->path))
		gn_diag_error(p->diag, at,
			      "\"%s\" is not the name of a sysctl; write a name such as net.ipv4.tcp_sack",
			      s->name);
	else if (!s->is_ipc && (!matches(of_network, s->path) || matches(of_machine, s->path)))
		gn_diag_error(p->diag, at,
			      "the sysctl %s is not namespaced, so a node cannot have its own value; check "
			      "the name, or set it on the machine with sysctl(8)",
			      s->name);
	else if (gn_sysctl_value(earlier, s->path))
		gn_diag_error(p->diag, at, "the sysctl %s is set twice; remove one value", s->name);
	else if (!s->value[strspn(s->value, " ")])
		gn_diag_error(p->diag, at, "the sysctl %s needs a value", s->name);
	else if (gn_sysctl_is_simulated(s) && !gn_sysctl_read_numbers(s->value, 0, &number))
		gn_diag_error(p->diag, at, "the sysctl %s takes only integers without a unit, not \"%s\"",
			      s->name, s->value);
}

const struct gn_sysctl *gn_planning_sysctls(struct gn_planning *p, const struct gn_raw_node *n)
{
	const struct gn_field *items = n->sysctl.items;
	const struct gn_named_text *texts;
	uint32_t count;

	if (!n->sysctl.n || n->sysctl.bad)
		return NULL;
	if (gn_bridges(n->kind.number)) {
		gn_key_error(p, n->sysctl.at,
			     "a %s has no namespace of its own; set \"sysctl\" on hosts and routers",
			     n->kind.text);
		return NULL;
	}
	for (uint32_t i = 0; i < n->sysctl.n; i++)
		if (!gn_scalar_line(items[i].at, "the value of a sysctl", p->diag))
			return NULL;
	gn_planning_texts(p, &n->sysctl, &texts, &count);
	struct gn_sysctl *list = gn_arena_alloc(&p->arena, (count + 1) * sizeof(*list));

	for (uint32_t i = 0; i < count; i++) {
		const char *path = path_of(p, texts[i].name);

		const struct gn_sysctl s = { texts[i].name, path, texts[i].text, matches(of_ipc, path) };

		check(p, items[i].at, list, &s);
		list[i] = s;
	}
	return list;
}
