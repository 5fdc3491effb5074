/* SPDX-License-Identifier: MIT */
/* The engine that runs the agents as a service on the nodes of a Docker Swarm, in a stack that either it or
 * the user deploys. It uses the docker command, which knows the user's contexts and logins. */
#include "remote/agent/swarm.h"

#include <inttypes.h>
#include <poll.h>
#include <string.h>

#include "image/tool.h"
#include "live/environment/task_mounts.h"
#include "remote/agent/engine.h"
#include "remote/agent/handshake.h"
#include "util/arena.h"
#include "util/log.h"

/* The ports of runs lie below those that Swarm publishes and those that Linux assigns. */
enum { FIRST_PORT = 20000, PORT_PAIRS = 5000, PORT_ATTEMPTS = 10, WORDS_MAX = 16 };

#define DOCKER_TIMEOUT (30 * GN_SEC)
#define BRIEF_TIMEOUT  (4 * GN_SEC) /* for removal and for explanations */
#define PULL_TIMEOUT   (600 * GN_SEC)
#define CHECK_INTERVAL (500 * GN_MSEC)
#define WORDS(...)     ((const char *const[]){ "docker", __VA_ARGS__, NULL })

struct swarm {
	struct gn_engine engine;
	struct gn_arena arena;
	const struct gn_cancel_check *cancel;
	struct gn_swarm_stack stack; /* .run is NULL for a stack that the user has deployed */
	char run[17], name[32];
	const char *service;
	const char **nodes;	   /* by machine: the ID of the Swarm node */
	char *tasks, *older_tasks; /* from list_tasks(): at @listed, and before this run */
	gn_time listed;
};

/* ---- the docker command ---- */

/* Run @argv, followed by the lines of @more if that is not NULL. The caller frees *@ret, even on failure. */
static int docker(const char *const argv[], const char *more, gn_dur timeout, char **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *lines = gn_strdup(more ? more : "");
	GN_CLEANUP(gn_free_p)
	const char **all = gn_alloc(WORDS_MAX + strlen(lines), sizeof(*all));
	struct gn_tool tool = { .timeout = timeout };
	size_t n = 0;

	for (; argv[n]; n++)
		all[n] = argv[n];
	for (char *rest, *line = strtok_r(lines, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest))
		all[n++] = line;
	const int r = gn_tool_run(&tool, all, err);

	free(*ret);
	*ret = tool.output;
	return r;
}

static int docker_with_input(const char *const argv[], const char *input, struct gn_err *err)
{
	struct gn_tool tool = { .timeout = DOCKER_TIMEOUT, .input = input };
	const int r = gn_tool_run(&tool, argv, err);

	free(tool.output);
	return r;
}

/* Split the next line of *@rest at its tabs. Return: false after the last line. */
static bool next_row(char **rest, char **fields, size_t n)
{
	char *line = *rest && **rest ? strsep(rest, "\n") : NULL;

	for (size_t i = 0; line && i < n; i++)
		fields[i] = strchr(line, '\t') && i + 1 < n ? strsep(&line, "\t") : line;
	return line;
}

/* ---- tasks ---- */

enum { TASK_ID, TASK_NODE, TASK_DESIRED, TASK_STATE, TASK_ERROR, TASK_FIELDS };

static int list_tasks(const struct swarm *s, gn_dur timeout, char **ret, struct gn_err *err)
{
	return docker(WORDS("service", "ps", "--no-trunc", "--no-resolve", "--format",
			    "{{.ID}}\t{{.Node}}\t{{.DesiredState}}\t{{.CurrentState}}\t{{.Error}}",
			    s->service),
		      NULL, timeout, ret, err);
}

static bool is_in_state(char *const task[], const char *states)
{
	task[TASK_STATE][strcspn(task[TASK_STATE], " ")] = '\0'; /* "Failed 2 seconds ago" */
	return gn_has_word(states, task[TASK_STATE]);
}

/* Return whether the deployed stack has an agent on @node, or is about to restart one. */
static bool has_task(const struct swarm *s, const char *node)
{
	GN_CLEANUP(gn_free_p) char *copy = gn_strdup(s->older_tasks);
	char *rest = copy, *task[TASK_FIELDS];

	while (next_row(&rest, task, TASK_FIELDS))
		if (!strcmp(task[TASK_NODE], node) && gn_has_word("Running Ready", task[TASK_DESIRED]))
			return true;
	return false;
}

