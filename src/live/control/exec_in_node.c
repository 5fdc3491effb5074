/* SPDX-License-Identifier: MIT */
/*
 * Runs a command inside one or several nodes of a running network, on the host kernel, in the guest kernel or
 * on an agent.
 */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <termios.h>

#include "live/channel/channel.h"
#include "live/control/client.h"
#include "live/control/exec_local.h"
#include "store/reader.h"
#include "util/compat.h"
#include "util/log.h"
#include "util/loop.h"
#include "util/spawn.h"

/* `gossipnet exec` for a network in the guest kernel: relays the standard streams and signals between the
 * client and the command. */

enum {
	CHUNK = 16 * 1024,
	/* A writable pipe accepts this many bytes without blocking. */
	WRITE_MAX = 4096,
	/* The client exits after this many interrupts that the command ignores. */
	MAX_INTERRUPTS = 3,
};

/* Output that was received but not yet written. The flow-control credit bounds its size. */
struct backlog {
	struct gn_descriptor to;
	size_t start, end;
	uint8_t data[GN_EXEC_WINDOW];
};

/* The client's state for a command in the guest kernel or on an agent. */
struct relay {
	struct gn_channel *channel;
	bool terminal, raw;
	struct termios before;
	sigset_t old_mask;
	struct gn_event_loop loop;
	struct gn_descriptor channel_ready, signalled,
		input_ready; /* watch the channel, the signals and standard input */
	unsigned interrupts;
	bool input_open;
	size_t input_credit;
	size_t uncredited; /* output bytes written but not yet credited */
	bool over;	   /* the session has ended */
	bool abandoned;	   /* stop waiting for the command and writing its output */
	int status;	   /* exit status, or a negative errno */
	struct backlog output[2];
};

static void send_size(struct relay *x)
{
	struct winsize size = { 0 };

	if (x->terminal && ioctl(STDIN_FILENO, TIOCGWINSZ, &size) == 0)
		gn_channel_send_u32s(x->channel, GN_MESSAGE_EXEC_RESIZE,
				     GN_U32S(GN_CLIENT_SESSION, size.ws_row, size.ws_col), NULL);
}

static void forward_signal(struct relay *x)
{
	struct signalfd_siginfo info;

	if (read(x->signalled.fd, &info, sizeof(info)) != sizeof(info))
		return;
	if (info.ssi_signo == SIGWINCH) {
		send_size(x);
		return;
	}
	gn_channel_send_u32s(x->channel, GN_MESSAGE_EXEC_SIGNAL, GN_U32S(GN_CLIENT_SESSION, info.ssi_signo),
			     NULL);
	if (++x->interrupts < MAX_INTERRUPTS)
		return;
	x->abandoned = true;
	x->status = 128 + (int)info.ssi_signo;
}

static void forward_input(struct relay *x)
{
	uint8_t data[4 + CHUNK] = { GN_CLIENT_SESSION };
	ssize_t n = read(STDIN_FILENO, data + 4, GN_MIN((size_t)CHUNK, x->input_credit));

	if (n < 0 && (errno == EINTR || errno == EAGAIN))
		return;
	if (n > 0) {
		x->input_credit -= (size_t)n;
		gn_channel_send(x->channel, GN_MESSAGE_EXEC_INPUT, data, 4 + (size_t)n, NULL);
		return;
	}
	x->input_open = false;
	gn_channel_send(x->channel, GN_MESSAGE_EXEC_INPUT_END, data, 4, NULL);
}

/* Write as much as possible without blocking, and return the credit to the sender. */
static void write_out(struct relay *x, struct backlog *b)
{
	ssize_t n = write(b->to.fd, b->data + b->start, GN_MIN(b->end - b->start, (size_t)WRITE_MAX));

	if (n < 0 && (errno == EINTR || errno == EAGAIN))
		return;
	if (n < 0) {
		/* The reader is gone, so act as if the command had died of SIGPIPE. */
		x->abandoned = true;
		x->status = 128 + SIGPIPE;
		return;
	}
	b->start += (size_t)n;
	x->uncredited += (size_t)n;
	if (x->uncredited < GN_EXEC_WINDOW / 4 || x->over)
		return;
	gn_channel_send_u32s(x->channel, GN_MESSAGE_EXEC_CREDIT,
			     GN_U32S(GN_CLIENT_SESSION, (uint32_t)x->uncredited), NULL);
	x->uncredited = 0;
}

