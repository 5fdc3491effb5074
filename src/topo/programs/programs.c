/* SPDX-License-Identifier: MIT */
/* Plans the program of an entry of `nodes:`: its command, environment and files, its start and stop, and the
 * patterns and probes that show when it is ready or informed of an event. */
#include <string.h>

#include "config/scalar.h"
#include "topo/programs/programs.h"
#include "util/pattern.h"
#include "util/signals.h"

#define READY_TIMEOUT (30 * GN_SEC) /* default of ready.timeout */

/* Released files may rely on "NAME:" being empty, so that form of null is not an error. */
static void plan_environment(struct gn_planning *p, const struct gn_field *written, struct gn_program *ret)
{
	const struct gn_field *items = written->items;
	bool *is_from_group = gn_arena_alloc(&p->arena, written->n + 1);

	ret->is_from_group = is_from_group;
	gn_planning_texts(p, written, &ret->environment, &ret->n_environment);
	for (uint32_t i = 0; i < ret->n_environment; i++) {
		is_from_group[i] = items[i].items != NULL; /* gn_planning_variables() computes the value */
		if (gn_yaml_is_null(items[i].at))
			gn_yaml_warn(p->reader, items[i].at->key_loc,
				     "the variable %s has no value, so it is empty and not taken from your "
				     "shell as in Docker Compose; write a value, or \"\"",
				     items[i].at->key);
	}
}

const struct gn_program *gn_planning_node_variables(struct gn_planning *p, const struct gn_raw_node *n)
{
	struct gn_program *ret =
		n->environment.at && !n->raw.bad ? gn_arena_alloc(&p->arena, sizeof(*ret)) : NULL;

	if (ret)
		plan_environment(p, &n->environment, ret);
	return ret;
}

/* Return whether an absolute path has an empty, "." or ".." component. */
static bool has_dots(const char *path)
{
	for (const char *part = path; part; part = strchr(part + 1, '/')) {
		const size_t n = strcspn(part + 1, "/");

		if (!n || (n <= 2 && !strncmp(part + 1, "..", n)))
			return true;
	}
	return false;
}

/* Plan `files:`. A relative source path is resolved against the topology file that contains it. */
static void plan_files(struct gn_planning *p, const struct gn_field *written, struct gn_program *ret)
{
	const struct gn_field *items = written->items;
	struct gn_named_text *files =
		written->bad ? NULL : gn_arena_alloc(&p->arena, (written->n + 1) * sizeof(*files));

	for (uint32_t i = 0; files && i < written->n; i++) {
		const struct gn_yaml *y = items[i].at;
		const char *path = y->key && gn_scalar_line(y, "a file name", p->diag)
					   ? gn_yaml_path(p->reader, y)
					   : NULL;

		files[i] = (struct gn_named_text){ y->key, path };
		if (!y->key || *y->key != '/' || has_dots(y->key))
			gn_value_error(p, y,
				       "\"files\" must map absolute paths in the node "
				       "to source files, such as /etc/my.conf: my.conf");
		else if (path && access(path, R_OK) < 0)
			gn_value_error(p, y, "cannot read %s: %s", path, strerror(errno));
	}
	ret->files = files;
	ret->n_files = files ? written->n : 0;
}

int gn_planning_pattern(struct gn_planning *p, const char *text, const char *key, struct gn_location at)
{
	struct gn_pattern *pattern = NULL;
	struct gn_err err;

	if (gn_pattern_new(text, &pattern, &err) < 0) {
		gn_diag_error(p->diag, at, "%s is not a valid regular expression: %s", key, err.text);
		return -EINVAL;
	}
	const int groups = (int)gn_pattern_groups(pattern);

	gn_pattern_free(pattern);
	return groups;
}

static void check_pattern(struct gn_planning *p, const struct gn_field *written, bool needs_event)
{
	if (!written->at || written->bad ||
	    gn_planning_pattern(p, written->text, "output", written->at->loc) < 0)
		return;
	if (needs_event && !strstr(written->text, "$EVENT") && !strstr(written->text, "$NUMBER"))
		gn_value_error(
			p, written->at,
			"output must contain $EVENT in place of the event's name, as in \"got $EVENT$\", "
			"or $NUMBER in place of its number");
}

static void plan_informed(struct gn_planning *p, const struct gn_raw_informed *i, struct gn_program *ret)
{
	if (!i || i->raw.bad)
		return;
	check_pattern(p, &i->output, true);
	ret->informed = i->output.at ? i->output.text : "";
	if (!i->output.at && i->file.at)
		gn_key_error(p, i->file.at,
			     "\"informed.file\" requires \"informed.output\", "
			     "the pattern of the line that reports an event");
	else if (!i->output.at && !i->socket.number)
		gn_diag_error(p->diag, i->raw.loc,
			      "\"informed\" needs the key \"output\" (a pattern "
			      "for lines that report an event) or \"socket: true\"");
	ret->informed_file = i->file.text;
	if (i->file.at && *i->file.text != '/')
		gn_value_error(p, i->file.at, "\"informed.file\" must be an absolute path inside the node");
}

