/* SPDX-License-Identifier: MIT */
/* Fuzz the reader of Compose files, and of files of variables. Any input must yield either diagnostics or a
 * model that can be printed and translated. Several documents in one input are merged like several files. */
#include <assert.h>
#include <string.h>

#include "import/compose/loader.h"
#include "import/compose/translate/translate.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct gn_limits limits = { .file_bytes = 8192, .include = false };

static void read_project(struct gn_yaml_reader *r, const char *text, size_t n)
{
	const struct gn_compose_options o = { .text = text, .n = n };
	struct gn_compose_model model;
	const bool good = gn_compose_read(r, &o, &model);

	assert(good == !gn_diag_has_errors(r->diag));
	if (!good)
		return;
	char *json = gn_compose_json(model.root);

	assert(json);
	free(json);
	struct gn_yaml *tree = NULL;

	if (gn_compose_translate(r, text, n, 0, &tree) && tree) {
		gn_compose_expand(r, tree, &(struct gn_load_options){ 0 });
		free(gn_yaml_emit(tree));
	}
}

static void read_variables(struct gn_model_loader *l, const char *text, size_t n)
{
	const struct gn_model_scope s = { .loader = l };

	if (setjmp(l->abort))
		return;
	l->warned = gn_model_node(l, GN_YAML_MAP, GN_FILE_START);
	gn_model_parse_dotenv(&s, text, 0, n % 8 == 0, gn_model_node(l, GN_YAML_MAP, GN_FILE_START));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct gn_arena arena = { 0 };
	struct gn_diagnostics diag = { 0 };
	struct gn_yaml_reader r = { .arena = &arena, .diag = &diag, .limits = &limits };
	struct gn_model_loader l = { .reader = &r, .bytes_left = 1 << 18, .steps_left = 1 << 18 };
	char *text = strndup((const char *)data, size);

	gn_diag_add_source(&diag, "/project/compose.yaml");
	if (gn_is_compose((const char *)data, size, NULL))
		read_project(&r, (const char *)data, size);
	else
		read_variables(&l, text, size);
	free(text);
	gn_diag_done(&diag);
	gn_arena_done(&arena);
	return 0;
}
