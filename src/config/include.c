/* SPDX-License-Identifier: MIT */
/* Reading files with what they include, merged into one tree. */
#include "config/yaml.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "util/text.h"

enum { INCLUDE_DEPTH_MAX = 16 };

struct gn_open_file {
	struct gn_file_id id; /* 0, 0: a text in memory */
	uint32_t source;
	struct gn_open_file *includer;
	unsigned depth;
};

/* Included first, so what is already in @base yields to @over; lists go one after the other. */
static void merge(struct gn_yaml *base, struct gn_yaml *over)
{
	for (struct gn_yaml *y = over->first, *next; y; y = next) {
		struct gn_yaml *old = gn_yaml_get(base, y->key);

		next = y->next;
		if (old && old->kind == GN_YAML_MAP && y->kind == GN_YAML_MAP) {
			merge(old, y);
		} else if (old && old->kind == GN_YAML_LIST && y->kind == GN_YAML_LIST) {
			for (struct gn_yaml *item = y->first, *after; item; item = after) {
				after = item->next;
				gn_yaml_append(old, item);
			}
		} else {
			gn_yaml_put(base, y);
		}
	}
}

void gn_yaml_put(struct gn_yaml *map, struct gn_yaml *value)
{
	for (struct gn_yaml **link = &map->first; *link; link = &(*link)->next) {
		struct gn_yaml *old = *link;

		if (strcmp(old->key, value->key))
			continue;
		value->next = old->next;
		*link = value;
		if (map->last == old)
			map->last = value;
		return;
	}
	gn_yaml_append(map, value);
}

void gn_yaml_remove(struct gn_yaml *map, const struct gn_yaml *child)
{
	struct gn_yaml *before = NULL;

	for (struct gn_yaml *y = map->first; y != child; y = y->next)
		before = y;
	if (before)
		before->next = child->next;
	else
		map->first = child->next;
	if (map->last == child)
		map->last = before;
	map->n--;
}

/* Programs that read YAML 1.1 take the key `on` for true, and write it so. */
static void normalize_on(struct gn_yaml *root)
{
	struct gn_yaml *gossip = gn_yaml_get(root, "gossip"), *y;

	if (gossip && gossip->kind == GN_YAML_MAP && !gn_yaml_get(gossip, "on") &&
	    (y = gn_yaml_get(gossip, "true")))
		y->key = "on";
}

/* `generate: {...}` is short for a list of one: so that lists of several files join. */
static void normalize_generate(struct gn_yaml_reader *r, struct gn_yaml *root)
{
	struct gn_yaml *y = gn_yaml_get(root, "generate");

	if (!y || y->kind != GN_YAML_MAP)
		return;
	struct gn_yaml *list = gn_arena_alloc(r->arena, sizeof(*list));

	if (!list) {
		r->report->no_memory = true;
		return;
	}
	*list = (struct gn_yaml){
		.kind = GN_YAML_LIST, .key = y->key, .key_place = y->key_place, .place = y->place
	};
	gn_yaml_put(root, list);
	y->key = NULL;
	gn_yaml_append(list, y);
}

static char *beside(const char *includer, const char *path)
{
	const char *slash = strrchr(includer, '/');

	if (*path == '/' || !slash)
		return gn_strdup(path);
	return gn_format("%.*s/%s", (int)(slash - includer), includer, path);
}

char *gn_yaml_beside(const struct gn_report *r, const struct gn_yaml *written)
{
	const char *file = written->place.line ? r->sources[written->place.source] : r->sets_from;

	return r->root ? gn_path_below(r->root, written->text) : beside(file ? file : "", written->text);
}

const char *gn_yaml_path(struct gn_yaml_reader *r, const struct gn_yaml *written)
{
	GN_CLEANUP(gn_free_p) char *path = gn_yaml_beside(r->report, written);
	const char *kept = path ? gn_arena_copy(r->arena, path, strlen(path)) : NULL;

	if (!kept)
		r->report->no_memory = true;
	return kept;
}

static struct gn_yaml *read_path(struct gn_yaml_reader *r, const char *path, const struct gn_place *from);

/* One entry of `include:`; what it brings is merged into @base (NULL at first). */
static struct gn_yaml *include_one(struct gn_yaml_reader *r, const struct gn_yaml *entry,
				   struct gn_yaml *base)
{
	if (entry->kind == GN_YAML_BAD)
		return base;
	if (entry->kind != GN_YAML_SCALAR || gn_yaml_is_null(entry)) {
		gn_mistake_at(r->report, entry->place, "include must be a file's name or a list of them");
		return base;
	}
	GN_CLEANUP(gn_free_p) char *path = gn_yaml_beside(r->report, entry);

	if (!path) {
		r->report->no_memory = true;
		return base;
	}
	struct gn_yaml *more = read_path(r, path, &entry->place);

	if (base && more)
		merge(base, more);
	return base ? base : more;
}

static struct gn_yaml *with_includes(struct gn_yaml_reader *r, struct gn_yaml *root)
{
	struct gn_yaml *base = NULL, *include = gn_yaml_get(root, "include");

