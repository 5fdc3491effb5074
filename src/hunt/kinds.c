/* SPDX-License-Identifier: MIT */
/* The kinds of fault, and their text in a schedule. */
#include "hunt/kinds.h"

#include <ctype.h>
#include <string.h>

#include "util/text.h"

#define KIND(name) GN_DRAWN_##name
#define NONE	   GN_DRAWN_KINDS

/* A kind has a low weight if its effect is nearly the same as that of another kind. */
/* clang-format off */
const struct gn_kind_row gn_kind_rows[GN_DRAWN_KINDS] = {
	[KIND(KILL)] = { "kill: $T, for: $D", GN_ON_NODES, 12, NONE, 0, { "" } },
	[KIND(LEAVE)] = { "leave: $T, for: $D", GN_ON_NODES, 3, KIND(KILL), GN_FOR_GOSSIP, { "" } },
	[KIND(POWER_OFF)] = { "power-off: $T, for: $D", GN_ON_NODES, 3, KIND(KILL), GN_FOR_LIVE, { "" } },
	[KIND(PAUSE)] = { "pause: $T, for: $D", GN_ON_NODES, 8, NONE, 0, { "" } },
	[KIND(PARTITION)] = { "partition: [$S], for: $D", GN_ON_PART, 14, NONE, 0, { "" } },
	[KIND(CUT)] = { "cut: [$T, $P], for: $D", GN_ON_SETS, 6, KIND(PARTITION), 0, { "" } },
	[KIND(ONE_WAY)] = { "cut: [$A], one_way: true, for: $D", GN_ON_SETS, 8, KIND(CUT), 0, { "$T, $P", "$P, $T" } },
	[KIND(DOWN)] = { "down: $L, for: $D", GN_ON_LINK, 2, KIND(PARTITION), 0, { "" } },
	[KIND(FLAP)] = { "flap: $L, $F, repeat: $A", GN_ON_LINK, 2, KIND(DOWN), 0, { "2", "4", "8" } },
	[KIND(LOSS)] = { "set: $L, loss: $A, for: $D", GN_ON_LINK, 2, KIND(DOWN), 0, { "10%", "30%", "60%" } },
	[KIND(DELAY)] = { "set: $L, delay: $A$J, for: $D", GN_ON_LINK, 3, KIND(DOWN), 0, { "100ms", "500ms", "2s" } },
	[KIND(REORDER)] = { "set: $L, delay: $A, jitter: $A, for: $D", GN_ON_LINK, 2, KIND(DELAY), 0, { "20ms", "200ms", "1s" } },
	[KIND(DUPLICATE)] = { "set: $L, duplicate: $A, for: $D", GN_ON_LINK, 2, NONE, 0, { "10%", "50%", "100%" } },
	[KIND(RATE)] = { "set: $L, rate: $A, for: $D", GN_ON_LINK, 1, KIND(DELAY), 0, { "1mbit", "128kbit", "16kbit" } },
	[KIND(DROP_NEXT)] = { "drop-next: $A, node: $T", GN_ON_NODES, 2, NONE, GN_IS_INSTANT | GN_FOR_GOSSIP,
			      { "1", "3", "10" } },
	[KIND(RESET_CONNECTIONS)] = { "reset-connections: $T", GN_ON_NODES, 3, NONE, GN_IS_INSTANT | GN_FOR_STREAMS, { "" } },
	[KIND(CPU)] = { "cpu: $A, node: $T, for: $D", GN_ON_NODES, 1, KIND(PAUSE), GN_FOR_LIVE | GN_USES_CGROUP,
			{ "20%", "5%", "1%" } },
	[KIND(CLOCK)] = { "clock: $A, node: $T, for: $D", GN_ON_NODES, 4, NONE, GN_FOR_PROGRAMS | GN_USES_PRELOAD,
			  { "+1s", "-1s", "+60s", "-60s", "+1h", "-1h" } },
	[KIND(SLOW_DISK)] = { "disk: slow, sync_delay: $A, node: $T, for: $D", GN_ON_NODES, 2, KIND(PAUSE), GN_FOR_PROGRAMS,
			      { "50ms", "500ms", "3s" } },
	[KIND(DRIFT)] = { "clock: 0s, drift: $A, node: $T, for: $D", GN_ON_NODES, 3, KIND(CLOCK),
			  GN_FOR_PROGRAMS | GN_USES_PRELOAD, { "10%", "-10%", "100%", "-50%" } },
	[KIND(FULL_DISK)] = { "disk: full, node: $T, for: $D", GN_ON_NODES, 3, NONE, GN_FOR_PROGRAMS, { "" } },
	[KIND(WIPE)] = { "kill: $T, wipe: true, for: $D", GN_ON_NODES, 4, KIND(KILL), GN_FOR_PROGRAMS, { "" } },
	[KIND(MEMORY)] = { "memory: $A, node: $T, for: $D", GN_ON_NODES, 2, NONE, GN_FOR_LIVE | GN_USES_CGROUP,
			   { "256m", "64m", "16m" } },
};
/* clang-format on */

