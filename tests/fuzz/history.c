/* SPDX-License-Identifier: MIT */
/* Fuzz the reader of history files, and the checkers with what it accepts. A refusal must name a line of the
 * file. */
#include <string.h>

#include "history/check.h"
#include "history/files/jepsen.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	GN_CLEANUP(gn_history_file_done) struct gn_history_file file;
	struct gn_err err;
	unsigned long lines = 1;

	for (size_t i = 0; i < size; i++)
		lines += data[i] == '\n';
	if (gn_history_file_read((const char *)data, size, size % 2, &file, &err)) {
		if (strtoul(err.text, NULL, 10) - 1 >= lines)
			abort();
		return 0;
	}
	for (size_t i = 0; i < file.n; i++) {
		GN_CLEANUP(gn_findings_done) struct gn_findings findings;

		gn_history_check(&file.histories[i].h, 100000, &findings);
	}
	return 0;
}
