/* SPDX-License-Identifier: MIT */
#include "ui/top.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>
#include <time.h>

#include "live/control/client.h"
#include "live/control/entry.h"
#include "live/control/running.h"
#include "report/commands.h"
#include "report/format.h"
#include "store/reader.h"
#include "ui/observed_run.h"
#include "ui/terminal.h"
#include "util/time.h"

/* ---- the nodes and events of the running network, which are refreshed periodically ---- */

enum top_value {
	TOP_STATE,	     /* enum top_state */
	TOP_EVENTS_RECEIVED, /* number of events that the node has received */
	TOP_DOUBTED,	     /* number of members that do not consider the node alive */
	TOP_SENT,	     /* messages per second; packets per second for a node that runs a program */
	TOP_RECEIVED,	     /* messages per second: datagrams, and those on streams */
	TOP_OUT,	     /* bytes per second */
	TOP_IN,		     /* bytes per second */
	TOP_LATENESS,	     /* timer lateness in ns, 99th percentile since the start */
	TOP_VALUES,
};

enum top_state { TOP_GONE, TOP_PAUSED, TOP_ALIVE };

struct top_node {
	char *name;		   /* sanitized for the terminal */
	char *machine;		   /* likewise; NULL in a local run */
	bool runs;		   /* has a gossip process or a program; other nodes are hidden */
	double value[TOP_VALUES];  /* NAN if unknown */
	int64_t total[TOP_VALUES]; /* cumulative counters from which the rates are computed */
};

struct top_event {
	bool published;
	char *label; /* sanitized for the terminal, or NULL */
	int64_t informed;
};

enum { FOLLOWED_TABLES = 4 }; /* see followed[] */

struct top_data {
	struct gn_observed_run observed;
	char *name;		/* name of the run, sanitized for the terminal */
	int64_t t_ns;		/* time of the latest poll, since the start of the run */
	int64_t counted;	/* number of nodes that an event must reach to count as fully spread */
	struct top_node *nodes; /* indexed by node ID - 1 */
	size_t n_nodes;
	bool any_runs, has_machines;
	struct top_event *events; /* indexed by event ID - 1 */
	size_t n_events, cap_events;

	int64_t last_rows[FOLLOWED_TABLES]; /* the last row ID that has been read from each */
	/* One bit per pair of nodes, set if one node does not consider the other alive. */
	uint8_t *doubts;
};

enum { NAME_COLUMNS = 40, LABEL_COLUMNS = 60 };

static int read_nodes(struct top_data *d, bool distributed, struct gn_err *err)
{
	static const char query[] =
		"SELECT n.id, n.name, m.name FROM node n LEFT JOIN machine m ON m.id = n.machine";
	int r = 0;

	d->has_machines = distributed;
	d->n_nodes = (size_t)gn_db_number(d->observed.db, "SELECT max(id) FROM node", GN_NO_ARGS);
	d->nodes = calloc(GN_MAX(d->n_nodes, (size_t)1), sizeof(*d->nodes));
	if (!d->nodes)
		return gn_fail(err, -ENOMEM, "out of memory for %zu nodes", d->n_nodes);
	GN_EACH_ROW (q, d->observed.db, distributed ? query : "SELECT id, name, NULL FROM node", GN_NO_ARGS,
		     r, err) {
		const size_t i = (size_t)sqlite3_column_int64(q, 0) - 1;

		if (i >= d->n_nodes)
			continue;
		d->nodes[i].name = gn_printable(gn_db_string(q, 1), NAME_COLUMNS);
		if (!gn_db_is_null(q, 2))
			d->nodes[i].machine = gn_printable(gn_db_text(q, 2), NAME_COLUMNS);
	}
	return r;
}

/* Connect to the running network named @run (see gn_running_find()) and read its nodes. Release @ret with
 * top_data_done(), even after a failure. */
static int top_data_open(const char *run, struct top_data *ret, struct gn_err *err)
{
	struct gn_running_found found;
	char name[256];
	int r = gn_running_find(run, &found, err);

	if (r == 0)
		r = gn_observed_run_connect(found.socket, found.dir, &ret->observed, err);
	if (r == 0)
		r = gn_observed_run_open(&ret->observed, true, err);
	if (r == 0)
		r = read_nodes(ret, found.distributed, err);
	if (r < 0)
		return r;
	gn_run_meta(ret->observed.db, "name", name, sizeof(name));
	ret->name = gn_printable(name, NAME_COLUMNS);
	return 0;
}