static int buffer_output(struct backlog *b, const struct gn_unpack *u)
{
	size_t waiting = b->end - b->start;

	if (waiting + u->left > sizeof(b->data))
		return -EBADMSG;
	memmove(b->data, b->data + b->start, waiting);
	memcpy(b->data + waiting, u->at, u->left);
	b->start = 0;
	b->end = waiting + u->left;
	return 0;
}

static int handle_message(struct relay *x, const struct gn_channel_message *m, struct gn_err *err)
{
	struct gn_unpack u = gn_message_payload(m);

	gn_unpack_u32(&u);
	switch ((int)m->type) {
	case GN_MESSAGE_EXEC_OUTPUT:
		return buffer_output(&x->output[0], &u);
	case GN_MESSAGE_EXEC_ERROR_OUTPUT:
		return buffer_output(&x->output[1], &u);
	case GN_MESSAGE_EXEC_CREDIT:
		x->input_credit += gn_unpack_u32(&u);
		x->input_credit = GN_MIN(x->input_credit, (size_t)GN_EXEC_WINDOW);
		return 0;
	case GN_MESSAGE_EXEC_EXIT:
		x->over = true;
		x->status = (int)(gn_unpack_u32(&u) & 255);
		return 0;
	case GN_MESSAGE_EXEC_FAILED:
		x->over = true;
		x->status = gn_control_parse_error(&u, err);
		return 0;
	default:
		return -EBADMSG;
	}
}

static int handle_messages(struct relay *x, struct gn_err *err)
{
	struct gn_channel_message m;
	int r = 0;

	while (!x->over && r >= 0) {
		r = gn_channel_next(x->channel, &m, NULL);
		if (r <= 0)
			break;
		r = handle_message(x, &m, err);
	}
	return r < 0 ? gn_fail(err, -EPIPE, "the run ended while the command was still running") : 0;
}

static bool has_output(const struct backlog *b)
{
	return b->start < b->end;
}

static int watch(struct relay *x, struct gn_descriptor *d, uint32_t events, struct gn_err *err)
{
	int r = gn_descriptor_watch(&x->loop, d, events);

	return r < 0 ? gn_fail(err, r, "cannot wait for the command in the node to exit: %s", strerror(-r))
		     : 0;
}

/* Run one iteration of the event loop. */
static int relay_once(struct relay *x, struct gn_err *err)
{
	const bool wants_input = x->input_open && x->input_credit && !x->over;
	int r = watch(x, &x->channel_ready, x->over ? 0 : (uint32_t)gn_channel_events(x->channel), err);

	if (r == 0)
		r = watch(x, &x->input_ready, wants_input ? EPOLLIN : 0, err);
	for (int i = 0; i < 2 && r == 0; i++)
		r = watch(x, &x->output[i].to, has_output(&x->output[i]) ? EPOLLOUT : 0, err);
	if (r < 0)
		return r;
	gn_event_loop_run_once(&x->loop, GN_NEVER);
	if (gn_descriptor_was_ready(&x->channel_ready)) {
		gn_channel_flush(x->channel, NULL);
		r = handle_messages(x, err);
	}
	if (gn_descriptor_was_ready(&x->signalled))
		forward_signal(x);
	if (gn_descriptor_was_ready(&x->input_ready))
		forward_input(x);
	for (int i = 0; i < 2; i++)
		if (gn_descriptor_was_ready(&x->output[i].to) && !x->abandoned)
			write_out(x, &x->output[i]);
	return r;
}

/* Relay until the command has exited and its output is written. Return: its exit status, or a negative
 * errno. */
static int relay_all(struct relay *x, struct gn_err *err)
{
	int r = 0;

	while (r == 0 && !x->abandoned &&
	       (!x->over || has_output(&x->output[0]) || has_output(&x->output[1])))
		r = relay_once(x, err);
	return r < 0 ? r : x->status;
}

