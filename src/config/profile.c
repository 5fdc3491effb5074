/* SPDX-License-Identifier: MIT */
/* Expands the `profile:` key of a link, node class, generated graph or `set` action. Before the topology is
 * decoded, the profile's file is found and its values are copied for every key that the link does not set.
 * Later stages, including the resolved topology file, never see a profile. */
#include <dirent.h>
#include <string.h>

#include "config/decode.h"
#include "config/scalar.h"
#include "util/data_files.h"

/* PROFILES_MAX limits the number of distinct profiles in one topology. */
enum { PROFILES_MAX = 64, PATH_BYTES = 4096 };

static const char extension[] = ".yaml";

struct profile {
	const char *name; /* the name as written in the file with index .source */
	uint32_t source;
	const struct gn_yaml *values; /* NULL if the profile is missing or has errors */
	const char *unknown;	      /* the error message if the profile is missing, otherwise NULL */
};

struct profiles {
	struct gn_yaml_reader *reader;
	struct gn_arena scratch;
	struct profile known[PROFILES_MAX];
	size_t n;
};

const char *gn_profile_dir(size_t i, char *buf, size_t size)
{
	return gn_data_directory("netem", i, buf, size);
}

/* Return the @i-th directory of the profile search path, or NULL past the last one. */
static const char *search_dir(struct profiles *s, const struct gn_yaml *written, size_t i,
			      char buf[PATH_BYTES])
{
	struct gn_yaml local_dir = *written;

	if (i)
		return s->reader->profile_dir(i - 1, buf, PATH_BYTES);
	local_dir.text = "netem";
	GN_CLEANUP(gn_free_p) char *path = gn_yaml_resolve_path(s->reader->diag, &local_dir);

	if (snprintf(buf, PATH_BYTES, "%s", path) >= PATH_BYTES)
		return NULL;
	return buf;
}

/* Return the path of the profile's file, which the caller frees, or NULL if it is not found. */
static char *find_file(struct profiles *s, const struct gn_yaml *written)
{
	char buf[PATH_BYTES];
	const char *dir;

	for (size_t i = 0; (dir = search_dir(s, written, i, buf)); i++) {
		char *path = gn_format("%s/%s%s", dir, written->text, extension);

		if (!access(path, F_OK))
			return path;
		free(path);
	}
	return NULL;
}

static int is_profile(const struct dirent *d)
{
	return *d->d_name != '.' && gn_ends_with(d->d_name, extension);
}

struct names {
	const char *names[PROFILES_MAX];
	size_t n;
};

/* List the names of all profiles in the search path. */
static void list_names(struct profiles *s, const struct gn_yaml *written, struct names *ret)
{
	char buf[PATH_BYTES];
	const char *dir;

	for (size_t i = 0; (dir = search_dir(s, written, i, buf)); i++) {
		struct dirent **entries = NULL;
		int n = scandir(dir, &entries, is_profile, alphasort);

		for (int k = 0; k < n; k++) {
			const char *file = entries[k]->d_name;
			const char *name = gn_arena_copy(&s->scratch, file, strlen(file) - strlen(extension));

			if (ret->n < PROFILES_MAX)
				ret->names[ret->n++] = name;
			free(entries[k]);
		}
		free(entries);
	}
}

static const char *unknown_profile_message(struct profiles *s, const struct gn_yaml *written)
{
	struct names names = { .n = 0 };
	struct gn_word_list list = { .n = 0 };

	list_names(s, written, &names);
	for (size_t i = 0; i < names.n; i++)
		gn_word_list_add(&list, names.names[i]);
	const char *nearest = gn_diag_suggest_among(s->reader->diag, written->text, names.names, names.n,
						    sizeof(*names.names));

	if (*nearest || !names.n)
		return gn_arena_format(&s->scratch, "unknown profile \"%s\"%s", written->text, nearest);
	return gn_arena_format(&s->scratch,
			       "unknown profile \"%s\"; expected one of %s, or a path that contains a slash",
			       written->text, list.text);
}