static void top_data_done(struct top_data *d)
{
	gn_observed_run_done(&d->observed);
	for (size_t i = 0; i < d->n_nodes && d->nodes; i++) {
		free(d->nodes[i].name);
		free(d->nodes[i].machine);
	}
	for (size_t i = 0; i < d->n_events; i++)
		free(d->events[i].label);
	free(d->name);
	free(d->nodes);
	free(d->events);
	free(d->doubts);
}

/* ---- per-node counters ---- */

static void update_rate(struct top_node *n, enum top_value what, int64_t total, double seconds)
{
	n->value[what] = total < 0 || seconds <= 0 ? NAN : (double)(total - n->total[what]) / seconds;
	n->total[what] = GN_MAX(total, (int64_t)0);
}

/* Return the counter @one, or the counter @other if the node lacks the first. */
static int64_t either(const int64_t *values, size_t one, size_t other)
{
	return values[one] < 0 ? values[other] : values[one];
}

static double value_or_nan(int64_t value)
{
	return value < 0 ? NAN : (double)value;
}

static int update_counters(struct top_data *d, struct gn_err *err)
{
	static const char *const names[] = {
		"alive",      "paused",		"informed",	"datagrams_sent",    "datagrams_received",
		"bytes_sent", "bytes_received", "packets_sent", "packet_bytes_sent", "timer_lateness_p99_ns"
	};
	enum { ALIVE, PAUSED, INFORMED, SENT, RECEIVED, OUT, IN, PACKETS, PACKET_BYTES, LATE };
	const struct gn_counts *c = &d->observed.counts;
	const double seconds = (double)(c->t_ns - d->t_ns) / GN_SEC;
	size_t key[GN_ARRAY_LEN(names)];

	for (size_t i = 0; i < GN_ARRAY_LEN(names); i++)
		if ((key[i] = gn_counts_key(c, names[i])) == c->n_keys)
			return gn_fail(err, -EBADMSG,
				       "the running network was started by an "
				       "incompatible version of gossipnet");
	for (size_t i = 0; i < c->n; i++) {
		const int64_t *v = &c->values[i * c->n_keys];
		struct top_node *n = &d->nodes[c->nodes[i] - 1];

		if (c->nodes[i] < 1 || c->nodes[i] > d->n_nodes)
			continue;
		n->runs = d->any_runs = true;
		n->value[TOP_STATE] = v[key[PAUSED]] ? TOP_PAUSED : v[key[ALIVE]] ? TOP_ALIVE : TOP_GONE;
		n->value[TOP_EVENTS_RECEIVED] = value_or_nan(v[key[INFORMED]]);
		n->value[TOP_LATENESS] = value_or_nan(v[key[LATE]]);
		update_rate(n, TOP_SENT, either(v, key[SENT], key[PACKETS]), seconds);
		update_rate(n, TOP_RECEIVED, v[key[RECEIVED]], seconds);
		update_rate(n, TOP_OUT, either(v, key[OUT], key[PACKET_BYTES]), seconds);
		update_rate(n, TOP_IN, v[key[IN]], seconds);
	}
	d->t_ns = c->t_ns;
	return 0;
}

/* ---- rows of run.db ---- */

/* Events published interactively are numbered after those of the topology file, which may be published
 * later. */
static void on_event_row(struct top_data *d, sqlite3_stmt *q)
{
	const size_t id = (size_t)sqlite3_column_int64(q, 0);
	const char *label = gn_db_text(q, 1);

	while (d->n_events < id && gn_grow(&d->events, d->n_events, &d->cap_events, sizeof(*d->events)) == 0)
		d->events[d->n_events++] = (struct top_event){ .published = false };
	if (id < 1 || id > d->n_events || d->events[id - 1].published)
		return;
	d->events[id - 1].published = true;
	d->events[id - 1].label = label ? gn_printable(label, LABEL_COLUMNS) : NULL;
}

static void on_informed_row(struct top_data *d, sqlite3_stmt *q)
{
	const int64_t event = sqlite3_column_int64(q, 1);

	if (event >= 1 && (size_t)event <= d->n_events)
		d->events[event - 1].informed += sqlite3_column_int64(q, 2);
}

