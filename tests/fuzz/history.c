/* SPDX-License-Identifier: MIT */
/* Fuzz the reader of history files, and the checkers with what it accepts. A refusal must name a line of the
 * file. */
#include <string.h>

#include "history/check.h"
#include "history/files/jepsen.h"
#include "history/transactions/isolation.h"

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
		GN_CLEANUP(gn_findings_done) struct gn_findings findings = { 0 };
		GN_CLEANUP(gn_txn_findings_done) struct gn_txn_findings anomalies = { 0 };
		const struct gn_history *h = &file.histories[i].h;

		if (gn_is_transactional(h->model))
			gn_transactions_check(h, &anomalies);
		else
			gn_history_check(h, 100000, &findings);
		for (size_t k = 0; k < anomalies.n; k++)
			free(gn_txn_finding_text(h, &anomalies, &anomalies.all[k]));
	}
	return 0;
}
