/* SPDX-License-Identifier: MIT */
#include "config/consistency.h"

#define MODEL(id, ...) { __VA_ARGS__ },
const struct gn_consistency_model gn_models[] = { GN_MODELS(MODEL) GN_FILE_MODELS(MODEL) };

#define ANOMALY(id, name, anomaly, metric_id, needs, title, check, metric, ...) \
	{ name, anomaly, __VA_ARGS__ },
const struct gn_guarantee_info gn_guarantees[] = { GN_ANOMALIES(ANOMALY, ANOMALY) };