/* @observer and @subject are node IDs. */
static void set_doubt(struct top_data *d, size_t observer, size_t subject, bool doubts)
{
	const size_t at = (observer - 1) * d->n_nodes + subject - 1;
	const uint8_t bit = (uint8_t)(1 << at % 8);

	if (!(d->doubts[at / 8] & bit) == !doubts)
		return;
	d->doubts[at / 8] ^= bit;
	d->nodes[subject - 1].value[TOP_DOUBTED] += doubts ? 1 : -1;
}

static void on_belief_row(struct top_data *d, sqlite3_stmt *q)
{
	const size_t observer = (size_t)sqlite3_column_int64(q, 1),
		     subject = (size_t)sqlite3_column_int64(q, 2);

	if (!d->doubts)
		d->doubts = calloc(d->n_nodes * d->n_nodes / 8 + 1, 1);
	if (d->doubts && observer - 1 < d->n_nodes && subject - 1 < d->n_nodes)
		set_doubt(d, observer, subject, sqlite3_column_int(q, 3));
}

/* Clear the beliefs of a member that was killed or has left. */
static void on_departure_row(struct top_data *d, sqlite3_stmt *q)
{
	const size_t observer = (size_t)sqlite3_column_int64(q, 1);

	for (size_t subject = 1; d->doubts && observer - 1 < d->n_nodes && subject <= d->n_nodes; subject++)
		set_doubt(d, observer, subject, false);
}

/* Each query selects the rows of a table after the row ID in its parameter. Its first column is a row ID. */
static const struct {
	void (*on_row)(struct top_data *d, sqlite3_stmt *q);
	const char *query;
} followed[FOLLOWED_TABLES] = {
	{ on_informed_row,
	  "SELECT max(rowid), event, count(*) FILTER (WHERE first = 1 AND node NOT IN"
	  " (SELECT id FROM node WHERE counted = 0)) FROM arrival WHERE rowid > ? GROUP BY event" },
	{ on_informed_row,
	  "SELECT max(rowid), event, -sum(nodes) FROM forgotten WHERE rowid > ? GROUP BY event" },
	{ on_belief_row, "SELECT rowid, observer, subject, state <> 'alive' FROM belief WHERE rowid > ?" },
	{ on_departure_row,
	  "SELECT rowid, node FROM presence WHERE rowid > ? AND state IN ('killed', 'left')" },
};

/* Refresh the counters and events from the running network. Return: 0, -EPIPE if the run has ended, or
 * -Exxx. */
static int top_data_refresh(struct top_data *d, struct gn_err *err)
{
	gn_observed_run_refresh(&d->observed);
	if (!d->observed.run)
		return gn_fail(err, -EPIPE, "%s has ended; its results are in %s", d->name,
			       d->observed.directory);
	d->counted = gn_run_meta_int(d->observed.db, "counted", 0);
	int r = update_counters(d, err);

	GN_EACH_ROW (q, d->observed.db, "SELECT id, label FROM event WHERE id > 0", GN_NO_ARGS, r, err)
		on_event_row(d, q);
	for (size_t i = 0; i < FOLLOWED_TABLES; i++) {
		int64_t *last = &d->last_rows[i];

		GN_EACH_ROW (q, d->observed.db, followed[i].query, GN_ROW(gn_integer(*last)), r, err) {
			*last = GN_MAX(*last, sqlite3_column_int64(q, 0));
			followed[i].on_row(d, q);
		}
	}
	return r;
}

/* ---- the layout of the node table ---- */

/* The sort order and the filter of the node table. */
struct order {
	int by; /* enum top_value, or TOP_VALUES to sort by name */
	bool reverse;
	const char *filter; /* substring of the node name; "" matches all nodes */
};

static const struct column {
	const char *title;
	int width;
} columns[TOP_VALUES] = {
	[TOP_STATE] = { "STATE", 7 },	  [TOP_EVENTS_RECEIVED] = { "KNOWS", 6 },
	[TOP_DOUBTED] = { "DOUBTED", 8 }, [TOP_SENT] = { "SENT/s", 7 },
	[TOP_RECEIVED] = { "RECV/s", 7 }, [TOP_OUT] = { "OUT/s", 9 },
	[TOP_IN] = { "IN/s", 9 },	  [TOP_LATENESS] = { "LATE", 9 },
};

