/* SPDX-License-Identifier: MIT */
#include "import/import.h"

#include <string.h>

#include "import/compose/model.h"
#include "import/graphs/graphs.h"
#include "import/miminet/miminet.h"
#include "import/tables/table.h"
#include "topo/load/load.h"

enum { FILE_BYTES_MAX = 64 << 20 };

struct format {
	const char *name, *extensions; /* each extension is followed by a space */
	gn_import_reader *read;
};

static const struct format gml = { "GML", ".gml ", gn_gml_read },
			   xml = { "a network in XML", ".graphml .xml ", gn_xml_read },
			   dot = { "a DOT graph", ".dot .gv ", gn_dot_read },
			   yaml = { "another tool's network description", ".yaml .yml ",
				    gn_yaml_network_read },
			   table = { "a table", ".csv .tsv .txt .md .markdown ", gn_table_read };

static const struct format *by_extension(const char *file)
{
	static const struct format *const formats[] = { &gml, &xml, &dot, &yaml, &table };
	const char *dot_at = strrchr(file, '.');
	GN_CLEANUP(gn_free_p) char *extension = dot_at && dot_at[1] ? gn_format("%s ", dot_at) : NULL;

	for (size_t i = 0; i < GN_ARRAY_LEN(formats) && extension; i++) {
		if (strcasestr(formats[i]->extensions, extension))
			return formats[i];
	}
	return NULL;
}

/* Skip whitespace and the comments of all supported formats. */
static const char *first_word(const char *s)
{
	for (;;) {
		s += strspn(s, " \t\n");
		if (*s != '#' && strncmp(s, "//", 2) != 0 && strncmp(s, "/*", 2) != 0)
			return s;
		const char *end = s[1] == '*' ? strstr(s, "*/") : strchr(s, '\n');

		if (!end)
			return "";
		s = end + 1 + (*end == '*');
	}
}

/* Match "graph" or "digraph", an optional name and an opening brace. */
static bool is_dot(const char *s)
{
	static const char *const words[] = { "strict", "digraph", "graph" };
	bool graph = false;

	for (size_t i = 0; i < GN_ARRAY_LEN(words); i++) {
		size_t n = strlen(words[i]);

		if (strncasecmp(s, words[i], n) || !strchr(" \t\n{\"", s[n]))
			continue;
		s += n;
		s += strspn(s, " \t\n");
		graph |= i > 0;
	}
	return graph && s[strcspn(s, "{[\n")] == '{';
}

/* Match "graph [", which may follow other keys and values. */
static bool is_gml(const char *s)
{
	for (const char *at = s; (at = strcasestr(at, "graph")); at += 5) {
		if ((at == s || strchr(" \t\n", at[-1])) && at[5 + strspn(at + 5, " \t\n")] == '[')
			return true;
	}
	return false;
}

/* Return the text after "@key:" at the start of a line, or NULL if no line starts with that key. */
static const char *after_key(const char *s, const char *key)
{
	const size_t n = strlen(key);

	for (; s; s = strchr(s, '\n')) {
		s += *s == '\n';
		if (!strncmp(s, key, n) && s[n] == ':')
			return s + n + 1 + strspn(s + n + 1, " \t");
	}
	return NULL;
}

/* Return true if a line starts with "@key:" and continues with nothing, a comment or a map in braces. */
static bool has_key(const char *s, const char *key)
{
	const char *value = after_key(s, key);

	return value && strchr("\n#{", *value);
}

static bool is_topology(const char *text)
{
	return has_key(text, "nodes") || has_key(text, "generate") || has_key(text, "gossip");
}

/* Recognize a study file. containerlab files also have the key `topology`, but always with a map as its
 * value. */
static bool is_study(const char *text)
{
	return after_key(text, "topology") && (!has_key(text, "topology") || after_key(text, "vary") ||
					       after_key(text, "seeds") || after_key(text, "series"));
}

static const struct format *by_content(const char *text)
{
	const char *s = first_word(text);

	if (is_topology(text) || is_study(text))
		return NULL;
	if (*s == '<')
		return &xml;
	if (is_dot(s))
		return &dot;
	if (has_key(text, "topology") || (has_key(text, "network") && strstr(text, "graph:")))
		return &yaml;
	return is_gml(s) ? &gml : NULL;
}

/* Return the name of a recognized but unsupported graph format, or NULL. */
static const char *unsupported_format(const char *text)
{
	const char *s = first_word(text);

	return !strncasecmp(s, "*Vertices", 9) || !strncasecmp(s, "*Network", 8) ? "Pajek"
	       : *s == '{'							 ? "JSON"
										 : NULL;
}

static void read_map(struct gn_map *m, const char *text, size_t n)
{
	const struct format *format = by_content(text), *extension = by_extension(m->file);
	const bool native = is_topology(text) || is_study(text);
	const char *unsupported = format || native ? NULL : unsupported_format(text);

	/* The page around a Markdown table can resemble any other format. */
	if ((extension == &table || (!format && !native)) && gn_has_markdown_table(text, n))
		gn_table_read(m, text, n);
	else if (unsupported)
		gn_diag_error(m->diag, GN_FILE_START, "cannot import %s files; save the network as GraphML",
			      unsupported);
	else if (native)
		gn_diag_error(m->diag, GN_FILE_START,
			      "the file is %s and needs no import; run: gossipnet %s %s",
			      is_study(text) ? "a gossipnet study" : "a gossipnet topology",
			      is_study(text) ? "study" : "validate", m->file);
	else
		(format ? format : extension ? extension : &table)->read(m, text, n);
}

