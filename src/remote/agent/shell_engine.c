/* SPDX-License-Identifier: MIT */
/*
 * The engine that runs each agent in a shell on its machine, through ssh or srun. Under Slurm, each agent is
 * a job step of its own, so that nodes may differ in size, and each failure names its node.
 *
 * Each machine has a connector: a local process that installs gossipnet there, and then holds the
 * connection in which the agent runs. Connectors are controlled through shared memory, so that a process
 * that was forked before them can remove the agents without knowing a PID or a descriptor. They also end
 * their agents when the coordinator dies.
 */
#include <netdb.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>

#include "remote/agent/engine.h"
#include "remote/agent/guard.h"
#include "remote/agent/handshake.h"
#include "remote/batch/cluster.h"
#include "remote/machine/shell.h"
#include "util/compat.h"
#include "util/spawn.h"

/* ---- the connector ---- */

/* Write the script that runs the agent @program. The script reads the secret from its first line of input,
 * and ends the agent when the input ends. Its exit status is that of the agent.
 *
 * The secret passes only through commands that are built into the shell. SIGCONT lets a stopped agent clean
 * up after itself, and SIGKILL follows after ten seconds. If all its processes were killed, its work
 * directory is no longer locked. A directory that is not locked yet is still empty. */
static void agent_script(const struct gn_hpc_cluster *c, const char *program, struct gn_script *s)
{
	gn_script_add(s,
		      "set +a; read -r gn_secret || exit; echo \"$gn_secret\" | %s agent --secret-file -%s",
		      gn_script_path(s, program), c->trust ? " --trust" : "");
	if (c->agent.port)
		gn_script_add(s, " --port %u", c->agent.port);
	gn_script_add(
		s,
		" &\n"
		"agent=$!; exec 3<&0\n"
		"{ read -r _ <&3; kill $agent; kill -CONT $agent\n"
		"  i=100; while [ $((i -= 1)) != 0 ]; do sleep 0.1; done; kill -KILL $agent\n"
		"} >/dev/null 2>&1 &\n"
		"wait $agent 2>/dev/null; status=$?; kill -KILL $! 2>/dev/null; wait 2>/dev/null\n"
		"[ $status -le 128 ] || for d in \"${TMPDIR:-/tmp}/gossipnet-job-$(uname -n)-\"??????; do\n"
		"	[ -O \"$d\" ] && [ ! -L \"$d\" ] && [ -n \"$(ls \"$d\")\" ] && flock -w 1 \"$d\" rm -rf \"$d\"\n"
		"done 2>/dev/null; exit $status");
}

#define LISTEN_TIMEOUT (60 * GN_SEC)
#define EXIT_TIMEOUT   (3 * GN_SEC) /* for an agent, before its connection is closed */
#define TICK_MS	       10
/* By default, sshd drops connections beyond ten unfinished logins, and all may pass through one jump host. */
enum { PARALLEL_LOGINS = 8 };

enum phase { ABSENT, INSTALLING, INSTALLED, LAUNCHING, LISTENING, ENDED };

struct slot {
	_Atomic enum phase phase;
	atomic_bool stop;
	uint16_t port;
	int result; /* this and @cause are valid in the phase ENDED */
	struct gn_err cause;
	pid_t pid; /* of the connector; this and the following fields are for the coordinator */
	int pidfd;
	gn_time since;
};

struct shell_engine {
	struct gn_engine engine;
	struct gn_hpc_cluster *hosts;
	struct slot *slots; /* shared */
	const struct gn_cancel_check *cancel;
	pid_t coordinator;
	struct gn_arena arena;
};

struct connector {
	struct slot *slot;
	pid_t coordinator;
	struct gn_shell_call agent;
	int lifeline;
	gn_time deadline; /* for the agent's exit */
};

static bool keep_waiting(void *context)
{
	struct connector *k = context;
	const struct gn_buffer *output = &k->agent.output;
	const char *line = output->n ? strstr(output->text, GN_AGENT_ANNOUNCEMENT) : NULL;

	if (k->slot->phase == LAUNCHING && line && strchr(line, '\n')) {
		k->slot->port = (uint16_t)strtoul(line + strlen(GN_AGENT_ANNOUNCEMENT), NULL, 10);
		k->slot->phase = LISTENING;
	}
	if (!k->slot->stop && getppid() == k->coordinator)
		return true;
	if (k->lifeline >= 0) {
		close(gn_steal_fd(&k->lifeline));
		k->deadline = gn_now() + EXIT_TIMEOUT;
	}
	return gn_now() < k->deadline;
}

