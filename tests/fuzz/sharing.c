/* SPDX-License-Identifier: MIT */
/* Datagrams and locations are anybody's: what is taken of them is harmless text. */
#include <string.h>

#include "app/share_client.h"
#include "app/share_multicast.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct gn_sha256 hashes[GN_SEARCH_MAX];
	struct gn_share_message m;
	struct gn_authority node;
	const size_t n = GN_MIN(size, sizeof(m.bytes));

	memcpy(m.bytes, data, n);
	if (!gn_share_message_parse(&m, n))
		return 0;
	json_auto_t *texts = json_pack("[ss]", m.supernode, m.text);

	gn_sha256_parse_list(m.text, hashes);
	if (!texts || (gn_authority_parse(m.text, &node) && strpbrk(node.text, "/?#@% ")))
		abort();
	return 0;
}
