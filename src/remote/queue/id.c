/* SPDX-License-Identifier: MIT */
/* The random IDs that name runs, queues and series of chunks at the broker. */
#include <inttypes.h>

#include "remote/queue/messages.h"
#include "util/compat.h"

struct gn_id gn_random_id(void)
{
	struct gn_id id;

	snprintf(id.text, sizeof(id.text), "%08" PRIx32 "%08" PRIx32, arc4random(), arc4random());
	return id;
}

bool gn_is_id(const char *text)
{
	return strspn(text, "0123456789abcdef") == GN_ID_DIGITS && !text[GN_ID_DIGITS];
}