/* Read and validate a profile file. Return: NULL after reporting an error. */
static const struct gn_yaml *read_profile(struct profiles *s, const char *path)
{
	struct gn_yaml_reader *r = s->reader;
	struct gn_yaml_reader reader = {
		.arena = r->arena,
		.diag = r->diag,
		.limits = r->limits,
		.empty_error = "the profile is empty; expected lines such as \"delay: 10ms\"",
		.not_map_error = "a profile must be a map, with lines such as \"delay: 10ms\"",
	};
	const struct gn_schema *schema = &gn_profile_schema;
	size_t before = gn_diag_count(r->diag);
	const struct gn_yaml *tree = gn_yaml_read_file(&reader, path);
	void *decoded = gn_arena_alloc(&s->scratch, schema->size);

	if (tree)
		gn_schema_walk_as(schema, tree, decoded, &s->scratch, r->diag);
	return gn_diag_count(r->diag) != before ? NULL : tree;
}

static void load_profile(struct profiles *s, const struct gn_yaml *written, struct profile *ret)
{
	bool is_path = strchr(written->text, '/');
	GN_CLEANUP(gn_free_p)
	char *path = is_path ? gn_yaml_resolve_path(s->reader->diag, written) : find_file(s, written);

	*ret = (struct profile){ .name = written->text, .source = written->loc.source };
	if (path && (!is_path || !access(path, F_OK)))
		ret->values = read_profile(s, path);
	else if (path)
		ret->unknown = gn_arena_format(&s->scratch, "cannot read the profile \"%s\": %s", path,
					       strerror(errno));
	else
		ret->unknown = unknown_profile_message(s, written);
}

/* Return the values of the profile that @written names, or NULL after reporting an error. */
static const struct gn_yaml *profile_of(struct profiles *s, const struct gn_yaml *written)
{
	struct profile *f = s->known, *end = s->known + s->n;

	if (!gn_scalar_line(written, "profile", s->reader->diag))
		return NULL;
	while (f < end && (f->source != written->loc.source || strcmp(f->name, written->text) != 0))
		f++;
	if (!s->reader->limits->include || f == s->known + PROFILES_MAX) {
		gn_diag_error(s->reader->diag, written->loc,
			      s->reader->limits->include
				      ? "the topology uses more than %d different profiles"
				      : "profiles cannot be used here because file access is disabled",
			      PROFILES_MAX);
		return NULL;
	}
	if (f == end) {
		load_profile(s, written, f);
		s->n++;
	}
	if (f->unknown)
		gn_diag_error(s->reader->diag, written->loc, "%s", f->unknown);
	return f->values;
}

/* The path of a table or a trace in a profile is relative to the profile, so make it absolute before copying
 * it into a link. */
static const char *relocated_text(struct gn_yaml_reader *r, const struct gn_yaml *y)
{
	const char *key = y->kind == GN_YAML_SCALAR && y->key ? y->key : "";
	const bool is_trace = !strcmp(key, "trace") && strcmp(y->text, GN_NO_TRACE);
	const bool is_path = is_trace || (!strcmp(key, "distribution") && strchr(y->text, '/'));
	GN_CLEANUP(gn_free_p) char *path = is_path ? gn_yaml_resolve_path(r->diag, y) : NULL;
	GN_CLEANUP(gn_free_p) char *absolute = path ? realpath(path, NULL) : NULL;

	if (is_trace && path &&
	    !absolute) { /* a file of that name beside the topology must not be used instead */
		gn_diag_error(r->diag, y->loc, "cannot read \"%s\": %s", path, strerror(errno));
		return GN_NO_TRACE;
	}
	return absolute ? gn_arena_copy(r->arena, absolute, strlen(absolute)) : y->text;
}

/* Return a deep copy of @y with all source locations set to @at. */
static struct gn_yaml *copy_value(struct gn_yaml_reader *r, const struct gn_yaml *y, struct gn_location at)
{
	struct gn_yaml *copy = gn_yaml_new(r->arena, y->kind, y->key, at);

	copy->text = relocated_text(r, y);
	copy->quoted = y->quoted;
	for (const struct gn_yaml *child = y->first; child; child = child->next)
		gn_yaml_append(copy, copy_value(r, child, at));
	return copy;
}