	normalize_generate(r, root);
	normalize_on(root);
	if (!include)
		return root;
	gn_yaml_remove(root, include);
	if (!r->limits->include) {
		gn_mistake_at(r->report, include->key_place, "include is not possible here");
	} else if (include->kind == GN_YAML_LIST) {
		for (const struct gn_yaml *entry = include->first; entry; entry = entry->next)
			base = include_one(r, entry, base);
	} else {
		base = include_one(r, include, base);
	}
	if (!base)
		return root;
	merge(base, root);
	base->place = root->place;
	return base;
}

/* The tree within the main file that is wanted, with what it includes itself. */
static struct gn_yaml *take_within(struct gn_yaml_reader *r, struct gn_yaml *root)
{
	struct gn_yaml *y = gn_yaml_get(root, r->within);

	r->first_file = r->n_files;
	if (y && y->kind == GN_YAML_MAP)
		return with_includes(r, y);
	gn_mistake_at(r->report, y ? y->place : root->place, "%s must be a map (key: value)", r->within);
	return NULL;
}

static struct gn_yaml *read_open_text(struct gn_yaml_reader *r, uint32_t source, const char *text, size_t n)
{
	size_t mistakes = r->report->n + r->report->dropped;
	struct gn_yaml *root = NULL;
	const struct gn_place start = { .source = source, .line = 1, .col = 1 };

	if (r->translate && r->translate(r, text, n, source, &root))
		return root;
	root = gn_yaml_parse(r, text, n, source, false);
	if (!root) {
		if (r->report->n + r->report->dropped == mistakes)
			gn_mistake_at(r->report, start, "%s", r->if_empty);
		return NULL;
	}
	if (root->kind != GN_YAML_MAP) {
		gn_mistake_at(r->report, root->place, "%s", r->if_no_map);
		return NULL;
	}
	root = with_includes(r, root);
	return r->within && !r->open->includer ? take_within(r, root) : root;
}

struct gn_yaml *gn_yaml_read_text(struct gn_yaml_reader *r, const char *name, const char *text, size_t n)
{
	struct gn_open_file here = { .source = gn_report_source(r->report, name) };
	struct gn_yaml *root;

	r->open = &here;
	root = r->report->no_memory ? NULL : read_open_text(r, here.source, text, n);
	r->open = NULL;
	return root;
}

static void unreadable(struct gn_yaml_reader *r, const char *path, struct gn_place from, int error)
{
	if (from.line)
		gn_mistake_at(r->report, from, "cannot read \"%s\": %s", path, strerror(error));
	else
		gn_mistake_at(r->report, from, "cannot read the file: %s", strerror(error));
}

static bool is_same(struct gn_file_id a, struct gn_file_id b)
{
	return a.inode == b.inode && a.device == b.device;
}

/* A file that several others include counts once, where it is included first. */
static bool was_read(const struct gn_yaml_reader *r, struct gn_file_id id)
{
	for (uint32_t i = r->first_file; i < r->n_files; i++) {
		if (is_same(r->files[i], id))
			return true;
	}
	return false;
}

/* Read one file whose includers are open: refused if it is one of them. */
static struct gn_yaml *read_stream(struct gn_yaml_reader *r, const char *path, FILE *f, struct gn_place from)
{
	struct gn_open_file here = { .includer = r->open, .depth = r->open ? r->open->depth + 1 : 0 };
	GN_CLEANUP(gn_free_p) char *text = NULL;
	struct stat st;
	size_t n = 0;

	if (fstat(fileno(f), &st))
		st = (struct stat){ 0 };
	here.id = (struct gn_file_id){ st.st_dev, st.st_ino };
	for (const struct gn_open_file *o = r->open; o; o = o->includer) {
		if (is_same(o->id, here.id)) {
			gn_mistake_at(r->report, from, "\"%s\" includes itself", path);
			return NULL;
		}
	}
	if (was_read(r, here.id))
		return NULL;
	if (r->n_files == GN_FILES_MAX || here.depth > INCLUDE_DEPTH_MAX) {
		gn_mistake_at(r->report, from, "too many includes: at most %d files, %d deep", GN_FILES_MAX,
			      INCLUDE_DEPTH_MAX);
		return NULL;
	}
	r->files[r->n_files++] = here.id;
	errno = 0;
	int result = gn_text_slurp(f, r->limits->file_bytes, &text, &n);

	if (result) {
		unreadable(r, path, from, -result);
		return NULL;
	}
	here.source = r->open ? gn_report_source(r->report, path) : from.source;
	r->open = &here;
	struct gn_yaml *root = read_open_text(r, here.source, text, n);

	r->open = here.includer;
	return root;
}

/* @from: the include entry, or NULL for the main file, whose mistakes then have no line. */
static struct gn_yaml *read_path(struct gn_yaml_reader *r, const char *path, const struct gn_place *from)
{
	const struct gn_place at =
		from ? *from : (struct gn_place){ .source = gn_report_source(r->report, path) };
	GN_CLEANUP(gn_fclose_p) FILE *f = r->report->no_memory ? NULL : fopen(path, "re");

	if (r->report->no_memory)
		return NULL;
	if (!f) {
		unreadable(r, path, at, errno);
		return NULL;
	}
	return read_stream(r, path, f, at);
}

struct gn_yaml *gn_yaml_read_file(struct gn_yaml_reader *r, const char *path)
{
	return read_path(r, path, NULL);
}
