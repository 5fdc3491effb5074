/* SPDX-License-Identifier: MIT */
/* Reads the files that shaping keys name: packet-delivery traces, and delay distribution tables in the format
 * of tc(8), which has integers separated by whitespace and comment lines that start with #. */
#include <dirent.h>
#include <limits.h>
#include <string.h>

#include "config/decode.h"

/* ---- distribution tables ---- */

#define VALUES_MAX 16384 /* the kernel's NETEM_DIST_MAX */

/* Maximum file size. A full table takes about 100 KB; the limit keeps an unrelated huge file from
 * exhausting memory. */
enum { TABLE_BYTES_MAX = 1 << 20 };

struct table_reader {
	struct gn_yaml_reader *reader;
	struct gn_location at; /* the current line */
	uint32_t n;
	int16_t values[VALUES_MAX];
};

static void closedir_p(DIR **d)
{
	if (*d)
		closedir(*d);
}

/* Return the path DIR/@subdir/tc/@name.dist if that file is readable, otherwise NULL. @subdir may be ".". */
static const char *path_in(struct gn_yaml_reader *r, const char *dir, const char *subdir, const char *name)
{
	char path[PATH_MAX];

	if (snprintf(path, sizeof(path), "%s/%s/tc/%s.dist", dir, subdir, name) >= (int)sizeof(path) ||
	    access(path, R_OK))
		return NULL;
	return gn_arena_copy(r->arena, path, strlen(path));
}

/* Look for the table in Debian's multiarch directories below /usr/lib. */
static const char *multiarch_path(struct gn_yaml_reader *r, const char *name)
{
	GN_CLEANUP(closedir_p) DIR *d = opendir("/usr/lib");
	const char *path = NULL;

	if (!d && errno == ENOMEM)
		gn_out_of_memory();
	for (struct dirent *e; d && !path && (e = readdir(d));) {
		if (*e->d_name != '.' && strchr(e->d_name, '-'))
			path = path_in(r, "/usr/lib", e->d_name, name);
	}
	return path;
}

/* Look for the table where tc does: in TC_LIB_DIR, or in the library directories that Linux distributions
 * use. Return: NULL if it is not found. */
static const char *standard_path(struct gn_yaml_reader *r, const char *name)
{
	static const char *const dirs[] = { "/usr/lib", "/usr/lib64", "/usr/share", "/usr/local/lib" };
	const char *own = getenv("TC_LIB_DIR"), *path = NULL;

	if (r->diag->root)
		return path_in(r, r->diag->root, "usr/lib", name);
	if (own) {
		path = gn_arena_format(r->arena, "%s/%s.dist", own, name);
		return !access(path, R_OK) ? path : NULL;
	}
	for (size_t i = 0; !path && i < GN_ARRAY_LEN(dirs); i++)
		path = path_in(r, dirs[i], ".", name);
	return path ? path : multiarch_path(r, name);
}

static void report_missing_table(struct gn_yaml_reader *r, const struct gn_field *f)
{
	const char *own = getenv("TC_LIB_DIR");

	if (own)
		gn_diag_error(r->diag, f->at->loc,
			      "cannot find the table of delay distribution %s: TC_LIB_DIR "
			      "is \"%s\", which has no readable %s.dist",
			      f->text, own, f->text);
	else
		gn_diag_error(r->diag, f->at->loc,
			      "cannot find the table of delay distribution %s: no %s.dist in /usr/lib/tc, "
			      "/usr/lib/*/tc or similar directories; install iproute2 or set TC_LIB_DIR",
			      f->text, f->text);
}

/* Return: false after reporting an error. */
static bool parse_number(struct table_reader *r, const char *word, size_t length, uint32_t col)
{
	const struct gn_location at = { r->at.source, r->at.line, col };
	const bool number = length <= 6 && strspn(word, "+-0123456789") >= length;
	char *end = NULL;
	const long value = number ? strtol(word, &end, 10) : 0;

	if (!number || end != word + length || value < INT16_MIN || value > INT16_MAX) {
		gn_diag_error(r->reader->diag, at,
			      "distribution table entry \"%.*s\" is not an integer from %d to %d",
			      (int)GN_MIN(length, 40u), word, INT16_MIN, INT16_MAX);
		return false;
	}
	if (r->n == VALUES_MAX) {
		gn_diag_error(r->reader->diag, at,
			      "the distribution table has more than %d entries, which is netem's limit",
			      VALUES_MAX);
		return false;
	}
	r->values[r->n++] = (int16_t)value;
	return true;
}

static bool parse_line(struct table_reader *r, const char *line)
{
	static const char blanks[] = " \t\r\n";
	bool good = true;

	for (const char *word = line; good && *line != '#' && *(word += strspn(word, blanks));) {
		const size_t length = strcspn(word, blanks);

		good = parse_number(r, word, length, (uint32_t)(word - line) + 1);
		word += length;
	}
	return good;
}

