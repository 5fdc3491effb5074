/* SPDX-License-Identifier: MIT */
/* Programs that the file puts into nodes. */
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "topo/planning.h"
#include "util/pattern.h"

#define READY_TIMEOUT (30 * GN_SEC) /* the key's default */

static void no_memory(const struct gn_cluster *cluster GN_UNUSED, struct gn_sizes *ret)
{
	*ret = (struct gn_sizes){ 0 };
}

const struct gn_protocol gn_programs_protocol = {
	.abi = GN_PROTOCOL_ABI,
	.name = "programs",
	.help = "what the nodes' own programs do",
	.sizes = no_memory,
};

int gn_planning_command(struct gn_planning *p, const struct gn_field *written, gn_words *ret)
{
	static const char *const shell[] = { "/bin/sh", "-c" };
	const bool is_text = written->at && written->at->kind == GN_YAML_SCALAR;
	const struct gn_field *items = written->items;
	const uint32_t before = is_text ? GN_ARRAY_LEN(shell) : 0;

	*ret = NULL;
	if (!written->at || written->bad)
		return 0;
	if (!written->n || !*items[0].text) {
		gn_mistake_at(p->report, written->at->place, "the command is empty");
		return 0;
	}
	const char **words = gn_arena_alloc(&p->arena, (before + written->n + 1) * sizeof(*words));

	if (!words)
		return -ENOMEM;
	for (uint32_t i = 0; i < before; i++)
		words[i] = shell[i];
	for (uint32_t i = 0; i < written->n; i++)
		words[before + i] = items[i].text;
	*ret = words;
	return 0;
}

const char *gn_planning_command_text(struct gn_planning *p, const struct gn_field *written)
{
	const struct gn_field *items = written->items;
	const char *text = items[0].text;

	for (uint32_t i = 1; text && i < written->n; i++)
		text = gn_arena_format(&p->arena, "%s %s", text, items[i].text);
	return text;
}

/* Without memory n stays 0, and the report says so. */
static void copy_texts(struct gn_planning *p, const struct gn_field *written,
		       const struct gn_named_text **ret, uint32_t *ret_n)
{
	const struct gn_field *items = written->items;
	struct gn_named_text *texts =
		written->bad ? NULL : gn_arena_alloc(&p->arena, (written->n + 1) * sizeof(*texts));

	for (uint32_t i = 0; texts && i < written->n; i++) {
		const struct gn_yaml *y = items[i].at;
		const char *equals = y->key ? NULL : strchr(y->text, '=');

		texts[i] = y->key ? (struct gn_named_text){ y->key, y->text }
				  : (struct gn_named_text){ gn_arena_copy(&p->arena, y->text,
									  (size_t)(equals - y->text)),
							    equals + 1 };
		if (!texts[i].name)
			p->report->no_memory = true;
	}
	*ret = texts;
	*ret_n = texts ? written->n : 0;
}

/* "." or ".." as a part of the path, or an empty one: it leads elsewhere than it seems to. */
static bool has_dots(const char *path)
{
	for (const char *part = path; part; part = strchr(part + 1, '/')) {
		const size_t n = strcspn(part + 1, "/");

		if (!n || (n <= 2 && !strncmp(part + 1, "..", n)))
			return true;
	}
	return false;
}

/* Those that they are copies of are looked for from where they are written. */
static void plan_files(struct gn_planning *p, const struct gn_field *written, struct gn_program *ret)
{
	const struct gn_field *items = written->items;
	struct gn_named_text *files =
		written->bad ? NULL : gn_arena_alloc(&p->arena, (written->n + 1) * sizeof(*files));

	for (uint32_t i = 0; files && i < written->n; i++) {
		const struct gn_yaml *y = items[i].at;
		const char *path = y->key ? gn_yaml_path(p->reader, y) : NULL;

		files[i] = (struct gn_named_text){ y->key, path };
		if (!y->key || *y->key != '/' || has_dots(y->key))
			gn_mistake_at(
				p->report, y->place,
				"files must be a map from paths in the node to files: /etc/my.conf: my.conf");
		else if (path && access(path, R_OK) < 0)
			gn_mistake_at(p->report, y->place, "%s: %s", path, strerror(errno));
	}
	ret->files = files;
	ret->n_files = files ? written->n : 0;
}

