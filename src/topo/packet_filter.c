/* SPDX-License-Identifier: MIT */
#include "topo/packet_filter.h"

#include <nss.h>
#include <pcap/pcap.h>

#include "util/library.h"

#define PCAP(F)                \
	F(pcap_close)          \
	F(pcap_compile)        \
	F(pcap_freecode)       \
	F(pcap_geterr)         \
	F(pcap_offline_filter) \
	F(pcap_open_dead)
static struct {
	PCAP(GN_FUNCTION)
} lib;

enum { LONGEST_FRAME = 262144 };

struct gn_packet_filter {
	struct bpf_program program;
};

static int compile(const char *text, struct bpf_program *ret, struct gn_err *err)
{
	if (gn_library_load(GN_FILE_libpcap, PCAP(GN_FUNCTION_NAME), &lib, err))
		return -EINVAL;
	pcap_t *ethernet = lib.pcap_open_dead(DLT_EN10MB, LONGEST_FRAME);

	if (!ethernet)
		gn_out_of_memory();
	/* libpcap resolves host names in the filter. Allow /etc/hosts, but not DNS. */
	__nss_configure_lookup("hosts", "files");
	int r = lib.pcap_compile(ethernet, ret, text, 1, PCAP_NETMASK_UNKNOWN);

	/* The setting lasts, and the client processes inherit it. This is the one of a node. */
	__nss_configure_lookup("hosts", "files dns");
	if (r)
		r = gn_fail(err, -EINVAL, "%s", lib.pcap_geterr(ethernet));
	lib.pcap_close(ethernet);
	return r;
}

int gn_packet_filter_new(const char *text, struct gn_packet_filter **ret, struct gn_err *err)
{
	struct gn_packet_filter *f = gn_alloc(1, sizeof(*f));
	int r = compile(text, &f->program, err);

	if (r)
		free(f);
	else
		*ret = f;
	return r;
}

struct gn_packet_filter *gn_packet_filter_free(struct gn_packet_filter *f)
{
	if (f)
		lib.pcap_freecode(&f->program);
	free(f);
	return NULL;
}

bool gn_packet_matches(const struct gn_packet_filter *f, const uint8_t *frame, uint32_t size,
		       uint32_t captured)
{
	const struct pcap_pkthdr head = { .caplen = captured, .len = size };

	return lib.pcap_offline_filter(&f->program, &head, frame) != 0;
}
