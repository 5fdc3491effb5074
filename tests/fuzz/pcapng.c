/* SPDX-License-Identifier: MIT */
/* A result may be anybody's: whatever its capture holds, it is read or refused. */
#include "store/pcapng.h"
#include "util/util.h"
#include "view/miminet_label.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int take(void *file_size, const struct gn_pcapng_packet *p)
{
	char label[GN_MIMINET_LABEL];

	if (p->kept > *(size_t *)file_size)
		abort();
	gn_miminet_label(p->data, p->kept, label);
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fmemopen((void *)data, size, "r");
	const int r = f ? gn_pcapng_read(f, take, &size) : 0;

	if (r && r != -EBADMSG)
		abort();
	return 0;
}
