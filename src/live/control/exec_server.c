/* SPDX-License-Identifier: MIT */
#include "live/control/exec_server.h"

#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

#include "live/control/exec_child.h"
#include "live/control/exec_local.h"
#include "live/control/path_probe.h"
#include "live/node/container/container.h"
#include "util/spawn.h"

enum {
	CHUNK = 16 * 1024,
	/* A pseudoterminal's last output becomes readable shortly after its last process exits. */
	LINGER_MS = 200,
};

enum stream_id { INPUT, OUTPUT, ERROR_OUTPUT, PROCESS, N_STREAMS };

struct session {
	struct gn_exec_server *exec; /* NULL for a free slot */
	uint32_t id;
	pid_t pid;
	int netns; /* borrowed */
	/* fd is -1 if closed; with a terminal, INPUT and OUTPUT are its master */
	struct gn_descriptor stream[N_STREAMS];
	bool terminal, in_container;
	bool closed; /* the client has disconnected, so send no more messages */
	bool exited;
	int status;
	struct gn_timer linger; /* with a terminal: how long to wait for output after the exit */
	size_t credit;		/* output bytes that may be sent */
	bool input_end;
	size_t pending_start, pending_end;
	uint8_t *pending; /* GN_EXEC_WINDOW bytes for input that the command has not read yet */
};

struct gn_exec_server {
	struct gn_exec_server_options o;
	struct gn_event_loop loop;
	struct session sessions[GN_EXEC_SESSIONS];
	int *occupied; /* the network namespaces in which commands have left background processes */
	size_t n_occupied, cap_occupied;
};

static void start_done(struct gn_exec_start *s)
{
	free(s->node);
	free(s->dir);
	gn_strings_free(s->command);
	gn_strings_free(s->environment);
}

static bool start_parse(struct gn_exec_start *s, const struct gn_exec_server_options *o, struct gn_unpack *u)
{
	uint32_t node;

	*s = (struct gn_exec_start){ .node = gn_unpack_string(u) };
	s->terminal = gn_unpack_u32(u);
	s->size.ws_row = (unsigned short)gn_unpack_u32(u);
	s->size.ws_col = (unsigned short)gn_unpack_u32(u);
	s->dir = gn_unpack_string(u);
	s->command = gn_unpack_strings(u);
	s->environment = gn_unpack_strings(u);
	s->shares_pids = u->left && gn_unpack_u32(u);
	if (u->bad || !s->command[0])
		return false;
	s->is_probe = !strcmp(s->command[0], GN_PROBE_BUILT_IN) && s->command[1];
	if (s->is_probe || !o->topology || gn_node_find(o->topology, s->node, &node, NULL))
		return true;
	s->in_container = gn_container_of(o->topology, node);
	/* The caller's directory may not be the path under which a replay shows the project. */
	if (o->serves_debugger && !s->in_container && o->topology->nodes[node].program) {
		free(s->dir);
		s->dir = gn_strdup(o->topology->nodes[node].program->directory);
	}
	return true;
}

static void send_number(struct gn_exec_server *x, const struct session *s, enum gn_message_type type,
			uint32_t number)
{
	if (!s->closed)
		gn_channel_send_u32s(x->o.channel, type, GN_U32S(s->id, number), NULL);
}

static void watch(struct gn_exec_server *x, struct session *s, enum stream_id which, uint32_t events)
{
	if (s->stream[which].fd >= 0)
		gn_descriptor_watch(&x->loop, &s->stream[which], events);
}

static void close_stream(struct gn_exec_server *x, struct session *s, enum stream_id which)
{
	watch(x, s, which, 0);
	gn_close_p(&s->stream[which].fd);
	s->stream[which].fd = -1;
}

static void end_session(struct gn_exec_server *x, struct session *s)
{
	for (int i = 0; i < N_STREAMS; i++)
		close_stream(x, s, (enum stream_id)i);
	gn_timer_set(&x->loop, &s->linger, GN_NEVER);
	free(s->pending);
	*s = (struct session){ 0 };
}

/* Signal the command's process group, or only the child if it has not created the group yet. */
static void send_signal(pid_t pid, int signal)
{
	if (kill(-pid, signal) < 0)
		kill(pid, signal);
}

/* The child of a session in a container forwards signals, and its group has the relay of the terminal. */
static void signal_session(const struct session *s, int signal)
{
	if (s->in_container)
		kill(s->pid, signal);
	else
		send_signal(s->pid, signal);
}

/* Kill and reap a command. A process that does not die in time (in disk sleep, for example) is left to
 * init. */
