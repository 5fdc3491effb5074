/* SPDX-License-Identifier: MIT */
#include "live/shaper/user/senders.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

enum { BUCKETS = 4096, WAYS = 8 };

struct gn_senders {
	pthread_mutex_t lock;
	struct entry {
		uint64_t identity;
		struct gn_frame_history history;
	} buckets[BUCKETS][WAYS]; /* the newest first */
};

struct gn_senders *gn_senders_new(void)
{
	struct gn_senders *s = calloc(1, sizeof(*s));

	if (s)
		pthread_mutex_init(&s->lock, NULL);
	return s;
}

static struct entry *bucket_of(struct gn_senders *s, uint64_t identity)
{
	return s->buckets[(identity ^ identity >> 32) % BUCKETS];
}

void gn_senders_remember(struct gn_senders *s, const struct gn_frame *f)
{
	const uint64_t identity = gn_frame_identity(f);
	struct entry *bucket = bucket_of(s, identity);

	if (!identity)
		return;
	pthread_mutex_lock(&s->lock);
	memmove(bucket + 1, bucket, (WAYS - 1) * sizeof(*bucket));
	*bucket = (struct entry){ identity, f->history };
	pthread_mutex_unlock(&s->lock);
}

void gn_senders_recall(struct gn_senders *s, struct gn_frame *f)
{
	const uint64_t identity = gn_frame_identity(f);
	const struct entry *bucket = bucket_of(s, identity);

	pthread_mutex_lock(&s->lock);
	for (size_t i = WAYS; identity && i--;)
		if (bucket[i].identity == identity)
			f->history = bucket[i].history;
	pthread_mutex_unlock(&s->lock);
}