/* A task that had started before this run may have served another one. */
static bool is_older(const struct swarm *s, const char *id)
{
	GN_CLEANUP(gn_free_p) char *copy = gn_strdup(s->older_tasks);
	char *rest = copy, *task[TASK_FIELDS];

	while (next_row(&rest, task, TASK_FIELDS))
		if (!strcmp(task[TASK_ID], id))
			return is_in_state(task, "Running Complete Failed Rejected Shutdown Orphaned");
	return false;
}

static int explain(const struct swarm *s, char *const task[], struct gn_err *err)
{
	struct gn_tool log = { .timeout = BRIEF_TIMEOUT, .merges_messages = true };
	const bool has_log =
		is_in_state(task, "Failed") &&
		!gn_tool_run(&log, WORDS("service", "logs", "--raw", "--tail=1", task[TASK_ID]), NULL);
	GN_CLEANUP(gn_free_p) char *last = log.output;

	if (strstr(task[TASK_ERROR], "No such image"))
		return gn_fail(
			err, -ENOENT,
			"Docker cannot find the image %s; build it with `docker build -f deploy/Dockerfile "
			"--target agent -t " GN_SWARM_IMAGE
			" .` and load it on every machine, or push it to a "
			"registry and use --agent-image",
			s->stack.image);
	if (has_log && *last)
		return gn_fail(err, -EIO, "the Swarm task failed: %.*s", (int)strcspn(last, "\n"), last);
	return gn_fail(err, -EIO, "the Swarm task has ended in the state %s%s%s", task[TASK_STATE],
		       *task[TASK_ERROR] ? ": " : "", task[TASK_ERROR]);
}

static int swarm_check(struct gn_engine *e, uint32_t machine, struct gn_err *err)
{
	struct swarm *s = (struct swarm *)e;

	/* One listing serves all machines. A manager that does not answer says nothing about the agents. */
	if (s->service && (!s->listed || gn_now() - s->listed >= CHECK_INTERVAL)) {
		struct gn_err why;

		if (list_tasks(s, BRIEF_TIMEOUT, &s->tasks, &why) && strstr(why.text, "no such service"))
			return gn_fail(err, -ENOENT, "the Swarm service %s has been removed", s->service);
		s->listed = gn_now();
	}
	GN_CLEANUP(gn_free_p) char *copy = gn_strdup(s->tasks);
	char *rest = copy, *task[TASK_FIELDS];

	while (next_row(&rest, task, TASK_FIELDS))
		if (!strcmp(task[TASK_NODE], s->nodes[machine]) && !is_older(s, task[TASK_ID]) &&
		    is_in_state(task, "Complete Failed Rejected Shutdown Orphaned"))
			return explain(s, task, err);
	return 0;
}

/* ---- starting and removing ---- */

/* The secret is named after the port. Names are unique in a Swarm, so creating it reserves the port. */
static int reserve_port(struct swarm *s, struct gn_err *err)
{
	char secret[GN_SECRET_TEXT], label[64];
	struct gn_err why;
	int r, attempts = 0;

	gn_secret_format(&s->engine.secret, secret);
	snprintf(label, sizeof(label), "--label=" GN_SWARM_RUN_LABEL "=%s", s->run);
	do {
		s->stack.port = (uint16_t)(FIRST_PORT + 2 * arc4random_uniform(PORT_PAIRS));
		snprintf(s->name, sizeof(s->name), "gossipnet-%u", s->stack.port);
		r = docker_with_input(WORDS("secret", "create", label, s->name, "-"), secret, &why);
	} while (r && strstr(why.text, "AlreadyExists") && ++attempts < PORT_ATTEMPTS);
	return r ? gn_fail(err, r, "cannot create the secret of the run: %s", why.text) : 0;
}

/* Only the manager's own engine can be asked. The agents of other nodes fail in gn_task_remount(). */
static int check_apparmor(const struct swarm *s, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *info = NULL;

	if (docker(WORDS("info", "--format={{.Swarm.NodeID}} {{.SecurityOptions}}"), NULL, DOCKER_TIMEOUT,
		   &info, NULL) ||
	    !strstr(info, "name=apparmor"))
		return 0;
	for (uint32_t i = 0; i < s->engine.n_machines; i++)
		if (gn_has_word(info, s->nodes[i]))
			return gn_fail(
				err, -EPERM,
				"%s: Docker's AppArmor profile forbids the mounts that an agent needs; " GN_APPARMOR_REMEDY,
				s->engine.machines[i].name);
	return 0;
}

