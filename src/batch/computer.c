/* SPDX-License-Identifier: MIT */
#include "batch/computer.h"

#include <string.h>

#include "config/keys.h"
#include "machine/scheduler.h"
#include "topo/load.h"
#include "topo/load_text.h"

#define FIELD(member) .offset = offsetof(struct raw_machine, member)
#define EXAMPLE	      "{host: login.example.org, scheduler: slurm}"

struct raw_machine {
	struct gn_raw raw;
	struct gn_field type, host, port, user, key, known_hosts, ssh_config, folder, setup;
	struct gn_field scheduler, account, partition, options, walltime, tasks, poll, send, installed, trust;
};

/* clang-format off */
static const struct gn_key keys[] = {
	{ "type", "how it is reached", GN_TYPE_CHOICE, FIELD(type), .choices = gn_machine_types, .value = "ssh" },
	{ "host", "as ssh takes it", GN_TYPE_TEXT, FIELD(host), .also = "hostname address" },
	{ "port", "of its sshd", GN_TYPE_WHOLE, FIELD(port), .min = 1, .max = UINT16_MAX },
	{ "user", "who logs in", GN_TYPE_TEXT, FIELD(user), .also = "username login" },
	{ "key", "the file of a private key", GN_TYPE_TEXT, FIELD(key), .also = "SSHkey identity password" },
	{ "known_hosts", "a file with the host's key", GN_TYPE_TEXT, FIELD(known_hosts) },
	{ "ssh_config", "instead of ~/.ssh/config", GN_TYPE_TEXT, FIELD(ssh_config) },
	{ "folder", "one that all its nodes see", GN_TYPE_TEXT, FIELD(folder), .also = "directory workdir" },
	{ "setup", "commands for sh that come first", GN_TYPE_TEXT, FIELD(setup), .also = "modules" },
	{ "scheduler", "who starts tasks", GN_TYPE_CHOICE, FIELD(scheduler), .choices = gn_scheduler_names,
	  .value = "none" },
	{ "account", "which is charged", GN_TYPE_TEXT, FIELD(account), .also = "project" },
	{ "partition", "of Slurm, or the queue of PBS", GN_TYPE_TEXT, FIELD(partition), .also = "queue" },
	{ "options", "further arguments of sbatch or qsub", GN_TYPE_VALUES, FIELD(options), .also = "memory qos" },
	{ "walltime", "of a task", GN_TYPE_TEXT, FIELD(walltime), .also = "time" },
	{ "tasks", "runs at a time", GN_TYPE_WHOLE, FIELD(tasks), .min = 1, .max = 10000,
	  .also = "cores nodes workers" },
	{ "poll", "the longest pause between two connections", GN_TYPE_DURATION, FIELD(poll), .min = 100 * GN_MSEC,
	  .max = 3600 * GN_SEC, .value = "60s" },
	{ "send", "a program or a .deb to send instead of this program", GN_TYPE_TEXT, FIELD(send),
	  .also = "binary package" },
	{ "installed", "a gossipnet that is there", GN_TYPE_TEXT, FIELD(installed), .also = "program" },
	{ "trust", "as a worker's --trust", GN_TYPE_SWITCH, FIELD(trust) },
};
/* clang-format on */
static const struct gn_schema schema = { "a machine", keys, GN_ARRAY_LEN(keys), sizeof(struct raw_machine),
					 EXAMPLE };

/* What is wrong with a key that is written, given the others; or NULL. */
static const char *mistake_of(const struct raw_machine *m, const struct gn_key *k, const struct gn_field *f)
{
	if (k->type == GN_TYPE_TEXT && !*f->text)
		return "must not be empty";
	if (!m->scheduler.at && /* its tasks would run on the login node */
	    gn_has_word("account partition options", k->name))
		return "needs scheduler: slurm or pbs";
	if (f == &m->send && m->installed.at)
		return "and installed exclude each other: leave one";
	if (f == &m->folder && (strchr(f->text, '$') || (f->text[0] == '~' && !strchr("/", f->text[1]))))
		return "knows ~/ but no variables or other homes: write the path out";
	return f == &m->host || f == &m->user ? gn_machine_word_mistake(f->text) : NULL;
}

