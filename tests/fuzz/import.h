/* SPDX-License-Identifier: MIT */
/* Common code of the import fuzzers. For any input, an import must either fail with diagnostics or produce
 * a topology that loads without errors. */
#ifndef FUZZ_IMPORT_H
#define FUZZ_IMPORT_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "import/import.h"
#include "proto/proto.h"
#include "topo/load/load.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Look up built-in protocols only; an imported topology never names a plugin. */
static int find_protocol(const char *name, const struct gn_protocol **ret, struct gn_err *err)
{
	const struct gn_protocol *found = gn_protocol_find(name);

	if (!found)
		return gn_fail(err, -EINVAL, "no protocol %s", name);
	*ret = found;
	return 0;
}

static void load(const char *text)
{
	const struct gn_load_options o = { .file = "t.yaml",
					   .find_protocol = find_protocol,
					   .protocol_at = gn_protocol_at };
	struct gn_topology *t = NULL;
	struct gn_diag_lines mistakes = { 0 };

	if (gn_topology_load_text(&o, text, strlen(text), gn_limits_default(), &t, &mistakes)) {
		fprintf(stderr, "%s\n%s\n", mistakes.n ? mistakes.lines[0] : "no memory", text);
		abort();
	}
	gn_topology_free(t);
}

/* Import @data and load the resulting topology. The extension of @file selects the format. */
static int import_and_load(const char *file, const uint8_t *data, size_t size)
{
	const struct gn_import_options o = { .delay = "5ms" };
	struct gn_diag_lines mistakes = { 0 }, notes = { 0 };
	char *topology = NULL;
	/* Copy the input to a buffer of exactly its size, so that the sanitizer detects reads past the
	 * end. */
	char *text = malloc(size + !size);

	memcpy(text, data, size);
	int r = gn_import_text(file, &o, text, size, &topology, &mistakes, &notes);

	if (r ? r != -EINVAL || !mistakes.n || topology : !topology || mistakes.n)
		abort();
	if (topology)
		load(topology);
	free(text);
	free(topology);
	gn_diag_lines_done(&mistakes);
	gn_diag_lines_done(&notes);
	return 0;
}

#endif
