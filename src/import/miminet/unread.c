/* SPDX-License-Identifier: MIT */
/* Warns of the values in a Miminet file that the translation did not read: unknown keys, and settings that
 * have no effect where they are, such as a VLAN on a hub. */
#include <string.h>

#include "import/miminet/internal.h"

enum { PATHS_MAX = 16, PATH_BYTES = 100 };

struct walk {
	struct mimi *m;
	char paths[PATHS_MAX][PATH_BYTES]; /* those that have been reported */
	size_t n_paths;
};

void gn_mimi_mark_read(struct mimi *m, const struct gn_yaml *y)
{
	*GN_APPEND(m->read, m->n_read, m->cap_read) = (uintptr_t)y;
}

static int compare_addresses(const void *pa, const void *pb)
{
	const uintptr_t *a = pa, *b = pb;

	return (*a > *b) - (*a < *b);
}

/* Return true for the drawing, for the editor's internal data, and for the defaults that it writes. */
static bool is_irrelevant(const char *path, const struct gn_yaml *y)
{
	static const char *const editor[] = { "config.zoom",	"config.pan_x",	 "config.pan_y",
					      "nodes.position", "nodes.classes", "nodes.interface.id",
					      "jobs.id",	"jobs.print_cmd" };

	for (size_t i = 0; i < GN_ARRAY_LEN(editor); i++) {
		if (!strcmp(path, editor[i]))
			return true;
	}
	if (!y->text)
		return false;
	return !*y->text || gn_yaml_is_null(y) ||
	       (y->key && !strcmp(y->text, "0") && gn_is_one_of(y->key, " stp netmask type_connection "));
}

/* Report each path once, at its first value. */
static void report(struct walk *w, const char *path, const struct gn_yaml *y)
{
	for (size_t i = 0; i < w->n_paths; i++) {
		if (!strcmp(w->paths[i], path))
			return;
	}
	w->m->at = y->loc;
	if (w->n_paths == PATHS_MAX) {
		MIMI_WARNING(w->m, "ignored %s and possibly further keys", path);
		w->n_paths++;
		return;
	}
	strcpy(w->paths[w->n_paths++], path);
	MIMI_WARNING(w->m, "ignored %s, which is unknown or has no effect here", path);
}

static void visit(struct walk *w, const struct gn_yaml *y, const char *parent)
{
	const uintptr_t address = (uintptr_t)y;
	char path[PATH_BYTES];

	if (w->n_paths > PATHS_MAX ||
	    snprintf(path, sizeof(path), "%s%s%s", parent, *parent && y->key ? "." : "",
		     y->key ? y->key : "") < 0 ||
	    is_irrelevant(path, y) ||
	    bsearch(&address, w->m->read, w->m->n_read, sizeof(address), compare_addresses))
		return;
	if (y->text)
		report(w, path, y);
	for (const struct gn_yaml *child = y->first; child; child = child->next)
		visit(w, child, path);
}

void gn_mimi_warn_unread(struct mimi *m, const struct gn_yaml *root)
{
	struct walk w = { .m = m };

	if (!m->n_read)
		return;
	qsort(m->read, m->n_read, sizeof(*m->read), compare_addresses);
	visit(&w, root, "");
}
