/* SPDX-License-Identifier: MIT */
/* Plans the container of a node, or the upgrade that a roll gives a program: the image, command line, user,
 * privileges, limits, devices and volumes, and whether any of them requires --trust. */
#include <ctype.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdarg.h>
#include <string.h>
#include <sys/stat.h>

#include "config/scalar.h"
#include "topo/programs/programs.h"
#include "util/privileges.h"
#include "util/words.h"

/* ---- paths of this machine ---- */

/* Return an absolute copy of @path in which the longest existing prefix is resolved. */
static char *resolve_prefix(char *path)
{
	GN_CLEANUP(gn_free_p) char *prefix = NULL;
	size_t n = strlen(path) + 1;

	while (!prefix && n--) {
		const char saved = path[n];

		if (n && saved && saved != '/')
			continue;
		path[n] = '\0';
		prefix = realpath(n ? path : saved == '/' ? "/" : ".", NULL);
		path[n] = saved;
	}
	if (!prefix)
		gn_out_of_memory();
	GN_CLEANUP(gn_free_p) char *all = gn_format("%s/%s", prefix, path + n);

	return gn_path_in_root("", all);
}

/* Return the absolute form of @path, which is relative to the file that contains @beside. Symbolic links are
 * resolved in the part of the path that exists. */
static const char *real_path(struct gn_planning *p, const struct gn_yaml *beside, const char *path)
{
	struct gn_yaml named = *beside;

	named.text = path;
	GN_CLEANUP(gn_free_p) char *joined = gn_yaml_resolve_path(p->diag, &named);
	GN_CLEANUP(gn_free_p) char *first = resolve_prefix(joined);
	/* A ".." after a missing directory can have led to another symbolic link. */
	GN_CLEANUP(gn_free_p) char *second = resolve_prefix(first);

	return gn_arena_copy(&p->arena, second, strlen(second));
}

/* Return whether the real path @path is in the project, which is the directory of the file that the user
 * named. An included file cannot extend the project.
 *
 * A file such as /dev/stdin has no project, and neither has a manual entry. */
static bool is_in_project(const struct gn_planning *p, const char *path)
{
	GN_CLEANUP(gn_free_p) char *file = gn_strdup(p->options ? p->options->file : "/");
	GN_CLEANUP(gn_free_p) char *project = realpath(dirname(file), NULL);

	return project && !gn_has_word("/ /dev /run", project) && !gn_is_below(project, "/proc") &&
	       gn_is_below(path, project);
}

/* Replace the text of the scalar @y, for the resolved topology.  */
static void rewrite(const struct gn_yaml *y, const char *text)
{
	((struct gn_yaml *)y)->text = text; /* the tree belongs to the planner */
}

/* ---- privileges ---- */

/* Record that the setting at @at requires --trust, unless an earlier one does. @fmt gives the reason. */
GN_PRINTF(4, 5)
static void distrust(struct gn_planning *p, struct gn_location at, struct gn_container *c, const char *fmt,
		     ...)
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
			gn_value_error(p, items[i].at, "unknown capability \"%s\"; see capabilities(7)",
				       items[i].text);
		mask |= capability_named(items[i].text);
	}
	return mask;
}

/* The kernel checks these capabilities in the machine's user namespace. */
static void warn_about_capabilities(struct gn_planning *p, const struct gn_field *added)
{
	static const struct gn_named_text remedies[] = {
		{ "IPC_LOCK", "raise the ulimit memlock instead" },
		{ "SYS_NICE", "raise the ulimit nice or rtprio instead" },
		{ "SYS_RESOURCE", "set \"ulimits\" instead" },
		{ "SYS_TIME", "use the action \"clock\" instead" },
		{ "SYS_MODULE", "load the module before the run" },
		{ "MKNOD", "use the key \"devices\" instead" },
		{ "AUDIT_CONTROL AUDIT_READ AUDIT_WRITE BLOCK_SUSPEND BPF LEASE LINUX_IMMUTABLE MAC_ADMIN "
		  "MAC_OVERRIDE PERFMON SYSLOG SYS_PACCT SYS_RAWIO SYS_TTY_CONFIG WAKE_ALARM",
		  "remove it" },
	};
	const struct gn_field *items = added->items;

	for (uint32_t i = 0; i < added->n; i++) {
		const uint64_t mask = capability_named(items[i].text);

		for (size_t k = 0; mask && mask != ALL_CAPABILITIES && k < GN_ARRAY_LEN(remedies); k++)
			if (gn_has_word(remedies[k].name, capabilities[__builtin_ctzll(mask)]))
				gn_yaml_warn(
					p->reader, items[i].at->loc,
					"the capability %s has no effect, because containers run in a user namespace; %s",
					items[i].text, remedies[k].text);
	}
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
		gn_value_error(
			p, at,
			"the limit %s must be a number, -1 for none, or SOFT:HARD with SOFT at most HARD",
			ret->name);
}