enum { NAME_MIN = 8, NAME_MAX_COLUMNS = 40, BAR = 20, MACHINE_COLUMNS = 12 };

/* Return the width that the value columns leave. */
static int spare_width(int width)
{
	for (int i = 0; i < TOP_VALUES; i++)
		width -= columns[i].width + 1;
	return width;
}

/* The last column names the node's machine if the terminal is wide enough. */
static bool has_room_for_machine(int width)
{
	return spare_width(width) > NAME_MIN + MACHINE_COLUMNS;
}

static int name_width(int width, bool shows_machine)
{
	width = spare_width(width) - (shows_machine ? MACHINE_COLUMNS + 1 : 0);
	return GN_MIN(GN_MAX(width, (int)NAME_MIN), (int)NAME_MAX_COLUMNS);
}

/* ---- sorting and filtering ---- */

/* Unknown values sort last. Names are compared in natural order, so n2 precedes n10. */
static int compare(const void *a, const void *b, void *context)
{
	const struct top_node *const *x = a, *const *y = b;
	const struct order *o = context;
	const double left = o->by == TOP_VALUES ? 0 : (*x)->value[o->by],
		     right = o->by == TOP_VALUES ? 0 : (*y)->value[o->by];
	const int order =
		isnan(left) || isnan(right) ? isnan(left) - isnan(right) : (left < right) - (left > right);

	return order ? (o->reverse ? -order : order)
		     : strverscmp((*x)->name, (*y)->name) * (o->by == TOP_VALUES && o->reverse ? -1 : 1);
}

/* Store in @ret the nodes that `gossipnet top` displays, filtered and sorted as @o specifies. @ret needs
 * room for @d->n_nodes entries. Return: the number of nodes stored. */
static size_t select_nodes(const struct top_data *d, const struct order *o, const struct top_node **ret)
{
	size_t n = 0;

	for (size_t i = 0; i < d->n_nodes; i++)
		if (d->nodes[i].runs && strcasestr(d->nodes[i].name, o->filter))
			ret[n++] = &d->nodes[i];
	if (n)
		qsort_r(ret, n, sizeof(*ret), compare, (void *)(uintptr_t)o);
	return n;
}

/* ---- lines ---- */

/* Print the summary line of `gossipnet top`, without a newline. */
static void print_summary(FILE *f, const struct top_data *d)
{
	size_t of[3] = { 0 }, published = 0, complete = 0;

	for (size_t i = 0; i < d->n_nodes; i++)
		if (d->nodes[i].runs)
			of[(int)d->nodes[i].value[TOP_STATE]]++;
	for (size_t i = 0; i < d->n_events; i++) {
		published += d->events[i].published;
		complete += d->events[i].published && d->events[i].informed >= d->counted;
	}
	fprintf(f, "%s, %.1f s: ", d->name, (double)d->t_ns / GN_SEC);
	if (!d->any_runs) {
		fprintf(f, "%zu nodes, without gossip or programs", d->n_nodes);
		return;
	}
	GN_CLEANUP(gn_free_p) char *commands = gn_commands_total(d->observed.db);

	fprintf(f, "%zu alive, %zu paused, %zu gone", of[TOP_ALIVE], of[TOP_PAUSED], of[TOP_GONE]);
	if (commands)
		fprintf(f, "; %s", commands);
	if (published)
		fprintf(f, "; %zu of %zu events complete", complete, published);
}

/* Print the line for one gossip event, without a newline and at most @width columns wide. */
static void print_event(FILE *f, const struct top_data *d, size_t event, int width)
{
	const struct top_event *e = &d->events[event];
	const int full = d->counted > 0 ? (int)(e->informed * BAR / d->counted) : 0;
	char bar[BAR + 1];

	memset(bar, '.', BAR);
	memset(bar, '#', (size_t)GN_MAX(0, GN_MIN(full, (int)BAR)));
	bar[BAR] = '\0';
	const int used =
		fprintf(f, "event %zu [%s] %" PRId64 " of %" PRId64, event + 1, bar, e->informed, d->counted);
	GN_CLEANUP(gn_free_p)
	char *label =
		e->label && width > used + 10 ? gn_printable(e->label, (size_t)(width - used - 2)) : NULL;

	if (label)
		fprintf(f, "  %s", label);
}

