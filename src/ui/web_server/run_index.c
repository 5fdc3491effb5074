/* SPDX-License-Identifier: MIT */
#include "ui/web_server/run_index.h"

#include <glob.h>
#include <string.h>

#include "live/control/running.h"
#include "report/json.h"

#define RESULTS "results"

enum { RESULTS_MAX = 1000, WAIT_MS = 2000 };

/* The names of run directories start with a timestamp. */
static int newest_first(const void *a, const void *b)
{
	return strverscmp(basename(*(char *const *)b), basename(*(char *const *)a));
}

static void list_results(struct gn_json *j)
{
	GN_CLEANUP(globfree) glob_t found = { 0 };

	if (glob(RESULTS "/*/*", GLOB_NOSORT, NULL, &found) == 0)
		qsort(found.gl_pathv, found.gl_pathc, sizeof(*found.gl_pathv), newest_first);
	gn_json_open_table(j, "result", "address");
	for (size_t i = 0, n = 0; i < found.gl_pathc && n < RESULTS_MAX; i++) {
		const char *path = found.gl_pathv[i];
		GN_CLEANUP(gn_free_p) char *db = gn_format("%s/run.db", path);

		if (gn_ends_with(path, "/latest") || access(db, R_OK))
			continue;
		gn_json_row(j, GN_ROW(gn_text(path + strlen(RESULTS "/"))));
		n++;
	}
	gn_json_close_table(j);
}

/* Return the NAME/RUN part of @directory, or NULL if @directory is not below results/. */
static const char *address_of(const char *directory)
{
	GN_CLEANUP(gn_free_p) char *results = realpath(RESULTS, NULL);
	const size_t n = results ? strlen(results) : 0;

	return n && !strncmp(directory, results, n) && directory[n] == '/' ? directory + n + 1 : NULL;
}

static void list_running(struct gn_json *j)
{
	struct gn_running *runs = NULL;
	size_t n = 0;

	gn_running_list(&runs, &n, NULL);
	gn_json_open_table(j, "running", "address name folder phase nodes elapsed_ns");
	for (size_t i = 0; i < n; i++) {
		const char *address = address_of(runs[i].dir);

		gn_json_row(j, GN_ROW(gn_text(address ? address : runs[i].socket), gn_text(runs[i].name),
				      gn_text(runs[i].dir), gn_text(runs[i].phase), gn_integer(runs[i].nodes),
				      gn_integer((int64_t)runs[i].elapsed)));
	}
	gn_json_close_table(j);
	gn_running_free(runs, n);
}

void gn_run_index_write(FILE *f)
{
	struct gn_json j = { .f = f };

	gn_json_open(&j, NULL, '{');
	gn_json_text(&j, "kind", "list");
	gn_json_integer(&j, "format", 1);
	gn_json_integer(&j, "wait_ms", WAIT_MS);
	list_running(&j);
	list_results(&j);
	gn_json_close(&j, '}');
}

char *gn_run_index_directory(const char *address)
{
	const char *slash = strchr(address, '/');
	GN_CLEANUP(gn_free_p) char *path = gn_format(RESULTS "/%s", address);

	/* Accept exactly two path components, neither of which may escape from results/. */
	if (!slash || *address == '.' || slash[1] == '.' || strchr(slash + 1, '/'))
		return NULL;
	return realpath(path, NULL);
}

int gn_run_index_open(const char *address, struct gn_observed_run *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *directory = gn_run_index_directory(address);
	struct gn_running *runs = NULL;
	size_t n = 0;
	int r = -ENOENT;

	if (directory)
		r = gn_observed_run_find(directory, ret, err);
	else if (gn_running_list(&runs, &n, NULL) == 0)
		for (size_t i = 0; r == -ENOENT && i < n; i++)
			if (!strcmp(runs[i].socket, address))
				r = gn_observed_run_connect(runs[i].socket, runs[i].dir, ret, err);
	gn_running_free(runs, n);
	if (r == -ENOENT)
		return gn_fail(err, r, "no run exists at this URL");
	if (r == 0)
		r = gn_observed_run_open(ret, false, err);
	if (r < 0)
		gn_observed_run_done(ret);
	return r;
}