/* Return whether @map sets @key, or its alternative: a rate replaces a trace, and a trace replaces a rate. */
static bool overrides(const struct gn_yaml *map, const char *key)
{
	const struct gn_yaml *trace = gn_yaml_get(map, "trace");

	if (!strcmp(key, "rate") && trace && trace->kind == GN_YAML_SCALAR &&
	    strcmp(trace->text, GN_NO_TRACE))
		return true;
	return gn_yaml_get(map, key) || (!strcmp(key, "trace") && gn_yaml_get(map, "rate"));
}

/* Copy the profile's values for one direction. Keys that the link sets, for this or for both directions,
 * take precedence. */
static void copy_direction(struct gn_yaml_reader *r, struct gn_yaml *link, const char *direction,
			   const struct gn_yaml *values, struct gn_location at)
{
	struct gn_yaml *own = gn_yaml_get(link, direction);

	for (const struct gn_yaml *y = values->first; y; y = y->next) {
		if (overrides(link, y->key) || (own && overrides(own, y->key)))
			continue;
		if (!own)
			own = gn_yaml_add(link, gn_yaml_new(r->arena, GN_YAML_MAP, direction, at));
		gn_yaml_append(own, copy_value(r, y, at));
	}
}

/* The keys for the uplink and the downlink: in a profile or a class, and in a link. */
static const char *const up_down[] = { "up", "down" }, *const link_directions[] = { "a_to_b", "b_to_a" };

static void copy_profile(struct gn_yaml_reader *r, struct gn_yaml *link, const char *const *directions,
			 const struct gn_yaml *values, struct gn_location at)
{
	/* Copy the per-direction values first, while @link still contains only its own keys. */
	for (size_t i = 0; directions && i < GN_ARRAY_LEN(up_down); i++) {
		const struct gn_yaml *one = gn_yaml_get(values, up_down[i]);
		const struct gn_yaml *own = gn_yaml_get(link, directions[i]);

		if (one && (!own || own->kind == GN_YAML_MAP))
			copy_direction(r, link, directions[i], one, at);
	}
	for (const struct gn_yaml *y = values->first; y; y = y->next) {
		if (!gn_has_word("about source up down", y->key) && !overrides(link, y->key))
			gn_yaml_append(link, copy_value(r, y, at));
	}
}

static void apply_profile(struct profiles *s, struct gn_yaml *link, const char *const *directions)
{
	struct gn_yaml *written = link->kind == GN_YAML_MAP ? gn_yaml_get(link, "profile") : NULL;

	if (!written || written->kind != GN_YAML_SCALAR || gn_yaml_is_null(written))
		return; /* schema validation reports the invalid value */
	gn_yaml_remove(link, written);
	const struct gn_yaml *values = profile_of(s, written);

	if (!values)
		return;
	if (!directions && (gn_yaml_get(values, "up") || gn_yaml_get(values, "down")))
		gn_diag_error(s->reader->diag, written->loc,
			      "profile \"%s\" is asymmetric, but the links of a generated graph have no "
			      "uplink or downlink direction; list the links explicitly",
			      written->text);
	else
		copy_profile(s->reader, link, directions, values, written->loc);
}

/* Return the first item of the list under @key in @map, or NULL. */
static struct gn_yaml *first_item(struct gn_yaml *map, const char *key)
{
	struct gn_yaml *list = map && map->kind == GN_YAML_MAP ? gn_yaml_get(map, key) : NULL;

	return list && list->kind == GN_YAML_LIST ? list->first : NULL;
}

/* @directions is NULL if the items have no uplink and downlink. */
static void apply_to_list(struct profiles *s, struct gn_yaml *map, const char *key,
			  const char *const *directions)
{
	for (struct gn_yaml *item = first_item(map, key); item; item = item->next)
		apply_profile(s, item, directions);
}

void gn_profiles_apply(struct gn_yaml_reader *r, struct gn_yaml *root)
{
	struct profiles state = { .reader = r }, *s = &state;

	apply_to_list(s, root, "links", link_directions);
	apply_to_list(s, root, "generate", NULL);
	apply_to_list(s, root, "schedule", link_directions);
	for (struct gn_yaml *node = first_item(root, "nodes"); node; node = node->next)
		apply_to_list(s, node, "classes", up_down);
	gn_arena_done(&s->scratch);
}
