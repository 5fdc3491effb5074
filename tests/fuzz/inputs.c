/* SPDX-License-Identifier: MIT */
/* Fuzz the list of inputs in an archive: no accepted path may lead out of the archive's directory. */
#include <string.h>

#include "live/uml/inputs.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool escapes(const char *path)
{
	return *path && (*path != '/' || strstr(path, "/../") || gn_ends_with(path, "/.."));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	GN_CLEANUP(gn_inputs_done) struct gn_inputs list = { 0 };

	if (gn_inputs_parse((const char *)data, size, &list))
		return 0;
	for (const struct gn_run_input *in = list.all; in < list.all + list.n; in++)
		if (!gn_inputs_find(&list, in->path) || (in->mode && escapes(in->path)))
			abort();
	if (escapes(gn_inputs_fact(&list, "project")))
		abort();
	return 0;
}
