/* SPDX-License-Identifier: MIT */
/* The transactions of a client with the model list-append: their steps, and the text that carries them to a
 * transport and into the table `operation`, such as [["append",3,17],["r",4,[2,9]]]. */
#include <inttypes.h>
#include <string.h>

#include "live/features/clients/process/operations.h"
#include "util/json_span.h"

#define KEYS_PER_HISTORY UINT64_C(10000000000) /* keeps the lists of different histories apart */

uint32_t gn_first_list_at(const struct gn_workload *w, gn_time t)
{
	return (uint32_t)(t / w->plan->key_lifetime) * w->plan->keys;
}

/* Appends in the order of their keys cannot deadlock, which would stall a database for its whole timeout. */
static void sort_appends(struct operation *op)
{
	for (struct drawn_step *a = op->steps; a < op->steps + op->n_steps; a++) {
		for (struct drawn_step *b = a + 1; a->value && b < op->steps + op->n_steps; b++) {
			const uint32_t key = a->key;

			if (!b->value || b->key >= key)
				continue;
			a->key = b->key;
			b->key = key;
		}
	}
}

void gn_transaction_draw(struct gn_workload *w, struct operation *op, gn_time t, struct gn_rand *rand)
{
	const uint64_t instances = gn_client_instances(w->c->o->topology);

	op->n_steps = 2 + (uint32_t)gn_rand_below(rand, STEPS_MAX - 1);
	const uint64_t sure_append = gn_rand_below(rand, op->n_steps);

	for (uint32_t i = 0; i < op->n_steps; i++) {
		op->steps[i].key = gn_first_list_at(w, t) + (uint32_t)gn_rand_below(rand, w->plan->keys);
		if (op->function != GN_OP_READ && (i == sure_append || !gn_rand_below(rand, 3)))
			op->steps[i].value = w->n_values++ * instances + w->c->o->instance + 1;
	}
	sort_appends(op);
}

/* Write the list in the next line of *@reply, and advance. Return: false if that line is no such list. */
static bool copy_list(const char **reply, FILE *f)
{
	const size_t n = strcspn(*reply, "\n");
	const struct gn_json_span list = gn_json_span_of(*reply, n);
	const char *before = "";

	*reply += n + ((*reply)[n] == '\n');
	fputc('[', f);
	for (struct gn_json_span item = { NULL, 0 }; gn_json_span_next(list, &item); before = ",") {
		if (!gn_json_span_natural(item))
			return false;
		fprintf(f, "%s%" PRIu64, before, gn_json_span_natural(item));
	}
	fputc(']', f);
	return list.text && strchr("[n", *list.text);
}

char *gn_transaction_text(const struct gn_workload *w, const struct operation *op, const char *reply)
{
	struct gn_string s;
	FILE *f = gn_string_begin(&s);
	bool is_valid = true;

	for (const struct drawn_step *step = op->steps; step < op->steps + op->n_steps; step++) {
		fprintf(f, "%s[\"%s\",%" PRIu64 ",", step == op->steps ? "[" : "],",
			step->value ? "append" : "r", w->plan->history_id * KEYS_PER_HISTORY + step->key);
		if (step->value)
			fprintf(f, "%" PRIu64, step->value);
		else if (reply)
			is_valid &= copy_list(&reply, f);
		else
			fputs("null", f);
	}
	fputs("]]", f);
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(&s);

	return is_valid && !(reply && *reply) && s.n < GN_READING_MAX ? gn_steal_ptr(&text) : NULL;
}
