/* SPDX-License-Identifier: MIT */
/*
 * Runs a shell script on a machine, locally or through ssh.
 *
 * The login shell sees only the command READER, which sh, csh and fish all parse alike. The script is the
 * first line of standard input, so it appears in no process list. The script's output is enclosed in two
 * random markers, and its exit status follows the second one. This separates the output from login
 * banners, and the status from a failure of ssh itself.
 */
#include "remote/machine/shell.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "util/compat.h"
#include "util/printable.h"
#include "util/spawn.h"

#define READER "IFS= read -r gn_line && eval \"$gn_line\""
/* limit for ssh to exit, since it waits for the script's background processes */
#define LINGER (500 * GN_MSEC)
enum { MARK = 20, STATUS = 3, BANNER_MAX = 1 << 20, DEFAULT_MAX = 16 << 20 };

struct stream {
	int fd;
	struct gn_buffer *bytes;
	size_t searched, marks[2];
	unsigned n_marks;
};

struct session {
	char mark[MARK + 1];
	size_t max;
	struct stream streams[2];
	pid_t pid; /* 0 after the process has exited with @status */
	int status;
};

static void session_done(struct session *s)
{
	if (s->pid) {
		kill(s->streams[0].n_marks == 2 ? s->pid : -s->pid, SIGKILL);
		gn_reap(s->pid);
	}
	gn_close_p(&s->streams[0].fd);
	gn_close_p(&s->streams[1].fd);
}

static void add_eval(struct gn_script *line, const char *text)
{
	const char *word = gn_script_word(line, text ? text : ":");

	gn_script_add(line, "eval ");
	for (const char *end; (end = strchr(word, '\n')); word = end + 1)
		gn_script_add(line, "%.*s'\"$gn_nl\"'", (int)(end - word), word);
	gn_script_add(line, "%s", word);
}

/* Return: a file descriptor from which @line and the input of @c can be read, or -errno. */
static int store_input(const struct gn_buffer *line, const struct gn_shell_call *c)
{
	int ends[2];

	if (c->ret_lifeline && pipe2(ends, O_CLOEXEC) < 0)
		return -errno;
	GN_CLEANUP(gn_close_p)
	int fd = c->ret_lifeline ? ends[0] : memfd_create("gossipnet-input", MFD_CLOEXEC);
	int writer = fd;

	if (fd < 0)
		return -errno;
	if (c->ret_lifeline) {
		writer = *c->ret_lifeline = ends[1];
		if (fcntl(writer, F_SETPIPE_SZ, (int)(line->n + c->n_input)) < 0)
			return -errno;
	}
	int r = gn_write_all(writer, line->text, line->n);

	r = r < 0 ? r : gn_write_all(writer, c->input, c->n_input);
	lseek(fd, 0, SEEK_SET);
	return r < 0 ? r : gn_steal_fd(&fd);
}

/* Return: a file descriptor with the script and its input, or -errno. */
static int open_input(const struct gn_machine *m, const struct gn_shell_call *c, const char *mark)
{
	GN_CLEANUP(gn_script_done) struct gn_script line = { 0 };

	gn_script_add(&line, "gn_nl=$(printf '\\n.'); gn_nl=${gn_nl%%.}; ");
	add_eval(&line, m->setup);
	gn_script_add(&line, " </dev/null || exit 1; set +eux; unset CDPATH; ");
	gn_script_add(&line, "gn_mark() { printf %s%%03d $1; printf %s000 >&2; }; gn_mark 0; (", mark, mark);
	add_eval(&line, c->script.text.text);
	gn_script_add(&line, "); gn_mark $?\n");
	return store_input(&line.text, c);
}

/* The text of a stream is always terminated. */
static struct stream empty_stream(struct gn_buffer *bytes)
{
	bytes->n = 0;
	if (!gn_buffer_add(bytes, "", 1, 1))
		gn_out_of_memory();
	bytes->n = 0;
	return (struct stream){ .fd = -1, .bytes = bytes };
}

static int start(const struct gn_machine *m, const struct gn_shell_call *c, struct session *s,
		 struct gn_err *err)
{
	GN_CLEANUP(gn_arena_done) struct gn_arena arena = { 0 };
	const char *argv[GN_SSH_ARGUMENTS] = { 0 }, **next = argv;
	const bool ssh = m->type == GN_MACHINE_SSH;

