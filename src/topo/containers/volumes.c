/* SPDX-License-Identifier: MIT */
/* Plans the volumes of a container, and decides which bind mounts require --trust. */
#include <ctype.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/scalar.h"
#include "topo/containers/planning.h"

enum { VOLUMES_MAX = 256, VOLUME_NAME_MAX = 200 };

/* Return @path without empty and "." components, or NULL if it has a ".." component or memory ran out. */
static const char *clean_path(struct gn_planning *p, const char *path)
{
	char *clean = gn_arena_alloc(&p->arena, strlen(path) + 2), *end = clean;

	if (gn_diag_oom(p->diag, clean))
		return NULL;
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
	v->source = gn_planning_real_path(p, at, v->source);
	p->diag->root = root;
	if (!v->source)
		return;
	v->in_project = !is_unsent && gn_planning_is_in_project(p, v->source);
	const bool is_missing = access(v->source, F_OK), writes = !v->read_only || (v->create && is_missing);

	/* Otherwise, all members of a group would share a new directory that is literally called $NAME. */
	if (is_missing && (strstr(at->text, "$NAME") || strstr(at->text, "$INDEX") || strstr(at->text, "${")))
		gn_diag_error(
			p->diag, at->loc,
			"variables are not substituted in the path of a bind mount; for a directory per node, omit the source");
	v->of_machine = exposes_machine(v) || (writes && !v->in_project);
	if (exposes_machine(v))
		gn_planning_distrust(p, at->loc, c, "the bind mount of %s gives access to this machine",
				     v->source);
	else if (v->of_machine)
		gn_planning_distrust(p, at->loc, c,
				     "the container could write to %s, outside the project's directory",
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

	if (gn_diag_oom(p->diag, rest) || !gn_scalar_line(y, "a volume", p->diag))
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
		gn_diag_error(p->diag, y->loc,
			      "a volume must be SOURCE:TARGET, optionally followed by :ro or :rw");
		return false;
	}
	*y = (struct gn_yaml){ .next = y->next, .kind = GN_YAML_MAP, .loc = y->loc, .key_loc = y->loc };
	for (size_t i = 0; i < GN_ARRAY_LEN(entries); i++) {
		struct gn_yaml *value =
			entries[i][1] ? gn_yaml_scalar(p->reader, entries[i][0], entries[i][1], y->loc)
				      : NULL;

		if (value)
			gn_yaml_append(y, value);
	}
	return !p->diag->no_memory;
}

/* Report the keys that the volume's type does not use. */
static void check_keys(struct gn_planning *p, const struct gn_yaml *map, const struct gn_raw_volume *raw)
{
	static const char *const keys_of[] = {
		[GN_VOLUME_MANAGED] = "source copy subpath",
		[GN_VOLUME_BIND] = "source create",
		[GN_VOLUME_TMPFS] = "size mode",
		[GN_VOLUME_TEXT] = "text mode",
	};

	for (const struct gn_yaml *y = map->first; y; y = y->next)
		if (!gn_has_word("type target read_only", y->key) &&
		    !gn_has_word(keys_of[raw->type.number], y->key))
			gn_diag_error(p->diag, y->key_loc, "the key \"%s\" does not apply to \"type: %s\"",
				      y->key, raw->type.text);
}

static void plan_mode(struct gn_planning *p, const struct gn_field *written, struct gn_volume *v)
{
	char *end = NULL;

	v->mode = v->type == GN_VOLUME_TMPFS ? 01777 : 0444;
	if (!written->at)
		return;
	v->mode = (mode_t)strtoul(written->text, &end, 8);
	if (*end || !isdigit((unsigned char)*written->text) || v->mode > 01777)
		gn_diag_error(p->diag, written->at->loc, "mode must be an octal number of at most 1777");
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
		gn_planning_rewrite(p, raw->source.at, v->source);
	} else if (v->type == GN_VOLUME_MANAGED && v->source && !is_volume_name(v->source)) {
		gn_diag_error(
			p->diag, raw->source.at->loc,
			"\"%s\" is not the name of a volume; the path of a bind mount starts with \".\" or \"/\"",
			v->source);
	}
	if (!raw->subpath.at)
		return;
	v->subpath = clean_path(p, raw->subpath.text);
	if (!v->subpath || !*v->subpath++)
		gn_diag_error(p->diag, raw->subpath.at->loc,
			      "subpath must name a directory inside the volume");
}

static void add_volume(struct gn_planning *p, const struct gn_yaml *map, struct gn_volume *all,
		       struct gn_container *c)
{
	struct gn_raw_volume raw = { 0 };

	gn_schema_walk_as(&gn_volume_schema, map, &raw, &p->arena, p->diag);
	if (raw.raw.bad || p->diag->no_memory)
		return;
	struct gn_volume v = {
		.type = (enum gn_volume_type)raw.type.number,
		.target = clean_path(p, raw.target.text),
		.read_only = raw.read_only.number,
		.copy = raw.copy.number,
		.create = raw.create.number,
		.size = raw.size.number,
	};

	if (*raw.target.text != '/' || !v.target || !*v.target) {
		gn_diag_error(p->diag, raw.target.at->loc,
			      "the target \"%s\" must be an absolute path below the container's root",
			      raw.target.text);
		return;
	}
	for (uint32_t i = 0; i < c->n_volumes; i++)
		if (!strcmp(all[i].target, v.target))
			gn_diag_error(p->diag, raw.target.at->loc, "two volumes have the target %s",
				      v.target);
	check_keys(p, map, &raw);
	plan_mode(p, &raw.mode, &v);
	plan_source(p, &raw, &v, c);
	all[c->n_volumes++] = v;
}

void gn_planning_volumes(struct gn_planning *p, const struct gn_yaml *list, struct gn_container *ret)
{
	if (list->kind != GN_YAML_LIST || list->n > VOLUMES_MAX) {
		gn_diag_error(p->diag, list->loc,
			      "volumes must be a list of at most %d entries, such as [data:/data]",
			      VOLUMES_MAX);
		return;
	}
	struct gn_volume *all = gn_arena_alloc(&p->arena, (list->n + 1) * sizeof(*all));

	ret->volumes = all;
	for (struct gn_yaml *y = list->first; y && !gn_diag_oom(p->diag, all); y = y->next) {
		if (y->kind == GN_YAML_LIST)
			gn_diag_error(p->diag, y->loc, "a volume must be SOURCE:TARGET or a map");
		else if (y->kind == GN_YAML_MAP || (y->kind == GN_YAML_SCALAR && expand_short_form(p, y)))
			add_volume(p, y, all, ret);
	}
}