uint32_t gn_kind_severities(enum gn_drawn_kind kind)
{
	uint32_t n = 1;

	while (gn_kind_rows[kind].amounts[n])
		n++;
	return n;
}

bool gn_space_simplify(const struct gn_space *s GN_UNUSED, struct gn_drawn_fault *f)
{
	const enum gn_drawn_kind simpler = gn_kind_rows[f->kind].simpler;

	if (simpler == NONE)
		return false;
	if (gn_kind_rows[simpler].scope != gn_kind_rows[f->kind].scope)
		f->peers.n = 0;
	f->kind = simpler;
	f->severity = GN_MIN(f->severity, gn_kind_severities(simpler) - 1);
	return true;
}

const struct gn_group *gn_whole_group(const struct gn_topology *topology, const struct gn_targets *t,
				      uint32_t i)
{
	const struct gn_group *g = gn_group_of(topology, t->all[i]);
	const bool starts = t->all[i] == g->first && g->count > 1 && g->count <= t->n - i;

	return starts && t->all[i + g->count - 1] == g->first + g->count - 1 ? g : NULL;
}

/* ---- text ---- */

struct writer {
	const struct gn_space_state *s;
	const struct gn_drawn_fault *faults;
	uint32_t n;
	bool has_jitter;
};

/* Quote @text unless every YAML parser reads it as a string. */
static void put_string(const char *text, FILE *out)
{
	if (isalpha((unsigned char)*text) && !gn_name_error(text) && !gn_yaml_is_old_boolean(text) &&
	    !gn_has_word("null Null NULL true True TRUE false False FALSE", text)) {
		fputs(text, out);
		return;
	}
	fputc('"', out);
	for (; *text; text++)
		fprintf(out, "%s%c", strchr("\"\\", *text) ? "\\" : "", *text);
	fputc('"', out);
}

static void put_time(const char *key, gn_dur time, FILE *out)
{
	char text[GN_UNIT_TEXT];

	fputs(key, out);
	fputs(time ? gn_unit_format(GN_QUANTITY_DURATION, time, text) : "0s", out);
}

static void put_targets(const struct gn_space_state *s, const struct gn_targets *t, bool as_list, FILE *out)
{
	const struct gn_topology *topology = s->space.topology;
	const struct gn_group *g = gn_whole_group(topology, t, 0);
	char name[GN_NODE_NAME_MAX + 1];

	as_list |= t->n > (g ? g->count : 1);
	fputs(as_list ? "[" : "", out);
	for (uint32_t i = 0; i < t->n; i += g ? g->count : 1) {
		g = gn_whole_group(topology, t, i);
		fputs(i ? ", " : "", out);
		if (gn_is_role(t->all[i])) {
			fputs("{state: ", out);
			put_string(s->roles[t->all[i] - GN_TARGET_LEADER], out);
			put_time(", within: ", s->role_wait, out);
			fputc('}', out);
		} else {
			put_string(g ? g->name : gn_node_name(topology, t->all[i], name), out);
		}
	}
	fputs(as_list ? "]" : "", out);
}