/* Print the column headings of the node table, without a newline and at most @width columns wide. */
static void print_header(FILE *f, const struct top_data *d, const struct order *o, int width)
{
	const bool shows_machine = d->has_machines && has_room_for_machine(width);
	const int room = name_width(width, shows_machine);

	fprintf(f, "%-*s", room, o->by == TOP_VALUES ? "NODE*" : "NODE");
	for (int i = 0; i < TOP_VALUES; i++)
		fprintf(f, " %*s%s", columns[i].width - (o->by == i), columns[i].title,
			o->by == i ? "*" : "");
	if (shows_machine)
		fputs(" MACHINE", f);
}

static const char *text_of(int what, double value, char out[GN_NUMBER_MAX])
{
	static const char *const states[] = { "gone", "paused", "alive" };

	if (isnan(value))
		return "-";
	switch (what) {
	case TOP_STATE:
		return states[(int)value];
	case TOP_OUT:
	case TOP_IN:
		return gn_bytes(out, value);
	case TOP_LATENESS:
		return gn_duration(out, (int64_t)value);
	default:
		snprintf(out, GN_NUMBER_MAX, "%.0f", value);
		return out;
	}
}

/* Print the table row of the node @n, without a newline and at most @width columns wide. */
static void print_node(FILE *f, const struct top_node *n, int width)
{
	const bool shows_machine = n->machine && has_room_for_machine(width);
	const int room = name_width(width, shows_machine);
	GN_CLEANUP(gn_free_p) char *name = gn_printable(n->name, (size_t)room);
	char text[GN_NUMBER_MAX];

	/* An ellipsis takes three bytes but only one column. */
	fprintf(f, "%-*s", strlen(name) > (size_t)room ? room + 2 : room, name);
	for (int i = 0; i < TOP_VALUES; i++)
		fprintf(f, " %*s", columns[i].width, text_of(i, n->value[i], text));
	if (shows_machine)
		fprintf(f, " %s", GN_PRINTABLE(n->machine, MACHINE_COLUMNS));
}

enum { EVENTS = 3, PLAIN_EVENTS = 10, PLAIN_WIDTH = 100 };

#define REFRESH_INTERVAL GN_SEC

#define HINT "s sort  r reverse  / filter  p pause  k kill  ? help  q quit"

static const char *const help[] = {
	"up, down   select a node           s   sort by the next column (marked *)",
	"p          pause or resume it      r   reverse the sort order",
	"k          kill or restart it      /   filter nodes by name",
	"?          toggle this help        q   quit",
	"",
	"KNOWS      number of events that the node has received",
	"DOUBTED    number of members that consider the node suspect, dead or departed",
	"SENT, RECV datagrams and stream messages per second",
	"OUT, IN    bytes per second",
	"LATE       timer lateness, 99th percentile since the start",
};

struct top {
	struct top_data data;
	struct gn_terminal terminal;
	struct order order;
	char filter[64];
	const struct top_node **shown;	 /* has room for all nodes */
	size_t n_shown, first;		 /* first: index of the top row on the screen */
	const struct top_node *selected; /* follows the node when the order changes; or NULL */
	bool show_help, editing_filter;	 /* editing_filter: the user is typing the filter */
	const char *pending_fault;	 /* the fault that awaits confirmation, such as "kill"; or NULL */
	struct gn_err message;
};

/* ---- the screen ---- */

static void end_line(void)
{
	fputs("\033[K\r\n", stdout);
}

/* Draw the latest events that have not reached all nodes. Return: the number of lines. */
static int draw_events(const struct top *t)
{
	const struct top_data *d = &t->data;
	int n = 0;

	for (size_t i = d->n_events; i-- > 0 && n < EVENTS;) {
		if (!d->events[i].published || d->events[i].informed >= d->counted)
			continue;
		print_event(stdout, d, i, t->terminal.width);
		end_line();
		n++;
	}
	return n;
}

/* Return the row of the selected node. If that node is no longer displayed, select the first row. */
static size_t selected_row(struct top *t)
{
	size_t i = 0;

	while (i < t->n_shown && t->shown[i] != t->selected)
		i++;
	if (i == t->n_shown)
		i = 0;
	t->selected = t->n_shown ? t->shown[i] : NULL;
	return i;
}

