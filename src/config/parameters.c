/* SPDX-License-Identifier: MIT */
/* Looks up and formats the parameters that a gossip protocol defines. */
#include <inttypes.h>
#include <string.h>

#include "config/decode.h"

const struct gn_parameter *gn_parameter_find(const struct gn_protocol *q, const char *name)
{
	for (uint32_t i = 0; i < q->n_parameters; i++) {
		if (!strcmp(q->parameters[i].name, name))
			return &q->parameters[i];
	}
	return NULL;
}

const char *gn_parameter_text(const struct gn_parameter *k, int64_t value, char buf[GN_PARAMETER_TEXT])
{
	const char *sign = value < 0 ? "-" : "";
	uint64_t size = value < 0 ? -(uint64_t)value : (uint64_t)value;

	switch (k->type) {
	case GN_PARAMETER_WHOLE:
	case GN_PARAMETER_MESSAGE:
		snprintf(buf, GN_PARAMETER_TEXT, "%" PRIi64, value);
		return buf;
	case GN_PARAMETER_DECIMAL:
		snprintf(buf, GN_PARAMETER_TEXT, "%s%s", sign, GN_AS_DECIMAL(size));
		return buf;
	case GN_PARAMETER_DURATION:
		return gn_unit_format(GN_QUANTITY_DURATION, size, buf);
	case GN_PARAMETER_CHOICE:
		return k->choices[value];
	case GN_PARAMETER_SWITCH:
		return value ? "true" : "false";
	}
	return "";
}