static void check(struct gn_report *report, const struct gn_yaml *y, const struct raw_machine *m)
{
	for (const struct gn_key *k = keys; k < keys + GN_ARRAY_LEN(keys); k++) {
		const struct gn_field *f = gn_field_of(m, k);
		const char *mistake = f->at && !f->bad ? mistake_of(m, k, f) : NULL;

		if (mistake)
			gn_mistake_at(report, f->at->place, "%s %s", k->name, mistake);
	}
	if (m->type.number == GN_MACHINE_SSH && !m->host.at && !m->raw.bad)
		gn_mistake_at(report, y->key_place, "%s needs host, or type: local", y->key);
}

/* 90min, 1h30m. Return: 0 if it is no such text. */
static int64_t seconds_of(const char *text)
{
	static const char units[] = "smhd";
	static const int64_t sizes[] = { 1, 60, 3600, 86400 };
	int64_t seconds = 0;

	for (char *end; *text; text = end + (strncmp(end, "min", 3) ? 1 : 3)) {
		const long n = strtol(text, &end, 10);
		const char *unit = end > text && *end ? strchr(units, *end) : NULL;

		if (!unit || n < 0 || n >= 100000 || seconds > INT32_MAX)
			return 0;
		seconds += n * sizes[unit - units];
	}
	return seconds;
}

/* Not 12:00 or 12, which people and schedulers read differently. */
static gn_dur walltime_of(struct gn_report *report, const struct gn_field *f)
{
	if (!f->text)
		return 0;
	const int64_t seconds = strchr(f->text, ':') != strrchr(f->text, ':') ? gn_walltime_parse(f->text)
									      : seconds_of(f->text);

	if (seconds <= 0)
		gn_mistake_at(report, f->at->place,
			      "walltime must be such as 30m, 12h, 01:30:00 or 2-00:00:00");
	return (gn_dur)seconds * GN_SEC;
}

static const char *file_of(struct gn_yaml_reader *r, const struct gn_field *f)
{
	const char *path = gn_machine_file(r, f);

	if (path && access(path, R_OK) < 0)
		gn_mistake_at(r->report, f->at->place, "%s: %s: %s", f->at->key, path, strerror(errno));
	return path;
}

static const char *const *words_of(struct gn_yaml_reader *r, const struct gn_field *f)
{
	const char **words = gn_arena_alloc(r->arena, (f->n + 1) * sizeof(*words));

	r->report->no_memory |= !words;
	for (uint32_t i = 0; words && i < f->n; i++)
		words[i] = ((const struct gn_field *)f->items)[i].text;
	return words;
}

static bool says(const struct gn_yaml *machine, const char *key, const char *text)
{
	const struct gn_yaml *y = gn_yaml_get(machine, key);

	return y && y->kind == GN_YAML_SCALAR && !strcmp(y->text, text);
}

/* People fill in a form, and change a word of it for a try. */
static void drop_idle_keys(struct gn_yaml *machine)
{
	for (const struct gn_yaml *y = machine->first, *next; y; y = next) {
		next = y->next;
		if (gn_yaml_is_null(y) ||
		    (says(machine, "type", "local") &&
		     gn_has_word("host port user key known_hosts ssh_config", y->key)) ||
		    (says(machine, "scheduler", "none") && gn_has_word("account partition options", y->key)))
			gn_yaml_remove(machine, y);
	}
}

