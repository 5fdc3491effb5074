/* SPDX-License-Identifier: MIT */
/* `gossipnet import`: convert another tool's file to a topology, or a Compose project to its JSON model. */
#include <sys/stat.h>

#include "cmd/cmd.h"
#include "import/compose/translate/translate.h"
#include "import/import.h"
#include "topo/load/load.h"
#include "util/log.h"
#include "util/save.h"

static int write_text(const void *text, FILE *f, struct gn_err *err GN_UNUSED)
{
	fputs(text, f);
	return 0;
}

static int write_topology(const struct gn_options *o, const char *text, struct gn_err *err)
{
	return gn_save(o->output ? o->output : "-", write_text, text, err);
}

static int import_compose(const struct gn_options *o, const char *file, struct gn_err *err)
{
	static const char head[] =
		"# Imported from a Compose file, with the values of its variables and secrets.";
	const struct gn_import_options *others = &o->import;
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;

	if (others->delay || others->unit || others->one_way || others->encoding)
		return gn_fail(err, -EINVAL,
			       "--delay, --unit, --one-way and --encoding do not apply to a Compose file");
	const int r = gn_options_load(o, file, GN_LOAD_TO_CHECK, &t, err);

	if (r < 0)
		return r;
	GN_CLEANUP(gn_free_p) char *text = gn_format("%s\n%s", head, gn_topology_resolved(t));

	return write_topology(o, text, err);
}

static int print_model(const struct gn_options *o, const char *file, struct gn_err *err)
{
	static const char other[] = "--model needs a Compose file or a topology with the key \"compose\"";
	const struct gn_compose_choice choice = {
		.files = o->files, .profiles = o->profiles, .env_files = o->env_files, .trust = o->trust
	};
	GN_CLEANUP(gn_arena_done) struct gn_arena arena = { 0 };
	GN_CLEANUP(gn_diag_done) struct gn_diagnostics diag = { 0 };
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	struct gn_yaml_reader reader = { .arena = &arena,
					 .diag = &diag,
					 .limits = gn_limits_default(),
					 .translate = gn_compose_translate,
					 .empty_error = other,
					 .not_map_error = other };

	if (o->n_sets || o->regions)
		return gn_fail(err, -EINVAL, "--set and --regions do not apply to --model");
	const struct gn_yaml *tree = gn_yaml_read_file(&reader, file);
	GN_CLEANUP(gn_free_p) char *json = tree ? gn_compose_model_text(&reader, tree, &choice) : NULL;
	GN_CLEANUP(gn_free_p) char *text = json ? gn_format("%s\n", json) : NULL;
	const int r = gn_diag_format(&diag, &errors);

	gn_print_errors(&errors);
	if (r || !text)
		return r == -EINVAL ? r : gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t i = 0; i < reader.n_warnings; i++)
		gn_log(GN_LOG_WARNING, "%s", reader.warnings[i]);
	return write_topology(o, text, err);
}

int cmd_import(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	const char *format;
	struct stat st;

	if (o->model)
		return print_model(o, argv[1], err);
	/* A pipe can be read only once. */
	if (!stat(argv[1], &st) && S_ISREG(st.st_mode) &&
	    gn_import_detect(argv[1], &format) == GN_FILE_COMPOSE)
		return import_compose(o, argv[1], err);
	if (o->n_sets || o->regions || *o->files || *o->profiles || *o->env_files)
		return gn_fail(
			err, -EINVAL,
			"--set, --regions, --file, --profile and --env-file apply only to the import of a Compose file");
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 }, notes = { 0 };
	GN_CLEANUP(gn_free_p) char *topology = NULL;
	int r = gn_import_file(argv[1], &o->import, &topology, &errors, &notes);

	gn_print_errors(&errors);
	if (r)
		return r == -ENOMEM ? gn_fail(err, r, "out of memory") : r;
	for (size_t i = 0; i < notes.n; i++)
		gn_log(GN_LOG_WARNING, "%s: %s", argv[1], notes.lines[i]);
	return write_topology(o, topology, err);
}
