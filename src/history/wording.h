/* SPDX-License-Identifier: MIT */
/* The parts of the sentences about a history. Its texts are shortened, and made printable. */
#pragma once

#include <stdio.h>

#include "history/history.h"

struct gn_wording_output {
	FILE *f;
	const struct gn_history *h;
	int decimals; /* of the times */
};

/* Choose enough decimals to show which of the @n @ops precede which. This takes quadratic time. */
void gn_choose_decimals(struct gn_wording_output *o, const uint32_t *ops, size_t n);

void gn_put_text(const struct gn_wording_output *o, const char *before, uint32_t id, const char *after);
void gn_put_time(const struct gn_wording_output *o, const char *before, int64_t t);
void gn_put_session(const struct gn_wording_output *o, const struct gn_op *op);
