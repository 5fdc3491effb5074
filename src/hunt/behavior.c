/* SPDX-License-Identifier: MIT */
#include "hunt/behavior.h"

#include <search.h>
#include <string.h>

#include "util/json_fields.h"
#include "util/printable.h"

/* If more different words than this follow the same prefix, the further ones count as a variable (He et al.,
 * "Drain: An online log parsing approach with fixed depth tree", ICWS 2017). */
enum { FAN_OUT_MAX = 24 };

struct prefix {
	uint64_t hash;
	uint32_t successors, behavior;
	struct gn_behavior_family family;
};

static int compare_prefixes(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(uint64_t));
}

/* Return the prefix that consists of @p and the @n bytes of @word, or NULL if it is new and not @may_add. */
static struct prefix *extend(struct gn_behaviors *b, struct prefix *p, const char *word, size_t n,
			     bool may_add)
{
	const struct prefix key = { gn_hash_bytes(p->hash + 1, word, n), 0, GN_NONE, { .moment = GN_NONE } };
	struct prefix **found = tfind(&key, &b->prefixes, compare_prefixes);

	if (found || !may_add)
		return found ? *found : NULL;
	struct prefix *added = gn_memdup(&key, sizeof(key));

	p->successors++;
	if (tsearch(added, &b->prefixes, compare_prefixes))
		return added;
	free(added);
	return NULL;
}

static const char *keep_text(struct gn_behaviors *b, const char *text)
{
	char *copy = gn_arena_format(&b->strings, "%.*s", GN_BEHAVIOR_TEXT, text);

	gn_make_printable(copy);
	return copy;
}

struct gn_known_behavior *gn_behaviors_find(struct gn_behaviors *b, const struct gn_sighting *s)
{
	const bool is_counter = s->source == GN_FEEDBACK_COVERAGE;
	const bool is_literal = is_counter || s->source == GN_FEEDBACK_ASSERTIONS;
	const bool has_room =
		is_counter ? b->n_counters < GN_COUNTERS_MAX : b->n - b->n_counters < GN_BEHAVIORS_MAX;
	struct prefix root = { .hash = gn_hash_bytes(GN_HASH_START, &s->source, sizeof(s->source)) };
	struct prefix *p = extend(b, &root, s->role, is_counter ? strlen(s->role) : 0, has_room);

	for (const char *word = s->text; p && *word;) {
		const size_t n = 1 + strcspn(word + 1, is_literal ? "" : " /.");

		p = extend(b, p, word, n, has_room && (is_literal || p->successors < FAN_OUT_MAX))
			    ?: extend(b, p, "*", 1, has_room);
		word += n;
	}
	struct prefix *text = p;

	if (p && !is_literal)
		p = extend(b, p, s->role, strlen(s->role) + 1, has_room);
	if (p && p->behavior == GN_NONE && has_room) {
		struct prefix *trigger =
			*s->pattern ? extend(b, &root, s->pattern, strlen(s->pattern), true) : NULL;

		p->behavior = (uint32_t)b->n;
		b->n_counters += is_counter;
		*GN_APPEND(b->all, b->n, b->cap) =
			(struct gn_known_behavior){ { s->source, keep_text(b, s->role), keep_text(b, s->text),
						      keep_text(b, s->pattern), 0, s->node, s->at,
						      s->concludes },
						    .fewest_faults = UINT32_MAX,
						    .kept_run = GN_NONE,
						    .family = &(trigger ?: text)->family };
	}
	if (p && p->behavior != GN_NONE)
		return &b->all[p->behavior];
	b->is_full = true;
	return NULL;
}

void gn_behaviors_set_example(struct gn_behaviors *b, struct gn_known_behavior *known,
			      const struct gn_sighting *s)
{
	known->example.node = s->node;
	known->vain_waits = 0;
	known->example.at = s->at;
	known->example.concludes = s->concludes;
	if (strcmp(known->example.pattern, s->pattern))
		known->example.pattern = keep_text(b, s->pattern);
}

json_t *gn_sighting_to_json(const struct gn_sighting *s)
{
	return json_pack("[isssiiIb]", s->source, s->role, s->text, s->pattern, s->count, s->node,
			 (json_int_t)s->at, s->concludes);
}