static void plan_ready(struct gn_planning *p, const struct gn_raw_ready *r, struct gn_program *ret)
{
	ret->ready.timeout = READY_TIMEOUT;
	if (!r || r->raw.bad)
		return;
	const int probes = (r->output.at != NULL) + (r->port.at != NULL) + (r->command.at != NULL);

	ret->ready.timeout = r->timeout.number;
	ret->ready.has_timeout = r->timeout.at != NULL;
	if (ret->speaks && probes)
		gn_diag_error(p->diag, r->raw.loc,
			      "a Maelstrom program is ready once it replies, "
			      "so \"ready\" accepts only the key \"timeout\"");
	if (ret->speaks)
		return;
	if (probes > 1) /* gn_planning_lifecycle() knows whether there may be none */
		gn_diag_error(p->diag, r->raw.loc, GN_READY_KEYS_MESSAGE);
	check_pattern(p, &r->output, false);
	ret->ready.output = r->output.text;
	ret->ready.port = (uint16_t)r->port.number;
	gn_planning_command(p, &r->command, &ret->ready.command);
}

static void plan_start(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *ret)
{
	const struct gn_field *f = &n->start;
	const struct gn_raw_start *map = f->items;

	ret->delayed_start = f->at != NULL;
	ret->start = map ? map->at.number : f->number;
	ret->start_every = map ? map->every.number : 0;
	const uint64_t last = ret->start + (n->count.at ? n->count.number - 1 : 0) * ret->start_every;

	if (f->at && !p->raw->duration.bad && last >= p->t.duration)
		gn_value_error(p, f->at, "the last program would start at %s, but the run ends after %s",
			       GN_AS_DURATION(last), GN_AS_DURATION(p->t.duration));
}

static void plan_stop(struct gn_planning *p, const struct gn_raw_stop *s, struct gn_program *ret)
{
	ret->stop_signal = s->signal.at ? gn_signal_number(s->signal.text) : 0;
	if (s->signal.at && !ret->stop_signal)
		gn_value_error(p, s->signal.at,
			       "unknown signal \"%s\"; use a name such as TERM or SIGQUIT, or a number",
			       s->signal.text);
	ret->stop_timeout = s->patience.number;
}

/* Plan `writable:`, a list of absolute paths on the host. */
static void plan_writable(struct gn_planning *p, const struct gn_field *written, struct gn_program *ret)
{
	const struct gn_field *items = written->items;
	gn_strv paths = gn_planning_words(p, written);

	for (uint32_t i = 0; i < written->n && !written->bad; i++) {
		if (!gn_scalar_line(items[i].at, "writable", p->diag))
			continue;
		if (*paths[i] != '/' || has_dots(paths[i]) || access(paths[i], F_OK) < 0)
			gn_value_error(p, items[i].at,
				       "writable: %s is not an existing absolute path on this machine",
				       paths[i]);
	}
	ret->writable = paths;
}

/* Report program settings in an entry that has no command. */
static void check_no_program(struct gn_planning *p, const struct gn_raw_node *n)
{
	const struct gn_yaml *keys[] = { n->files.at,	   n->folder.at,	   n->writable.at,
					 n->user.at,	   n->informed.at,	   n->ready.at,
					 n->start.at,	   n->restart.at,	   n->stop.at,
					 n->expect.at,	   n->speaks.at,	   n->state.at,
					 n->faults.at,	   n->monotonic_offset.at, n->healthcheck.at,
					 n->depends_on.at, n->max_restarts.at,	   n->expendable.at,
					 n->disk.at,	   n->disk_size.at };

	for (size_t i = 0; i < GN_ARRAY_LEN(keys); i++)
		if (keys[i])
			gn_key_error(p, keys[i],
				     "the key \"%s\" applies only to a node that "
				     "runs a program; add the key \"command\" or \"image\"",
				     keys[i]->key);
}

/* @container is the value that makes the entry @n a container, or NULL. */
static bool has_program(struct gn_planning *p, const struct gn_raw_node *n, const struct gn_yaml *container)
{
	const struct gn_yaml *key = container ? container : n->command.at;

	if (!container)
		gn_planning_no_container(p, n);
	if (!key)
		check_no_program(p, n);
	else if (p->t.ideal && !n->raw.bad)
		gn_key_error(p, key,
			     "running a program requires a topology with links or a \"network\" section");
	else if (gn_bridges(n->kind.number))
		gn_key_error(p, key, "a %s cannot run a program", n->kind.text);
	else
		return !n->raw.bad;
	return false;
}

static void plan_host_program(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *ret)
{
	ret->command_text = gn_planning_command_text(p, &n->command);
	ret->user = n->user.text;
	gn_planning_command(p, &n->command, &ret->command);
}

struct gn_program *gn_planning_program(struct gn_planning *p, const struct gn_raw_node *n)
{
	const struct gn_yaml *container = n->image.at ? n->image.at : n->build.at;

	if (!has_program(p, n, container))
		return NULL;
	struct gn_program *program = gn_arena_alloc(&p->arena, sizeof(*program));

	program->directory = gn_planning_directory(p, &n->folder, container ? container : n->command.at);
	plan_environment(p, &n->environment, program);
	plan_files(p, &n->files, program);
	plan_informed(p, n->informed.items, program);
	plan_start(p, n, program);
	plan_stop(p, n->stop.items, program);
	program->speaks = (enum gn_speaks)n->speaks.number;
	if (program->speaks && n->informed.at)
		gn_key_error(p, n->informed.at,
			     "a program with \"speaks: %s\" is polled for the "
			     "events it has received; remove the key \"informed\"",
			     n->speaks.text);
	else if (program->speaks)
		program->informed = "";
	program->restart = (enum gn_restart)n->restart.number;
	program->expect = (enum gn_expect)n->expect.number;
	if (container)
		gn_planning_container(p, n, program);
	else
		plan_host_program(p, n, program);

	plan_writable(p, &n->writable, program);
	plan_ready(p, n->ready.items, program);
	return program;
}
