/* SPDX-License-Identifier: MIT */
/* Plans the keys of a run in virtual time: the date at which it starts, and the real time that it may take.
 */
#include <string.h>

#include "topo/schedule/schedule.h"

enum { FIRST_YEAR = 1971, LAST_YEAR = 2199 }; /* Linux's clock ends in 2232 */

/* Return: the seconds since 1970, or 0 if @text is no date. */
static time_t parse_date(const char *text)
{
	static const char *const formats[] = { "%Y-%m-%d", "%Y-%m-%d %H:%M", "%Y-%m-%dT%H:%M", "%Y-%m-%d %T",
					       "%Y-%m-%dT%T" };

	for (size_t i = 0; i < GN_ARRAY_LEN(formats); i++) {
		struct tm tm = { 0 };
		const char *rest = strptime(text, formats[i], &tm);

		if (rest && *rest)
			rest = !strcmp(rest, " UTC") ? "" : i ? strptime(rest, "%z", &tm) : NULL;
		if (!rest || *rest || tm.tm_year + 1900 < FIRST_YEAR || tm.tm_year + 1900 > LAST_YEAR)
			continue;
		const long offset = tm.tm_gmtoff;
		const int day = tm.tm_mday;
		const time_t t = timegm(&tm);

		return tm.tm_mday == day ? t - offset
					 : 0; /* timegm() turns February 30 into a day of March */
	}
	return 0;
}

/* The resolved topology gets the date instead of "now", so that a replay and all runs of a hunt share it. */
static time_t resolve_now(struct gn_planning *p)
{
	const time_t now = time(NULL) + 1; /* a certificate of this second is valid then */
	struct gn_yaml *y = gn_yaml_get(p->tree, "start_date");
	char text[GN_DATE_TEXT];

	gn_format_date(text, now);
	y->text = gn_arena_copy(&p->arena, text, strlen(text));
	return now;
}

void gn_planning_dates(struct gn_planning *p)
{
	const struct gn_field *date = &p->raw->start_date;

	p->t.real_time_limit = p->raw->real_time_limit.number;
	if (!date->at || date->bad)
		return;
	p->t.start_date = strcmp(date->text, "now") ? parse_date(date->text) : resolve_now(p);
	if (!p->t.start_date)
		gn_value_error(
			p, date->at,
			"start_date: expected now, or a date from %d to %d such as 2027-03-01 or 2027-03-01T12:00:00Z",
			FIRST_YEAR, LAST_YEAR);
}