static int deploy(struct swarm *s, struct gn_err *err)
{
	int r = check_apparmor(s, err) ?: reserve_port(s, err);

	if (r)
		return r;
	GN_CLEANUP(gn_free_p) char *text = gn_write_to_string(gn_swarm_stack_print, &s->stack);

	r = docker_with_input(WORDS("stack", "deploy", "--compose-file=-", "--resolve-image=never",
				    "--with-registry-auth", s->name),
			      text, err);
	if (r)
		return gn_wrap(err, r, "cannot deploy the agents");
	s->service = gn_arena_format(&s->arena, "%s_" GN_SWARM_SERVICE, s->name);
	return 0;
}

/* Return whether a task is in one of @states. */
static bool any_task(const struct swarm *s, const char *states)
{
	GN_CLEANUP(gn_free_p) char *copy = gn_strdup(s->tasks);
	char *rest = copy, *task[TASK_FIELDS];

	while (next_row(&rest, task, TASK_FIELDS))
		if (is_in_state(task, states))
			return true;
	return false;
}

/* Pulling the image may take longer than the coordinator waits for an agent. */
static int wait_for_image(struct swarm *s, struct gn_err *err)
{
	const gn_time start = gn_now();

	for (bool told = false; gn_keep_waiting(s->cancel); poll(NULL, 0, 200)) {
		const int r = list_tasks(s, DOCKER_TIMEOUT, &s->tasks, err);
		const gn_dur waited = gn_now() - start;
		const bool pulls = any_task(s, "Preparing");
		const bool is_early = !r && (!*s->tasks || any_task(s, "New Pending Assigned Accepted"));

		if (r || !(pulls || (is_early && waited < BRIEF_TIMEOUT)))
			return r;
		if (waited > PULL_TIMEOUT)
			return gn_fail(
				err, -ETIMEDOUT,
				"the Swarm takes too long to pull the image %s; pull it on each machine first",
				s->stack.image);
		if (waited > BRIEF_TIMEOUT && !told) {
			gn_log(GN_LOG_INFO, "waiting for the Swarm to pull the image %s", s->stack.image);
			told = true;
		}
	}
	return gn_fail(err, -ECANCELED, "interrupted while the agents were starting");
}

static int swarm_start(struct gn_engine *e, struct gn_err *err)
{
	struct swarm *s = (struct swarm *)e;
	const int r = s->stack.run ? deploy(s, err) : 0;

	for (uint32_t i = 0; i < e->n_machines; i++)
		e->agents[i].port = s->stack.port;
	return r ? r : wait_for_image(s, err);
}

/* The manager deletes a task once its container has stopped. The task's engine then removes the container and
 * its anonymous volume. */
static void wait_for_tasks(const char *ids)
{
	const gn_time end = gn_now() + BRIEF_TIMEOUT;
	GN_CLEANUP(gn_free_p) char *left = NULL;

	do {
		poll(NULL, 0, 100);
		docker(WORDS("inspect", "--type=task", "--format={{.ID}}"), ids, BRIEF_TIMEOUT, &left, NULL);
	} while (left && strspn(left, "\n") < strlen(left) && gn_now() < end);
}

/* Objects are found by their label, because the watchdog does not know the name that start() has chosen. */
static int remove_all(const struct swarm *s, const char *kind, char **ret_tasks, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *ids = NULL, *output = NULL;
	char filter[64];

	snprintf(filter, sizeof(filter), "--filter=label=" GN_SWARM_RUN_LABEL "=%s", s->run);
	const int r = docker(WORDS(kind, "ls", "-q", filter), NULL, BRIEF_TIMEOUT, &ids, err);

	if (r || !*ids)
		return r;
	if (ret_tasks)
		docker(WORDS("service", "ps", "-q", "--no-trunc"), ids, BRIEF_TIMEOUT, ret_tasks, NULL);
	return docker(WORDS(kind, "rm"), ids, BRIEF_TIMEOUT, &output, err);
}