static void draw_nodes(struct top *t, int lines)
{
	const size_t room = (size_t)GN_MAX(lines, 1), at = selected_row(t);

	if (at < t->first)
		t->first = at;
	if (at >= t->first + room)
		t->first = at - room + 1;
	for (size_t i = t->first; i < t->n_shown && i < t->first + room; i++) {
		fputs(i == at ? "\033[7m" : "", stdout);
		print_node(stdout, t->shown[i], t->terminal.width);
		fputs(i == at ? "\033[0m" : "", stdout);
		end_line();
	}
}

static void draw_status_line(const struct top *t)
{
	if (t->editing_filter)
		printf("filter: %s_", t->filter);
	else if (t->pending_fault)
		printf("%s %s? (y/N)", t->pending_fault, t->selected->name);
	else
		fputs(*t->message.text ? t->message.text : HINT, stdout);
}

/* If no node is displayed, draw the table of commands instead: its header and as many of its last lines as
 * fit. */
static void draw_commands(const struct top *t)
{
	struct gn_string table;
	int left = 0;

	gn_commands_print(t->data.observed.db, gn_string_begin(&table));
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(&table);

	for (const char *c = text; *c; c++)
		left += *c == '\n';
	for (char *rest = text; left > 0; left--) {
		const bool fits = rest == text || left <= t->terminal.height - 3;
		GN_CLEANUP(gn_free_p)
		char *line = gn_printable(strsep(&rest, "\n"), (size_t)GN_MAX(t->terminal.width - 1, 1));

		if (!fits)
			continue;
		fputs(line, stdout);
		end_line();
	}
	fputs("q quit\033[J", stdout);
}

static void draw(struct top *t)
{
	struct gn_string line;

	print_summary(gn_string_begin(&line), &t->data);
	GN_CLEANUP(gn_free_p) char *summary = gn_string_finish(&line);
	GN_CLEANUP(gn_free_p) char *clipped = gn_printable(summary, (size_t)GN_MAX(t->terminal.width - 1, 1));

	t->n_shown = select_nodes(&t->data, &t->order, t->shown);
	printf("\033[H%s", clipped);
	end_line();
	if (!t->data.any_runs) {
		draw_commands(t);
		return;
	}
	const int above = 2 + draw_events(t);

	fputs("\033[1m", stdout);
	print_header(stdout, &t->data, &t->order, t->terminal.width);
	fputs("\033[0m", stdout);
	end_line();
	if (t->show_help)
		for (size_t i = 0; i < GN_ARRAY_LEN(help); i++) {
			fputs(help[i], stdout);
			end_line();
		}
	else
		draw_nodes(t, t->terminal.height - above - 1);
	draw_status_line(t);
	fputs("\033[J", stdout);
}

/* ---- keys ---- */

static void inject_fault(struct top *t)
{
	char *words[] = { (char *)(uintptr_t) "fault", (char *)(uintptr_t)t->pending_fault,
			  t->selected->name };
	GN_CLEANUP(gn_free_p) char *entry = NULL;
	struct gn_acted acted;
	int r = gn_entry_from_args(words, GN_ARRAY_LEN(words), &entry, &t->message);

	if (r == 0)
		r = gn_act_over(t->data.observed.run, entry, &acted, &t->message);
	if (r == 0)
		gn_fail(&t->message, 0, "%s %s: %s, %.3f s after the run's start", words[1], words[2],
			acted.is_futile ? "nothing done" : "done", (double)acted.t / GN_SEC);
}

/* Ask for confirmation of @verb, or of its inverse @undo if the selected node is already in @state. */
static void confirm(struct top *t, enum top_state state, const char *verb, const char *undo)
{
	if (t->selected)
		t->pending_fault = t->selected->value[TOP_STATE] == state ? undo : verb;
}

static void type_filter(struct top *t, int key)
{
	const size_t n = strlen(t->filter);

	if (key == '\r' || key == '\n' || key == GN_KEY_ESCAPE)
		t->editing_filter = false;
	if (key == GN_KEY_ESCAPE)
		memset(t->filter, 0, sizeof(t->filter));
	else if ((key == 127 || key == '\b') && n)
		t->filter[n - 1] = '\0';
	else if (key > ' ' && key < 127 && n + 1 < sizeof(t->filter))
		t->filter[n] = (char)key;
}