bool gn_sighting_from_json(json_t *json, struct gn_sighting *ret)
{
	int source, count, node, concludes;
	json_int_t at;

	if (json_unpack(json, "[isssiiIb]", &source, &ret->role, &ret->text, &ret->pattern, &count, &node,
			&at, &concludes))
		return false;
	ret->source = (enum gn_feedback_source)source;
	ret->count = (uint32_t)count;
	ret->node = (uint32_t)node;
	ret->at = at;
	ret->concludes = concludes;
	return (unsigned)source < GN_FEEDBACK_SOURCES && gn_is_drawn_pattern(ret->pattern);
}

static uint32_t faults_before(const struct gn_faults *f, int64_t time)
{
	uint32_t n = 0;

	while (n < f->n && (int64_t)f->all[n].at < time)
		n++;
	return n;
}

/* The example of a behavior follows as few @faults as possible, or at random one more, so that the behavior
 * is interrupted in different circumstances. */
static bool is_better_example(const struct gn_known_behavior *known, uint32_t faults, struct gn_rand *random)
{
	if (faults < known->fewest_faults)
		return true;
	return known->example.source != GN_FEEDBACK_COVERAGE && faults <= known->fewest_faults + 1 &&
	       !gn_rand_below(random, faults > known->fewest_faults ? 4 : 2);
}

/* Count the sighting @s in the run b->last_run. Return: its behavior, or NULL if it adds nothing. */
static struct gn_known_behavior *count(struct gn_behaviors *b, const struct gn_sighting *s)
{
	struct gn_known_behavior *known = gn_behaviors_find(b, s);

	if (!known || !s->count || known->last_run == b->last_run || gn_is_common_counter(known))
		return NULL;
	known->last_run = b->last_run;
	known->family->first_run = known->family->first_run ?: b->last_run;
	known->family->count += s->count;
	known->family->conclusions += s->concludes ? s->count : 0;
	if (!known->runs++)
		known->first_run = b->last_run;
	if (known->runs == 1 && !known->is_inherited)
		b->last_novel_run = b->last_run;
	return known;
}

void gn_behaviors_add(struct gn_behaviors *b, const struct gn_space *space, json_t *sightings,
		      uint32_t position, const struct gn_kept_run *run)
{
	json_t *list = json_object_get(sightings, "sightings");
	const uint32_t counters = (uint32_t)gn_json_get_int(sightings, "counters");
	const uint32_t index = (uint32_t)b->n_kept;
	json_int_t previous = INT64_MIN; /* when the latest behavior of the last moment first occurred */
	struct gn_rand random;

	gn_rand_init(&random, space->topology->seed, GN_RAND_MUTATION, position);
	b->runs++;
	b->last_run = position;
	b->all_counters = GN_MAX(b->all_counters, counters);
	b->is_full |= gn_json_get_bool(sightings, "full");
	for (size_t i = 0; i < json_array_size(list); i++) {
		json_t *sighting;
		json_int_t first;
		struct gn_sighting s;

		if (json_unpack(json_array_get(list, i), "[Io]", &first, &sighting) ||
		    !gn_sighting_from_json(sighting, &s))
			continue;
		struct gn_known_behavior *known = count(b, &s);

		if (!known || !run || !gn_space_can_meet(space, s.node, s.at))
			continue;
		const uint32_t faults = faults_before(&run->faults, s.at);

		if (!is_better_example(known, faults, &random))
			continue;
		known->fewest_faults = GN_MIN(known->fewest_faults, faults);
		if (b->n_kept == index)
			*GN_APPEND(b->kept, b->n_kept, b->cap_kept) = *run;
		known->kept_run = index;
		gn_behaviors_set_example(b, known, &s);
		if (known->family->moment != GN_NONE)
			continue;
		if (previous == INT64_MIN || first - previous > GN_MOMENT_GAP)
			*GN_APPEND(b->attempts, b->n_moments, b->cap_moments) = 0;
		known->family->moment = (uint32_t)b->n_moments - 1;
		previous = first;
	}
}

void gn_behaviors_done(struct gn_behaviors *b)
{
	tdestroy(b->prefixes, free);
	gn_arena_done(&b->strings);
	free(b->all);
	free(b->kept);
	free(b->attempts);
	free(b->points);
}
