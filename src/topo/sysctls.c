/* SPDX-License-Identifier: MIT */
#include "topo/sysctls.h"

#include <ctype.h>
#include <fnmatch.h>
#include <string.h>

#include "config/scalar.h"
#include "topo/planning.h"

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
		for (char *c = path; c && (c = strpbrk(c, "./")); c++)
			*c = *c == '.' ? '/' : '.';
	return path;
}

/* No component may be empty or begin with a dot, so that a setting has only one path. */
static bool is_well_formed(const char *path)
{
	return strchr(path, '/') && !path[strspn(path, NAME_CHARACTERS)] && !strstr(path, "//") &&
	       !strstr(path, "/.") && path[strlen(path) - 1] != '/';
}

static bool is_simulated(const struct gn_sysctl *s)
{
	return !strcmp(s->path, GN_SYSCTL_SLOW_START_AFTER_IDLE) || !strcmp(s->path, GN_SYSCTL_TCP_WMEM);
}

/* Return whether @text is a list of unsigned integers, in any base that the kernel accepts. If the list has
 * one at @index, store it in @ret. */
static bool read_numbers(const char *text, uint32_t index, uint64_t *ret)
{
	char *end;

	for (uint32_t i = 0; isdigit((unsigned char)*(text += strspn(text, " \t"))); i++, text = end) {
		const uint64_t number = strtoull(text, &end, 0);

		if (i == index)
			*ret = number;
	}
	return !*text;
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
	else if (is_simulated(s) && !read_numbers(s->value, 0, &number))
		gn_diag_error(p->diag, at, "the sysctl %s takes only integers without a unit, not \"%s\"",
			      s->name, s->value);
}

int gn_planning_sysctls(struct gn_planning *p, const struct gn_raw_node *n, const struct gn_sysctl **ret)
{
	const struct gn_field *items = n->sysctl.items;
	const struct gn_named_text *texts;
	uint32_t count;

	if (!n->sysctl.n || n->sysctl.bad)
		return 0;
	if (gn_bridges(n->kind.number)) {
		gn_diag_error(p->diag, n->sysctl.at->key_loc,
			      "a %s has no namespace of its own; set \"sysctl\" on hosts and routers",
			      n->kind.text);
		return 0;
	}
	for (uint32_t i = 0; i < n->sysctl.n; i++)
		if (!gn_scalar_line(items[i].at, "the value of a sysctl", p->diag))
			return 0;
	gn_planning_texts(p, &n->sysctl, &texts, &count);
	struct gn_sysctl *list = gn_arena_alloc(&p->arena, (count + 1) * sizeof(*list));

	for (uint32_t i = 0; list && i < count; i++) {
		const char *path = texts[i].name ? path_of(p, texts[i].name) : NULL;

		if (!path)
			return -ENOMEM;
		const struct gn_sysctl s = { texts[i].name, path, texts[i].text, matches(of_ipc, path) };

		check(p, items[i].at, list, &s);
		list[i] = s;
	}
	*ret = list;
	return list && texts ? 0 : -ENOMEM;
}

const char *gn_sysctl_value(const struct gn_sysctl *list, const char *path)
{
	for (; list && list->name; list++)
		if (!strcmp(list->path, path))
			return list->value;
	return NULL;
}

uint64_t gn_sysctl_number(const struct gn_sysctl *list, const char *path, uint32_t index, uint64_t otherwise)
{
	const char *text = gn_sysctl_value(list, path);

	if (text)
		read_numbers(text, index, &otherwise);
	return otherwise;
}

bool gn_sysctls_are_simulated(const struct gn_planning *p)
{
	if (!p->nodes || !gn_cluster_of(&p->t).streams)
		return false;
	for (const struct gn_group *g = p->groups; g < p->groups + p->t.n_groups; g++)
		for (const struct gn_sysctl *s = g->count ? p->nodes[g->first].sysctls : NULL; s && s->name;
		     s++)
			if (!is_simulated(s))
				return false;
	return true;
}
