/* SPDX-License-Identifier: MIT */
/* Plans the capabilities, resource limits and devices of a container. */
#include <ctype.h>
#include <stdarg.h>
#include <string.h>

#include "topo/containers/planning.h"

void gn_planning_distrust(struct gn_planning *p, struct gn_location at, struct gn_container *c,
			  const char *fmt, ...)
{
	char place[GN_LOCATION_TEXT], reason[sizeof(struct gn_err)];
	va_list ap;

	if (c->distrust)
		return;
	va_start(ap, fmt);
	vsnprintf(reason, sizeof(reason), fmt, ap);
	va_end(ap);
	gn_location_text(p->diag, at, place);
	c->distrust = gn_arena_format(&p->arena, "%s: %s", place, reason);
	gn_diag_oom(p->diag, c->distrust);
}

/* ---- capabilities ---- */

/* clang-format off */
/* By number; see capabilities(7). */
static const char *const capabilities[] = {
	"CHOWN", "DAC_OVERRIDE", "DAC_READ_SEARCH", "FOWNER", "FSETID", "KILL", "SETGID", "SETUID", "SETPCAP",
	"LINUX_IMMUTABLE", "NET_BIND_SERVICE", "NET_BROADCAST", "NET_ADMIN", "NET_RAW", "IPC_LOCK", "IPC_OWNER",
	"SYS_MODULE", "SYS_RAWIO", "SYS_CHROOT", "SYS_PTRACE", "SYS_PACCT", "SYS_ADMIN", "SYS_BOOT", "SYS_NICE",
	"SYS_RESOURCE", "SYS_TIME", "SYS_TTY_CONFIG", "MKNOD", "LEASE", "AUDIT_WRITE", "AUDIT_CONTROL", "SETFCAP",
	"MAC_OVERRIDE", "MAC_ADMIN", "SYSLOG", "WAKE_ALARM", "BLOCK_SUSPEND", "AUDIT_READ", "PERFMON", "BPF",
	"CHECKPOINT_RESTORE",
};
/* clang-format on */

#define ALL_CAPABILITIES ((UINT64_C(1) << GN_ARRAY_LEN(capabilities)) - 1)
#define DOCKER_CAPABILITIES                                                                                      \
	"CHOWN DAC_OVERRIDE FOWNER FSETID KILL SETGID SETUID SETPCAP NET_BIND_SERVICE NET_RAW SYS_CHROOT MKNOD " \
	"AUDIT_WRITE SETFCAP"

static uint64_t capability_named(const char *name)
{
	if (!strcasecmp(name, "ALL"))
		return ALL_CAPABILITIES;
	name += strncasecmp(name, "CAP_", 4) ? 0 : 4;
	for (size_t i = 0; i < GN_ARRAY_LEN(capabilities); i++)
		if (!strcasecmp(name, capabilities[i]))
			return UINT64_C(1) << i;
	return 0;
}

static uint64_t capabilities_in(struct gn_planning *p, const struct gn_field *list)
{
	const struct gn_field *items = list->items;
	uint64_t mask = 0;

	for (uint32_t i = 0; i < list->n; i++) {
		if (!capability_named(items[i].text))
			gn_diag_error(p->diag, items[i].at->loc,
				      "unknown capability \"%s\"; see capabilities(7)", items[i].text);
		mask |= capability_named(items[i].text);
	}
	return mask;
}

/* As in Docker, adding a capability wins over dropping it, unless all are added. */
static uint64_t plan_capabilities(struct gn_planning *p, const struct gn_raw_container *c)
{
	const uint64_t added = capabilities_in(p, &c->cap_add), dropped = capabilities_in(p, &c->cap_drop);
	uint64_t mask = 0;

	for (size_t i = 0; i < GN_ARRAY_LEN(capabilities); i++)
		mask |= (uint64_t)gn_has_word(DOCKER_CAPABILITIES, capabilities[i]) << i;
	if (c->privileged.number || (added & dropped) == ALL_CAPABILITIES)
		return ALL_CAPABILITIES;
	return added == ALL_CAPABILITIES ? added & ~dropped : (mask & ~dropped) | added;
}

/* ---- resource limits ---- */

static const struct gn_ulimit resources[] = {
	{ .name = "as", .resource = RLIMIT_AS },
	{ .name = "core", .resource = RLIMIT_CORE },
	{ .name = "cpu", .resource = RLIMIT_CPU },
	{ .name = "data", .resource = RLIMIT_DATA },
	{ .name = "fsize", .resource = RLIMIT_FSIZE },
	{ .name = "locks", .resource = RLIMIT_LOCKS },
	{ .name = "memlock", .resource = RLIMIT_MEMLOCK },
	{ .name = "msgqueue", .resource = RLIMIT_MSGQUEUE },
	{ .name = "nice", .resource = RLIMIT_NICE },
	{ .name = "nofile", .resource = RLIMIT_NOFILE },
	{ .name = "nproc", .resource = RLIMIT_NPROC },
	{ .name = "rss", .resource = RLIMIT_RSS },
	{ .name = "rtprio", .resource = RLIMIT_RTPRIO },
	{ .name = "rttime", .resource = RLIMIT_RTTIME },
	{ .name = "sigpending", .resource = RLIMIT_SIGPENDING },
	{ .name = "stack", .resource = RLIMIT_STACK },
};