/* Stop at the first error, which already shows that the file is not a table. Return: false after an error. */
static bool parse_lines(struct table_reader *r, FILE *f, const struct gn_yaml *named, const char *path)
{
	GN_CLEANUP(gn_free_p) char *line = NULL;
	size_t cap = 0;
	bool good = true;
	ssize_t n;

	while (good && (n = getline(&line, &cap, f)) >= 0) {
		r->at.line++;
		good = parse_line(r, line);
		if (good && strlen(line) != (size_t)n) {
			gn_diag_error(r->reader->diag, r->at,
				      "the distribution table is not a text file: "
				      "it contains a NUL byte");
			good = false;
		}
	}
	if (good && !feof(f))
		gn_out_of_memory();
	if (good && !r->n) {
		gn_diag_error(r->reader->diag, named->loc, "distribution table \"%s\" contains no numbers",
			      path);
		good = false;
	}
	return good;
}

static bool read_table(struct gn_yaml_reader *r, const struct gn_yaml *named, const char *path,
		       struct gn_distribution *ret)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	GN_CLEANUP(gn_fclose_p) FILE *f = NULL;
	struct table_reader t = { .reader = r };

	if (r->limits->include)
		f = gn_yaml_open_named(r, named, path, TABLE_BYTES_MAX, &text);
	else
		gn_diag_error(r->diag, named->loc,
			      "distribution tables cannot be used here because file access is disabled");
	if (!f)
		return false;
	t.at = (struct gn_location){ .source = gn_diag_add_source(r->diag, path), .col = 1 };
	if (!parse_lines(&t, f, named, path))
		return false;
	int16_t *values = gn_arena_alloc(r->arena, t.n * sizeof(*values));

	memcpy(values, t.values, t.n * sizeof(*values));
	ret->values = values;
	ret->n = t.n;
	return true;
}

/* Return the cached table for @path, reading the file on first use. */
static const struct gn_delay_table *find_table(struct gn_yaml_reader *r, const struct gn_yaml *named,
					       const char *path)
{
	struct gn_delay_table *t = r->tables;

	while (t && strcmp(t->path, path))
		t = t->next;
	if (t)
		return t;
	t = gn_arena_alloc(r->arena, sizeof(*t));
	*t = (struct gn_delay_table){ .next = r->tables, .path = path };
	t->distribution.name = gn_arena_copy(r->arena, named->text, strlen(named->text));
	r->tables = t;
	read_table(r, named, path, &t->distribution);
	return t;
}

bool gn_distribution_decode(struct gn_yaml_reader *r, const struct gn_field *f,
			    const struct gn_distribution **ret)
{
	const bool is_path = strchr(f->text, '/');
	const char *path;

	*ret = NULL;
	if (!strcmp(f->text, GN_UNIFORM))
		return true;
	path = is_path ? gn_yaml_path(r, f->at) : standard_path(r, f->text);
	if (!path) {
		report_missing_table(r, f);
		return false;
	}
	const struct gn_delay_table *t = find_table(r, f->at, path);

	if (t->distribution.values)
		*ret = &t->distribution;
	return *ret;
}

const char *gn_distribution_user_path(struct gn_yaml_reader *r, const struct gn_yaml *written)
{
	if (strchr(written->text, '/'))
		return gn_yaml_path(r, written);
	return getenv("TC_LIB_DIR") && strcmp(written->text, GN_UNIFORM) ? standard_path(r, written->text)
									 : NULL;
}

/* ---- traces ---- */

/* About 9 million opportunities, which last for 18 minutes at 100 Mbit/s. */
enum { TRACE_BYTES_MAX = 64 << 20 };

/* An entry of the reader's cache. trace.values is NULL if the file has errors. */
struct gn_trace_file {
	struct gn_trace_file *next;
	const char *path;
	struct gn_trace trace;
};

static void read_trace(struct gn_yaml_reader *r, const struct gn_yaml *named, struct gn_trace_file *file)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	struct gn_location at = { .col = 1 };
	struct gn_err err;
	size_t size;

	if (!r->limits->include) {
		gn_diag_error(r->diag, named->loc,
			      "traces cannot be used here because file access is disabled");
		return;
	}
	if (!gn_yaml_read_named(r, named, file->path, TRACE_BYTES_MAX, &text, &size))
		return;
	uint32_t *values = gn_arena_alloc(r->arena, (gn_trace_capacity(text, size) + 1) * sizeof(*values));

	const int n = gn_trace_parse(text, size, values, &at.line, &err);

	if (n < 0) {
		at.source = gn_diag_add_source(r->diag, file->path);
		gn_diag_error(r->diag, at, "%s", err.text);
		return;
	}
	file->trace.values = values;
	file->trace.n = (uint32_t)n;
}

bool gn_trace_decode(struct gn_yaml_reader *r, const struct gn_field *f, const struct gn_trace **ret)
{
	struct gn_trace_file *file = r->traces;

	*ret = NULL;
	if (!f->at || !strcmp(f->text, GN_NO_TRACE))
		return true;
	const char *path = gn_yaml_path(r, f->at);

	while (file && strcmp(file->path, path))
		file = file->next;
	if (!file) {
		const char *name = gn_arena_copy(r->arena, f->text, strlen(f->text));

		file = gn_arena_alloc(r->arena, sizeof(*file));
		*file = (struct gn_trace_file){ .next = r->traces, .path = path, .trace.name = name };
		r->traces = file;
		read_trace(r, f->at, file);
	}
	if (file->trace.values)
		*ret = &file->trace;
	return *ret;
}
