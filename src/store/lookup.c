/* SPDX-License-Identifier: MIT */
/* Finds the result directory of the run or study that a command-line argument names. */
#include <dirent.h>
#include <string.h>
#include <sys/stat.h>

#include "store/directory.h"

/* Return the absolute path of the directory @path if it contains the file @name, otherwise NULL. */
static char *with_file(const char *path, const char *name)
{
	GN_CLEANUP(gn_free_p) char *db = gn_format("%s/%s", path, name);

	return access(db, F_OK) == 0 ? realpath(path, NULL) : NULL;
}

struct entries {
	struct dirent **of;
	int n;
};

static const char *next_entry(const void *context, size_t i)
{
	const struct entries *e = context;

	return i < (size_t)GN_MAX(e->n, 0) ? e->of[i]->d_name : NULL;
}

/* Return the existing name that is most similar to @run, or NULL. The caller frees it. */
static char *nearest_run(const char *run)
{
	const char *slash = strrchr(run, '/');
	GN_CLEANUP(gn_free_p)
	char *dir = slash ? gn_strndup(run, (size_t)(slash - run) + 1) : gn_strdup("results");
	struct entries e = { 0 };
	char *found = NULL;

	e.n = scandir(dir, &e.of, NULL, alphasort);
	const char *name = e.n > 0 ? gn_nearest(slash ? slash + 1 : run, next_entry, &e) : NULL;

	if (name && *name != '.')
		found = gn_format("%s%s", slash ? dir : "", name);
	for (int i = 0; i < e.n; i++)
		free(e.of[i]);
	free(e.of);
	return found;
}

/* Return the directory of the latest run of the topology file @path, or NULL if it has no results here. */
static char *latest_of_file(const char *path)
{
	const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
	GN_CLEANUP(gn_free_p) char *latest = NULL;

	if (gn_ends_with(name, ".yaml") && strlen(name) > strlen(".yaml"))
		latest = gn_format("results/%.*s/latest", (int)(strlen(name) - strlen(".yaml")), name);
	return latest ? with_file(latest, "run.db") : NULL;
}

/* Return the result directory for a run.db, a topology file, or any other file next to a run.db. */
static char *dir_of_file(const char *path)
{
	GN_CLEANUP(gn_free_p) char *dir = realpath(path, NULL);
	char *slash = dir ? strrchr(dir, '/') : NULL;
	char *found = slash && !strcmp(slash, "/run.db") ? NULL : latest_of_file(path);

	if (found || !slash)
		return found;
	*slash = '\0';
	return with_file(dir, "run.db");
}

static bool strip_suffix(char *text, const char *suffix)
{
	if (!gn_ends_with(text, suffix))
		return false;
	text[strlen(text) - strlen(suffix)] = '\0';
	return true;
}

/* Return the result directory of a study, given that directory, its study.db, its name or its file. */
static char *dir_of_study(const char *study)
{
	char *path = realpath(study, NULL);

	if (path && strip_suffix(path, "/study.db"))
		return path;
	free(path);
	path = with_file(study, "study.db");
	if (path)
		return path;
	const char *slash = strrchr(study, '/');
	GN_CLEANUP(gn_free_p) char *named = gn_format("results/%s", slash ? slash + 1 : study);

	if (!strip_suffix(named, ".study.yaml"))
		strip_suffix(named, ".yaml");
	return with_file(named, "study.db");
}

int gn_result_dir_find(const char *run, char **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *latest = gn_format("results/%s/latest", run);
	struct stat st;
	char *found = NULL;

	if (stat(run, &st) == 0 && S_ISDIR(st.st_mode)) {
		found = with_file(run, "run.db");
		if (!found) { /* the user may have given results/<name> */
			free(latest);
			latest = gn_format("%s/latest", run);
		}
	} else if (stat(run, &st) == 0) {
		found = dir_of_file(run);
		if (!found)
			return gn_fail(err, -EINVAL,
				       "%s is not a result; expected a run.db or a "
				       "directory that contains one",
				       run);
	}
	if (!found)
		found = with_file(latest, "run.db");
	if (!found) {
		GN_CLEANUP(gn_free_p) char *nearest = nearest_run(run);
		GN_CLEANUP(gn_free_p) char *study = dir_of_study(run);
		GN_CLEANUP(gn_free_p) char *failed = with_file(run, GN_START_FAILED);

		if (study)
			return gn_fail(err, -EINVAL,
				       "%s is a study, not a single run; use \"gossipnet "
				       "report %s\" to create its HTML report",
				       run, run);
		if (failed)
			return gn_fail(err, -EINVAL,
				       "%s has no result because the run did not start; see %s/log", run,
				       run);
		if (nearest && !strcmp(nearest, run))
			return gn_fail(err, -EINVAL,
				       "%s has no result yet; a run creates its run.db "
				       "when its setup is complete",
				       run);
		return gn_fail(err, -EINVAL,
			       "%s: no such run; expected a directory with a run.db, or the name "
			       "of a topology with results in ./results/%s%s%s",
			       run, nearest ? " (did you mean " : "", nearest ? nearest : "",
			       nearest ? "?)" : "");
	}
	*ret = found;
	return 0;
}

int gn_result_dir_find_any(const char *result, char **ret, bool *ret_study, struct gn_err *err)
{
	int r = gn_result_dir_find(result, ret, err);
	char *study = r == -EINVAL ? dir_of_study(result) : NULL;

	*ret_study = study;
	if (!study && r == -EINVAL && gn_ends_with(result, ".study.yaml") && !access(result, F_OK))
		return gn_fail(err, r,
			       "%s: the study has no results in ./results/; run "
			       "\"gossipnet study %s\" first",
			       result, result);
	if (!study)
		return r;
	*ret = study;
	return 0;
}
