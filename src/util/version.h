/* SPDX-License-Identifier: MIT */
/* Which gossipnet this is, for results that are passed on. */
#ifndef GN_UTIL_VERSION_H
#define GN_UTIL_VERSION_H

/* "0.4.0+1a2b3c4d5e6f": the release and a hash of the sources, as those between two releases differ too. */
extern const char gn_exact_version[];

#endif