static int watch_signals(struct relay *x, struct gn_err *err)
{
	const sigset_t *set = GN_SIGSET(SIGINT, SIGTERM, SIGQUIT, SIGHUP, SIGWINCH);

	sigprocmask(SIG_BLOCK, set, &x->old_mask);
	x->signalled.fd = signalfd(-1, set, SFD_CLOEXEC | SFD_NONBLOCK);
	return x->signalled.fd < 0 ? gn_fail(err, -errno, "cannot create a signalfd to receive signals: %m")
				   : watch(x, &x->signalled, EPOLLIN, err);
}

/* Use raw mode, because the command's own terminal interprets the keys. */
static void set_raw(struct relay *x)
{
	struct termios raw;

	if (!x->terminal || tcgetattr(STDIN_FILENO, &x->before) < 0)
		return;
	raw = x->before;
	cfmakeraw(&raw);
	x->raw = tcsetattr(STDIN_FILENO, TCSADRAIN, &raw) == 0;
}

/*
 * Relay standard input, output and error between this process and a command in the guest kernel until the
 * command exits. The caller has just requested the command over the borrowed @channel. Set @terminal if
 * the command has a terminal; the local terminal is then in raw mode during the call. Return: the
 * command's exit status; 128 + n if signal n killed it; -EPIPE if the run has ended; or another negative
 * errno if the command could not be run.
 */
static int exec_relay(struct gn_channel *channel, bool terminal, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct relay *x = gn_alloc(1, sizeof(*x));

	x->channel = channel;
	x->terminal = terminal;
	x->input_open = true;
	x->input_credit = GN_EXEC_WINDOW;
	x->channel_ready.fd = gn_channel_fd(channel);
	x->signalled.fd = -1;
	x->input_ready.fd = STDIN_FILENO;
	x->output[0].to.fd = STDOUT_FILENO;
	x->output[1].to.fd = STDERR_FILENO;
	int r = gn_event_loop_open(&x->loop, err);

	if (r < 0)
		return r;
	r = watch_signals(x, err);
	if (r == 0) {
		set_raw(x);
		r = relay_all(x, err);
	}
	if (x->raw)
		tcsetattr(STDIN_FILENO, TCSADRAIN, &x->before);
	gn_event_loop_close(&x->loop);
	gn_close_p(&x->signalled.fd);
	sigprocmask(SIG_SETMASK, &x->old_mask, NULL);
	return r;
}

enum { ENVIRONMENT_MAX = 8 };

/* ---- the request ---- */

static bool shares_pids;

void gn_exec_share_pids(bool shares)
{
	shares_pids = shares;
}

/* Select the variables that affect a command's output. The rest of root's environment must not reach other
 * users. */
static void choose_environment(char *ret[ENVIRONMENT_MAX])
{
	static const char *const names[] = {
		"PATH=", "TERM=", "COLORTERM=", "LANG=", "LC_ALL=", "LC_CTYPE="
	};
	size_t n = 0;

	for (char **e = environ; *e; e++)
		for (size_t i = 0; i < GN_ARRAY_LEN(names) && n < ENVIRONMENT_MAX - 1; i++)
			if (strncmp(*e, names[i], strlen(names[i])) == 0)
				ret[n++] = *e;
	ret[n] = NULL;
}

static int send_start(struct gn_channel *c, const char *node, char *const *command, bool terminal,
		      bool untrusted, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *cwd = realpath(".", NULL);
	char *chosen[ENVIRONMENT_MAX];
	struct winsize size = { 0 };
	struct gn_pack p;

	choose_environment(chosen);
	if (terminal)
		ioctl(STDIN_FILENO, TIOCGWINSZ, &size);
	gn_pack_init(&p);
	gn_pack_u32(&p, GN_CLIENT_SESSION);
	gn_pack_string(&p, node);
	gn_pack_u32(&p, terminal);
	gn_pack_u32(&p, size.ws_row);
	gn_pack_u32(&p, size.ws_col);
	gn_pack_string(&p, cwd ? cwd : "/");
	gn_pack_strings(&p, command);
	gn_pack_strings(&p, untrusted ? chosen : environ);
	gn_pack_u32(&p, shares_pids);
	if (p.overflow)
		return gn_fail(err, -E2BIG, "the command and its environment exceed the limit of %d bytes",
			       GN_MESSAGE_MAX);
	return gn_channel_send_pack(c, GN_MESSAGE_EXEC_START, &p, err);
}

