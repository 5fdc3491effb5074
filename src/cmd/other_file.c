/* SPDX-License-Identifier: MIT */
/* Error messages for a file of the wrong kind, such as a study given to a command that expects a topology. */
#include <string.h>
#include <sys/stat.h>

#include "cmd/cmd.h"
#include "store/directory.h"

/* Return the result directory that @path names, or NULL. Users who want to repeat a run often pass one. */
static char *result_at(const char *path)
{
	const char *name = strrchr(path, '/');
	struct stat s;
	char *dir = NULL;

	if (stat(path, &s) || (!S_ISDIR(s.st_mode) && strcmp(name ? name + 1 : path, "run.db") != 0))
		return NULL;
	return gn_result_dir_find(path, &dir, NULL) ? NULL : dir;
}

int gn_fail_other_file(const char *path, enum gn_file_kind expected, struct gn_err *err)
{
	const bool study = expected == GN_FILE_STUDY;
	const char *wanted = study ? "a study" : "a topology";
	GN_CLEANUP(gn_free_p) char *result = result_at(path);
	const char *name;
	const enum gn_file_kind kind = gn_import_detect(path, &name);

	if (result)
		return gn_fail(err, -EINVAL,
			       "%s is a result, not %s; the topology of that run is %s/topology.yaml", path,
			       wanted, result);
	if (kind == GN_FILE_FOREIGN)
		return gn_fail(err, -EINVAL,
			       "%s is %s, not %s; convert it to a topology with "
			       "gossipnet import %s -o NAME.yaml",
			       path, name, wanted, path);
	if (kind == GN_FILE_STUDY && !study)
		return gn_fail(err, -EINVAL, "%s is a study, not %s; run it with gossipnet study %s", path,
			       wanted, path);
	if (kind == GN_FILE_COMPOSE && study)
		return gn_fail(err, -EINVAL, "%s is a Compose file, not %s; run it with gossipnet run %s",
			       path, wanted, path);
	if (kind == GN_FILE_TOPOLOGY && study)
		return gn_fail(err, -EINVAL, "%s is a topology, not %s; run it with gossipnet run %s", path,
			       wanted, path);
	return 0;
}