/* Load the generated topology. Return: its first error, or NULL. */
static const char *topology_error(struct gn_map *m)
{
	const struct gn_load_options o = { .file = "imported.yaml" };
	GN_CLEANUP(gn_free_p) char *text = gn_map_write(m);
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	const int r = gn_topology_load_text(&o, text, strlen(text), gn_limits_default(), &t, &errors);
	const char *why = errors.n ? strstr(errors.lines[0], ": ") : NULL;

	m->diag->no_memory |= r == -ENOMEM;
	return r ? gn_arena_format(&m->arena, "%s", why ? why + 2 : strerror(-r)) : NULL;
}

/* A lab may have addresses or cabling that a topology does not allow, which only the loader can tell. */
static void check_lab(struct gn_map *m)
{
	const char *why = m->lab ? topology_error(m) : NULL;

	if (why && m->has_addresses) {
		gn_map_warn(m, "ignored the addresses and interface names of the lab: %s", why);
		m->has_addresses = false;
		why = topology_error(m);
	}
	if (!why && m->has_addresses)
		gn_map_warn(
			m,
			"the lab's addresses need a live run; to use gossipnet sim, remove the keys \"a\" and \"b\" from the links");
	if (why)
		gn_diag_error(m->diag, GN_FILE_START, "the lab is not a valid topology: %s", why);
}

/* Return the text of the topology, or NULL after reporting an error. */
static char *build_topology(struct gn_map *m)
{
	static void (*const steps[])(struct gn_map *) = { gn_map_connect, gn_map_estimate_delays,
							  gn_map_assign_names, check_lab,
							  gn_map_warn_ignored };

	for (size_t i = 0; i < GN_ARRAY_LEN(steps) && !gn_diag_has_errors(m->diag); i++)
		steps[i](m);
	return gn_diag_has_errors(m->diag) ? NULL : gn_map_write(m);
}

int gn_import_text(const char *file, const struct gn_import_options *o, const char *text, size_t n,
		   char **ret, struct gn_diag_lines *errors, struct gn_diag_lines *warnings)
{
	struct gn_diagnostics diag = { .suggestions_left = 100000 };
	GN_CLEANUP(gn_map_done)
	struct gn_map m = { .diag = &diag, .options = o, .file = file, .warnings = warnings };
	int r = 0;

	gn_diag_add_source(&diag, file);
	text = gn_map_decode(&m, text, &n);
	if (text && gn_is_miminet(text, n)) {
		r = gn_miminet_import(&m, text, n, ret, errors);
	} else if (text) {
		read_map(&m, text, n);
		*ret = build_topology(&m);
	}
	return r ? r : gn_diag_format(&diag, errors);
}

/* Return: 0 or -errno. The caller frees *@ret, which has *@ret_n bytes. */
static int read_file(const char *file, char **ret, size_t *ret_n)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(file, "re");

	return f ? gn_slurp(f, FILE_BYTES_MAX, ret, ret_n) : -errno;
}

int gn_import_file(const char *file, const struct gn_import_options *o, char **ret,
		   struct gn_diag_lines *errors, struct gn_diag_lines *warnings)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t n = 0;
	int r = read_file(file, &text, &n);

	if (!r)
		return gn_import_text(file, o, text, n, ret, errors, warnings);
	if (r == -ENOMEM)
		return r;
	struct gn_diagnostics diag = { 0 };

	gn_diag_add_source(&diag, file);
	gn_diag_error(&diag, (struct gn_location){ 0 }, "cannot read the file: %s", strerror(-r));
	r = gn_diag_format(&diag, errors);
	gn_diag_done(&diag);
	return r;
}

enum gn_file_kind gn_import_detect(const char *file, const char **ret_name)
{
	const struct gn_import_options none = { 0 };
	struct gn_diagnostics diag = { 0 };
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines warnings = { 0 };
	GN_CLEANUP(gn_map_done)
	struct gn_map m = { .diag = &diag, .options = &none, .file = file, .warnings = &warnings };
	GN_CLEANUP(gn_free_p) char *text = NULL;
	const struct format *format = NULL, *extension = by_extension(file);
	enum gn_file_kind kind = GN_FILE_UNKNOWN;
	size_t n = 0;

	gn_diag_add_source(&diag, file);
	const char *decoded = read_file(file, &text, &n) ? NULL : gn_map_decode(&m, text, &n);

	if (decoded) {
		format = by_content(decoded);
		kind = is_study(decoded) ? GN_FILE_STUDY : is_topology(decoded) ? GN_FILE_TOPOLOGY : kind;
		if (gn_is_compose(decoded, n, file)) {
			kind = GN_FILE_COMPOSE;
			format = NULL;
		}
		if (extension == &table && !format && !kind)
			format = &table;
	}
	*ret_name = format ? format->name : NULL;
	return format ? GN_FILE_FOREIGN : kind;
}