static void swarm_remove(struct gn_engine *e)
{
	const struct swarm *s = (struct swarm *)e;
	GN_CLEANUP(gn_free_p) char *tasks = NULL;
	struct gn_err err;

	if (!s->stack.run)
		return;
	if (remove_all(s, "service", &tasks, &err) || remove_all(s, "secret", NULL, &err))
		gn_log(GN_LOG_WARNING,
		       "cannot remove the agents: %s; remove the service and the secret with the label " GN_SWARM_RUN_LABEL
		       "=%s",
		       err.text, s->run);
	else if (tasks && *tasks)
		wait_for_tasks(tasks);
}

static void swarm_free(struct gn_engine *e)
{
	struct swarm *s = (struct swarm *)e;

	gn_arena_done(&s->arena);
	free(s->tasks);
	free(s->older_tasks);
	free(s);
}

/* ---- machines ---- */

enum {
	NODE_NAME,
	NODE_ID,
	NODE_STATE,
	NODE_HOST,
	NODE_MANAGER,
	NODE_CPUS,
	NODE_MEMORY,
	NODE_LABEL,
	NODE_FIELDS
};

#define NODE_FORMAT                                                                                     \
	"--format={{.Description.Hostname}}\t{{.ID}}\t"                                                 \
	"{{.Status.State}} {{.Spec.Availability}} {{.Description.Platform.OS}}\t{{.Status.Addr}}\t"     \
	"{{with .ManagerStatus}}{{.Addr}}{{end}}\t{{json .Description.Resources.NanoCPUs}}\t"           \
	"{{json .Description.Resources.MemoryBytes}}\t{{with index .Spec.Labels \"" GN_SWARM_NODE_LABEL \
	"\"}}{{.}}{{end}}"

/* The address in a manager's status can be 0.0.0.0, so prefer the HOST:PORT that the manager advertises. */
static const char *host_of(char *const node[])
{
	char *host = node[NODE_MANAGER], *port = strrchr(host, ':');

	if (!port)
		return node[NODE_HOST];
	*port = '\0';
	host[strcspn(host, "]")] = '\0';
	return host + (*host == '[');
}

static int add_machine(struct swarm *s, char *const node[], struct gn_err *err)
{
	struct gn_engine *e = &s->engine;
	const uint32_t i = e->n_machines;

	for (uint32_t k = 0; k < i; k++)
		if (!strcmp(e->machines[k].name, node[NODE_NAME]))
			return gn_fail(err, -EEXIST,
				       "two nodes of the Swarm have the host name %s; rename or drain one",
				       node[NODE_NAME]);
	if (i == GN_MACHINES_MAX)
		return gn_fail(err, -E2BIG,
			       "the Swarm has more than %u nodes; give some the label " GN_SWARM_NODE_LABEL
			       "=true",
			       i);
	e->machines[i] = (struct gn_placed_machine){
		.name = node[NODE_NAME],
		.cores = (uint32_t)(strtoull(node[NODE_CPUS], NULL, 10) / 1000000000),
		.memory = strtoull(node[NODE_MEMORY], NULL, 10),
	};
	e->agents[i] = (struct gn_agent_address){ .host = host_of(node) };
	s->nodes[e->n_machines++] = node[NODE_ID];
	return 0;
}

/* `docker node ls` sorts by host name, which keeps the placement the same from run to run. */
static int list_machines(struct swarm *s, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *ids = NULL, *rows = NULL;
	int r = docker(WORDS("node", "ls", "-q"), NULL, DOCKER_TIMEOUT, &ids, err);

	if (r || (r = docker(WORDS("node", "inspect", NODE_FORMAT), ids, DOCKER_TIMEOUT, &rows, err)))
		return gn_wrap(err, r,
			       "--on swarm needs docker, with a Swarm manager as its host or context");
	char *rest = gn_arena_copy(&s->arena, rows, strlen(rows)), *node[NODE_FIELDS];

	s->engine.machines = gn_arena_alloc(&s->arena, GN_MACHINES_MAX * sizeof(*s->engine.machines));
	s->engine.agents = gn_arena_alloc(&s->arena, GN_MACHINES_MAX * sizeof(*s->engine.agents));
	s->nodes = gn_arena_alloc(&s->arena, GN_MACHINES_MAX * sizeof(*s->nodes));
	s->stack.labeled_only = s->stack.run && strstr(rows, "\ttrue\n");
	while (!r && next_row(&rest, node, NODE_FIELDS))
		if (!strcmp(node[NODE_STATE], "ready active linux") &&
		    (!s->stack.labeled_only || !strcmp(node[NODE_LABEL], "true")) &&
		    (s->stack.run || has_task(s, node[NODE_ID])))
			r = add_machine(s, node, err);
	if (r || s->engine.n_machines)
		return r;
	return gn_fail(err, -ENOENT, "the Swarm has no ready and active Linux node%s; see `docker node ls`",
		       !s->stack.run	       ? " with an agent of this stack"
		       : s->stack.labeled_only ? " with the label " GN_SWARM_NODE_LABEL "=true"
					       : "");
}

