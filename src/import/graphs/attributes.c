/* SPDX-License-Identifier: MIT */
/* Interprets the attributes of a graph, its nodes and its edges under the names that common tools use. */
#include <math.h>
#include <string.h>

#include "import/graphs/graphs.h"

/* A default label is copied for every node, so its length is limited. */
enum { LABEL_MAX = 255 };

struct attribute {
	struct gn_map *m;
	const char *key, *value;
	struct gn_location at;
};

/* Return a sanitized copy of the value, which may still contain control characters from the file. */
static const char *copy_value(const struct attribute *s)
{
	return gn_map_strndup(s->m, s->value, strlen(s->value));
}

void gn_map_set_attr(struct gn_map *m, const char *key, const char *value)
{
	const struct attribute s = { .m = m, .value = value };

	if (!strcasecmp(key, "Network") && *value)
		m->network = copy_value(&s);
	else if (!strcasecmp(key, "Source") && *value)
		m->source = copy_value(&s);
	else if (*value && !gn_is_one_of(key, " id directed "))
		gn_map_ignore(m, GN_IGNORED_OF_FILE, key);
}

static void parse_coordinate(const struct attribute *s, double bound, double *ret, bool *ret_given)
{
	const char *rest;

	if (!gn_number_read(s->value, '.', ret, &rest) || *rest || fabs(*ret) > bound)
		gn_diag_error(s->m->diag, s->at, "%s must be a number of degrees from -%g to %g, not \"%s\"",
			      s->key, bound, bound, s->value);
	else
		*ret_given = true;
}

/* The attribute "label" takes precedence over "name", in either order. */
static void set_label(const struct attribute *s, struct gn_map_site *site, bool is_name)
{
	if (!*s->value)
		return;
	const char *text = gn_map_strndup(s->m, s->value, strnlen(s->value, LABEL_MAX));
	const bool has_both = *site->label && site->label_is_name != is_name;

	if (has_both && strcmp(text, site->label) != 0)
		gn_map_ignore(s->m, GN_IGNORED_OF_NODE, "name");
	if (has_both && is_name)
		return;
	site->label = text;
	site->label_is_name = is_name;
}

void gn_map_set_site_attr(struct gn_map *m, struct gn_map_site *site, const char *key, const char *value,
			  struct gn_location at)
{
	const struct attribute s = { m, key, value, at };
	double bps;

	if (!strcasecmp(key, "id"))
		site->id = copy_value(&s);
	else if (gn_is_one_of(key, " label name "))
		set_label(&s, site, !strcasecmp(key, "name"));
	else if (gn_is_missing_value(value))
		return;
	else if (gn_is_one_of(key, " latitude lat "))
		parse_coordinate(&s, 90, &site->latitude, &site->has_latitude);
	else if (gn_is_one_of(key, " longitude lon lng long "))
		parse_coordinate(&s, 180, &site->longitude, &site->has_longitude);
	/* Internal and hyperedge come from the Internet Topology Zoo */
	else if (!strcasecmp(key, "Internal"))
		site->external = gn_is_one_of(value, " 0 false ");
	else if (!strcasecmp(key, "hyperedge"))
		site->transit = gn_is_one_of(value, " 1 true ");
	else if (gn_is_one_of(key, " host_bandwidth_up bandwidth_up ") && gn_rate_read(value, &bps) &&
		 gn_round_rate(bps))
		site->up_bps = gn_round_rate(bps);
	else if (gn_is_one_of(key, " host_bandwidth_down bandwidth_down ") && gn_rate_read(value, &bps) &&
		 gn_round_rate(bps))
		site->down_bps = gn_round_rate(bps);
	else
		gn_map_ignore(m, GN_IGNORED_OF_NODE, key);
}

/* Parse a time; a number without a unit is in milliseconds. */
static bool read_time(const struct attribute *s, gn_dur *ret)
{
	double ns;

	if (!gn_time_read(s->value, '.', 1e6, &ns) || ns < 0 || ns > 3600e9)
		return false;
	*ret = (gn_dur)llround(ns);
	return true;
}

static void parse_delay(const struct attribute *s, struct gn_map_direction *dir)
{
	dir->has_delay = read_time(s, &dir->delay);
	if (!dir->has_delay)
		gn_diag_error(s->m->diag, s->at,
			      "%s must be a number of milliseconds or a duration such as "
			      "10ms, at most one hour, not \"%s\"",
			      s->key, s->value);
}

