/* SPDX-License-Identifier: MIT */
/* Regular expressions (PCRE2) for matching the output lines of the user's programs. In a pattern, the
 * placeholder $EVENT matches the name of a gossip event, such as "event-1", and $NUMBER matches only
 * its number. */
#pragma once

#include "util/err.h"

/* Prefix of the event names that the user's programs see: event-1, event-2 and so on. */
#define GN_EVENT_NAME "event-"

struct gn_pattern;

/* Compile the pattern @text. Return: 0, -EINVAL for a syntax error or both placeholders, or -ENOMEM. */
int gn_pattern_new(const char *text, struct gn_pattern **ret, struct gn_err *err);
struct gn_pattern *gn_pattern_free(struct gn_pattern *p);

/* Return the text that precedes the number in the names of events: "" for a pattern with $NUMBER, and
 * otherwise GN_EVENT_NAME. @p may be NULL. */
const char *gn_pattern_name_prefix(const struct gn_pattern *p);

/* A text to search, and whether its line has more text before or after it. */
struct gn_pattern_subject {
	const char *text;
	size_t n;
	bool continued, unfinished;
};

/* An event's name in a text, such as "event-3". */
struct gn_event_name {
	size_t start, end; /* offsets */
	uint32_t number;
};

/* Advance @name to the next event name in @s that begins with @prefix, at name->end or later. Return: false
 * if there is none. */
bool gn_event_name_next(const char *prefix, const struct gn_pattern_subject *s, struct gn_event_name *name);

/* Return whether the pattern matches in @s, or in the part of @s before a final carriage return. */
bool gn_pattern_find(struct gn_pattern *p, const struct gn_pattern_subject *s);

/* Return false if the pattern is anchored at the start, as with "^", and can match neither @s nor any longer
 * text that begins with @s. */
bool gn_pattern_can_match_later(struct gn_pattern *p, const struct gn_pattern_subject *s);

/* Return the number of capture groups of a pattern without $EVENT. */
uint32_t gn_pattern_groups(const struct gn_pattern *p);

/* After gn_pattern_find() has succeeded in @s, get the text of a capture @group, or of the whole match for 0.
 * Return: false if the group did not take part in the match. */
bool gn_pattern_capture(const struct gn_pattern *p, const struct gn_pattern_subject *s, uint32_t group,
			struct gn_pattern_subject *ret);

/* Return whether the pattern has a match in @s in which a $EVENT stands for @name. The match may treat the
 * carriage returns and NUL bytes around the name as the ends of the line. */
bool gn_pattern_reports(struct gn_pattern *p, const struct gn_pattern_subject *s,
			const struct gn_event_name *name);