static int run_agent(struct connector *k, struct gn_hpc_cluster *c, const struct gn_aead_key *secret,
		     struct gn_err *err)
{
	char program[PATH_MAX], text[GN_SECRET_TEXT];
	int r = gn_agent_install(c, program, err);

	if (r < 0)
		return r;
	for (k->slot->phase = INSTALLED; k->slot->phase == INSTALLED; poll(NULL, 0, TICK_MS)) {
		if (!keep_waiting(k))
			return gn_fail(err, -ECANCELED, "interrupted");
	}
	gn_secret_format(secret, text);
	k->agent = (struct gn_shell_call){ .input = text,
					   .n_input = strlen(text),
					   .ret_lifeline = &k->lifeline };
	agent_script(c, program, &k->agent.script);
	r = gn_shell_run(&c->machine, &k->agent, err);
	if (r < 0)
		return r;
	const char *line = gn_shell_one_line(k->agent.errors.text);
	const int status = k->agent.status;

	return gn_fail(err, -ESRCH, "%s: the agent %s %d%s%s", c->machine.name,
		       status > 128 ? "was killed by signal" : "exited with status",
		       status > 128 ? status - 128 : status, *line ? ": " : "", line);
}

static int spawn_connector(struct shell_engine *e, uint32_t machine, struct gn_err *err)
{
	struct slot *s = &e->slots[machine];
	const struct gn_spawn_options o = { .name = "a connection to a machine",
					    .new_session = true,
					    .stdio = GN_STDIO_ALL_NULL,
					    .keep = GN_FDS(0, 1, 2),
					    .ret_pidfd = &(int){ -1 } };
	const pid_t pid = gn_spawn(&o, err);

	if (pid == 0) {
		struct connector k = { .slot = s, .coordinator = e->coordinator, .lifeline = -1 };

		e->hosts[machine].machine.cancel = &(struct gn_cancel_check){ keep_waiting, &k };
		s->result = run_agent(&k, &e->hosts[machine], &e->engine.secret, &s->cause);
		s->phase = ENDED;
		_exit(0);
	}
	if (pid < 0)
		s->phase = ABSENT;
	s->pid = GN_MAX(pid, 0);
	s->pidfd = *o.ret_pidfd;
	return GN_MIN(pid, 0);
}

/* ---- the engine ---- */

static bool is_running(const struct shell_engine *e, const struct slot *s)
{
	return s->phase != ABSENT && s->phase != ENDED &&
	       (getpid() != e->coordinator || !gn_wait_for(s->pidfd, POLLIN, 0));
}

static int check(struct gn_engine *engine, uint32_t machine, struct gn_err *err)
{
	const struct shell_engine *e = (struct shell_engine *)engine;
	const struct slot *s = &e->slots[machine];

	if (s->phase == ABSENT || is_running(e, s))
		return 0;
	if (s->phase == ENDED)
		return gn_fail(err, s->result, "%s", s->cause.text);
	return gn_fail(err, -ESRCH, "%s: the local process that held the connection was killed",
		       engine->machines[machine].name);
}

/* Put the machines into the phase @busy, a few at a time, and wait until all have reached the next one. */
static int advance(struct shell_engine *e, enum phase busy, struct gn_err *err)
{
	for (uint32_t next = 0;; poll(NULL, 0, TICK_MS)) {
		uint32_t n_busy = 0;
		int r = 0;

		for (uint32_t i = 0; r == 0 && i < next; i++) {
			const bool is_busy = e->slots[i].phase == busy;

			n_busy += is_busy;
			r = check(&e->engine, i, err);
			if (is_busy && busy == LAUNCHING && gn_now() - e->slots[i].since > LISTEN_TIMEOUT)
				r = gn_fail(err, -ETIMEDOUT, "%s: the agent has not started within a minute",
					    e->engine.machines[i].name);
		}
		for (; r == 0 && next < e->engine.n_machines && n_busy < PARALLEL_LOGINS; next++, n_busy++) {
			enum phase before = busy - 1;

			e->slots[next].since = gn_now();
			if (atomic_compare_exchange_strong(&e->slots[next].phase, &before, busy) &&
			    busy == INSTALLING)
				r = spawn_connector(e, next, err);
		}
		if (r < 0 || !n_busy)
			return r;
		if (!gn_keep_waiting(e->cancel))
			return gn_fail(err, -ECANCELED, "interrupted");
	}
}

