/* SPDX-License-Identifier: MIT */
#include "remote/batch/cluster.h"

#include <string.h>

#include "config/keys.h"
#include "remote/machine/scheduler.h"
#include "topo/load/load.h"

#define FIELD(member) .offset = offsetof(struct raw_machine, member)
#define EXAMPLE	      "{host: login.example.org, scheduler: slurm}"

struct raw_machine {
	struct gn_raw_machine common;
	struct gn_field type, options, walltime, tasks, poll, send, installed, trust;
	struct gn_field agent_address, agent_port, agent_cores, agent_memory;
};

/* clang-format off */
static const struct gn_key keys[] = {
	{ "type", "how to reach the machine", GN_TYPE_CHOICE, FIELD(type), .choices = gn_machine_types, .value = "ssh" },
	GN_MACHINE_KEYS("host", "user", "key", "folder", "none"),
	{ "options", "extra arguments for sbatch or qsub", GN_TYPE_VALUES, FIELD(options), .synonyms = "memory qos" },
	{ "walltime", "time limit of a task", GN_TYPE_STRING, FIELD(walltime), .synonyms = "time" },
	{ "tasks", "number of concurrent runs", GN_TYPE_UINT, FIELD(tasks), .min = 1, .max = 10000,
	  .synonyms = "cores nodes workers" },
	{ "poll", "longest interval between two polls of the machine", GN_TYPE_DURATION, FIELD(poll), .min = 100 * GN_MSEC,
	  .max = 3600 * GN_SEC, .value = "60s" },
	{ "send", "executable or .deb package to upload instead of the running gossipnet", GN_TYPE_STRING, FIELD(send),
	  .synonyms = "binary package" },
	{ "installed", "path of a gossipnet that is installed on the machine", GN_TYPE_STRING, FIELD(installed), .synonyms = "program" },
	{ "trust", "run the tasks with --trust", GN_TYPE_BOOL, FIELD(trust) },
	{ "agent_address", "address at which the other machines reach the agent", GN_TYPE_STRING, FIELD(agent_address) },
	{ "agent_port", "first of the agent's two ports", GN_TYPE_UINT, FIELD(agent_port), .min = 1, .max = UINT16_MAX - 1 },
	{ "agent_cores", "number of cores that the placement assumes", GN_TYPE_UINT, FIELD(agent_cores), .min = 1, .max = 65536 },
	{ "agent_memory", "memory that the placement assumes", GN_TYPE_SIZE, FIELD(agent_memory), .min = 1, .max = INT64_MAX },
};
/* clang-format on */
static const struct gn_schema schema = { "a machine", keys, GN_ARRAY_LEN(keys), sizeof(struct raw_machine),
					 EXAMPLE };

/* Check a key that is present against the other keys. Return: the end of an error message, or NULL. */
static const char *key_error(const struct raw_machine *m, const struct gn_key *k, const struct gn_field *f)
{
	if (f == &m->common.host || f == &m->common.user) /* checked by gn_machine_read() */
		return NULL;
	if (k->type == GN_TYPE_STRING && !*f->text)
		return "must not be empty";
	if (!m->common.scheduler.at && /* the tasks would run on the login node */
	    gn_has_word("account partition options", k->name))
		return "needs scheduler: slurm or pbs";
	if (f == &m->send && m->installed.at)
		return "and installed are mutually exclusive; remove one of them";
	if (f == &m->common.directory &&
	    (strchr(f->text, '$') || (f->text[0] == '~' && !strchr("/", f->text[1]))))
		return "may begin with ~/ but cannot contain variables or "
		       "~USER; write the full path";
	return NULL;
}

static void check(struct gn_diagnostics *diag, const struct gn_yaml *y, const struct raw_machine *m)
{
	for (const struct gn_key *k = keys; k < keys + GN_ARRAY_LEN(keys); k++) {
		const struct gn_field *f = gn_field_of(m, k);
		const char *error = f->at && !f->bad ? key_error(m, k, f) : NULL;

		if (error)
			gn_diag_error(diag, f->at->loc, "%s %s", k->name, error);
	}
	if (m->type.number == GN_MACHINE_SSH && !m->common.host.at && !m->common.raw.bad)
		gn_diag_error(diag, y->key_loc, "machine %s needs the key \"host\", or \"type: local\"",
			      y->key);
}

/* Parse a duration such as 90min or 1h30m. Return: seconds, or 0 if the text is invalid. */
static int64_t parse_seconds(const char *text)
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

/* Reject forms such as 12:00 or 12, which users and schedulers interpret differently. */
static gn_dur read_walltime(struct gn_diagnostics *diag, const struct gn_field *f)
{
	if (!f->text)
		return 0;
	const int64_t seconds = strchr(f->text, ':') != strrchr(f->text, ':') ? gn_walltime_parse(f->text)
									      : parse_seconds(f->text);

	if (seconds <= 0)
		gn_diag_error(diag, f->at->loc,
			      "invalid walltime; expected a duration such as 30m, "
			      "12h, 01:30:00 or 2-00:00:00");
	return (gn_dur)seconds * GN_SEC;
}