static void check_pattern(struct gn_planning *p, const struct gn_field *written, const char *name,
			  bool needs_event)
{
	struct gn_pattern *pattern = NULL;
	struct gn_err err;

	if (!written->at || written->bad)
		return;
	if (gn_pattern_new(written->text, &pattern, &err) < 0)
		gn_mistake_at(p->report, written->at->place, "%s is no regular expression: %s", name,
			      err.text);
	else if (needs_event && !strstr(written->text, "$EVENT"))
		gn_mistake_at(p->report, written->at->place,
			      "%s must have $EVENT where the line has the event's name: \"got $EVENT$\"",
			      name);
	gn_pattern_free(pattern);
}

static void plan_informed(struct gn_planning *p, const struct gn_raw_informed *i, struct gn_program *ret)
{
	if (!i || i->raw.bad)
		return;
	check_pattern(p, &i->output, "output", true);
	ret->informed = i->output.at ? i->output.text : "";
	if (!i->output.at && i->file.at)
		gn_mistake_at(p->report, i->file.at->key_place,
			      "file needs output: the line in it that means that the node knows the event");
	else if (!i->output.at && !i->socket.number)
		gn_mistake_at(p->report, i->raw.place,
			      "informed needs output, the line that means it, or socket: true");
	ret->informed_file = i->file.text;
	if (i->file.at && *i->file.text != '/')
		gn_mistake_at(p->report, i->file.at->place,
			      "file must be a path from / on, as the program sees it");
}

static int plan_ready(struct gn_planning *p, const struct gn_raw_ready *r, struct gn_program *ret)
{
	ret->ready.timeout = READY_TIMEOUT;
	if (!r || r->raw.bad)
		return 0;
	const int ways = (r->output.at != NULL) + (r->port.at != NULL) + (r->command.at != NULL);

	if (ret->speaks && ways)
		gn_mistake_at(
			p->report, r->raw.place,
			"a program that speaks maelstrom is ready when it has answered: ready has only timeout");
	if (ret->speaks) {
		ret->ready.timeout = r->timeout.number;
		return 0;
	}
	if (ways != 1)
		gn_mistake_at(p->report, r->raw.place, "ready needs one of output, port and command%s",
			      ways ? ", not more" : "");
	check_pattern(p, &r->output, "output", false);
	ret->ready.output = r->output.text;
	ret->ready.port = (uint16_t)r->port.number;
	ret->ready.timeout = r->timeout.number;
	return gn_planning_command(p, &r->command, &ret->ready.command);
}

static void plan_start(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *ret)
{
	const struct gn_field *f = &n->start;
	const struct gn_raw_start *map = f->items;
	char text[2][GN_UNIT_TEXT];

	ret->starts_later = f->at != NULL;
	ret->start = map ? map->at.number : f->number;
	ret->start_every = map ? map->every.number : 0;
	const uint64_t last = ret->start + (n->count.at ? n->count.number - 1 : 0) * ret->start_every;

	if (f->at && !p->raw->duration.bad && last >= p->t.duration)
		gn_mistake_at(p->report, f->at->place,
			      "the last one would start at %s, but the run ends after %s",
			      gn_unit_format(GN_QUANTITY_DURATION, last, text[0]),
			      gn_unit_format(GN_QUANTITY_DURATION, p->t.duration, text[1]));
}

static void plan_stop(const struct gn_raw_stop *s, struct gn_program *ret)
{
	static const int signals[] = { SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGKILL };

	ret->stop_signal = signals[s->signal.number];
	ret->stop_patience = s->patience.number;
}