/* Parse a percentage or a fraction. A plain number is ambiguous under the key "loss" and is ignored there. */
static bool parse_loss(const struct attribute *s, struct gn_map_direction *dir)
{
	const char *rest;
	double fraction;

	if (!gn_number_read(s->value, '.', &fraction, &rest))
		return false;
	const bool percentage = !strcmp(rest, "%");

	fraction /= percentage ? 100 : 1;
	if ((!percentage && (*rest || !strcasecmp(s->key, "loss"))) || fraction < 0 || fraction > 1)
		return false;
	dir->loss_ppm = (uint32_t)llround(fraction * 1e6);
	return true;
}

/* Return the factor for the prefix letter (K, M, G or T) in LinkSpeedUnits. */
static double unit_of(const char *text)
{
	static const char letters[] = "KMGT";
	const char *at =
		*text ? strchr(letters, *text >= 'a' && *text <= 'z' ? *text - 'a' + 'A' : *text) : NULL;

	return at ? pow(1000, (double)(at - letters + 1)) : 0;
}

/* Extract a delay and a rate from an edge label such as "10 ms, 1 Gbit/s". Return: false if a part
 * of the label was not used. */
static bool parse_label(const struct attribute *s, struct gn_map_direction *dir)
{
	bool used = true;
	char part[60];
	double number;

	for (const char *from = s->value; *from; from += strcspn(from, ",;|") ? strcspn(from, ",;|") : 1) {
		snprintf(part, sizeof(part), "%.*s", (int)strcspn(from, ",;|"), from);
		if (gn_time_read(part, '.', 0, &number) && number >= 0 && number <= 3600e9 &&
		    !dir->has_delay) {
			dir->delay = (gn_dur)llround(number);
			dir->has_delay = true;
		} else if (gn_rate_read(part, &number) && !dir->rate_bps) {
			dir->rate_bps = gn_round_rate(number);
			used &= dir->rate_bps != 0;
		} else if (*part) {
			used = false;
		}
	}
	return used;
}

/* A rate without a unit is ignored, because each tool assumes a different unit. */
static bool parse_rate(const struct attribute *s, struct gn_map_link *link)
{
	const char *rest = "";
	double number = 0;

	if (!strcasecmp(s->key, "LinkSpeedUnits")) {
		link->unit = unit_of(s->value);
		return link->unit > 0;
	}
	if (!strncasecmp(s->key, "LinkSpeed", 9)) {
		const bool plain = gn_number_read(s->value, '.', &number, &rest) && !*rest && number > 0;

		if (plain && !s->key[9])
			link->speed = number;
		else if (plain && !strcasecmp(s->key + 9, "Raw"))
			link->dir[0].rate_bps = gn_round_rate(number);
		return plain && (!s->key[9] || link->dir[0].rate_bps);
	}
	if (!gn_is_one_of(s->key, " bandwidth rate capacity speed bw datarate ") ||
	    !gn_rate_read(s->value, &number))
		return false;
	link->dir[0].rate_bps = gn_round_rate(number);
	return link->dir[0].rate_bps != 0;
}

void gn_map_set_link_attr(struct gn_map *m, struct gn_map_link *link, const char *key, const char *value,
			  struct gn_location at)
{
	const struct attribute s = { m, key, value, at };
	struct gn_map_direction *dir = &link->dir[0];

	for (int end = 0; end < 2; end++) {
		if (strcasecmp(key, end ? "target" : "source"))
			continue;
		link->ends[end] = copy_value(&s);
		link->end_at[end] = at;
		return;
	}
	if (gn_is_missing_value(value) || !strcasecmp(key, "id"))
		return;
	const bool used = gn_is_one_of(key, " packet_loss packetloss loss drop ") ? parse_loss(&s, dir)
			  : !strcasecmp(key, "jitter") ? read_time(&s, &dir->jitter)
			  : !strcasecmp(key, "label")  ? parse_label(&s, dir)
						       : parse_rate(&s, link);

	if (gn_is_one_of(key, " delay latency "))
		parse_delay(&s, dir);
	else if (!used)
		gn_map_ignore(m, GN_IGNORED_OF_LINK, key);
}
