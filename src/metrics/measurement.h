/* SPDX-License-Identifier: MIT */
/* The value of a metric of a service in one run, with what is known about its accuracy. */
#pragma once

struct gn_measurement {
	double value;	   /* NAN if the metric does not apply to the run */
	char unknown[200]; /* "", or why @value is only a lower bound */
	double at_most;	   /* with @unknown: an upper bound, or 0 if there is none */
	char detail[400];  /* "", the events that @value counts, or a witness */
};