	for (const char *const *word = m->launcher; word && *word; word++)
		*next++ = *word;
	memcpy(next, (const char *[]){ "/bin/sh", "-c", READER }, 3 * sizeof(*next));
	int r = ssh ? gn_ssh_arguments(m, "exec /bin/sh -c '" READER "'", &arena, argv, err) : 0;

	if (r < 0)
		return r;
	GN_CLEANUP(gn_close_p) int input = open_input(m, c, s->mark);
	int pipes[] = { -1, -1, -1 };

	if (input < 0)
		return gn_fail(err, input, "cannot start %s: %s", argv[0], strerror(-input));
	const struct gn_spawn_options o = { .name = argv[0],
					    .death_signal = c->ret_lifeline ? SIGKILL : 0,
					    .new_session = true,
					    .stdio = (int[]){ input, GN_STDIO_PIPE, GN_STDIO_PIPE },
					    .ret_pipes = pipes };

	r = gn_spawn_program(&o, argv, err);
	s->pid = GN_MAX(r, 0);
	s->streams[0].fd = pipes[STDOUT_FILENO];
	s->streams[1].fd = pipes[STDERR_FILENO];
	if (r == -ENOENT && ssh)
		return gn_fail(err, r,
			       "ssh is not installed on this machine; install the package openssh-client");
	return GN_MIN(r, 0);
}

static void find_marks(struct stream *t, const char *mark)
{
	const struct gn_buffer *b = t->bytes;

	while (t->n_marks < 2 && t->searched + MARK + STATUS <= b->n) {
		const char *at = memmem(b->text + t->searched, b->n - STATUS - t->searched, mark, MARK);

		if (at)
			t->marks[t->n_marks++] = (size_t)(at - b->text);
		t->searched = at ? (size_t)(at - b->text) + MARK + STATUS : b->n - MARK - STATUS + 1;
	}
}

/* Return: false if the output exceeds the size limit. */
static bool read_stream(const struct session *s, struct stream *t)
{
	char bytes[65537];
	const ssize_t n = read(t->fd, bytes, sizeof(bytes) - 1);

	if (n <= 0)
		close(gn_steal_fd(&t->fd));
	if (n <= 0 || t->n_marks == 2)
		return true;
	bytes[n] = '\0';
	if (!gn_buffer_add(t->bytes, bytes, (size_t)n + 1, s->max + BANNER_MAX))
		return false;
	t->bytes->n--;
	find_marks(t, s->mark);
	return t->n_marks < 2 || t->marks[1] - t->marks[0] - MARK - STATUS <= s->max;
}

static bool is_complete(const struct session *s)
{
	return s->streams[0].n_marks == 2 && s->streams[1].n_marks == 2;
}

static int check_canceled(const struct gn_machine *m, struct gn_err *err)
{
	return !m->cancel || gn_keep_waiting(m->cancel) ? 0 : gn_fail(err, -ECANCELED, "interrupted");
}

static int collect(struct gn_machine *m, struct session *s, struct gn_err *err)
{
	const gn_time started = gn_now();

	for (gn_time until = GN_NEVER; gn_now() < until;) {
		struct pollfd p[] = { { s->streams[0].fd, POLLIN, 0 }, { s->streams[1].fd, POLLIN, 0 } };
		const bool was_logged_in = s->streams[0].n_marks;

		if (s->pid && waitpid(s->pid, &s->status, WNOHANG))
			s->pid = 0;
		if (!poll(p, 2, !s->pid ? 0 : p[0].fd < 0 && p[1].fd < 0 ? 1 : 100) && !s->pid)
			break;
		for (int i = 0; i < 2; i++) {
			if (p[i].revents && !read_stream(s, &s->streams[i]))
				return gn_fail(err, -EFBIG, "the command printed more than %zu bytes",
					       s->max);
		}
		if (!was_logged_in && s->streams[0].n_marks)
			m->login_time = gn_now() - started;
		if (!is_complete(s) && check_canceled(m, err) < 0)
			return -ECANCELED;
		if (is_complete(s) && until == GN_NEVER)
			until = gn_now() + LINGER;
	}
	return 0;
}

