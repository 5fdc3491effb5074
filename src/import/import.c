/* SPDX-License-Identifier: MIT */
/* What a file is, which reader has it, and the way from there to the topology. */
#include <stdio.h>
#include <string.h>

#include "import/map.h"
#include "import/miminet.h"

enum { FILE_BYTES_MAX = 64 << 20 };

struct format {
	const char *name, *endings; /* with a space behind each */
	gn_import_reader *read;
};

static const struct format gml = { "GML", ".gml ", gn_gml_read },
			   xml = { "a network in XML", ".graphml .xml ", gn_xml_read },
			   dot = { "a graph in DOT", ".dot .gv ", gn_dot_read },
			   yaml = { "a network of another program", ".yaml .yml ", gn_yaml_network_read },
			   table = { "a table", ".csv .tsv .txt ", gn_table_read };

static const struct format *by_ending(const char *file)
{
	static const struct format *const formats[] = { &gml, &xml, &dot, &yaml, &table };
	const char *dot_at = strrchr(file, '.');
	GN_CLEANUP(gn_free_p) char *ending = dot_at && dot_at[1] ? gn_format("%s ", dot_at) : NULL;

	for (size_t i = 0; i < GN_ARRAY_LEN(formats) && ending; i++) {
		if (strcasestr(formats[i]->endings, ending))
			return formats[i];
	}
	return NULL;
}

/* Behind blanks and comments, of which each format has its own. */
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

/* "graph" or "digraph", perhaps a name, and a brace. */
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

/* graph [, after keys with values. */
static bool is_gml(const char *s)
{
	for (const char *at = s; (at = strcasestr(at, "graph")); at += 5) {
		if ((at == s || strchr(" \t\n", at[-1])) && at[5 + strspn(at + 5, " \t\n")] == '[')
			return true;
	}
	return false;
}

/* What stands behind the key that a line begins with; NULL: no line does. */
static const char *behind_key(const char *s, const char *key)
{
	const size_t n = strlen(key);

	for (; s; s = strchr(s, '\n')) {
		s += *s == '\n';
		if (!strncmp(s, key, n) && s[n] == ':')
			return s + n + 1 + strspn(s + n + 1, " \t");
	}
	return NULL;
}

/* Whether a line has nothing but this key, or a map in braces behind it. */
static bool has_key(const char *s, const char *key)
{
	const char *behind = behind_key(s, key);

	return behind && strchr("\n#{", *behind);
}

/* A topology of this program. */
static bool is_topology(const char *text)
{
	return has_key(text, "nodes") || has_key(text, "generate") || has_key(text, "gossip");
}

