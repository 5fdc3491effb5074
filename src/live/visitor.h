/* SPDX-License-Identifier: MIT */
/* Who may come: those who have the token, in a page of ours or in none. */
#ifndef GN_LIVE_VISITOR_H
#define GN_LIVE_VISITOR_H

#include "live/listen.h"
#include "util/mhd.h"

enum { GN_TOKEN = 32 }; /* hexadecimal digits */

struct gn_visitors {
	const struct gn_listening *at; /* borrowed */
	char token[GN_TOKEN + 1];
	char once[GN_TOKEN + 1]; /* lets the person in a single time; then "" */
	uid_t person;		 /* who has a browser here */
};

int gn_visitors_init(struct gn_visitors *v, const struct gn_listening *at, struct gn_err *err);

/* Return: why this request is refused, or NULL. */
const char *gn_visitor_refused(const struct gn_visitors *v, struct MHD_Connection *c, const char *method,
			       const char *path);

/* Is it the first visit with .once? It was the last one, too. */
bool gn_visitor_comes_once(struct gn_visitors *v, const char *path);

/* What stands behind the token and its slash; NULL: there is no slash. */
const char *gn_visitor_path(const char *path);

#endif