static void kill_command(pid_t pid)
{
	enum { TIMEOUT_MS = 1000 };

	send_signal(pid, SIGKILL);
	for (int i = 0; i < TIMEOUT_MS && waitpid(pid, NULL, WNOHANG) == 0; i++) {
		usleep(1000);
		/* Repeat, because the process group may only just have been created. */
		send_signal(pid, SIGKILL);
	}
}

static struct session *find_session(struct gn_exec_server *x, uint32_t id)
{
	for (size_t i = 0; i < GN_EXEC_SESSIONS; i++)
		if (x->sessions[i].exec && !x->sessions[i].closed && x->sessions[i].id == id)
			return &x->sessions[i];
	return NULL;
}

/* Open a pseudoterminal and store its master in @ours. Return: the slave's descriptor or -errno. */
static int open_terminal(const struct winsize *size, int ours[N_STREAMS])
{
	ours[OUTPUT] = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);
	if (ours[OUTPUT] < 0 || unlockpt(ours[OUTPUT]) < 0)
		return -errno;
	ioctl(ours[OUTPUT], TIOCSWINSZ, size);
	ours[INPUT] = fcntl(ours[OUTPUT], F_DUPFD_CLOEXEC, 3);
	const int slave =
		ours[INPUT] < 0 ? -1 : ioctl(ours[OUTPUT], TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC);

	return slave < 0 ? -errno : slave;
}

/* Start the command on a pseudoterminal or on pipes. The caller closes @ours, also after a failure. Return:
 * the command's PID or -errno. */
static pid_t spawn(const struct gn_exec_server *x, const struct gn_exec_start *start, int netns,
		   int ours[N_STREAMS])
{
	GN_CLEANUP(gn_close_p)
	int stream = start->terminal ? open_terminal(&start->size, ours) : GN_STDIO_PIPE;
	GN_CLEANUP(gn_close_p) int program = x->o.program ? x->o.program(x->o.context, start->node) : -1;
	/* The parent may ignore SIGHUP (nohup). A blocked SIGHUP stays pending until gn_enter_exec(). */
	const struct gn_spawn_options o = { .name = "a command",
					    .new_session = true,
					    .block_signals = true,
					    .stdio = (const int[]){ stream, stream, stream },
					    .ret_pidfd = &ours[PROCESS],
					    .ret_pipes = start->terminal ? NULL : ours };
	const pid_t pid = start->terminal && stream < 0 ? stream : gn_spawn(&o, NULL);

	if (pid == 0)
		gn_exec_child(&x->o, start, netns, program < 0 ? x->o.hosts : program);
	for (int i = INPUT; i <= ERROR_OUTPUT; i++)
		if (ours[i] >= 0)
			fcntl(ours[i], F_SETFL, O_NONBLOCK);
	return pid;
}

/* Write pending input to the command, and credit the client for the bytes written. */
static void feed(struct gn_exec_server *x, struct session *s)
{
	size_t before = s->pending_start;

	while (s->stream[INPUT].fd >= 0 && s->pending_start < s->pending_end) {
		ssize_t n = write(s->stream[INPUT].fd, s->pending + s->pending_start,
				  s->pending_end - s->pending_start);

		if (n < 0 && errno == EAGAIN)
			break;
		if (n < 0 && errno != EINTR)
			close_stream(x, s, INPUT);
		else if (n > 0)
			s->pending_start += (size_t)n;
	}
	/* Discard the remaining input if the command has closed its standard input. */
	if (s->stream[INPUT].fd < 0)
		s->pending_start = s->pending_end;
	if (s->pending_start > before)
		send_number(x, s, GN_MESSAGE_EXEC_CREDIT, (uint32_t)(s->pending_start - before));
	if (s->pending_start == s->pending_end) {
		s->pending_start = s->pending_end = 0;
		watch(x, s, INPUT, 0);
		if (s->input_end && !s->terminal)
			close_stream(x, s, INPUT);
	} else {
		watch(x, s, INPUT, EPOLLOUT);
	}
}

static void queue_input(struct gn_exec_server *x, struct session *s, const uint8_t *data, size_t len)
{
	size_t waiting = s->pending_end - s->pending_start;

	if (waiting + len > GN_EXEC_WINDOW)
		return; /* the client has exceeded its credit */
	memmove(s->pending, s->pending + s->pending_start, waiting);
	if (len)
		memcpy(s->pending + waiting, data, len);
	s->pending_start = 0;
	s->pending_end = waiting + len;
	feed(x, s);
}

