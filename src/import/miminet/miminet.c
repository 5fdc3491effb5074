/* SPDX-License-Identifier: MIT */
#include "import/miminet/miminet.h"

#include <string.h>

#include "import/miminet/internal.h"
#include "topo/load/load.h"

/* Return true if @word, which includes its quotes, is a key of the top-level JSON object. */
static bool has_top_key(const char *s, const char *end, const char *word)
{
	const size_t n = strlen(word);
	bool in_text = false, key_next = true;
	long depth = 0;

	for (; s < end; s++) {
		if (in_text) {
			in_text = *s != '"';
			s += *s == '\\' && s + 1 < end;
			continue;
		}
		if (!depth && !strchr("{ \t\r\n", *s))
			return false;
		if (depth == 1 && key_next && (size_t)(end - s) >= n && !memcmp(s, word, n))
			return true;
		in_text = *s == '"';
		key_next = *s == ',' || (key_next && *s != ':');
		depth += (*s == '{' || *s == '[') - (*s == '}' || *s == ']');
	}
	return false;
}

/* A topology can also be written as JSON, but has no jobs or edges. Other JSON graphs have no interfaces. */
bool gn_is_miminet(const char *text, size_t n)
{
	static const char interface[] = "\"interface\"";

	return has_top_key(text, text + n, "\"jobs\"") ||
	       (has_top_key(text, text + n, "\"edges\"") && memmem(text, n, interface, strlen(interface)));
}

/*
 * The JSON is parsed as YAML, which rejects surrogates and NUL, and other control characters in most values.
 * Captions in a drawing may contain them, so replace them with question marks. No value that the importer
 * uses contains either.
 */
static void hide_escapes(char *s)
{
	for (; (s = strchr(s, '\\')) && s[1]; s += 2) {
		if (strchr("bfnrt", s[1]) || !strncasecmp(s, "\\ud", 3) || !strncmp(s, "\\u000", 5) ||
		    !strncmp(s, "\\u001", 5))
			s[0] = s[1] = '?';
	}
}

static void put_name(struct mimi *m)
{
	char name[GN_NODE_NAME_MAX + 1];

	gn_name_of_file(m->reader->diag->sources[m->at.source], name);
	if (gn_ends_with(name, ".json"))
		*strrchr(name, '.') = '\0';
	gn_mimi_put(m, m->out, "name", "%s", name);
}

static struct gn_yaml *translate(struct mimi *m, const struct gn_yaml *root)
{
	static const char *const always[][2] = {
		{ "lan", "ethernet" }, { "routing", "manual" }, { "strict", "false" },
		{ "tuned", "false" },  { "capture", "true" },	{ "until", "done" },
	};

	m->at = root->loc;
	m->out = gn_yaml_new(m->reader->arena, GN_YAML_MAP, NULL, m->at);
	put_name(m);
	for (size_t i = 0; i < GN_ARRAY_LEN(always); i++)
		gn_mimi_put(m, m->out, always[i][0], "%s", always[i][1]);
	gn_mimi_network(m, root);
	gn_mimi_jobs(m, gn_mimi_get(root, "jobs"));
	if (gn_diag_has_errors(m->reader->diag))
		return NULL;
	gn_mimi_warn_unread(m, root);
	return m->out;
}

bool gn_miminet_translate(struct gn_yaml_reader *r, const char *text, size_t n, uint32_t source,
			  struct gn_yaml **ret)
{
	if (!gn_is_miminet(text, n))
		return false;
	struct mimi m = { .reader = r };
	char *copy = gn_arena_copy(r->arena, text, n);

	hide_escapes(copy);
	const struct gn_yaml *root = gn_yaml_parse(r, copy, n, source, false);

	*ret = root ? translate(&m, root) : NULL;
	free(m.read);
	return true;
}

int gn_miminet_import(struct gn_map *map, const char *text, size_t n, char **ret,
		      struct gn_diag_lines *errors)
{
	static const char head[] = "# Imported from Miminet. To export the packets of a run, "
				   "use: gossipnet export RUN --miminet";
	const struct gn_load_options o = { .file = map->file, .translate = gn_miminet_translate };
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	const int r = gn_topology_load_text(&o, text, n, gn_limits_default(), &t, errors);

	if (r)
		return r;
	for (uint32_t i = 0; i < t->n_warnings; i++) /* strip the file name from each warning */
		gn_map_warn(map, "line %s", t->warnings[i] + strnlen(t->warnings[i], strlen(map->file) + 1));
	const char *yaml = gn_topology_resolved(t);

	if (!yaml)
		return -ENOMEM;
	/* The loader appends the working directory as the last line. Drop it, because these commands can
	 * run anywhere. */
	const char *folder = strstr(yaml, "\nfolder: ");

	*ret = gn_format("%s\n%.*s", head, folder ? (int)(folder + 1 - yaml) : (int)strlen(yaml), yaml);
	return 0;
}
