/* SPDX-License-Identifier: MIT */
/* The definition of a client's outage; see gossipnet-service(7). */
#ifndef GN_STORE_SERVICE_OUTAGES_H
#define GN_STORE_SERVICE_OUTAGES_H

#include "store/service/requests.h"

struct gn_client_outage {
	int64_t begin, end;  /* ns since the start of the run */
	bool recovered;	     /* a successful reply ended the outage */
	size_t first, after; /* the range of the client's requests that the outage left unanswered */
	int64_t errors;	     /* the failed requests in that range */
};

struct gn_client_outages {
	struct gn_client_outage *all; /* sorted by time; the caller frees the array */
	size_t n, cap;
};

/* Find the outages of a client. The caller zeroes @ret. Return: 0 or -ENOMEM. */
int gn_client_outages_find(const struct gn_past_client *c, struct gn_client_outages *ret);

#endif