static void hang_up(struct gn_exec_server *x, struct session *s)
{
	s->closed = true;
	for (int i = INPUT; i <= ERROR_OUTPUT; i++)
		close_stream(x, s, (enum stream_id)i);
	if (s->exited) {
		end_session(x, s);
		return;
	}
	signal_session(s, SIGHUP);
	signal_session(s, SIGCONT); /* a stopped process would not handle SIGHUP */
}

/* Send the command's output, up to the available credit. */
static void forward(struct gn_exec_server *x, struct session *s, enum stream_id which)
{
	uint8_t block[4 + CHUNK];

	while (s->credit && s->stream[which].fd >= 0) {
		ssize_t n = read(s->stream[which].fd, block + 4, GN_MIN((size_t)CHUNK, s->credit));

		if (n < 0 && (errno == EAGAIN || errno == EINTR))
			break;
		if (n <= 0) { /* a terminal returns EIO after its last process has exited */
			close_stream(x, s, which);
			break;
		}
		for (int i = 0; i < 4; i++)
			block[i] = (uint8_t)(s->id >> (8 * i));
		s->credit -= (size_t)n;
		gn_channel_send(x->o.channel,
				which == OUTPUT ? GN_MESSAGE_EXEC_OUTPUT : GN_MESSAGE_EXEC_ERROR_OUTPUT,
				block, 4 + (size_t)n, NULL);
	}
	watch(x, s, which, s->credit ? EPOLLIN : 0);
}

/* Forward pending output, and end the session once the command has exited and its output is drained. */
static void advance(struct gn_exec_server *x, struct session *s)
{
	if (s->closed)
		return;
	forward(x, s, OUTPUT);
	forward(x, s, ERROR_OUTPUT);
	bool drained = s->credit > 0; /* without credit, the streams were not read to the end */
	bool open = s->stream[OUTPUT].fd >= 0 || s->stream[ERROR_OUTPUT].fd >= 0;

	if (!s->exited || !drained || (open && s->linger.serial))
		return;
	send_number(x, s, GN_MESSAGE_EXEC_EXIT, (uint32_t)s->status);
	end_session(x, s);
}

/* The guest kernel needs no cleanup, because it powers off. */
static void note_background(struct gn_exec_server *x, const struct session *s)
{
	if (!x->o.clock || kill(-s->pid, 0) < 0)
		return;
	for (size_t i = 0; i < x->n_occupied; i++)
		if (x->occupied[i] == s->netns)
			return;
	*GN_APPEND(x->occupied, x->n_occupied, x->cap_occupied) = s->netns;
}

static void handle_exit(struct gn_exec_server *x, struct session *s)
{
	int status = 0;

	if (waitpid(s->pid, &status, WNOHANG) == 0)
		return;
	close_stream(x, s, PROCESS);
	note_background(x, s);
	s->exited = true;
	s->status = gn_exit_status(status);
	if (s->terminal)
		gn_timer_set(&x->loop, &s->linger, gn_now() + LINGER_MS * GN_MSEC);
	if (s->closed)
		end_session(x, s);
	else
		advance(x, s);
}

static void on_linger(struct gn_timer *t)
{
	struct session *s = t->context;

	advance(s->exec, s);
}

static void on_stream(struct gn_descriptor *d)
{
	struct session *s = d->context;

	if (d == &s->stream[PROCESS])
		handle_exit(s->exec, s);
	else if (d == &s->stream[INPUT])
		feed(s->exec, s);
	else
		advance(s->exec, s);
}

static int start_session(struct gn_exec_server *x, struct session *s, const struct gn_exec_start *start,
			 struct gn_err *err)
{
	int fds[N_STREAMS] = { -1, -1, -1, -1 };
	int netns = x->o.netns(x->o.context, start->node, err);

	s->pending = gn_alloc(1, GN_EXEC_WINDOW);
	s->pid = netns < 0 ? netns : spawn(x, start, netns, fds);
	for (int i = 0; i < N_STREAMS; i++)
		s->stream[i] = (struct gn_descriptor){ .fd = fds[i], .on_ready = on_stream, .context = s };
	if (netns < 0)
		return netns;
	if (s->pid < 0)
		return gn_fail(err, s->pid, "cannot start a command in %s: %s", start->node,
			       strerror(-s->pid));
	s->netns = netns;
	s->terminal = start->terminal;
	s->in_container = start->in_container;
	s->credit = GN_EXEC_WINDOW;
	watch(x, s, OUTPUT, EPOLLIN);
	watch(x, s, ERROR_OUTPUT, EPOLLIN);
	watch(x, s, PROCESS, EPOLLIN);
	return 0;
}