static void plan_ulimits(struct gn_planning *p, const struct gn_field *map, struct gn_container *ret)
{
	const struct gn_field *items = map->items;
	struct gn_ulimit *all = gn_arena_alloc(&p->arena, (map->n + 1) * sizeof(*all));
	const struct gn_named_text *texts;

	gn_planning_texts(p, map, &texts, &ret->n_ulimits);
	for (uint32_t i = 0; i < ret->n_ulimits; i++)
		plan_ulimit(p, &texts[i], items[i].at, &all[i]);
	ret->ulimits = all;
}

/* ---- devices ---- */

static void plan_devices(struct gn_planning *p, const struct gn_field *list, struct gn_container *ret)
{
	const struct gn_field *items = list->items;
	struct gn_named_text *all = gn_arena_alloc(&p->arena, (list->n + 1) * sizeof(*all));

	for (uint32_t i = 0; i < list->n; i++) {
		const char *text = items[i].text, *colon = strchrnul(text, ':');
		struct gn_named_text *d = &all[ret->n_devices++];

		d->text = gn_arena_copy(&p->arena, text, (size_t)(colon - text));
		d->name = *colon ? colon + 1 : text;
		if (*text != '/' || *d->name != '/' || strchr(d->name, ':'))
			gn_value_error(p, items[i].at,
				       "a device must be PATH or PATH:TARGET, with absolute paths");
		distrust(p, items[i].at->loc, ret, "the container would use a device of this machine");
	}
	ret->devices = all;
}

static void plan_privileges(struct gn_planning *p, const struct gn_raw_container *c, struct gn_container *ret)
{
	ret->privileged = c->privileged.number;
	ret->seccomp = c->seccomp.number && !ret->privileged;
	ret->no_new_privileges = c->no_new_privileges.number;
	warn_about_capabilities(p, &c->cap_add);
	ret->capabilities = plan_capabilities(p, c);
	if (ret->privileged)
		distrust(p, c->privileged.at->key_loc, ret, "the container would be privileged");
	else if (!ret->seccomp)
		distrust(p, c->seccomp.at->key_loc, ret, "the container would have no system call filter");
	else if (ret->capabilities & capability_named("SYS_ADMIN"))
		distrust(p, c->cap_add.at->key_loc, ret,
			 "with SYS_ADMIN, the container could make its read-only mounts writable");
	plan_ulimits(p, &c->ulimits, ret);
	plan_devices(p, &c->devices, ret);
}

/* ---- volumes, and the bind mounts that require --trust ---- */

enum { VOLUMES_MAX = 256, VOLUME_NAME_MAX = 200 };

/* Return @path without empty and "." components, or NULL if it has a ".." component. */
static const char *clean_path(struct gn_planning *p, const char *path)
{
	char *clean = gn_arena_alloc(&p->arena, strlen(path) + 2), *end = clean;

	for (size_t n; *(path += strspn(path, "/")); path += n) {
		n = strcspn(path, "/");
		if (n == 2 && !strncmp(path, "..", n))
			return NULL;
		if (n != 1 || *path != '.')
			end += sprintf(end, "/%.*s", (int)n, path);
	}
	return clean;
}

/* Return whether even a read-only mount of the source gives access to sockets, devices or processes. */
static bool exposes_machine(const struct gn_volume *v)
{
	static const char *const directories[] = { "/run", "/proc", "/sys", "/dev" };
	struct stat st;

	for (size_t i = 0; !v->in_project && i < GN_ARRAY_LEN(directories); i++)
		if (gn_is_below(v->source, directories[i]))
			return true;
	return !v->source[1] || (!stat(v->source, &st) && !S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode));
}