static void keep_between_marks(const struct stream *t)
{
	const size_t from = t->n_marks ? t->marks[0] + MARK + STATUS : 0;
	struct gn_buffer *b = t->bytes;

	b->n = (t->n_marks == 2 ? t->marks[1] : b->n) - from;
	memmove(b->text, b->text + from, b->n);
	b->text[b->n] = '\0';
}

static int evaluate_result(const struct gn_machine *m, const struct session *s, struct gn_shell_call *c,
			   struct gn_err *err)
{
	const struct stream *output = &s->streams[0];

	c->status = gn_exit_status(s->status);
	const bool ended = output->n_marks == 2 &&
			   sscanf(c->output.text + output->marks[1] + MARK, "%3d", &c->status) == 1;

	keep_between_marks(output);
	keep_between_marks(&s->streams[1]);
	if (ended || (output->n_marks && m->type == GN_MACHINE_LOCAL && !m->launcher))
		return 0;
	if (m->launcher)
		return gn_fail(err, -ENOTCONN, "%s exited with status %d%s%s", m->launcher[0], c->status,
			       c->errors.n ? ": " : "", gn_shell_one_line(c->errors.text));
	if (output->n_marks)
		return gn_fail(err, -ENOTCONN, "the connection was lost");
	if (m->type == GN_MACHINE_SSH && (c->status == GN_SSH_FAILED || WIFSIGNALED(s->status)))
		return gn_ssh_failure(m, c->errors.text, err);
	return gn_fail(err, -EPROTO, "%s exited with status %d before running any command%s%s",
		       m->setup ? "the login shell or the setup commands" : "the login shell", c->status,
		       c->errors.n || c->output.n ? ": " : "",
		       gn_shell_one_line(c->errors.n ? c->errors.text : c->output.text));
}

static int wait_for_throttle(struct gn_machine *m, struct gn_err *err)
{
	gn_time now = gn_now();

	for (const gn_time at = now + gn_throttle_take(&m->throttle, now); now < at; now = gn_now()) {
		if (check_canceled(m, err) < 0)
			return -ECANCELED;
		gn_wait_for(-1, 0, GN_MIN(at, now + 100 * GN_MSEC));
	}
	return 0;
}

int gn_shell_run(struct gn_machine *m, struct gn_shell_call *c, struct gn_err *err)
{
	GN_CLEANUP(session_done) struct session s = { .max = c->max ? c->max : DEFAULT_MAX };

	m->busy_since = gn_now();
	int r = m->type == GN_MACHINE_SSH ? wait_for_throttle(m, err) : 0;

	s.streams[0] = empty_stream(&c->output);
	s.streams[1] = empty_stream(&c->errors);
	snprintf(s.mark, sizeof(s.mark), "MARK%08" PRIx32 "%08" PRIx32, arc4random(), arc4random());
	r = r < 0 ? r : start(m, c, &s, err);
	r = r < 0 ? r : collect(m, &s, err);
	r = r < 0 ? r : evaluate_result(m, &s, c, err);
	m->busy_since = 0;
	return r < 0 ? gn_wrap(err, r, "%s", m->name) : 0;
}

int gn_shell_run_checked(struct gn_machine *m, struct gn_shell_call *c, const char *failure,
			 struct gn_err *err)
{
	const int r = gn_shell_run(m, c, err);

	if (r < 0 || !c->status)
		return r;
	const char *line = gn_shell_one_line(c->errors.text);

	return *line ? gn_fail(err, -EREMOTEIO, "%s: %s: %s", m->name, failure, line)
		     : gn_fail(err, -EREMOTEIO, "%s: %s: exit status %d", m->name, failure, c->status);
}

void gn_shell_call_done(struct gn_shell_call *c)
{
	gn_script_done(&c->script);
	gn_buffer_done(&c->output);
	gn_buffer_done(&c->errors);
}

const char *gn_shell_one_line(char *text)
{
	enum { LONGEST = 600 };
	char *to = text, *rest;

	for (char *word = strtok_r(text, " \t\r\n", &rest); word; word = strtok_r(NULL, " \t\r\n", &rest)) {
		const size_t n = strlen(word);

		if (to > text)
			*to++ = ' ';
		to = (char *)memmove(to, word, n) + n;
	}
	*to = '\0';
	if (to - text > LONGEST)
		text = to - LONGEST;
	gn_make_printable(text);
	return text;
}