/* ---- on the host kernel ---- */

/* Return a file descriptor that becomes readable when the run ends. Prefer a pidfd to the connection,
 * because the server has few client slots. */
static int watch_run(const struct gn_channel *c, pid_t pid)
{
	GN_CLEANUP(gn_close_p) int process = pid > 0 ? pidfd_open(pid, 0) : -1;

	/* If the connection is still open, the PID has not been reused. */
	if (process >= 0 && !gn_wait_for(gn_channel_fd(c), POLLIN, 0))
		return gn_steal_fd(&process);
	return fcntl(gn_channel_fd(c), F_DUPFD_CLOEXEC, 3);
}

/* Set the group variables at the end of the server's @reply. The caller's own variables
 * take precedence. */
static void set_group_variables(struct gn_unpack *reply)
{
	while (reply->left && !reply->bad) {
		GN_CLEANUP(gn_free_p) char *name = gn_unpack_string(reply);
		GN_CLEANUP(gn_free_p) char *value = gn_unpack_u32(reply) ? gn_unpack_string(reply) : NULL;

		if (value)
			setenv(name, value, 0);
		else if (!reply->bad && !getenv(name))
			gn_log(GN_LOG_WARNING,
			       "the variable %s is too long for gossipnet exec, so it is not set", name);
	}
}

/* Receive the node's namespaces from the server, and run the command as a child process. This frees @c. */
static int run_locally(struct gn_channel *c, pid_t server, const char *node, char *const *command,
		       struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int netns = -1;
	GN_CLEANUP(gn_close_p) int hosts = -1;
	GN_CLEANUP(gn_close_p) int run = -1;
	int fds[GN_CHANNEL_FDS] = { -1, -1 };
	struct gn_unpack reply;
	bool is_container = false;
	int r = gn_control_wait_reply(c, GN_MESSAGE_EXEC_ENTER, &reply, err);

	if (r == 0) {
		free(gn_unpack_string(&reply)); /* the node's name */
		is_container = gn_unpack_u32(&reply);
		if (!is_container) /* a container has its own environment */
			set_group_variables(&reply);
		run = watch_run(c, server);
		if (run < 0)
			r = gn_fail(err, -errno, "cannot monitor the running network: %m");
		gn_channel_take_fds(c, fds);
	}
	gn_channel_free(c); /* release the server's client slot */
	netns = fds[0];
	hosts = fds[1];
	if (r == 0 && (netns < 0 || hosts < 0))
		r = gn_fail(err, -EBADMSG, "the running network did not send the namespaces of the node");
	const struct gn_exec_local here = {
		.node = { .netns = netns, .node = node, .hosts = hosts, .shares_pids = shares_pids },
		.is_container = is_container,
		.command = command,
		.run = run
	};

	return r < 0 ? r : gn_exec_local(&here, err);
}

/* ---- on either kernel ---- */

static int run_in(const struct gn_running_found *run, const char *node, char *const *command,
		  struct gn_err *err)
{
	struct gn_running_server server;
	struct gn_channel *c;
	int r = gn_running_connect(run->socket, &c, &server, err);

	if (r < 0)
		return r;
	const bool is_relayed = run->guest || run->distributed || server.is_under_sudo;
	const bool terminal = is_relayed && isatty(STDIN_FILENO) && isatty(STDOUT_FILENO);

	/* An untrusted server could pass any namespace, and any content for /etc/hosts. */
	if (server.untrusted && !is_relayed)
		r = gn_fail(err, -EPERM,
			    "refusing to enter a namespace of another user's network; run this "
			    "command as that user, or start the run with --kernel uml");
	if (r == 0)
		r = send_start(c, node, command, terminal, server.untrusted, err);
	if (r == 0 && !is_relayed)
		return run_locally(c, server.pid, node, command, err);
	if (r == 0)
		r = exec_relay(c, terminal, err);
	gn_channel_free(c);
	return r;
}

