/* SPDX-License-Identifier: MIT */
/* Checks the transactions of a run, and records their anomalies and the outcome of each isolation level. */
#pragma once

#include "store/consistency/evidence.h"

/* @s needs no findings. @last_id is that of the last row of the table anomaly. Return: 0 or -Exxx. */
int gn_derive_isolation(struct gn_checked_history s, int64_t *last_id, struct gn_err *err);
