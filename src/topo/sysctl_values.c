/* SPDX-License-Identifier: MIT */
/* Interprets a node's sysctls: their values as text or numbers, and whether the simulator honors them. */
#include <ctype.h>
#include <string.h>

#include "topo/topology.h"

bool gn_sysctl_is_simulated(const struct gn_sysctl *s)
{
	return !strcmp(s->path, GN_SYSCTL_SLOW_START_AFTER_IDLE) || !strcmp(s->path, GN_SYSCTL_TCP_WMEM);
}

bool gn_sysctl_read_numbers(const char *text, uint32_t index, uint64_t *ret)
{
	char *end;

	for (uint32_t i = 0; isdigit((unsigned char)*(text += strspn(text, " \t"))); i++, text = end) {
		const uint64_t number = strtoull(text, &end, 0);

		if (i == index)
			*ret = number;
	}
	return !*text;
}

const char *gn_sysctl_value(const struct gn_sysctl *list, const char *path)
{
	for (; list && list->name; list++)
		if (!strcmp(list->path, path))
			return list->value;
	return NULL;
}

uint64_t gn_sysctl_number(const struct gn_sysctl *list, const char *path, uint32_t index, uint64_t otherwise)
{
	const char *text = gn_sysctl_value(list, path);

	if (text)
		gn_sysctl_read_numbers(text, index, &otherwise);
	return otherwise;
}