static bool is_listed(gn_strv paths, const char *path)
{
	while (paths && *paths && strcmp(*paths, path))
		paths++;
	return paths && *paths;
}

static void plan_bind(struct gn_planning *p, const struct gn_yaml *at, struct gn_volume *v,
		      struct gn_container *c)
{
	const bool is_unsent = is_listed(p->options->machine_paths, v->source);
	const char *root = p->diag->root;

	p->diag->root = is_unsent ? NULL : root;
	v->source = real_path(p, at, v->source);
	p->diag->root = root;
	v->in_project = !is_unsent && is_in_project(p, v->source);
	const bool is_missing = access(v->source, F_OK), writes = !v->read_only || (v->create && is_missing);

	/* Otherwise, all members of a group would share a new directory that is literally called $NAME. */
	if (is_missing && (strstr(at->text, "$NAME") || strstr(at->text, "$INDEX") || strstr(at->text, "${")))
		gn_value_error(
			p, at,
			"variables are not substituted in the path of a bind mount; for a directory per node, omit the source");
	v->of_machine = exposes_machine(v) || (writes && !v->in_project);
	if (exposes_machine(v))
		distrust(p, at->loc, c, "the bind mount of %s gives access to this machine", v->source);
	else if (v->of_machine && !p->options->is_replay)
		distrust(p, at->loc, c, "the container could write to %s, outside the project's directory",
			 v->source);
}

static bool is_volume_name(const char *name)
{
	const char *c = name;

	while (isalnum((unsigned char)*c) || *c == '_' || (c != name && (*c == '.' || *c == '-')))
		c++;
	return !*c && c != name && c - name <= VOLUME_NAME_MAX;
}

/* Replace the scalar @y, "[SOURCE:]TARGET[:ro|rw]", with the equivalent map. Return: false after an error. */
static bool expand_short_form(struct gn_planning *p, struct gn_yaml *y)
{
	char *rest = gn_arena_copy(&p->arena, y->text, strlen(y->text));

	if (!gn_scalar_line(y, "a volume", p->diag))
		return false;
	const char *source = strchr(rest, ':') ? strsep(&rest, ":") : NULL, *target = strsep(&rest, ":");
	const bool binds = source && (*source == '.' || *source == '/');
	const char *const entries[][2] = {
		{ "type", binds ? "bind" : NULL },
		{ "source", source },
		{ "target", target },
		{ "create", binds ? "true" : NULL },
		{ "read_only", rest && !strcmp(rest, "ro") ? "true" : NULL },
	};

	if (rest && !gn_has_word("ro rw", rest)) {
		gn_value_error(p, y, "a volume must be SOURCE:TARGET, optionally followed by :ro or :rw");
		return false;
	}
	*y = (struct gn_yaml){ .next = y->next, .kind = GN_YAML_MAP, .loc = y->loc, .key_loc = y->loc };
	for (size_t i = 0; i < GN_ARRAY_LEN(entries); i++) {
		if (entries[i][1])
			gn_yaml_append(y, gn_yaml_scalar(p->reader, entries[i][0], entries[i][1], y->loc));
	}
	return true;
}

/* Report the keys that the volume's type does not use. */
static void check_keys(struct gn_planning *p, const struct gn_yaml *map, const struct gn_raw_volume *raw)
{
	static const char *const keys_of[] = {
		[GN_VOLUME_MANAGED] = "source copy subpath",
		[GN_VOLUME_BIND] = "source create",
		[GN_VOLUME_TMPFS] = "size mode uid gid",
		[GN_VOLUME_TEXT] = "text mode uid gid",
	};

	for (const struct gn_yaml *y = map->first; y; y = y->next)
		if (!gn_has_word("type target read_only", y->key) &&
		    !gn_has_word(keys_of[raw->type.number], y->key))
			gn_key_error(p, y, "the key \"%s\" does not apply to \"type: %s\"", y->key,
				     raw->type.text);
}

static void plan_mode(struct gn_planning *p, const struct gn_field *written, struct gn_volume *v)
{
	char *end = NULL;

	v->mode = v->type == GN_VOLUME_TMPFS ? 01777 : 0444;
	if (!written->at)
		return;
	v->mode = (mode_t)strtoul(written->text, &end, 8);
	if (*end || !isdigit((unsigned char)*written->text) || v->mode > 01777)
		gn_value_error(p, written->at, "mode must be an octal number of at most 1777");
}

