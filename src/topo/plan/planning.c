/* SPDX-License-Identifier: MIT */
/* Provides the inputs that several planning steps share: the default size limits, and the file's commands,
 * maps of texts, working directories and kinds of checks. */
#include "topo/plan/planning.h"

#include <string.h>

#include "config/relocation.h"

#include "config/check_keys.h"

const struct gn_limits *gn_limits_default(void)
{
	static const struct gn_limits limits = {
		.file_bytes = 256u << 20,
		.nodes = GN_NODES_MAX,
		.ideal_nodes = GN_IDEAL_NODES_MAX,
		.links = GN_LINKS_MAX,
		.events = GN_EVENTS_MAX,
		.addresses = 1u << 24, /* 10.0.0.0/8 */
		.routes = 20000000,
		.peers = 256000000,
		.steps = UINT64_C(4000000000),
		.include = true,
	};

	return &limits;
}

/* ---- commands and texts ---- */

gn_strv gn_planning_words(struct gn_planning *p, const struct gn_field *list)
{
	const struct gn_field *items = list->items;
	const char **words = gn_planning_array(p, list->n + 1, sizeof(*words));

	for (uint32_t i = 0; i < list->n; i++)
		words[i] = items[i].text;
	return words;
}

const char *gn_planning_location_text(struct gn_planning *p, struct gn_location at)
{
	char text[GN_LOCATION_TEXT];

	return gn_arena_format(&p->arena, "%s", gn_location_text(p->diag, at, text));
}

void gn_planning_command(struct gn_planning *p, const struct gn_field *written, gn_strv *ret)
{
	static const char *const shell[] = { "/bin/sh", "-c" };
	const bool is_text = written->at && written->at->kind == GN_YAML_SCALAR;
	const struct gn_field *items = written->items;
	const uint32_t before = is_text ? GN_ARRAY_LEN(shell) : 0;

	*ret = NULL;
	if (!written->at || written->bad)
		return;
	if (!written->n || !*items[0].text) {
		gn_value_error(p, written->at, "the command is empty");
		return;
	}
	const char **words = gn_arena_alloc(&p->arena, (before + written->n + 1) * sizeof(*words));

	for (uint32_t i = 0; i < before; i++)
		words[i] = shell[i];
	for (uint32_t i = 0; i < written->n; i++)
		words[before + i] = items[i].text;
	*ret = words;
}

const char *gn_planning_command_text(struct gn_planning *p, const struct gn_field *written)
{
	const struct gn_field *items = written->items;
	const char *text = written->n ? items[0].text : "";

	for (uint32_t i = 1; i < written->n; i++)
		text = gn_arena_format(&p->arena, "%s %s", text, items[i].text);
	return text;
}

void gn_planning_texts(struct gn_planning *p, const struct gn_field *written,
		       const struct gn_named_text **ret, uint32_t *ret_n)
{
	const struct gn_field *items = written->items;
	struct gn_named_text *texts =
		written->bad ? NULL : gn_arena_alloc(&p->arena, (written->n + 1) * sizeof(*texts));

	for (uint32_t i = 0; texts && i < written->n; i++) {
		const struct gn_yaml *y = items[i].at;
		const char *equals = y->key ? NULL : strchr(y->text, '=');

		texts[i] = y->key ? (struct gn_named_text){ y->key, y->text }
				  : (struct gn_named_text){ gn_arena_copy(&p->arena, y->text,
									  (size_t)(equals - y->text)),
							    equals + 1 };
	}
	*ret = texts;
	*ret_n = texts ? written->n : 0;
}

const char *gn_planning_directory(struct gn_planning *p, const struct gn_field *written,
				  const struct gn_yaml *beside)
{
	struct gn_yaml here = *beside;

	if (gn_yaml_relocated(written->at))
		return written->at->text;
	here.text = ".";
	const char *path = gn_yaml_path(p->reader, written->at ? written->at : &here);
	GN_CLEANUP(gn_free_p) char *absolute = realpath(path, NULL);

	if (!absolute)
		gn_diag_error(p->diag, written->at ? written->at->loc : beside->loc,
			      "cannot use the working directory %s: %s", path, strerror(errno));
	return absolute ? gn_arena_copy(&p->arena, absolute, strlen(absolute)) : NULL;
}

/* ---- checks ---- */

bool gn_planning_has_live_checks(const struct gn_planning *p)
{
	const struct gn_raw_check *entries = p->raw->checks.items;

	for (uint32_t i = 0; i < p->raw->checks.n; i++)
		if (!entries[i].eventually.at)
			return true;
	return false;
}

bool gn_planning_is_checked(const struct gn_planning *p)
{
	return p->raw->checks.n ? gn_planning_has_live_checks(p) : p->raw->checks.at != NULL;
}
