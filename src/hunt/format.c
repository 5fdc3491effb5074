/* SPDX-License-Identifier: MIT */
/* Writes drawn faults as the entries of a schedule. */
#include <ctype.h>
#include <string.h>

#include "hunt/kinds.h"
#include "topo/client.h"

struct writer {
	const struct gn_space *s;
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

/* Another node of the group may show the same behavior first. Return: that group, or NULL. */
static const struct gn_group *watched_group(const struct gn_space *s, const struct gn_drawn_fault *f)
{
	if (!f->when.count || !f->when.has_node || !*f->when.pattern)
		return NULL;
	const struct gn_group *g = gn_group_of(s->topology, f->when.node);

	for (uint32_t v = g->first; v < g->first + g->count; v++)
		if (!(s->traits[v] & 1u << f->kind) || !gn_target_program(s->topology, v))
			return NULL;
	return g->count > 1 ? g : NULL;
}

/* Return whether @f can hit whichever node fires its trigger. Its peers are then all other nodes of the
 * group. */
static bool follows_trigger(const struct gn_space *s, const struct gn_drawn_fault *f)
{
	const struct gn_group *g = watched_group(s, f);
	const struct gn_targets *peers = &f->peers;

	if (!g || f->targets.n != 1 || f->targets.all[0] != f->when.node || s->max_broken ||
	    f->kind == GN_DRAWN_OPERATION)
		return false;
	return !peers->n || (gn_kind_rows[f->kind].scope == GN_ON_SETS && peers->n == g->count - 1 &&
			     peers->all[0] >= g->first && peers->all[peers->n - 1] < g->first + g->count);
}

/* A fault that waits for an election acts on the winner, because the old leader may still claim its role. */
static void put_targets(const struct gn_space *s, const struct gn_drawn_fault *f, const struct gn_targets *t,
			bool as_list, FILE *out)
{
	const struct gn_topology *topology = s->topology;
	const struct gn_group *g = gn_whole_group(topology, t, 0);
	char name[GN_NODE_NAME_MAX + 1];

	as_list |= t->n > (g ? g->count : 1);
	fputs(as_list ? "[" : "", out);
	for (uint32_t i = 0; i < t->n; i += g ? g->count : 1) {
		g = gn_whole_group(topology, t, i);
		fputs(i ? ", " : "", out);
		if ((gn_is_role(t->all[i]) && f->when.count) || follows_trigger(s, f)) {
			fputs("{triggered: true}", out);
		} else if (gn_is_role(t->all[i])) {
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
static bool has_hosts(const struct gn_space *s, const struct gn_group *g)
{
	for (uint32_t v = g->first; v < g->first + g->count; v++)
		if (s->traits[v] & GN_TRAIT_HOST)
			return true;
	return false;
}

static void put_all_hosts(const struct gn_space *s, FILE *out)
{
	const struct gn_topology *t = s->topology;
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
	const struct gn_space *s = w->s;
	const struct gn_kind_row *row = &gn_kind_rows[f->kind];
	const gn_dur half_flap = f->duration / GN_MSEC / (2 * gn_flaps_of(f)) * GN_MSEC;

	if (name == 'T' || name == 'S') {
		put_targets(s, f, &f->targets, name == 'S', out);
	} else if (name == 'P' && f->peers.n && follows_trigger(s, f)) {
		put_string(gn_group_of(s->topology, f->when.node)->name, out);
	} else if (name == 'P' && f->peers.n) {
		put_targets(s, f, &f->peers, false, out);
	} else if (name == 'P' && row->scope == GN_ON_LINK) {
		put_string(s->largest_group->name, out);
	} else if (name == 'P') {
		put_all_hosts(s, out);
	} else if (name == 'L') {
		put_template(w, f, f->targets.n ? "[$T, $P]" : "network", out);
	} else if (name == 'A') {
		put_template(w, f, row->amounts[f->severity], out);
	} else if (name == 'O') {
		put_string(s->topology->operations[f->operation].name, out);
	} else if (name == 'U') {
		put_template(w, f, f->duration ? ", for: $D" : "", out);
		fputs(f->may_fail ? ", may_fail: true" : "", out);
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

static void put_entry(const struct writer *w, const struct gn_drawn_fault *f, FILE *out)
{
	fprintf(out, "%s: ", gn_action_name(gn_kind_rows[f->kind].verb));
	put_template(w, f, gn_kind_rows[f->kind].entry, out);
}

static void put_trigger(const struct gn_space *s, const struct gn_drawn_fault *f, FILE *out)
{
	const struct gn_group *g = watched_group(s, f);
	char name[GN_NODE_NAME_MAX + 1];

	fprintf(out, "when: {%s: ", gn_trigger_schema.keys[f->when.kind].name);
	if (f->when.has_node) {
		put_string(*f->when.pattern ? f->when.pattern : "/", out);
		fputs(", node: ", out);
		put_string(g ? g->name : gn_node_name(s->topology, f->when.node, name), out);
	} else if (gn_trigger_holds_call(f->when.kind)) {
		if (*f->when.pattern)
			put_string(f->when.pattern, out);
		fputs(*f->when.pattern ? ", node: " : "/, node: ", out);
		put_targets(s, f, &f->targets, false, out);
	} else {
		put_string(f->when.kind == GN_ON_STATE ? s->roles[0]
						       : s->topology->clients[f->when.client].name,
			   out);
	}
	if (f->when.count > 1)
		fprintf(out, ", count: %u", f->when.count);
	put_time(", within: ", gn_fault_wait(s, f), out);
	fputs("}, ", out);
}

char *gn_fault_entry(const struct gn_space *s, const struct gn_drawn_fault *f)
{
	struct gn_string text;

	put_entry(&(struct writer){ s, false }, f, gn_string_begin(&text));
	return gn_string_finish(&text);
}

char *gn_space_format(const struct gn_space *s, const struct gn_faults *faults)
{
	const struct writer w = { s, s->has_jitter || gn_faults_kinds(faults) & 1u << GN_DRAWN_REORDER };
	struct gn_string text;
	FILE *out = gn_string_begin(&text);

	for (const struct gn_drawn_fault *f = faults->all; f < faults->all + faults->n; f++) {
		put_time("  - {at: ", f->at, out);
		fputs(", ", out);
		if (f->when.count)
			put_trigger(s, f, out);
		put_entry(&w, f, out);
		fputs("}\n", out);
	}
	return gn_string_finish(&text);
}