/* Parse a number, or -1 for no limit. Return: the rest of @text, or NULL. */
static const char *parse_limit(const char *text, rlim_t *ret)
{
	char *end;

	*ret = RLIM_INFINITY;
	if (!strncmp(text, "-1", 2))
		return text + 2;
	errno = 0;
	*ret = strtoull(text, &end, 10);
	return isdigit((unsigned char)*text) && !errno ? end : NULL;
}

static void plan_ulimit(struct gn_planning *p, const struct gn_named_text *written, const struct gn_yaml *at,
			struct gn_ulimit *ret)
{
	for (size_t i = 0; written->name && i < GN_ARRAY_LEN(resources); i++)
		if (!strcmp(written->name, resources[i].name))
			*ret = resources[i];
	const char *rest = parse_limit(written->text, &ret->limit.rlim_cur);

	ret->limit.rlim_max = ret->limit.rlim_cur;
	if (rest && *rest == ':')
		rest = parse_limit(rest + 1, &ret->limit.rlim_max);
	if (!ret->name)
		gn_diag_error(
			p->diag, at->key ? at->key_loc : at->loc,
			"unknown resource limit; use a name of prlimit(1), such as nofile, nproc or memlock");
	else if (!rest || *rest || ret->limit.rlim_cur > ret->limit.rlim_max)
		gn_diag_error(
			p->diag, at->loc,
			"the limit %s must be a number, -1 for none, or SOFT:HARD with SOFT at most HARD",
			ret->name);
}

static void plan_ulimits(struct gn_planning *p, const struct gn_field *map, struct gn_container *ret)
{
	const struct gn_field *items = map->items;
	struct gn_ulimit *all = gn_arena_alloc(&p->arena, (map->n + 1) * sizeof(*all));
	const struct gn_named_text *texts;

	if (gn_diag_oom(p->diag, all))
		return;
	gn_planning_texts(p, map, &texts, &ret->n_ulimits);
	for (uint32_t i = 0; !gn_diag_oom(p->diag, texts) && i < ret->n_ulimits; i++)
		plan_ulimit(p, &texts[i], items[i].at, &all[i]);
	ret->ulimits = all;
}

/* ---- devices ---- */

static void plan_devices(struct gn_planning *p, const struct gn_field *list, struct gn_container *ret)
{
	const struct gn_field *items = list->items;
	struct gn_named_text *all = gn_arena_alloc(&p->arena, (list->n + 1) * sizeof(*all));

	for (uint32_t i = 0; !gn_diag_oom(p->diag, all) && i < list->n; i++) {
		const char *text = items[i].text, *colon = strchrnul(text, ':');
		struct gn_named_text *d = &all[ret->n_devices++];

		d->text = gn_arena_copy(&p->arena, text, (size_t)(colon - text));
		d->name = *colon ? colon + 1 : text;
		gn_diag_oom(p->diag, d->text);
		if (*text != '/' || *d->name != '/' || strchr(d->name, ':'))
			gn_diag_error(p->diag, items[i].at->loc,
				      "a device must be PATH or PATH:TARGET, with absolute paths");
		gn_planning_distrust(p, items[i].at->loc, ret,
				     "the container would use a device of this machine");
	}
	ret->devices = all;
}

void gn_planning_privileges(struct gn_planning *p, const struct gn_raw_container *c, struct gn_container *ret)
{
	ret->privileged = c->privileged.number;
	ret->seccomp = c->seccomp.number && !ret->privileged;
	ret->no_new_privileges = c->no_new_privileges.number;
	ret->capabilities = plan_capabilities(p, c);
	if (ret->privileged)
		gn_planning_distrust(p, c->privileged.at->key_loc, ret, "the container would be privileged");
	else if (!ret->seccomp)
		gn_planning_distrust(p, c->seccomp.at->key_loc, ret,
				     "the container would have no system call filter");
	else if (ret->capabilities & capability_named("SYS_ADMIN"))
		gn_planning_distrust(
			p, c->cap_add.at->key_loc, ret,
			"with SYS_ADMIN, the container could make its read-only mounts writable");
	plan_ulimits(p, &c->ulimits, ret);
	plan_devices(p, &c->devices, ret);
}