int gn_exec(const char *run, const char *node, char *const *command, struct gn_err *err)
{
	struct gn_running_found found;
	int r = gn_running_find(run, &found, err);

	if (r < 0)
		return r;
	r = run_in(&found, node, command, err);
	while (*command && !strstr(*command, "netem"))
		command++;
	if (r > 0 && *command && !found.guest && !found.distributed)
		gn_log(GN_LOG_WARNING, "if node %s lacks netem, start the run with --kernel uml", node);
	/* Callers treat -EINVAL as a usage error, which the server's -EINVAL is not. */
	return r == -EINVAL ? -EIO : r;
}

pid_t gn_exec_spawn(const char *run, const char *node, char *const *command, int input, int ret_pipes[3],
		    struct gn_err *err)
{
	const struct gn_spawn_options o = { .name = "a process for the command",
					    .death_signal = SIGKILL,
					    .stdio = (const int[]){ input, GN_STDIO_PIPE, GN_STDIO_PIPE },
					    .keep = GN_FDS(0, 1, 2),
					    .ret_pipes = ret_pipes };
	const pid_t pid = gn_spawn(&o, err);
	struct gn_err why = { "" };

	if (pid)
		return pid;
	signal(SIGINT, SIG_DFL);
	signal(SIGQUIT, SIG_DFL);
	const int status = gn_exec(run, node, command, &why);

	if (status < 0 && *why.text)
		gn_log(GN_LOG_ERROR, "%s", why.text);
	_exit(status < 0 ? 1 : status);
}

/* Runs a command in several nodes concurrently, and prefixes each output line with the node name. */

/* Each concurrent command needs a process and a connection. Lines longer than LINE_BYTES are split. */
enum { CONCURRENCY = 32, LINE_BYTES = 8192, STREAMS = 2, POLL_INTERVAL_MS = 100 };

/* One output stream of a command, with its incomplete last line. */
struct stream {
	int fd; /* -1 if closed */
	FILE *to;
	size_t n;
	char line[LINE_BYTES];
};

struct session {
	const char *node;
	pid_t pid; /* 0 if the slot is free */
	struct stream streams[STREAMS];
};

/* ---- selecting nodes ---- */

static bool is_in(const struct gn_node_names *names, const char *name)
{
	for (size_t i = 0; i < names->n; i++)
		if (!strcmp(names->names[i], name))
			return true;
	return false;
}

/* Resolve @word as a node name, then as a group name, then as "all". */
static int add_word(sqlite3 *db, const char *word, struct gn_node_names *ret, struct gn_err *err)
{
	static const char *const queries[] = {
		"SELECT name FROM node WHERE name = ?",
		"SELECT name FROM node WHERE grp = ? ORDER BY id",
		"SELECT name FROM node WHERE ? = 'all' AND kind IN ('host', 'router') ORDER BY id",
	};
	bool found = false;
	int r = 0;

	for (size_t i = 0; !found && i < GN_ARRAY_LEN(queries); i++) {
		GN_EACH_ROW (q, db, queries[i], GN_ROW(gn_text(word)), r, NULL) {
			found = true;
			if (!is_in(ret, gn_db_text(q, 0)))
				*GN_APPEND(ret->names, ret->n, ret->cap) = gn_strdup(gn_db_text(q, 0));
		}
	}
	if (r < 0)
		return gn_fail(err, r, "cannot read the nodes from run.db");
	return found ? 0 : gn_fail(err, -ENOENT, "unknown node or group \"%s\"", word);
}

int gn_exec_nodes(const char *run, const char *words, struct gn_node_names *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	GN_CLEANUP(gn_free_p) char *copy = gn_strdup(words);
	struct gn_running_found found;
	int r = gn_running_find(run, &found, err);

	if (r < 0)
		return r;
	/* Root must not open a path that another user's process supplies. */
	if (found.untrusted)
		return gn_fail(err, -EPERM,
			       "network %s belongs to another user, so a command can run in "
			       "only one node at a time; name a single node",
			       run);
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", found.dir);

	r = gn_run_open(path, &db, err);
	for (char *rest = copy, *word; r == 0 && (word = strsep(&rest, ","));)
		r = add_word(db, word, ret, err);
	return r;
}