static void handle_start(struct gn_exec_server *x, uint32_t id, struct gn_unpack *u)
{
	struct session *s = NULL;
	struct gn_exec_start start;
	struct gn_err err;

	for (size_t i = 0; i < GN_EXEC_SESSIONS && !s; i++)
		s = x->sessions[i].exec ? NULL : &x->sessions[i];
	bool valid = start_parse(&start, &x->o, u);

	if (!valid || find_session(x, id)) {
		gn_channel_send_failure(x->o.channel, id, -EINVAL,
					"the running network received an invalid exec request");
	} else if (!s) {
		gn_channel_send_failure(x->o.channel, id, -EAGAIN,
					"too many commands are running in this network at the same time");
	} else {
		*s = (struct session){ .exec = x,
				       .id = id,
				       .linger = { .on_expire = on_linger, .context = s } };
		int r = start_session(x, s, &start, &err);

		if (r < 0) {
			gn_channel_send_failure(x->o.channel, id, r, err.text);
			end_session(x, s);
		}
	}
	start_done(&start);
}

bool gn_exec_server_awaits_client(const struct gn_exec_server *x)
{
	for (size_t i = 0; i < GN_EXEC_SESSIONS; i++)
		if (x->sessions[i].exec && x->sessions[i].credit)
			return false;
	return true;
}

void gn_exec_server_handle(struct gn_exec_server *x)
{
	gn_event_loop_run_once(&x->loop, 0);
}

static void handle_number(struct gn_exec_server *x, struct session *s, enum gn_message_type type,
			  struct gn_unpack *u)
{
	uint32_t a = gn_unpack_u32(u);

	if (u->bad)
		return;
	if (type == GN_MESSAGE_EXEC_CREDIT) {
		s->credit = GN_MIN(s->credit + a, (size_t)GN_EXEC_WINDOW);
		advance(x, s);
	} else if (type == GN_MESSAGE_EXEC_SIGNAL) {
		if (a > 0 && a < NSIG && !s->exited)
			signal_session(s, (int)a);
	} else if (s->terminal && s->stream[OUTPUT].fd >= 0) {
		struct winsize size = { .ws_row = (unsigned short)a,
					.ws_col = (unsigned short)gn_unpack_u32(u) };

		ioctl(s->stream[OUTPUT].fd, TIOCSWINSZ, &size);
	}
}

bool gn_exec_server_message(struct gn_exec_server *x, const struct gn_channel_message *m)
{
	struct gn_unpack u = gn_message_payload(m);

	if (m->type < GN_MESSAGE_EXEC_START || m->type > GN_MESSAGE_EXEC_CREDIT)
		return false;
	uint32_t id = gn_unpack_u32(&u);
	struct session *s = find_session(x, id);

	if (u.bad)
		return true;
	if (m->type == GN_MESSAGE_EXEC_START) {
		handle_start(x, id, &u);
	} else if (!s) {
		return true; /* the session has just ended, and the client has not noticed yet */
	} else if (m->type == GN_MESSAGE_EXEC_INPUT) {
		queue_input(x, s, u.at, u.left);
	} else if (m->type == GN_MESSAGE_EXEC_INPUT_END) {
		s->input_end = true;
		feed(x, s);
	} else if (m->type == GN_MESSAGE_EXEC_CLOSE) {
		hang_up(x, s);
	} else {
		handle_number(x, s, m->type, &u);
	}
	return true;
}

int gn_exec_server_new(const struct gn_exec_server_options *o, struct gn_exec_server **ret,
		       struct gn_err *err)
{
	struct gn_exec_server *x = gn_alloc(1, sizeof(*x));

	/* A command that closes its input must not kill this process with SIGPIPE. */
	signal(SIGPIPE, SIG_IGN);
	x->o = *o;
	int r = gn_event_loop_open(&x->loop, err);

	if (r < 0) {
		free(x);
		return gn_wrap(err, r, "exec");
	}
	*ret = x;
	return 0;
}

struct gn_exec_server *gn_exec_server_free(struct gn_exec_server *x)
{
	if (!x)
		return NULL;
	for (size_t i = 0; i < GN_EXEC_SESSIONS; i++) {
		struct session *s = &x->sessions[i];

		if (!s->exec)
			continue;
		if (!s->closed)
			gn_channel_send_failure(x->o.channel, s->id, -EPIPE, "the run is over");
		if (!s->exited)
			kill_command(s->pid);
		end_session(x, s);
	}
	for (size_t i = 0; i < x->n_occupied; i++)
		gn_exec_clear_node(x->occupied[i]);
	gn_event_loop_close(&x->loop);
	free(x->occupied);
	free(x);
	return NULL;
}

int gn_exec_server_fd(const struct gn_exec_server *x)
{
	return x->loop.fd;
}
