/* SPDX-License-Identifier: MIT */
/*
 * Asking the other supernodes who has a file. Nobody knows how many there are, and datagrams get lost: a
 * question is repeated until somebody says "I do", or the time is over.
 *
 * "I do" has no field for the hash. Our locations name their file; one that does not can be the answer to any
 * question on the LAN. It is a guess for all that are open, which its sender's "I do not" takes back.
 */
#ifndef GN_APP_SHARE_SEARCH_H
#define GN_APP_SHARE_SEARCH_H

#include <jansson.h>
#include <sys/queue.h>

#include "app/share_multicast.h"

struct gn_searches {
	struct gn_multicast *group;
	gn_dur timeout;
	pthread_mutex_t lock;
	pthread_cond_t answered;
	LIST_HEAD(gn_question_list, gn_question) open;
};

/**
 * gn_search() - find up to GN_SEARCH_MAX files; back within twice the timeout.
 * @all: hear everybody until the timeout; else a file that has a location needs no more.
 * @locations: for each of @hashes an array, which is added to.
 */
void gn_search(struct gn_searches *s, const struct gn_sha256 *hashes, size_t n, bool all, json_t **locations);

/* An answer has come, in another thread. */
void gn_searches_hear(struct gn_searches *s, const struct gn_share_message *m);

#endif