const char *gn_planning_folder(struct gn_planning *p, const struct gn_field *folder,
			       const struct gn_yaml *beside)
{
	struct gn_yaml here = *beside;

	here.text = ".";
	const char *path = gn_yaml_path(p->reader, folder->at ? folder->at : &here);
	GN_CLEANUP(gn_free_p) char *absolute = path ? realpath(path, NULL) : NULL;

	if (path && !absolute)
		gn_mistake_at(p->report, folder->at ? folder->at->place : beside->place, "folder %s: %s",
			      path, strerror(errno));
	return absolute ? gn_arena_copy(&p->arena, absolute, strlen(absolute)) : NULL;
}

/* Of the machine, so absolute. */
static int plan_writable(struct gn_planning *p, const struct gn_field *written, struct gn_program *ret)
{
	const struct gn_field *items = written->items;
	const char **paths = gn_arena_alloc(&p->arena, (written->n + 1) * sizeof(*paths));

	if (!paths)
		return -ENOMEM;
	for (uint32_t i = 0; i < written->n && !written->bad; i++) {
		paths[i] = items[i].text;
		if (*paths[i] != '/' || has_dots(paths[i]) || access(paths[i], F_OK) < 0)
			gn_mistake_at(p->report, items[i].at->place,
				      "writable: this machine has no %s, a path from / on", paths[i]);
	}
	ret->writable = paths;
	return 0;
}

/* Keys that say how to treat a program, where there is none. */
static void check_no_program(struct gn_planning *p, const struct gn_raw_node *n)
{
	const struct {
		const struct gn_field *f;
		const char *name;
	} keys[] = {
		{ &n->environment, "environment" },
		{ &n->files, "files" },
		{ &n->folder, "folder" },
		{ &n->writable, "writable" },
		{ &n->user, "user" },
		{ &n->informed, "informed" },
		{ &n->ready, "ready" },
		{ &n->start, "start" },
		{ &n->restart, "restart" },
		{ &n->stop, "stop" },
		{ &n->expect, "expect" },
		{ &n->speaks, "speaks" },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(keys); i++)
		if (keys[i].f->at)
			gn_mistake_at(p->report, keys[i].f->at->key_place,
				      "%s needs command: the program that it is about", keys[i].name);
}

/* Return: whether there is a program that can be planned. */
static bool has_program(struct gn_planning *p, const struct gn_raw_node *n)
{
	if (!n->command.at)
		check_no_program(p, n);
	else if (p->t.ideal && !n->raw.bad)
		gn_mistake_at(p->report, n->command.at->key_place,
			      "a program needs a network that can be run: give the topology links");
	else if (gn_bridges(n->kind.number))
		gn_mistake_at(p->report, n->command.at->key_place, "a %s runs no program", n->kind.text);
	else
		return !n->raw.bad;
	return false;
}

int gn_planning_program(struct gn_planning *p, const struct gn_raw_node *n, const struct gn_program **ret)
{
	if (!has_program(p, n))
		return 0;
	struct gn_program *program = gn_arena_alloc(&p->arena, sizeof(*program));

	if (!program)
		return -ENOMEM;
	program->written = gn_planning_command_text(p, &n->command);
	program->folder = gn_planning_folder(p, &n->folder, n->command.at);
	copy_texts(p, &n->environment, &program->environment, &program->n_environment);
	plan_files(p, &n->files, program);
	plan_informed(p, n->informed.items, program);
	plan_start(p, n, program);
	plan_stop(n->stop.items, program);
	program->speaks = (enum gn_speaks)n->speaks.number;
	if (program->speaks && n->informed.at)
		gn_mistake_at(p->report, n->informed.at->key_place,
			      "a program that speaks %s is asked what it knows: leave informed out",
			      n->speaks.text);
	else if (program->speaks)
		program->informed = "";
	program->restart = (enum gn_restart)n->restart.number;
	program->expect = (enum gn_expect)n->expect.number;
	program->user = n->user.text;
	int r = gn_planning_command(p, &n->command, &program->command);

	*ret = program;
	if (!r)
		r = plan_writable(p, &n->writable, program);
	return r ? r : plan_ready(p, n->ready.items, program);
}
