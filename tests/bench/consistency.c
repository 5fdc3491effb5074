/* SPDX-License-Identifier: MIT */
/*
 * Times the checkers of src/history for consistency.py.
 *
 *	consistency FILE...		 prints for each history: verdict, seconds, witness
 *	consistency --generate MODEL N KEYS  prints: verdict, seconds, bytes per operation, search steps
 *	consistency --transactions MODEL FLAW N	 prints: anomalies, seconds of the check, peak bytes
 *
 * A line of a file has the fields start, end, session, key, function, outcome, value and expected value,
 * separated by tabs. The generated history is described in tools/busy_history.h; its time and memory include
 * building it.
 */
#include <inttypes.h>

#include "history/check.h"
#include "history/transactions/isolation.h"
#include "tools/txn_store.h"
#include "util/time.h"

static const char *const verdicts[] = { "unjudged", "holds", "violated" };

static uint8_t index_of(const char *word, const char *const *words)
{
	uint8_t i = 0;

	while (strcmp(words[i], word))
		i++;
	return i;
}

static void load(const char *path, struct gn_history *h)
{
	static const char *const functions[] = { "read", "write", "cas", "add", "append" };
	static const char *const outcomes[] = { "ok", "failed", "rejected", "unknown" };
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "r");
	GN_CLEANUP(gn_free_p) char *line = NULL;

	for (size_t size = 0; f && getline(&line, &size, f) > 0;) {
		char *field[8], *rest = line;

		for (size_t i = 0; i < GN_ARRAY_LEN(field); i++)
			field[i] = strsep(&rest, "\t\n");
		add_op(h, (struct gn_op){ .start = atoll(field[0]),
					  .end = atoll(field[1]),
					  .session = text_id(h, field[2]),
					  .key = text_id(h, field[3]),
					  .function = index_of(field[4], functions),
					  .outcome = index_of(field[5], outcomes),
					  .value = text_id(h, field[6]),
					  .expected = text_id(h, field[7]) });
	}
}

static double peak_bytes(void)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen("/proc/self/status", "r");
	double kb = 0;

	for (char line[256]; f && fgets(line, sizeof(line), f);)
		sscanf(line, "VmHWM: %lf", &kb);
	return 1024 * kb;
}

/* Each transaction misses the append of the next one, and the last misses that of the first. */
static void generate_ring(struct gn_history *h, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++) {
		struct gn_op txn = { .end = 1, .function = GN_OP_TXN };

		add_step(h, &txn,
			 (struct gn_txn_step){ numbered_text(h, "", (i + 1) % n), .function = GN_OP_READ });
		add_step(h, &txn,
			 (struct gn_txn_step){ numbered_text(h, "", i), .value = text_id(h, "1"),
					       .function = change_of(h->model) });
		add_op(h, txn);
	}
}

static void time_transactions(const char *model, const char *flaw, uint32_t n)
{
	struct gn_history h = { .model = strcmp(model, "list") ? GN_HISTORY_RW_REGISTER
							       : GN_HISTORY_LIST_APPEND };
	struct gn_txn_findings f;

	if (!strcmp(flaw, "ring"))
		generate_ring(&h, n);
	else
		generate_transactions(&h, (struct txn_store){ n, .flaws = 1u << index_of(flaw, flaw_names),
							      .one_in = 20, .keys = 10, .writes_per_key = 32,
							      .sessions = 20, .concurrency = 20,
							      .unknown_one_in = 100, .seed = 1 });
	const gn_time began = gn_now();

	gn_transactions_check(&h, &f);
	printf("%zu %.6f %.0f\n", f.n, (double)(gn_now() - began) / 1e9, peak_bytes());
}

int main(int argc, char **argv)
{
	struct gn_history h = { 0 };
	struct gn_findings f;
	const struct gn_finding *verdict = &f.of[GN_GUARANTEE_LINEARIZABLE];

	if (argc == 5 && !strcmp(argv[1], "--transactions")) {
		time_transactions(argv[2], argv[3], (uint32_t)atoi(argv[4]));
		return 0;
	}
	if (argc == 5 && !strcmp(argv[1], "--generate")) {
		const double bytes = peak_bytes();
		const gn_time began = gn_now();

		if (!strcmp(argv[2], "set")) {
			generate_set(&h, (uint32_t)atoi(argv[3]));
			verdict = &f.of[GN_GUARANTEE_NO_LOST];
		} else {
			generate_registers(&h, (struct busy_store){ .n_ops = (uint32_t)atoi(argv[3]),
								    .keys = (uint32_t)atoi(argv[4]),
								    .cas = !strcmp(argv[2], "cas"),
								    .unknown_percent = 33,
								    .latency_ms = 20,
								    .seed = 1 });
		}
		gn_history_check(&h, GN_SEARCH_BUDGET, &f);
		printf("%s %.6f %.0f %" PRIu64 "\n", verdicts[verdict->outcome],
		       (double)(gn_now() - began) / 1e9, (peak_bytes() - bytes) / (double)h.n_ops,
		       f.search_steps);
		return 0;
	}
	for (int i = 1; i < argc; i++) {
		load(argv[i], &h);
		h.unit = "line";
		const gn_time began = gn_now();

		gn_history_check(&h, GN_SEARCH_BUDGET, &f);
		printf("%s %.6f %s\n", verdicts[verdict->outcome], (double)(gn_now() - began) / 1e9,
		       verdict->text ?: "");
		gn_findings_done(&f);
		gn_history_done(&h);
	}
	return 0;
}
