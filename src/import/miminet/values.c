/* SPDX-License-Identifier: MIT */
/* Reads and validates the values in Miminet's JSON, which come from web forms. */
#include <string.h>

#include "config/keys.h"
#include "import/miminet/internal.h"
#include "topo/ethernet.h"

enum { LIST_MAX = 5000 }; /* lists are searched linearly */

const struct gn_yaml *gn_mimi_get(const struct gn_yaml *map, const char *key)
{
	const struct gn_yaml *y = map && map->kind == GN_YAML_MAP ? gn_yaml_get(map, key) : NULL;

	return !y || gn_yaml_is_null(y) || (y->text && !*y->text) ? NULL : y;
}

const char *gn_mimi_get_text(const struct gn_yaml *map, const char *key)
{
	const struct gn_yaml *y = gn_mimi_get(map, key);

	return y && y->text ? y->text : "";
}

const struct gn_yaml *gn_mimi_require(struct mimi *m, const struct gn_yaml *map, const char *key)
{
	const struct gn_yaml *y = gn_mimi_get(map, key);

	if (map && !y) {
		m->at = map->loc;
		MIMI_ERROR(m, "the required key \"%s\" is missing or empty", key);
	}
	return y;
}

static const char *name_of(const struct gn_yaml *y)
{
	return y->key ? y->key : "the value";
}

const struct gn_yaml *gn_mimi_first(struct mimi *m, const struct gn_yaml *list)
{
	if (!list)
		return NULL;
	m->at = list->loc;
	if (list->kind != GN_YAML_LIST)
		MIMI_ERROR(m, "%s must be a list: [ ... ]", name_of(list));
	else if (list->n > LIST_MAX)
		MIMI_ERROR(m,
			   "%s has more than %d entries; write a network of "
			   "this size as a topology file",
			   name_of(list), LIST_MAX);
	else
		return list->first;
	return NULL;
}

const char *gn_mimi_text(struct mimi *m, const struct gn_yaml *y)
{
	if (!y)
		return NULL;
	m->at = y->loc;
	gn_mimi_mark_read(m, y);
	if (!y->text)
		MIMI_ERROR(m, "%s must be a single string or number, not a list or object", name_of(y));
	return y->text;
}

bool gn_mimi_number(struct mimi *m, const struct gn_yaml *y, uint32_t min, uint32_t max, uint32_t *ret)
{
	const char *text = gn_mimi_text(m, y);

	if (!text)
		return false;
	const size_t digits = strspn(text, "0123456789");
	const unsigned long long number = strtoull(text, NULL, 10);

	if (!digits || (text[digits] && strcmp(text + digits, ".0") != 0) || number < min || number > max) {
		MIMI_ERROR(m, "%s is \"%.60s\"; expected an integer from %u to %u", name_of(y), text, min,
			   max);
		return false;
	}
	*ret = (uint32_t)number;
	return true;
}

static bool parse_address(const char *text, struct gn_ip *ret)
{
	return !text[strspn(text, "0123456789.")] && gn_ip_parse(text, ret);
}

bool gn_mimi_address(struct mimi *m, const struct gn_yaml *y, struct gn_ip *ret)
{
	const char *text = gn_mimi_text(m, y);
	const bool valid = text && parse_address(text, ret);

	if (text && !valid)
		MIMI_ERROR(m, "%s is \"%.60s\"; expected a plain IPv4 address, such as 10.0.0.1", name_of(y),
			   text);
	return valid;
}

bool gn_mimi_mask(struct mimi *m, const struct gn_yaml *y, uint32_t *ret)
{
	struct gn_ip dotted;

	if (y && y->text && parse_address(gn_mimi_text(m, y), &dotted)) {
		const uint32_t hosts = ~gn_ip_to_u32(&dotted);

		if (!(hosts & (hosts + 1))) {
			*ret = (uint32_t)__builtin_popcount(~hosts);
			return true;
		}
	}
	return gn_mimi_number(m, y, 0, 32, ret);
}

const char *gn_mimi_interface_name(struct mimi *m, const struct gn_yaml *y)
{
	const char *text = gn_mimi_text(m, y);

	if (!text || (!gn_name_error(text) && strlen(text) <= GN_INTERFACE_NAME_MAX))
		return text;
	MIMI_ERROR(m,
		   "%s is \"%.60s\"; expected an interface name of up to %d "
		   "ASCII letters, digits, \"-\", \"_\" and \".\"",
		   name_of(y), text, GN_INTERFACE_NAME_MAX);
	return NULL;
}
