/* SPDX-License-Identifier: MIT */
/* Loads the topology that a command names, and tells the user what is wrong with the input file. */
#include <string.h>
#include <sys/stat.h>

#include "cmd/cmd.h"
#include "import/compose/translate/translate.h"
#include "import/miminet/miminet.h"
#include "import/tables/network_matrix.h"
#include "store/directory.h"
#include "topo/load/examples.h"
#include "topo/load/load.h"
#include "topo/load/warnings.h"
#include "util/log.h"

void gn_print_errors(const struct gn_diag_lines *errors)
{
	for (size_t i = 0; i < errors->n; i++)
		fprintf(stderr, "%s\n", errors->lines[i]);
}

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

static bool translate(struct gn_yaml_reader *r, const char *text, size_t n, uint32_t source,
		      struct gn_yaml **ret)
{
	return gn_miminet_translate(r, text, n, source, ret) || gn_compose_translate(r, text, n, source, ret);
}

int gn_options_load(const struct gn_options *o, const char *file, enum gn_purpose purpose,
		    struct gn_topology **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	GN_CLEANUP(gn_free_p) char *path = NULL;
	char blocked[GN_BLOCKED_TEXT], uncorrelated[GN_CORRELATION_TEXT], backlog[GN_BACKLOG_TEXT];
	char partitioned[GN_PARTITION_TEXT];

	int r = gn_example_find(file, GN_TOPOLOGIES, &path, err);

	if (r < 0)
		return r;
	const struct gn_load_options lo = {
		.file = path,
		.sets = o->sets,
		.n_sets = o->n_sets,
		.seed = o->has_seed ? &o->seed : NULL,
		.translate = translate,
		.expand_compose = purpose == GN_LOAD_TO_SIMULATE ? NULL : gn_compose_expand,
		.compose = { o->files, o->profiles, o->env_files, o->trust,
			     purpose != GN_LOAD_TO_SUBMIT && purpose != GN_LOAD_TO_HUNT,
			     .needs_end = o->virtual_time },
		.regions = o->regions,
		.live = purpose == GN_LOAD_TO_RUN || purpose == GN_LOAD_TO_SUBMIT ||
			purpose == GN_LOAD_TO_REPLAY,
		.is_replay = purpose == GN_LOAD_TO_REPLAY,
		.read_table = gn_network_matrix_read,
	};

	r = gn_topology_load(&lo, ret, &errors);

	if (r == -EINVAL) {
		if (gn_fail_other_file(path, GN_FILE_TOPOLOGY, err))
			return r;
		gn_print_errors(&errors);
		if (err)
			err->text[0] = '\0';
		return r;
	}
	if (r < 0)
		return gn_fail(err, r, "%s: %s", file, strerror(-r));
	for (uint32_t i = 0; i < (*ret)->n_warnings; i++)
		gn_log(GN_LOG_WARNING, "%s", (*ret)->warnings[i]);
	if (gn_blocked_links_warning(*ret, blocked))
		gn_log(GN_LOG_WARNING, "%s: %s", file, blocked);
	if (gn_correlation_warning(*ret, uncorrelated))
		gn_log(GN_LOG_WARNING, "%s: %s", file, uncorrelated);
	if (gn_backlog_warning(*ret, backlog))
		gn_log(GN_LOG_WARNING, "%s: %s", file, backlog);
	if (gn_partition_warning(*ret, partitioned))
		gn_log(GN_LOG_WARNING, "%s: %s", file, partitioned);
	return 0;
}