static void move(struct top *t, long by)
{
	const long to = (long)selected_row(t) + by, last = (long)t->n_shown - 1;

	if (last >= 0)
		t->selected = t->shown[GN_MAX(0, GN_MIN(to, last))];
}

/* Return: false if the user quits. */
static bool handle_key(struct top *t, int key)
{
	const int page = GN_MAX(t->terminal.height - 8, 1);

	if (t->editing_filter) {
		type_filter(t, key);
		return true;
	}
	if (t->pending_fault) {
		if (key == 'y')
			inject_fault(t);
		t->pending_fault = NULL;
		return true;
	}
	*t->message.text = '\0';
	switch (key) {
	case 'q':
		return false;
	case 's':
		t->order.by = (t->order.by + 1) % (TOP_VALUES + 1);
		break;
	case 'r':
		t->order.reverse = !t->order.reverse;
		break;
	case '/':
		t->editing_filter = true;
		break;
	case '?':
	case 'h':
		t->show_help = !t->show_help;
		break;
	case 'p':
		confirm(t, TOP_PAUSED, "pause", "resume");
		break;
	case 'k':
		confirm(t, TOP_GONE, "kill", "restart");
		break;
	case GN_KEY_UP:
	case GN_KEY_DOWN:
		move(t, key == GN_KEY_UP ? -1 : 1);
		break;
	case GN_KEY_PAGE_UP:
	case GN_KEY_PAGE_DOWN:
		move(t, key == GN_KEY_PAGE_UP ? -page : page);
		break;
	}
	return true;
}

/* ---- the command ---- */

/* Return: 0, -EPIPE if the run has ended, or -Exxx. */
static int watch(struct top *t, struct gn_err *err)
{
	int key = GN_KEY_NONE;

	for (gn_time next = gn_now() + REFRESH_INTERVAL;; next = GN_MAX(next + REFRESH_INTERVAL, gn_now())) {
		do {
			draw(t);
			key = gn_terminal_read_key(&t->terminal, next);
			if (key == GN_KEY_QUIT || (key != GN_KEY_NONE && !handle_key(t, key)))
				return 0;
		} while (gn_now() < next);
		const int r = top_data_refresh(&t->data, err);

		if (r < 0)
			return r;
	}
}

/* Print the table once. Computing the rates takes two polls, one second apart. */
static int print_once(struct top *t, struct gn_err *err)
{
	nanosleep(&(struct timespec){ .tv_sec = 1 }, NULL);
	const int r = top_data_refresh(&t->data, err);

	if (r < 0)
		return r;
	t->n_shown = select_nodes(&t->data, &t->order, t->shown);
	print_summary(stdout, &t->data);
	putchar('\n');
	if (!t->data.any_runs) {
		gn_commands_print(t->data.observed.db, stdout);
		return 0;
	}
	for (size_t i = 0; i < t->data.n_events; i++)
		if (t->data.events[i].published && i + PLAIN_EVENTS >= t->data.n_events) {
			print_event(stdout, &t->data, i, PLAIN_WIDTH);
			putchar('\n');
		}
	print_header(stdout, &t->data, &t->order, PLAIN_WIDTH);
	for (size_t i = 0; i < t->n_shown; i++) {
		putchar('\n');
		print_node(stdout, t->shown[i], PLAIN_WIDTH);
	}
	putchar('\n');
	return 0;
}

int gn_top(const char *run, struct gn_err *err)
{
	struct top t = { .order = { .by = TOP_VALUES, .filter = t.filter } };
	int r = top_data_open(run, &t.data, err);

	if (r == 0)
		r = top_data_refresh(&t.data, err);
	t.shown = r < 0 ? NULL : gn_alloc(t.data.n_nodes, sizeof(*t.shown));
	if (r == 0 && gn_terminal_is_interactive()) {
		gn_terminal_enter(&t.terminal);
		r = watch(&t, err);
		gn_terminal_leave(&t.terminal);
	} else if (r == 0) {
		r = print_once(&t, err);
	}
	if (r == -EPIPE) { /* the run has ended, which is not an error */
		puts(err->text);
		r = 0;
	}
	free(t.shown);
	top_data_done(&t.data);
	return r;
}
