/* SPDX-License-Identifier: MIT */
/* The workload "cpu": keeps a CPU busy for a given fraction of the time. */
#include "workload/common/app.h"

#define PERIOD	      (10 * GN_MSEC)
#define MAX_CLOCK_GAP (50 * GN_USEC) /* a longer gap between two clock readings means preemption */

/* Spin for @busy. Return: the CPU time obtained, measured here because a guest kernel accounts only in
 * ticks. */
static gn_dur spin(gn_dur busy)
{
	const gn_time end = gn_now() + busy;
	gn_dur got = 0;

	for (gn_time before = gn_now(), now = before; now < end; before = now) {
		now = gn_now();
		if (now - before < MAX_CLOCK_GAP)
			got += now - before;
	}
	return got;
}

/* Record the fraction of a CPU obtained in each second. Contention or a CPU limit keeps it below the
 * requested load. */
int gn_app_cpu(const struct gn_app_options *o, struct gn_err *err GN_UNUSED)
{
	gn_time second = gn_now();
	gn_dur got = 0;

	for (gn_time due = gn_now();; due = GN_MAX(due + PERIOD, gn_now())) {
		gn_app_wait(-1, due);
		got += spin(PERIOD * o->load / 1000000);
		if (gn_now() < second + GN_SEC)
			continue;
		gn_app_record("cpu", (double)got / (double)(gn_now() - second));
		second = gn_now();
		got = 0;
	}
}