/* A group of routers is listed if any of them gossips. */
static bool has_hosts(const struct gn_space_state *s, const struct gn_group *g)
{
	for (uint32_t v = g->first; v < g->first + g->count; v++)
		if (s->traits[v] & GN_TRAIT_HOST)
			return true;
	return false;
}

static void put_all_hosts(const struct gn_space_state *s, FILE *out)
{
	const struct gn_topology *t = s->space.topology;
	uint32_t n = 0, written = 0;

	for (uint32_t i = 0; i < t->n_groups; i++)
		n += has_hosts(s, &t->groups[i]);
	for (uint32_t i = 0; i < t->n_groups; i++) {
		if (!has_hosts(s, &t->groups[i]))
			continue;
		fputs(written++ ? ", " : n > 1 ? "[" : "", out);
		put_string(t->groups[i].name, out);
	}
	fputs(n > 1 ? "]" : "", out);
}

static void put_template(const struct writer *w, const struct gn_drawn_fault *f, const char *text, FILE *out);

static void put_variable(const struct writer *w, const struct gn_drawn_fault *f, char name, FILE *out)
{
	const struct gn_space_state *s = w->s;
	const struct gn_kind_row *row = &gn_kind_rows[f->kind];
	const gn_dur half_flap = f->duration / GN_MSEC / (2 * gn_flaps_of(f)) * GN_MSEC;

	if (name == 'T' || name == 'S') {
		put_targets(s, &f->targets, name == 'S', out);
	} else if (name == 'P' && f->peers.n) {
		put_targets(s, &f->peers, false, out);
	} else if (name == 'P' && row->scope == GN_ON_LINK) {
		put_string(s->largest_group->name, out);
	} else if (name == 'P') {
		put_all_hosts(s, out);
	} else if (name == 'L') {
		put_template(w, f, f->targets.n ? "[$T, $P]" : "network", out);
	} else if (name == 'A') {
		put_template(w, f, row->amounts[f->severity], out);
	} else if (name == 'J') {
		fputs(w->has_jitter ? ", jitter: 0ms" : "", out);
	} else if (name == 'F') {
		put_time("every: ", 2 * half_flap, out);
		put_time(", down_for: ", half_flap, out);
	} else {
		put_time("", f->duration, out);
	}
}

static void put_template(const struct writer *w, const struct gn_drawn_fault *f, const char *text, FILE *out)
{
	for (const char *variable; (variable = strchr(text, '$')); text = variable + 2) {
		fwrite(text, 1, (size_t)(variable - text), out);
		put_variable(w, f, variable[1], out);
	}
	fputs(text, out);
}

static void put_entry(const void *context, FILE *out)
{
	const struct writer *w = context;

	put_template(w, w->faults, gn_kind_rows[w->faults->kind].entry, out);
}

static void put_lines(const void *context, FILE *out)
{
	const struct writer *w = context;

	for (const struct gn_drawn_fault *f = w->faults; f < w->faults + w->n; f++) {
		put_time("  - {at: ", f->at, out);
		fputs(", ", out);
		put_template(w, f, gn_kind_rows[f->kind].entry, out);
		fputs("}\n", out);
	}
}

char *gn_fault_entry(const struct gn_space_state *s, const struct gn_drawn_fault *f)
{
	return gn_write_to_string(put_entry, &(struct writer){ s, f, 1, false });
}

char *gn_space_format(const struct gn_space *s, const struct gn_faults *f)
{
	const bool has_jitter = gn_state_of(s)->has_jitter || gn_faults_kinds(f) & 1u << GN_DRAWN_REORDER;

	return gn_write_to_string(put_lines, &(struct writer){ gn_state_of(s), f->all, f->n, has_jitter });
}