/* One of its studies: containerlab has the key topology too, always with a map. */
static bool is_study(const char *text)
{
	return behind_key(text, "topology") && (!has_key(text, "topology") || behind_key(text, "vary") ||
						behind_key(text, "seeds") || behind_key(text, "series"));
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

/* A graph of which something else can be made, or NULL. */
static const char *foreign_format(const char *text)
{
	const char *s = first_word(text);

	return !strncasecmp(s, "*Vertices", 9) || !strncasecmp(s, "*Network", 8) ? "Pajek's format"
	       : *s == '{'							 ? "JSON"
										 : NULL;
}

static void read_map(struct gn_map *m, const char *text, size_t n)
{
	const struct format *format = by_content(text), *ending = by_ending(m->file);
	const bool ours = is_topology(text) || is_study(text);
	const char *foreign = format || ours ? NULL : foreign_format(text);

	if (foreign)
		gn_mistake_at(m->report, (struct gn_place){ .line = 1, .col = 1 },
			      "this is %s, which is not read: save the network as GraphML", foreign);
	else if (ours)
		gn_mistake_at(m->report, (struct gn_place){ .line = 1, .col = 1 },
			      "this is %s: gossipnet %s %s",
			      is_study(text) ? "a study" : "a topology already",
			      is_study(text) ? "study" : "validate", m->file);
	else
		(format ? format : ending ? ending : &table)->read(m, text, n);
}

static int work_out(struct gn_map *m, char **ret)
{
	static int (*const steps[])(struct gn_map *) = { gn_map_connect, gn_map_measure, gn_map_name };
	int r = 0;

	for (size_t i = 0; !r && i < GN_ARRAY_LEN(steps) && !gn_report_has_mistakes(m->report); i++)
		r = steps[i](m);
	if (r || gn_report_has_mistakes(m->report))
		return r;
	gn_map_note_unused(m);
	*ret = gn_map_write(m);
	return *ret ? 0 : -ENOMEM;
}

int gn_import_text(const char *file, const struct gn_import_options *o, const char *text, size_t n,
		   char **ret, struct gn_mistakes *mistakes, struct gn_mistakes *notes)
{
	struct gn_report report = { .suggestions_left = 100000 };
	struct gn_map m = { .report = &report, .options = o, .file = file, .notes = notes };
	GN_CLEANUP(gn_free_p) char *decoded = NULL;
	size_t length;
	int r = 0;

	gn_report_source(&report, file);
	const bool is_text = gn_map_decode(&m, text, n, &decoded, &length);

	if (is_text && gn_is_miminet(decoded, length)) {
		r = gn_miminet_import(&m, decoded, length, ret, mistakes);
	} else if (is_text) {
		read_map(&m, decoded, length);
		r = work_out(&m, ret);
	}
	if (!r)
		r = gn_report_give(&report, mistakes);
	free(m.sites);
	free(m.cables);
	gn_arena_done(&m.arena);
	gn_report_done(&report);
	return r;
}

/* Return: 0 or -errno; *@ret, of *@ret_n bytes, for free(). */
static int read_file(const char *file, char **ret, size_t *ret_n)
{
	FILE *f = fopen(file, "re");
	int r = f ? gn_slurp(f, FILE_BYTES_MAX, ret, ret_n) : -errno;

	if (f)
		fclose(f);
	return r;
}

int gn_import_file(const char *file, const struct gn_import_options *o, char **ret,
		   struct gn_mistakes *mistakes, struct gn_mistakes *notes)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t n = 0;
	int r = read_file(file, &text, &n);

	if (!r)
		return gn_import_text(file, o, text, n, ret, mistakes, notes);
	if (r == -ENOMEM)
		return r;
	struct gn_report report = { 0 };

	gn_report_source(&report, file);
	gn_mistake_at(&report, (struct gn_place){ 0 }, "cannot read the file: %s", strerror(-r));
	r = gn_report_give(&report, mistakes);
	gn_report_done(&report);
	return r;
}

enum gn_file_kind gn_import_recognise(const char *file, const char **ret_name)
{
	const struct gn_import_options none = { 0 };
	struct gn_report report = { 0 };
	struct gn_mistakes notes = { 0 };
	struct gn_map m = { .report = &report, .options = &none, .file = file, .notes = &notes };
	GN_CLEANUP(gn_free_p) char *text = NULL;
	GN_CLEANUP(gn_free_p) char *decoded = NULL;
	const struct format *format = NULL, *ending = by_ending(file);
	enum gn_file_kind kind = GN_FILE_UNKNOWN;
	size_t n = 0, length;

	gn_report_source(&report, file);
	if (!read_file(file, &text, &n) && gn_map_decode(&m, text, n, &decoded, &length)) {
		format = by_content(decoded);
		kind = is_study(decoded) ? GN_FILE_STUDY : is_topology(decoded) ? GN_FILE_TOPOLOGY : kind;
		if (ending == &table && !format && !kind)
			format = &table;
	}
	gn_mistakes_done(&notes);
	gn_arena_done(&m.arena);
	gn_report_done(&report);
	*ret_name = format ? format->name : NULL;
	return format ? GN_FILE_FOREIGN : kind;
}
