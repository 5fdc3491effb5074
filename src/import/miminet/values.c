/* SPDX-License-Identifier: MIT */
/*
 * The values of a Miminet import: reads them from the JSON, writes them to the topology's YAML tree, and
 * warns of those that were not read.
 */
#include <stdarg.h>
#include <string.h>

#include "config/keys.h"
#include "import/map/map.h"
#include "import/miminet/internal.h"
#include "topo/ethernet.h"

/* Warns of the values in a Miminet file that the translation did not read: unknown keys, and settings that
 * have no effect where they are, such as a VLAN on a hub. */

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

/* Reads and validates the values in Miminet's JSON, which come from web forms. */

enum { LIST_MAX = 5000 }; /* lists are searched linearly */

const struct gn_yaml *gn_mimi_get(const struct gn_yaml *map, const char *key)
{
	const struct gn_yaml *y = map && map->kind == GN_YAML_MAP ? gn_yaml_get(map, key) : NULL;

	return !y || gn_yaml_is_null(y) || (y->text && !*y->text) ? NULL : y;
}

const struct gn_yaml *gn_mimi_require(struct mimi *m, const struct gn_yaml *map, const char *key)
{
	const struct gn_yaml *y = gn_mimi_get(map, key);

	if (map && !y) {
		m->at = map->loc;
		MIMI_ERROR(m, "the required key \"%s\" is missing or empty", key);
	}
	return y;
}

static const char *name_of(const struct gn_yaml *y)
{
	return y->key ? y->key : "the value";
}

const struct gn_yaml *gn_mimi_first(struct mimi *m, const struct gn_yaml *list)
{
	if (!list)
		return NULL;
	m->at = list->loc;
	if (list->kind != GN_YAML_LIST)
		MIMI_ERROR(m, "%s must be a list: [ ... ]", name_of(list));
	else if (list->n > LIST_MAX)
		MIMI_ERROR(m,
			   "%s has more than %d entries; write a network of "
			   "this size as a topology file",
			   name_of(list), LIST_MAX);
	else
		return list->first;
	return NULL;
}

const char *gn_mimi_text(struct mimi *m, const struct gn_yaml *y)
{
	if (!y)
		return NULL;
	m->at = y->loc;
	gn_mimi_mark_read(m, y);
	if (!y->text)
		MIMI_ERROR(m, "%s must be a single string or number, not a list or object", name_of(y));
	return y->text;
}

bool gn_mimi_number(struct mimi *m, const struct gn_yaml *y, uint32_t min, uint32_t max, uint32_t *ret)
{
	const char *text = gn_mimi_text(m, y);

	if (!text)
		return false;
	const size_t digits = strspn(text, "0123456789");
	const unsigned long long number = strtoull(text, NULL, 10);

	if (!digits || (text[digits] && strcmp(text + digits, ".0") != 0) || number < min || number > max) {
		MIMI_ERROR(m, "%s is \"%.60s\"; expected an integer from %u to %u", name_of(y), text, min,
			   max);
		return false;
	}
	*ret = (uint32_t)number;
	return true;
}

static bool parse_address(const char *text, struct gn_ip *ret)
{
	return !text[strspn(text, "0123456789.")] && gn_ip_parse(text, ret);
}

bool gn_mimi_address(struct mimi *m, const struct gn_yaml *y, struct gn_ip *ret)
{
	const char *text = gn_mimi_text(m, y);
	const bool valid = text && parse_address(text, ret);

	if (text && !valid)
		MIMI_ERROR(m, "%s is \"%.60s\"; expected a plain IPv4 address, such as 10.0.0.1", name_of(y),
			   text);
	return valid;
}

bool gn_mimi_mask(struct mimi *m, const struct gn_yaml *y, uint32_t *ret)
{
	struct gn_ip dotted;

	if (y && y->text && parse_address(gn_mimi_text(m, y), &dotted)) {
		const uint32_t hosts = ~gn_ip_to_u32(&dotted);

		if (!(hosts & (hosts + 1))) {
			*ret = (uint32_t)__builtin_popcount(~hosts);
			return true;
		}
	}
	return gn_mimi_number(m, y, 0, 32, ret);
}

const char *gn_mimi_interface_name(struct mimi *m, const struct gn_yaml *y)
{
	const char *text = gn_mimi_text(m, y);

	if (!text || (!gn_name_error(text) && strlen(text) <= GN_INTERFACE_NAME_MAX))
		return text;
	MIMI_ERROR(m,
		   "%s is \"%.60s\"; expected an interface name of up to %d "
		   "ASCII letters, digits, \"-\", \"_\" and \".\"",
		   name_of(y), text, GN_INTERFACE_NAME_MAX);
	return NULL;
}

/* Helpers that build the YAML tree of the topology that a Miminet network is translated into. */

struct gn_yaml *gn_mimi_open(struct mimi *m, struct gn_yaml *parent, const char *key, enum gn_yaml_kind kind)
{
	struct gn_yaml *y = key ? gn_yaml_get(parent, key) : NULL;

	if (y && y->kind == kind)
		return y;

	parent->block |= kind == GN_YAML_MAP;
	return gn_yaml_add(parent, gn_yaml_new(m->reader->arena, kind, key, m->at));
}

struct gn_yaml *gn_mimi_entry(struct mimi *m, struct gn_yaml *parent, const char *key)
{
	parent->block = true;
	return gn_mimi_open(m, gn_mimi_open(m, parent, key, GN_YAML_LIST), NULL, GN_YAML_MAP);
}

void gn_mimi_put(struct mimi *m, struct gn_yaml *parent, const char *key, const char *fmt, ...)
{
	char text[512]; /* longer than any valid value, so a truncated value fails validation */
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	struct gn_yaml *y = gn_yaml_add(parent, gn_yaml_scalar(m->reader, key, text, m->at));

	y->quoted = gn_yaml_is_null(y) || strchr(text, ':');
}

const char *gn_mimi_get_text(const struct gn_yaml *map, const char *key)
{
	const struct gn_yaml *y = gn_mimi_get(map, key);

	return y && y->text ? y->text : "";
}

void gn_mimi_add(struct mimi *m, struct gn_yaml *map, const char *key, const char *text)
{
	struct gn_yaml *old = gn_yaml_get(map, key);

	if (!old || (old->text && (!strcmp(old->text, text) || !strcmp(old->text, "none")))) {
		gn_mimi_put(m, map, key, "%s", text);
		return;
	}
	for (const struct gn_yaml *y = old->first; y; y = y->next) {
		if (!strcmp(y->text, text))
			return;
	}
	struct gn_yaml *list = gn_mimi_open(m, map, key, GN_YAML_LIST);

	if (list != old) {
		old->key = NULL;
		gn_yaml_append(list, old);
	}
	gn_mimi_put(m, list, NULL, "%s", text);
}