/* ---- opening ---- */

/* The stack may have been printed for another topology. */
static int check_capabilities(const struct gn_topology *t, const char *spec, struct gn_err *err)
{
	const char *added = strrchr(spec, '[');
	struct gn_swarm_capability all[GN_SWARM_CAPABILITIES];

	gn_swarm_capabilities(t, all);
	for (size_t i = 0; added && !strstr(added, "ALL") && i < GN_ARRAY_LEN(all); i++)
		if (all[i].is_needed && !strstr(added, all[i].name))
			return gn_fail(
				err, -EPERM,
				"the stack lacks the capability %s for %s; deploy the output of `gossipnet stack` for this topology",
				all[i].name, all[i].purpose);
	return 0;
}

static int open_deployed(struct swarm *s, const char *stack, const struct gn_engine_options *o,
			 struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *spec = NULL;

	if (!*stack || *stack == '-' || !o->secret_file || o->agent_image)
		return gn_fail(
			err, -EINVAL,
			"--on swarm:STACK needs the name of a deployed stack and its --secret-file, and "
			"takes no --agent-image; see `gossipnet stack`");
	s->service = gn_arena_format(&s->arena, "%s_" GN_SWARM_SERVICE, stack);
	int r = gn_secret_read(o->secret_file, &s->engine.secret, err);

	if (r)
		return r;
	r = docker(WORDS("service", "inspect",
			 "--format={{with .Spec.TaskTemplate.ContainerSpec}}{{.Image}} {{.Args}} "
			 "{{.CapabilityAdd}}{{end}}",
			 s->service),
		   NULL, DOCKER_TIMEOUT, &spec, err);
	if (r || (r = list_tasks(s, DOCKER_TIMEOUT, &s->older_tasks, err)))
		return gn_wrap(err, r, "cannot find the stack %s, which `gossipnet stack` describes", stack);
	const char *port = strstr(spec, "--port");

	if (!port || sscanf(port, "--port%*[ =]%5" SCNu16, &s->stack.port) != 1 || !s->stack.port)
		return gn_fail(
			err, -ENOENT,
			"the command of the service %s has no --port; compare it with `gossipnet stack`",
			s->service);
	s->stack.image = gn_arena_copy(&s->arena, spec, strcspn(spec, " "));
	return check_capabilities(o->topology, spec, err);
}

static int open_own(struct swarm *s, const struct gn_engine_options *o, struct gn_err *err)
{
	if (o->secret_file)
		return gn_fail(err, -EINVAL,
			       "--on swarm creates its own secret; use --secret-file with --on swarm:STACK");
	snprintf(s->run, sizeof(s->run), "%08" PRIx32 "%08" PRIx32, arc4random(), arc4random());
	s->engine.secret = gn_aead_random_key();
	s->stack = (struct gn_swarm_stack){
		.topology = o->topology,
		.name = s->name,
		.image = o->agent_image ? o->agent_image : GN_SWARM_IMAGE,
		.run = s->run,
		.trust = o->trust,
	};
	return gn_swarm_check_image(o->agent_image, err);
}

int gn_swarm_engine_open(const struct gn_engine_options *o, struct gn_engine **ret, struct gn_err *err)
{
	static const struct gn_engine_ops ops = { swarm_start, swarm_check, swarm_remove, swarm_free };
	const char *stack = strchr(o->on, ':');
	int r = gn_aead_init(err);

	if (r)
		return r;
	struct swarm *s = gn_alloc(1, sizeof(*s));

	s->engine.ops = &ops;
	s->cancel = o->cancel;
	r = stack ? open_deployed(s, stack + 1, o, err) : open_own(s, o, err);
	if (r || (r = list_machines(s, err)))
		swarm_free(&s->engine);
	else
		*ret = &s->engine;
	return r;
}
