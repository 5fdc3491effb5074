/* SPDX-License-Identifier: MIT */
/* An entry of machines.yaml: gossipnet-machines(5). */
#ifndef GN_BATCH_COMPUTER_H
#define GN_BATCH_COMPUTER_H

#include "config/mistakes.h"
#include "machine/machine.h"

/* Zeros at first. */
struct gn_computer {
	struct gn_machine machine;
	uint32_t tasks;	       /* 0: the default */
	gn_dur poll;	       /* the longest pause between two visits */
	const char *send;      /* a program or package here; or NULL */
	const char *installed; /* a program there; or NULL */
	bool trust;
	struct gn_arena arena;
};

/* @file: NULL: it is looked for, also beside @study. Return: 0; -EINVAL, with @mistakes or a sentence;
 * -ENOMEM. */
int gn_computer_load(struct gn_computer *c, const char *name, const char *file, const char *study,
		     struct gn_mistakes *mistakes, struct gn_err *err);
void gn_computer_done(struct gn_computer *c);

#endif
