/* SPDX-License-Identifier: MIT */
#include "topo/names.h"

#include <string.h>

#include "topo/topology.h"
#include "util/transliterate.h"

enum { NUMBER_DIGITS = 9 }; /* maximum digits of a member number; fits in 32 bits */

static uint64_t hash_text(const char *s)
{
	uint64_t h = gn_hash_bytes(GN_HASH_START, s, strlen(s));

	return h ^ h >> 32;
}

/* Return the slot that holds @text, or the free slot where @text belongs. */
static uint32_t *slot_of(const struct gn_names *t, const char *text)
{
	size_t i = hash_text(text) & (t->n_slots - 1);

	while (t->slots[i] && strcmp(t->names[t->slots[i] - 1].text, text))
		i = (i + 1) & (t->n_slots - 1);
	return &t->slots[i];
}

static void grow_slots(struct gn_names *t)
{
	size_t n = t->n_slots ? t->n_slots * 2 : 64;

	free(t->slots);
	t->slots = gn_alloc(n, sizeof(*t->slots));
	t->n_slots = n;
	for (size_t i = 0; i < t->n; i++)
		*slot_of(t, t->names[i].text) = (uint32_t)i + 1;
}

const struct gn_name *gn_names_add(struct gn_names *t, const struct gn_name *name)
{
	if (t->n * 2 >= t->n_slots)
		grow_slots(t);
	uint32_t *slot = slot_of(t, name->text);

	if (*slot)
		return &t->names[*slot - 1];
	*GN_APPEND(t->names, t->n, t->cap) = *name;
	*slot = (uint32_t)t->n;
	return NULL;
}

const struct gn_name *gn_names_find(const struct gn_names *t, const char *text)
{
	uint32_t slot = t->n_slots ? *slot_of(t, text) : 0;

	return slot ? &t->names[slot - 1] : NULL;
}

/* Return the group whose name is @text without the last @digits characters, or NULL. */
static const struct gn_name *group_before(const struct gn_names *t, const char *text, size_t digits)
{
	char name[GN_NODE_NAME_MAX + 1];
	int n = (int)(strlen(text) - digits);

	if (n > GN_NODE_NAME_MAX)
		return NULL;
	snprintf(name, sizeof(name), "%.*s", n, text);
	const struct gn_name *found = gn_names_find(t, name);

	return found && found->group ? found : NULL;
}

static size_t digits_at_end(const char *text)
{
	size_t n = strlen(text), digits = 0;

	while (digits < n && text[n - digits - 1] >= '0' && text[n - digits - 1] <= '9')
		digits++;
	return digits;
}

/* Try every split of the trailing digits: n12 may be member 12 of n, or member 2 of n1. */
const struct gn_name *gn_names_group_of(const struct gn_names *t, const char *text, uint32_t *ret_number)
{
	size_t n = strlen(text), most = GN_MIN(digits_at_end(text), (size_t)NUMBER_DIGITS);

	for (size_t digits = 1; digits <= most; digits++) {
		unsigned long number = strtoul(text + n - digits, NULL, 10);
		const bool padded = digits > 1 && text[n - digits] == '0';
		const struct gn_name *group = padded ? NULL : group_before(t, text, digits);
		const unsigned long position = number + (group && group->from_zero);

		if (!group || !position || position > group->count)
			continue;
		*ret_number = (uint32_t)position;
		return group;
	}
	return NULL;
}

const struct gn_name *gn_names_group_like(const struct gn_names *t, const char *text)
{
	const struct gn_name *group = NULL;

	for (size_t digits = digits_at_end(text); digits && !group; digits--)
		group = group_before(t, text, digits);
	return group;
}

bool gn_names_resolve(const struct gn_names *t, const char *text, struct gn_name *ret)
{
	const struct gn_name *name = gn_names_find(t, text);
	char plain[GN_NODE_NAME_MAX + 1];
	uint32_t number = 0;
	const struct gn_name *group = name ? name : gn_names_group_of(t, text, &number);

	if (!group)
		group = name = gn_names_find(t, gn_place_name(text, plain, sizeof(plain)));
	if (!group || group->broken)
		return false;
	*ret = name ? *name
		    : (struct gn_name){ .text = text,
					.first = group->first + number - 1,
					.count = 1,
					.place = group->place };
	return true;
}

void gn_names_done(struct gn_names *t)
{
	free(t->names);
	free(t->slots);
	*t = (struct gn_names){ 0 };
}
