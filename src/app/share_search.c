/* SPDX-License-Identifier: MIT */
#include "app/share_search.h"

#include <string.h>

enum {
	ROUNDS = 10, /* within the timeout */
	DOUBT = 2,   /* rounds in which a guess can be taken back */
	KEPT = 64,   /* locations, guesses and denials of a question */
};

struct gn_question {
	LIST_ENTRY(gn_question) others;
	const struct gn_sha256 *hash;
	bool all;
	json_t *locations;
	json_t *guesses; /* {location: supernode} */
	json_t *denials; /* {supernode: true} */
	gn_time guessed; /* first, of those that stand */
};

static void add_location(struct gn_question *q, const char *location)
{
	const size_t n = json_array_size(q->locations);

	for (size_t i = 0; i < n; i++)
		if (!strcmp(json_string_value(json_array_get(q->locations, i)), location))
			return;
	if (n < KEPT)
		json_array_append_new(q->locations, json_string(location));
}

static void add_guess(struct gn_question *q, const struct gn_share_message *m)
{
	if (json_object_get(q->denials, m->supernode) || json_object_size(q->guesses) == KEPT)
		return;
	if (!json_object_size(q->guesses))
		q->guessed = gn_now();
	json_object_set_new(q->guesses, m->text, json_string(m->supernode));
}

static void add_denial(struct gn_question *q, const char *supernode)
{
	const char *location;
	json_t *by;
	void *next;

	if (json_object_size(q->denials) < KEPT)
		json_object_set_new(q->denials, supernode, json_true());
	json_object_foreach_safe (q->guesses, next, location, by) {
		if (!strcmp(json_string_value(by), supernode))
			json_object_del(q->guesses, location);
	}
}

void gn_searches_hear(struct gn_searches *s, const struct gn_share_message *m)
{
	GN_HOLD(&s->lock);

	for (struct gn_question *q = LIST_FIRST(&s->open); q; q = LIST_NEXT(q, others)) {
		if (!m->has_hash)
			add_guess(q, m);
		else if (gn_sha256_compare(q->hash, &m->hash))
			continue;
		else if (m->code == GN_I_DO)
			add_location(q, m->text);
		else
			add_denial(q, m->supernode);
	}
	if (m->code == GN_I_DO)
		pthread_cond_broadcast(&s->answered);
}

static bool is_settled(const struct gn_searches *s, const struct gn_question *q, gn_time now)
{
	const bool believed = json_object_size(q->guesses) && now >= q->guessed + DOUBT * s->timeout / ROUNDS;

	return !q->all && (json_array_size(q->locations) || believed);
}

/* With the lock, which others have while this waits. */
static void ask(struct gn_searches *s, struct gn_question *questions, size_t n, gn_time until)
{
	for (size_t i = 0; i < n; i++)
		LIST_INSERT_HEAD(&s->open, &questions[i], others);
	for (gn_time now = gn_now(), again = now; now < until; now = gn_now()) {
		bool waits = false;

		for (size_t i = 0; i < n; i++) {
			if (is_settled(s, &questions[i], now))
				continue;
			waits = true;
			if (now >= again)
				gn_multicast_send(s->group, GN_WHO_HAS, questions[i].hash->text, NULL);
		}
		if (!waits)
			break;
		if (now >= again)
			again = now + s->timeout / ROUNDS;
		const struct timespec then = gn_timespec(GN_MIN(again, until));

		pthread_cond_clockwait(&s->answered, &s->lock, CLOCK_MONOTONIC, &then);
	}
	for (size_t i = 0; i < n; i++)
		LIST_REMOVE(&questions[i], others);
}

/* Which of its guesses were meant for it shows when it is asked alone. */
static void ask_alone(struct gn_searches *s, struct gn_question *q, gn_time until)
{
	json_auto_t *before = q->guesses;

	q->guesses = json_object();
	q->all = false;
	ask(s, q, 1, until);
	if (!json_object_size(q->guesses))
		json_object_update(q->guesses, before);
}

static void conclude(struct gn_question *q)
{
	const char *location;
	json_t *by;

	if (q->all || !json_array_size(q->locations)) {
		json_object_foreach (q->guesses, location, by) {
			add_location(q, location);
		}
	}
	json_decref(q->guesses);
	json_decref(q->denials);
}

void gn_search(struct gn_searches *s, const struct gn_sha256 *hashes, size_t n, bool all, json_t **locations)
{
	struct gn_question questions[GN_SEARCH_MAX];
	const gn_time start = gn_now();
	GN_HOLD(&s->lock);

	for (size_t i = 0; i < n; i++)
		questions[i] = (struct gn_question){ .hash = &hashes[i],
						     .all = all,
						     .locations = locations[i],
						     .guesses = json_object(),
						     .denials = json_object() };
	ask(s, questions, n, start + s->timeout);
	for (struct gn_question *q = questions; q < questions + n; q++) {
		if (n > 1 && json_object_size(q->guesses) > 1 && !json_array_size(q->locations))
			ask_alone(s, q, start + 2 * s->timeout);
		conclude(q);
	}
}
