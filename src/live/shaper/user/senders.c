/* SPDX-License-Identifier: MIT */
#include "live/shaper/user/senders.h"

#include <string.h>

static struct gn_sender_entry *bucket_of(struct gn_senders *s, uint64_t identity)
{
	return s->buckets[(identity ^ identity >> 32) % GN_SENDER_BUCKETS];
}

void gn_senders_remember(struct gn_senders *s, const struct gn_frame *f)
{
	const uint64_t identity = gn_frame_identity(f);
	struct gn_sender_entry *bucket = bucket_of(s, identity);

	if (!identity)
		return;
	pthread_mutex_lock(&s->lock);
	memmove(bucket + 1, bucket, (GN_SENDER_WAYS - 1) * sizeof(*bucket));
	*bucket = (struct gn_sender_entry){ identity, f->history };
	pthread_mutex_unlock(&s->lock);
}

void gn_senders_recall(struct gn_senders *s, struct gn_frame *f)
{
	const uint64_t identity = gn_frame_identity(f);
	const struct gn_sender_entry *bucket = bucket_of(s, identity);

	pthread_mutex_lock(&s->lock);
	for (size_t i = GN_SENDER_WAYS; identity && i--;)
		if (bucket[i].identity == identity)
			f->history = bucket[i].history;
	pthread_mutex_unlock(&s->lock);
}
