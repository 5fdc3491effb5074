/* SPDX-License-Identifier: MIT */
/* The client's end of a relayed `gossipnet exec` (guest kernel, agent or sudo): passes the standard streams,
 * signals and terminal size between the client and the command. */
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <termios.h>

#include "live/control/client.h"
#include "util/loop.h"
#include "util/spawn.h"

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

	while (!x->over && r >= 0 && (r = gn_channel_next(x->channel, &m, NULL)) > 0)
		r = handle_message(x, &m, err);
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

int gn_exec_relay(struct gn_channel *channel, bool terminal, struct gn_err *err)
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