void gn_node_names_done(struct gn_node_names *names)
{
	for (size_t i = 0; i < names->n; i++)
		free(names->names[i]);
	free(names->names);
	*names = (struct gn_node_names){ 0 };
}

/* ---- output ---- */

static void put_line(const struct session *s, const struct stream *t, const char *line, size_t n)
{
	fprintf(t->to, "%s: %.*s\n", s->node, (int)n, line);
	fflush(t->to);
}

static void read_output(const struct session *s, struct stream *t)
{
	const ssize_t got = read(t->fd, t->line + t->n, sizeof(t->line) - t->n);
	char *from = t->line, *end;

	if (got < 0 && errno == EINTR)
		return;
	t->n += got > 0 ? (size_t)got : 0;
	while ((end = memchr(from, '\n', t->n))) {
		put_line(s, t, from, (size_t)(end - from));
		t->n -= (size_t)(end + 1 - from);
		from = end + 1;
	}
	if (t->n && (got <= 0 || t->n == sizeof(t->line))) {
		put_line(s, t, from, t->n);
		t->n = 0;
	}
	memmove(t->line, from, t->n);
	if (got <= 0)
		close(gn_steal_fd(&t->fd));
}

/* ---- processes ---- */

static int start(struct session *s, const char *run, const char *node, char *const *command,
		 struct gn_err *err)
{
	int pipes[3];
	const pid_t pid = gn_exec_spawn(run, node, command, GN_STDIO_NULL, pipes, err);

	*s = (struct session){ .node = node, .pid = GN_MAX(pid, 0) };
	for (int i = 0; i < STREAMS; i++)
		s->streams[i] = (struct stream){ .fd = pipes[STDOUT_FILENO + i], .to = i ? stderr : stdout };
	return GN_MIN(pid, 0);
}

/* Do not wait for end of file, because background processes may keep the streams open. */
static bool has_ended(struct session *s, int *ret_status)
{
	int status = 0;

	if (waitpid(s->pid, &status, WNOHANG) != s->pid)
		return false;
	for (int i = 0; i < STREAMS; i++) {
		struct stream *t = &s->streams[i];

		if (t->fd >= 0)
			fcntl(t->fd, F_SETFL, O_NONBLOCK);
		while (t->fd >= 0)
			read_output(s, t);
	}
	s->pid = 0;
	*ret_status = gn_exit_status(status);
	return true;
}

/* Wait for output from any command, and print it. */
static void poll_output(struct session *sessions)
{
	struct pollfd fds[CONCURRENCY * STREAMS];

	for (size_t i = 0; i < GN_ARRAY_LEN(fds); i++) {
		const struct session *s = &sessions[i / STREAMS];

		fds[i] = (struct pollfd){ .fd = s->pid ? s->streams[i % STREAMS].fd : -1, .events = POLLIN };
	}
	if (poll(fds, GN_ARRAY_LEN(fds), POLL_INTERVAL_MS) < 0)
		return;
	for (size_t i = 0; i < GN_ARRAY_LEN(fds); i++)
		if (fds[i].revents)
			read_output(&sessions[i / STREAMS], &sessions[i / STREAMS].streams[i % STREAMS]);
}

int gn_exec_many(const char *run, const struct gn_node_names *nodes, char *const *command, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct session *sessions = gn_alloc(CONCURRENCY, sizeof(*sessions));
	size_t next = 0, left = nodes->n;
	int worst = 0, status = 0, r = 0;

	/* Terminal signals reach all commands. Ignore them here, to print the commands' remaining output. */
	signal(SIGINT, SIG_IGN);
	signal(SIGQUIT, SIG_IGN);
	while (r == 0 && left) {
		for (size_t i = 0; r == 0 && i < CONCURRENCY; i++) {
			struct session *s = &sessions[i];

			if (s->pid && has_ended(s, &status)) {
				worst = GN_MAX(worst, status);
				left--;
			}
			if (!s->pid && next < nodes->n)
				r = start(s, run, nodes->names[next++], command, err);
		}
		if (r == 0 && left)
			poll_output(sessions);
	}
	return r < 0 ? r : worst;
}
