/* SPDX-License-Identifier: MIT */
/* Finds the periods in which only one kind of access failed, such as the writes. */
#include "store/service/requests.h"

/* Find the end of the consecutive failures of one kind of access that begin with the request @first. Return:
 * whether the requests around them have not failed. */
static bool fails_alone(const struct gn_past_client *c, enum gn_access access, size_t first,
			size_t *ret_after)
{
	const struct gn_past_request *all = c->requests;
	size_t i = first;

	while (i < c->n && gn_has_access(&all[i], access) && gn_has_failed(&all[i]))
		i++;
	*ret_after = i;
	return !(first && gn_has_failed(&all[first - 1])) && !(i < c->n && gn_has_failed(&all[i]));
}

void gn_mark_partial_outages(struct gn_past_client *c, enum gn_access access)
{
	size_t failures = 0, after = 0;
	bool was_alone = false;

	for (size_t i = 0; i < c->n; i++) {
		const struct gn_past_request *r = &c->requests[i];

		if (!gn_has_access(r, access) || i < after)
			continue;
		if (!gn_has_failed(r)) {
			failures = 0;
			continue;
		}
		const size_t from = after;
		const bool is_alone = fails_alone(c, access, i, &after);

		for (size_t k = from; failures && (is_alone || was_alone) && k < i; k++)
			c->requests[k].failing = access;
		failures += after - i;
		c->needs[access] |= is_alone;
		was_alone = is_alone;
	}
	c->needs[access] |= failures > 0;
	for (size_t k = after; failures > 1 && was_alone && k < c->n; k++)
		c->requests[k].failing = access;
}