static void take(struct gn_computer *c, struct gn_yaml_reader *r, struct gn_yaml *y)
{
	struct raw_machine m = { 0 };

	drop_idle_keys(y);
	gn_schema_walk_as(&schema, y, &m, r->arena, r->report);
	check(r->report, y, &m);
	c->machine = (struct gn_machine){
		.name = y->key,
		.type = (enum gn_machine_type)m.type.number,
		.host = m.host.text,
		.user = m.user.text,
		.port = (uint16_t)m.port.number,
		.key = file_of(r, &m.key),
		.known_hosts = file_of(r, &m.known_hosts),
		.ssh_config = file_of(r, &m.ssh_config),
		.folder = m.folder.text,
		.setup = m.setup.text,
		.scheduler = (enum gn_scheduler_kind)m.scheduler.number,
		.account = m.account.text,
		.partition = m.partition.text,
		.walltime = walltime_of(r->report, &m.walltime),
		.options = words_of(r, &m.options),
	};
	c->tasks = (uint32_t)m.tasks.number;
	c->poll = m.poll.number;
	c->send = file_of(r, &m.send);
	c->installed = m.installed.text;
	c->trust = m.trust.number;
}

/* The names may also stand below `machines:`, as in the proxy's file. */
static void choose(struct gn_computer *c, struct gn_yaml_reader *r, const struct gn_yaml *root,
		   const char *name)
{
	const struct gn_yaml *inner = gn_yaml_get(root, "machines");
	const struct gn_yaml *all = inner && inner->kind == GN_YAML_MAP ? inner : root;
	struct gn_yaml *y = gn_yaml_get(all, name);
	struct gn_list names = { 0 };

	for (const struct gn_yaml *other = all->first; other; other = other->next) {
		if (other->kind == GN_YAML_MAP)
			gn_list_add(&names, other->key);
	}
	if (!y && names.n)
		gn_mistake_at(r->report, all->place, "there is no machine \"%s\", only %s", name, names.text);
	else if (!y || y->kind != GN_YAML_MAP)
		gn_mistake_at(r->report, (y ? y : all)->place, "%s", r->if_no_map);
	else if (gn_name_mistake(name))
		gn_mistake_at(r->report, y->key_place, "\"%s\": %s", name, gn_name_mistake(name));
	else
		take(c, r, y);
}

static const char *find_file(struct gn_arena *arena, const char *study)
{
	const char *slash = strrchr(study, '/'), *config = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");
	const char *places[] = {
		"machines.yaml",
		slash ? gn_arena_format(arena, "%.*s/machines.yaml", (int)(slash - study), study) : NULL,
		config && *config ? gn_arena_format(arena, "%s/gossipnet/machines.yaml", config) : NULL,
		home ? gn_arena_format(arena, "%s/.config/gossipnet/machines.yaml", home) : NULL,
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(places); i++) {
		if (places[i] && !access(places[i], F_OK))
			return places[i];
	}
	return NULL;
}

int gn_computer_load(struct gn_computer *c, const char *name, const char *file, const char *study,
		     struct gn_mistakes *mistakes, struct gn_err *err)
{
	GN_CLEANUP(gn_report_done) struct gn_report report = { .suggestions_left = 10000 };
	struct gn_yaml_reader reader = {
		.arena = &c->arena,
		.report = &report,
		.limits = gn_limits_default(),
		.if_empty = "the file is empty: write a line such as \"hpc: " EXAMPLE "\"",
		.if_no_map = "a machine is a name and a map, such as \"hpc: " EXAMPLE "\"",
	};

	file = file ? file : find_file(&c->arena, study);
	if (!file)
		return gn_fail(err, -EINVAL,
			       "there is no machines.yaml here, beside the study or in ~/.config/gossipnet: "
			       "write one (man gossipnet-machines), or name it with --machines");
	const struct gn_yaml *root = gn_yaml_read_file(&reader, file);

	if (root)
		choose(c, &reader, root, name);
	const int r = gn_report_give(&report, mistakes);

	return r == -ENOMEM ? gn_fail(err, r, "out of memory") : r;
}

void gn_computer_done(struct gn_computer *c)
{
	gn_arena_done(&c->arena);
}