static void check_readable(struct gn_diagnostics *diag, const struct gn_field *f, const char *path)
{
	if (path && access(path, R_OK) < 0)
		gn_diag_error(diag, f->at->loc, "cannot read the %s file %s: %s", f->at->key, path,
			      strerror(errno));
}

static const char *const *read_strings(struct gn_yaml_reader *r, const struct gn_field *f)
{
	const char **words = gn_arena_alloc(r->arena, (f->n + 1) * sizeof(*words));

	for (uint32_t i = 0; i < f->n; i++)
		words[i] = ((const struct gn_field *)f->items)[i].text;
	return words;
}

static bool has_value(const struct gn_yaml *machine, const char *key, const char *text)
{
	const struct gn_yaml *y = gn_yaml_get(machine, key);

	return y && y->kind == GN_YAML_SCALAR && !strcmp(y->text, text);
}

/* Ignore empty and inapplicable keys, so that users can fill in a template or switch its type or scheduler
 * for a test. */
static void drop_unused_keys(struct gn_yaml *machine)
{
	for (const struct gn_yaml *y = machine->first, *next; y; y = next) {
		next = y->next;
		if (gn_yaml_is_null(y) ||
		    (has_value(machine, "type", "local") &&
		     gn_has_word("host port user key known_hosts ssh_config", y->key)) ||
		    (has_value(machine, "scheduler", "none") &&
		     gn_has_word("account partition options", y->key)))
			gn_yaml_remove(machine, y);
	}
}

static void read_machine(struct gn_hpc_cluster *c, struct gn_yaml_reader *r, struct gn_yaml *y)
{
	struct raw_machine m = { 0 };

	drop_unused_keys(y);
	gn_schema_walk_as(&schema, y, &m, r->arena, r->diag);
	check(r->diag, y, &m);
	c->machine = gn_machine_read(r, y->key, &m.common);
	c->machine.type = (enum gn_machine_type)m.type.number;
	c->machine.walltime = read_walltime(r->diag, &m.walltime);
	c->machine.options = read_strings(r, &m.options);
	c->tasks = (uint32_t)m.tasks.number;
	c->poll = m.poll.number;
	c->send = gn_machine_file(r, &m.send);
	c->installed = m.installed.text;
	c->trust = m.trust.number;
	c->agent.address = m.agent_address.text;
	c->agent.port = (uint16_t)m.agent_port.number;
	c->agent.cores = (uint32_t)m.agent_cores.number;
	c->agent.memory = m.agent_memory.number;
	check_readable(r->diag, &m.common.key, c->machine.key);
	check_readable(r->diag, &m.common.known_hosts, c->machine.known_hosts);
	check_readable(r->diag, &m.common.ssh_config, c->machine.ssh_config);
	check_readable(r->diag, &m.send, c->send);
}

/* The machines may also be listed under a `machines:` key, as in the proxy's configuration file. */
static void select_machine(struct gn_hpc_cluster *c, struct gn_yaml_reader *r, const struct gn_yaml *root,
			   const char *name)
{
	const struct gn_yaml *inner = gn_yaml_get(root, "machines");
	const struct gn_yaml *all = inner && inner->kind == GN_YAML_MAP ? inner : root;
	struct gn_yaml *y = gn_yaml_get(all, name);
	struct gn_word_list names = { 0 };

	for (const struct gn_yaml *other = all->first; other; other = other->next) {
		if (other->kind == GN_YAML_MAP)
			gn_word_list_add(&names, other->key);
	}
	if (!y && names.n)
		gn_diag_error(r->diag, all->loc, "unknown machine \"%s\"; the file defines %s", name,
			      names.text);
	else if (!y || y->kind != GN_YAML_MAP)
		gn_diag_error(r->diag, (y ? y : all)->loc, "%s", r->not_map_error);
	else if (gn_name_error(name))
		gn_diag_error(r->diag, y->key_loc, "the machine name \"%s\" %s", name, gn_name_error(name));
	else
		read_machine(c, r, y);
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

int gn_hpc_cluster_load(struct gn_hpc_cluster *c, const char *name, const char *file, const char *study,
			struct gn_diag_lines *errors, struct gn_err *err)
{
	GN_CLEANUP(gn_diag_done) struct gn_diagnostics diag = { .suggestions_left = 10000 };
	struct gn_yaml_reader reader = {
		.arena = &c->arena,
		.diag = &diag,
		.limits = gn_limits_default(),
		.empty_error = "the file is empty; define a machine, such as \"hpc: " EXAMPLE "\"",
		.not_map_error = "expected a machine name followed by a map, such as \"hpc: " EXAMPLE "\"",
	};

	file = file ? file : find_file(&c->arena, study);
	if (!file)
		return gn_fail(err, -EINVAL,
			       "cannot find machines.yaml in the current directory, next to "
			       "the study or topology, or in ~/.config/gossipnet; create one (see man "
			       "gossipnet-machines) or use --machines");
	const struct gn_yaml *root = gn_yaml_read_file(&reader, file);

	if (root)
		select_machine(c, &reader, root, name);
	const int r = gn_diag_format(&diag, errors);

	return r == -ENOMEM ? gn_fail(err, r, "out of memory") : r;
}

void gn_hpc_cluster_done(struct gn_hpc_cluster *c)
{
	gn_arena_done(&c->arena);
}