static void plan_source(struct gn_planning *p, const struct gn_raw_volume *raw, struct gn_volume *v,
			struct gn_container *c)
{
	v->source = v->type == GN_VOLUME_TEXT ? raw->text.text : raw->source.text;
	if (!v->source && (v->type == GN_VOLUME_BIND || v->type == GN_VOLUME_TEXT)) {
		gn_diag_error(p->diag, raw->raw.loc, "\"type: %s\" requires the key \"%s\"", raw->type.text,
			      v->type == GN_VOLUME_BIND ? "source" : "text");
	} else if (v->type == GN_VOLUME_BIND) {
		plan_bind(p, raw->source.at, v, c);
		rewrite(raw->source.at, v->source);
	} else if (v->type == GN_VOLUME_MANAGED && v->source && !is_volume_name(v->source)) {
		gn_value_error(
			p, raw->source.at,
			"\"%s\" is not the name of a volume; the path of a bind mount starts with \".\" or \"/\"",
			v->source);
	}
	if (!raw->subpath.at)
		return;
	v->subpath = clean_path(p, raw->subpath.text);
	if (!v->subpath || !*v->subpath++)
		gn_value_error(p, raw->subpath.at, "subpath must name a directory inside the volume");
}

static void add_volume(struct gn_planning *p, const struct gn_yaml *map, struct gn_volume *all,
		       struct gn_container *c)
{
	struct gn_raw_volume raw = { 0 };

	gn_schema_walk_as(&gn_volume_schema, map, &raw, &p->arena, p->diag);
	if (raw.raw.bad)
		return;
	struct gn_volume v = {
		.type = (enum gn_volume_type)raw.type.number,
		.target = clean_path(p, raw.target.text),
		.read_only = raw.read_only.number,
		.copy = raw.copy.number,
		.create = raw.create.number,
		.uid = (uint32_t)raw.uid.number,
		.gid = (uint32_t)raw.gid.number,
		.size = raw.size.number,
	};

	if (*raw.target.text != '/' || !v.target || !*v.target) {
		gn_value_error(p, raw.target.at,
			       "the target \"%s\" must be an absolute path below the container's root",
			       raw.target.text);
		return;
	}
	for (uint32_t i = 0; i < c->n_volumes; i++)
		if (!strcmp(all[i].target, v.target))
			gn_value_error(p, raw.target.at, "two volumes have the target %s", v.target);
	check_keys(p, map, &raw);
	plan_mode(p, &raw.mode, &v);
	plan_source(p, &raw, &v, c);
	all[c->n_volumes++] = v;
}

/* Plan `volumes:`, and make their paths absolute in the YAML tree. */
static void plan_volumes(struct gn_planning *p, const struct gn_yaml *list, struct gn_container *ret)
{
	if (list->kind != GN_YAML_LIST || list->n > VOLUMES_MAX) {
		gn_value_error(p, list, "volumes must be a list of at most %d entries, such as [data:/data]",
			       VOLUMES_MAX);
		return;
	}
	struct gn_volume *all = gn_arena_alloc(&p->arena, (list->n + 1) * sizeof(*all));

	ret->volumes = all;
	for (struct gn_yaml *y = list->first; y; y = y->next) {
		if (y->kind == GN_YAML_LIST)
			gn_value_error(p, y, "a volume must be SOURCE:TARGET or a map");
		else if (y->kind == GN_YAML_MAP || (y->kind == GN_YAML_SCALAR && expand_short_form(p, y)))
			add_volume(p, y, all, ret);
	}
}

/* ---- the image, which only a live run opens ---- */

/* A name becomes an argument of docker and skopeo, so it must not look like an option. */
static void check_name(struct gn_planning *p, const struct gn_yaml *at, const char *name)
{
	const char *c = name;

	while (isalnum((unsigned char)*c) || (*c && c != name && strchr("._-/:@[]", *c)))
		c++;
	if (*c || c == name)
		gn_value_error(
			p, at,
			"\"%s\" is not the name of an image; write NAME[:TAG], or docker-archive:FILE for a file",
			name);
}

