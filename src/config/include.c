/* SPDX-License-Identifier: MIT */
/* Reads a YAML file and the files in its `include:` into one merged tree. */
#include <string.h>
#include <sys/stat.h>

#include "config/scalar.h"
#include "util/text.h"

enum { INCLUDE_DEPTH_MAX = 16 };

struct gn_open_file {
	struct gn_file_id id; /* all zero for text in memory */
	uint32_t source;
	struct gn_open_file *includer;
	unsigned depth;
};

/* Merge @over into @base: maps are merged recursively, lists are concatenated, and other values of @over
 * replace those of @base. */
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

/* YAML 1.1 tools read the key `on` as a boolean and write it back as `true`. Undo that. */
static void normalize_on(struct gn_yaml *root)
{
	struct gn_yaml *gossip = gn_yaml_get(root, "gossip"), *y;

	if (gossip && gossip->kind == GN_YAML_MAP && !gn_yaml_get(gossip, "on") &&
	    (y = gn_yaml_get(gossip, "true")))
		y->key = "on";
}

/* Expand the shorthand `generate: {...}` into a one-element list, so that the lists of several files can
 * be concatenated. */
static void normalize_generate(struct gn_yaml_reader *r, struct gn_yaml *root)
{
	struct gn_yaml *y = gn_yaml_get(root, "generate");

	if (!y || y->kind != GN_YAML_MAP)
		return;
	struct gn_yaml *list = gn_arena_alloc(r->arena, sizeof(*list));

	*list = (struct gn_yaml){ .kind = GN_YAML_LIST, .key = y->key, .key_loc = y->key_loc, .loc = y->loc };
	gn_yaml_put(root, list);
	y->key = NULL;
	gn_yaml_append(list, y);
}

static struct gn_yaml *read_path(struct gn_yaml_reader *r, const char *path, const struct gn_location *from);

/* Read one entry of `include:` and merge it into @base, which is NULL for the first entry. Return: the
 * merged tree. */
static struct gn_yaml *include_one(struct gn_yaml_reader *r, const struct gn_yaml *entry,
				   struct gn_yaml *base)
{
	if (entry->kind == GN_YAML_BAD || !gn_scalar_line(entry, "include", r->diag))
		return base;
	if (entry->kind != GN_YAML_SCALAR || gn_yaml_is_null(entry)) {
		gn_diag_error(r->diag, entry->loc, "\"include\" must be a file name or a list of file names");
		return base;
	}
	GN_CLEANUP(gn_free_p) char *path = gn_yaml_resolve_path(r->diag, entry);

	struct gn_yaml *more = read_path(r, path, &entry->loc);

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
		gn_diag_error(r->diag, include->key_loc,
			      "the key \"include\" cannot be used here because file access is disabled");
	} else if (include->kind == GN_YAML_LIST) {
		for (const struct gn_yaml *entry = include->first; entry; entry = entry->next)
			base = include_one(r, entry, base);
	} else {
		base = include_one(r, include, base);
	}
	if (!base)
		return root;
	merge(base, root);
	base->loc = root->loc;
	return base;
}

/* Return the subtree at key r->root_key of the main file, with its own includes resolved. */
static struct gn_yaml *select_subtree(struct gn_yaml_reader *r, struct gn_yaml *root)
{
	struct gn_yaml *y = gn_yaml_get(root, r->root_key);

	r->first_file = r->n_files;
	if (y && y->kind == GN_YAML_MAP)
		return with_includes(r, y);
	gn_diag_error(r->diag, y ? y->loc : root->loc, "%s must be a map (key: value)", r->root_key);
	return NULL;
}

static struct gn_yaml *read_open_text(struct gn_yaml_reader *r, uint32_t source, const char *text, size_t n)
{
	size_t errors = gn_diag_count(r->diag);
	struct gn_yaml *root = NULL;
	const struct gn_location start = { .source = source, .line = 1, .col = 1 };

	if (r->translate && r->translate(r, text, n, source, &root))
		return root;
	root = gn_yaml_parse(r, text, n, source, false);
	if (!root) {
		if (gn_diag_count(r->diag) == errors)
			gn_diag_error(r->diag, start, "%s", r->empty_error);
		return NULL;
	}
	if (root->kind != GN_YAML_MAP) {
		gn_diag_error(r->diag, root->loc, "%s", r->not_map_error);
		return NULL;
	}
	root = with_includes(r, root);
	return r->root_key && !r->open->includer ? select_subtree(r, root) : root;
}

struct gn_yaml *gn_yaml_read_text(struct gn_yaml_reader *r, const char *name, const char *text, size_t n)
{
	struct gn_open_file here = { .source = gn_diag_add_source(r->diag, name) };
	struct gn_yaml *root;

	r->open = &here;
	root = read_open_text(r, here.source, text, n);
	r->open = NULL;
	return root;
}

static void report_unreadable(struct gn_yaml_reader *r, const char *path, struct gn_location from, int error)
{
	if (from.line)
		gn_diag_error(r->diag, from, "cannot read \"%s\": %s", path, strerror(error));
	else
		gn_diag_error(r->diag, from, "cannot read the file: %s", strerror(error));
}

static bool is_same(struct gn_file_id a, struct gn_file_id b)
{
	return a.inode == b.inode && a.device == b.device;
}

/* A file that is included several times is read only the first time. */
static bool was_read(const struct gn_yaml_reader *r, struct gn_file_id id)
{
	for (uint32_t i = r->first_file; i < r->n_files; i++) {
		if (is_same(r->files[i], id))
			return true;
	}
	return false;
}

/* Read one file, unless it is already on the stack of including files, which is a cycle. */
static struct gn_yaml *read_stream(struct gn_yaml_reader *r, const char *path, FILE *f,
				   struct gn_location from)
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
			gn_diag_error(r->diag, from, "\"%s\" includes itself", path);
			return NULL;
		}
	}
	if (was_read(r, here.id))
		return NULL;
	if (r->n_files == GN_FILES_MAX || here.depth > INCLUDE_DEPTH_MAX) {
		gn_diag_error(r->diag, from,
			      "too many includes: the limits are %d files and %d levels of nesting",
			      GN_FILES_MAX, INCLUDE_DEPTH_MAX);
		return NULL;
	}
	r->files[r->n_files++] = here.id;
	errno = 0;
	int result = gn_text_slurp(f, r->limits->file_bytes, &text, &n);

	if (result) {
		report_unreadable(r, path, from, -result);
		return NULL;
	}
	here.source = r->open ? gn_diag_add_source(r->diag, path) : from.source;
	r->open = &here;
	struct gn_yaml *root = read_open_text(r, here.source, text, n);

	r->open = here.includer;
	return root;
}

/* @from is the location of the include entry, or NULL for the main file. */
static struct gn_yaml *read_path(struct gn_yaml_reader *r, const char *path, const struct gn_location *from)
{
	const struct gn_location at =
		from ? *from : (struct gn_location){ .source = gn_diag_add_source(r->diag, path) };
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");

	if (!f) {
		report_unreadable(r, path, at, errno);
		return NULL;
	}
	return read_stream(r, path, f, at);
}

struct gn_yaml *gn_yaml_read_file(struct gn_yaml_reader *r, const char *path)
{
	return read_path(r, path, NULL);
}