/* Store the local address from which this machine reaches @host. Return: whether it is a loopback address. */
static bool is_loopback(const char *host, char ret_source[NI_MAXHOST])
{
	struct sockaddr_storage source;
	socklen_t size = sizeof(source);
	struct addrinfo *found;

	*ret_source = '\0';
	if (getaddrinfo(host, "9", &(struct addrinfo){ .ai_socktype = SOCK_DGRAM }, &found))
		return false;
	GN_CLEANUP(gn_close_p) int fd = socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (!connect(fd, found->ai_addr, found->ai_addrlen) && !getsockname(fd, (void *)&source, &size))
		getnameinfo((void *)&source, size, ret_source, NI_MAXHOST, NULL, 0, NI_NUMERICHOST);
	freeaddrinfo(found);
	return !strncmp(ret_source, "127.", 4) || !strcmp(ret_source, "::1");
}

/* Other machines cannot reach an agent on the coordinator's machine at a loopback address. Many systems
 * resolve even their own host name to one. */
static void replace_loopback(struct shell_engine *e)
{
	struct gn_agent_address *agents = e->engine.agents;
	const char *outside = NULL;
	char source[NI_MAXHOST];

	for (uint32_t i = 0; !outside && i < e->engine.n_machines; i++)
		if (!is_loopback(agents[i].host, source) && *source)
			outside = gn_arena_format(&e->arena, "%s", source);
	for (uint32_t i = 0; outside && i < e->engine.n_machines; i++) {
		if (is_loopback(agents[i].host, source))
			agents[i].host = outside;
	}
}

/* No agent starts before all uploads are done, because an agent does not wait long for its coordinator. */
static int start(struct gn_engine *engine, struct gn_err *err)
{
	struct shell_engine *e = (struct shell_engine *)engine;

	e->coordinator = getpid();
	int r = advance(e, INSTALLING, err);

	if (r < 0)
		return r;
	replace_loopback(e);
	r = advance(e, LAUNCHING, err);
	for (uint32_t i = 0; i < engine->n_machines; i++)
		engine->agents[i].port = e->slots[i].port;
	return r;
}

static void remove_agents(struct gn_engine *engine)
{
	const struct shell_engine *e = (struct shell_engine *)engine;
	struct slot *const end = e->slots + engine->n_machines;
	const gn_time deadline = gn_now() + EXIT_TIMEOUT + GN_SEC;

	for (struct slot *s = e->slots; s < end; s++)
		s->stop = true;
	for (struct slot *s = e->slots; s < end; s++) {
		while (is_running(e, s) && gn_now() < deadline)
			poll(NULL, 0, TICK_MS);
		if (getpid() == e->coordinator && s->pid) {
			gn_kill_and_reap(s->pid);
			close(s->pidfd);
			s->pid = 0;
			if (s->phase != ENDED)
				s->phase = ABSENT;
		}
	}
}

static void shell_hosts_free(struct gn_hpc_cluster *hosts, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		gn_hpc_cluster_done(&hosts[i]);
	free(hosts);
}

static void free_engine(struct gn_engine *engine)
{
	struct shell_engine *e = (struct shell_engine *)engine;
	struct gn_arena arena = e->arena;

	munmap(e->slots, engine->n_machines * sizeof(*e->slots));
	shell_hosts_free(e->hosts, engine->n_machines);
	gn_arena_done(&arena);
}

int gn_shell_engine_new(const struct gn_engine_options *o, struct gn_hpc_cluster *hosts, uint32_t n, int r,
			struct gn_engine **ret)
{
	static const struct gn_engine_ops ops = { start, check, remove_agents, free_engine };

	if (r < 0) {
		shell_hosts_free(hosts, n);
		return r;
	}
	struct gn_arena arena = { 0 };
	struct shell_engine *e = gn_arena_alloc(&arena, sizeof(*e));
	struct gn_placed_machine *machines = gn_arena_alloc(&arena, n * sizeof(*machines));
	struct gn_agent_address *agents = gn_arena_alloc(&arena, n * sizeof(*agents));
	struct slot *slots = mmap(NULL, GN_MAX(n, 1) * sizeof(*slots), PROT_READ | PROT_WRITE,
				  MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (slots == MAP_FAILED)
		gn_out_of_memory();
	*e = (struct shell_engine){ { .ops = &ops, .machines = machines, .agents = agents, .n_machines = n },
				    .hosts = hosts,
				    .slots = slots,
				    .cancel = o->cancel,
				    .arena = arena };
	for (uint32_t i = 0; i < n; i++) {
		struct gn_hpc_cluster *c = &hosts[i];

		c->trust |= o->trust;
		machines[i] = (struct gn_placed_machine){ .name = c->machine.name,
							  .cores = c->agent.cores,
							  .memory = c->agent.memory };
		agents[i] = (struct gn_agent_address){ .host = c->agent.address };
	}
	arc4random_buf(&e->engine.secret, sizeof(e->engine.secret));
	*ret = &e->engine;
	return 0;
}