/* Return whether gossipnet runs under sudo, and the user who invoked sudo may not read the image at @path. */
static bool only_root_can_read(const char *path)
{
	GN_CLEANUP(gn_free_p) char *index = gn_format("%s/index.json", path);

	if (!gn_act_as_sudo_user())
		return false;
	const bool denied = (faccessat(AT_FDCWD, path, R_OK, AT_EACCESS) && errno == EACCES) ||
			    (faccessat(AT_FDCWD, index, R_OK, AT_EACCESS) && errno == EACCES);

	gn_restore_root();
	return denied;
}

/* Plan @written, whose text is the prefix of a transport, a path, and optionally a colon and a name. */
static void plan_file(struct gn_planning *p, const struct gn_yaml *written, struct gn_container *c)
{
	struct gn_image_source *ret = &c->image;
	const char *rest = strchr(written->text, ':') + 1, *colon = strchrnul(rest, ':');
	const int prefix = (int)(rest - written->text);
	const char *path = gn_arena_copy(&p->arena, rest, (size_t)(colon - rest));

	ret->name = *colon ? colon + 1 : NULL;
	ret->path = real_path(p, written, path);
	if (!*path)
		gn_value_error(p, written, "a path must follow \"%.*s\"", prefix, written->text);
	else if (strchr(ret->path, ':'))
		gn_value_error(p, written, "the path %s contains a colon; move the image", ret->path);
	else if (!is_in_project(p, ret->path) && only_root_can_read(ret->path))
		distrust(p, written->loc, c, "the user who invoked sudo may not read the image %s",
			 ret->path);
	if (!p->diag->root) /* the path in a job is absolute already, and a hunt loads it again */
		rewrite(written,
			gn_arena_format(&p->arena, "%.*s%s%s", prefix, written->text, ret->path, colon));
}

/* Unlike a container, a build can send the files that it reads to the Internet. */
static void check_build_input(struct gn_planning *p, const struct gn_yaml *at, const char *path,
			      struct gn_container *c)
{
	const char *real = real_path(p, at, path);

	if (!is_in_project(p, real) && !p->options->is_replay)
		distrust(p, at->loc, c, "the build would read %s, outside the project's directory", real);
}

static void plan_build(struct gn_planning *p, const struct gn_field *written, struct gn_container *c)
{
	struct gn_image_source *ret = &c->image;
	const struct gn_raw_build *map = written->items;
	const struct gn_yaml *context = map ? map->context.at : written->at;
	const char *file = map && map->dockerfile.at ? map->dockerfile.text : "Dockerfile";

	ret->transport = GN_IMAGE_BUILD;
	ret->path = real_path(p, context, context->text);
	check_build_input(p, context, ret->path, c);
	if (!ret->text)
		ret->text = gn_arena_format(&p->arena, "build:%s", context->text);
	ret->dockerfile = *file == '/' ? file : gn_arena_format(&p->arena, "%s/%s", ret->path, file);
	check_build_input(p, context, ret->dockerfile, c);
	rewrite(context, ret->path);
	if (map) {
		ret->target = map->target.text;
		gn_planning_texts(p, &map->args, &ret->args, &ret->n_args);
	}
}

/* Plan `image:` and `build:`, and make their paths absolute in the YAML tree. */
static void plan_image(struct gn_planning *p, const struct gn_raw_node *n, struct gn_container *c)
{
	struct gn_image_source *image = &c->image;

	image->text = image->name = n->image.text;
	image->transport = image->text ? gn_image_transport_of(image->text) : GN_IMAGE_NAME;
	if (n->build.at && image->transport != GN_IMAGE_NAME)
		gn_value_error(
			p, n->image.at,
			"with \"build\", the key \"image\" names the new image, so it cannot be a file");
	else if (n->build.at)
		plan_build(p, &n->build, c);
	else if (image->transport != GN_IMAGE_NAME)
		plan_file(p, n->image.at, c);
	if (image->name)
		check_name(p, n->image.at, image->name);
}

/* ---- the whole container ---- */

void gn_planning_no_container(struct gn_planning *p, const struct gn_raw_node *n)
{
	const struct gn_yaml *keys[] = { n->entrypoint.at, n->working_dir.at, n->volumes.at,
					 n->container.at };
	static const char *const instead[] = { "command", "folder", "files\" or \"writable", NULL };

	for (size_t i = 0; i < GN_ARRAY_LEN(keys); i++)
		if (keys[i])
			gn_key_error(
				p, keys[i],
				"the key \"%s\" applies only to a container; add the key \"image\"%s%s%s",
				keys[i]->key, instead[i] ? ", or use \"" : "", instead[i] ? instead[i] : "",
				instead[i] ? "\"" : "");
}

