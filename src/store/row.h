/* SPDX-License-Identifier: MIT */
/* Typed SQL values and rows of them, for inserting into a table or binding to the parameters of a query. */
#pragma once

#include <math.h>

#include "topo/topology.h"

struct gn_value {
	enum { GN_VALUE_NULL, GN_VALUE_INTEGER, GN_VALUE_REAL, GN_VALUE_TEXT } type;
	union {
		int64_t integer;
		double real;
		const char *text;
	};
};

struct gn_row {
	const struct gn_value *values;
	size_t n;
};

#define GN_NULL	   ((struct gn_value){ .type = GN_VALUE_NULL })
#define GN_NO_ARGS ((struct gn_row){ .n = 0 })
#define GN_ROW(...)                                                           \
	((struct gn_row){ .values = (const struct gn_value[]){ __VA_ARGS__ }, \
			  .n = GN_ARRAY_LEN(((const struct gn_value[]){ __VA_ARGS__ })) })

static inline struct gn_value gn_integer(int64_t value)
{
	return (struct gn_value){ .type = GN_VALUE_INTEGER, .integer = value };
}

/* Make the value of a time or a duration; GN_NEVER becomes NULL. */
static inline struct gn_value gn_ns(gn_time t)
{
	return t == GN_NEVER ? GN_NULL : gn_integer((int64_t)t);
}

/* Make a REAL value; infinity and NAN become NULL. */
static inline struct gn_value gn_real(double value)
{
	return isfinite(value) ? (struct gn_value){ .type = GN_VALUE_REAL, .real = value } : GN_NULL;
}

/* Make a TEXT value, or SQL NULL if @text is NULL. @text is borrowed until the row is written. */
static inline struct gn_value gn_text(const char *text)
{
	return text ? (struct gn_value){ .type = GN_VALUE_TEXT, .text = text } : GN_NULL;
}

/* Convert a zero-based node or event index to its one-based row ID; GN_NONE becomes NULL. */
static inline struct gn_value gn_id(uint32_t id)
{
	return id == GN_NONE ? GN_NULL : gn_integer((int64_t)id + 1);
}

static inline struct gn_value gn_if_known(bool is_known, uint64_t value)
{
	return is_known ? gn_integer((int64_t)value) : GN_NULL;
}