static void reject_host_key(struct gn_planning *p, const struct gn_field *f, const char *instead)
{
	if (f->at)
		gn_key_error(p, f->at, "the key \"%s\" does not apply to a container; use \"%s\"", f->at->key,
			     instead);
}

static gn_strv plan_words(struct gn_planning *p, const struct gn_field *written, bool *ret_expands)
{
	const char *rest = "";
	gn_strv words = NULL;

	if (!written->at)
		return NULL;
	*ret_expands = written->at->kind == GN_YAML_SCALAR;
	if (!*ret_expands)
		return gn_planning_words(p, written);
	const int r = gn_split_words(&p->arena, written->at->text, &words, &rest);

	if (r == -EINVAL)
		gn_value_error(p, written->at, "%s has an unclosed quote or ends with a backslash",
			       written->at->key);
	else if (*rest)
		gn_value_error(
			p, written->at,
			"no shell interprets the \"%c\" in the %s of a container; write [sh, -c, \"...\"]",
			*rest, written->at->key);
	return r ? NULL : words;
}

static const char *append_words(struct gn_planning *p, const char *text, gn_strv words)
{
	size_t length = strlen(text);

	for (gn_strv w = words; w && *w; w++)
		length += 1 + strlen(*w);
	char *all = gn_arena_alloc(&p->arena, length + 1), *end = stpcpy(all, text);

	for (; words && *words; words++)
		end = stpcpy(stpcpy(end, " "), *words);
	return all;
}

static void plan_options(struct gn_planning *p, const struct gn_raw_container *c, struct gn_container *ret)
{
	ret->image.pull = (enum gn_image_pull)c->pull.number;
	ret->image.platform = c->platform.text;
	ret->has_variables = c->variables.number;
	ret->init = c->init.number;
	ret->read_only = c->read_only.number;
	ret->tty = c->tty.number;
	ret->stdin_open = c->stdin_open.number;
	ret->shm_size = c->shm_size.number;
	ret->groups = gn_planning_words(p, &c->group_add);
	plan_privileges(p, c, ret);
}

void gn_planning_container(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *program)
{
	struct gn_container *c = gn_arena_alloc(&p->arena, sizeof(*c));
	struct gn_raw_container defaults = { 0 };

	reject_host_key(p, &n->folder, "working_dir");
	reject_host_key(p, &n->writable, "volumes");
	plan_image(p, n, c);
	c->entrypoint = plan_words(p, &n->entrypoint, &c->expands_entrypoint);
	c->arguments = plan_words(p, &n->command, &c->expands_arguments);
	c->user = n->user.text;
	c->working_dir = n->working_dir.text;
	if (c->working_dir && *c->working_dir != '/')
		gn_value_error(p, n->working_dir.at, "working_dir must be an absolute path in the container");
	if (n->volumes.at)
		plan_volumes(p, n->volumes.at, c);
	if (!n->container.at)
		gn_schema_walk_as(&gn_container_schema, NULL, &defaults, &p->arena, p->diag);
	plan_options(p, n->container.at ? n->container.items : &defaults, c);
	program->container = c;
	program->command_text = append_words(p, append_words(p, c->image.text, c->entrypoint), c->arguments);
}

const struct gn_program *gn_planning_upgrade(struct gn_planning *p, const struct gn_raw_action *roll,
					     bool is_container)
{
	struct gn_program *u = gn_arena_alloc(&p->arena, sizeof(*u));

	gn_planning_texts(p, &roll->environment, &u->environment, &u->n_environment);
	gn_planning_warn_of_values(p, &roll->environment, u);
	if (!is_container) {
		gn_planning_command(p, &roll->command, &u->command);
		return u;
	}
	struct gn_container *c = gn_arena_alloc(&p->arena, sizeof(*c));

	plan_image(p, &(struct gn_raw_node){ .image = roll->image }, c);
	c->arguments = plan_words(p, &roll->command, &c->expands_arguments);
	u->container = c;
	return u;
}
