/* SPDX-License-Identifier: MIT */
#include "live/netlink/netlink.h"

#include <assert.h>
#include <linux/netlink.h>
#include <stdarg.h>
#include <string.h>
#include <sys/socket.h>

#define RECEIVE_BUFFER (1 << 20) /* bytes; holds an error reply for each request of a full batch */
#define DUMP_BUFFER    (32 << 10)
#define DUMP_ATTEMPTS  100

int gn_nl_fail(struct gn_err *err, int code, const char *ext)
{
	const char *reason;

	switch (code) {
	case -EPERM:
	case -EACCES:
		reason = "not permitted: this requires root, or CAP_SYS_ADMIN and CAP_NET_ADMIN";
		break;
	case -EXFULL:
		reason = "the bridge has no free port (Linux allows 1023)";
		break;
	case -ENFILE:
	case -EMFILE:
		reason = "too many open files: raise the limit with `ulimit -n`";
		break;
	case -ENOMEM:
	case -ENOBUFS:
		reason = "the kernel is out of memory";
		break;
	case -EOPNOTSUPP:
		reason = "not supported by this kernel";
		break;
	default:
		reason = strerror(-code);
	}
	/* A run that starts without shaped links can be on a kernel without netem. */
	if (ext && strstr(ext, "qdisc kind is unknown"))
		return gn_fail(err, code, "this kernel has no netem: run the topology with --shaper user");
	return ext ? gn_fail(err, code, "%s (kernel message: %s)", reason, ext)
		   : gn_fail(err, code, "%s", reason);
}

int gn_nl_open(int protocol, int *ret, struct gn_err *err)
{
	const int on = 1, size = RECEIVE_BUFFER;
	GN_CLEANUP(gn_close_p) int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol);

	if (fd < 0)
		return gn_wrap(err, gn_nl_fail(err, -errno, NULL), "cannot open a netlink socket");
	/* These options need a recent kernel or root and are optional, because every reply is checked. */
	setsockopt(fd, SOL_NETLINK, NETLINK_EXT_ACK, &on, sizeof(on));
	setsockopt(fd, SOL_NETLINK, NETLINK_CAP_ACK, &on, sizeof(on));
	if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size)))
		setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof(size));

	*ret = gn_steal_fd(&fd);
	return 0;
}

void gn_nl_use(struct gn_nl_batch *b, int fd)
{
	assert(b->n == 0 && !b->open);
	b->fd = fd;
}

/* Return the extended acknowledgment text of an error reply, or NULL. */
static const char *extended_text(const struct nlmsghdr *reply)
{
	const struct nlmsgerr *e = mnl_nlmsg_get_payload(reply);
	unsigned int offset = sizeof(*e);
	const struct nlattr *attr;

	if (!(reply->nlmsg_flags & NLM_F_ACK_TLVS))
		return NULL;
	if (!(reply->nlmsg_flags & NLM_F_CAPPED)) {
		if (e->msg.nlmsg_len < NLMSG_HDRLEN || e->msg.nlmsg_len > reply->nlmsg_len)
			return NULL;
		offset += MNL_ALIGN(e->msg.nlmsg_len) - NLMSG_HDRLEN;
	}
	if (offset > mnl_nlmsg_get_payload_len(reply))
		return NULL;
	mnl_attr_for_each(attr, reply, offset)
	{
		if (mnl_attr_get_type(attr) != NLMSGERR_ATTR_MSG)
			continue;
		return mnl_attr_validate(attr, MNL_TYPE_NUL_STRING) < 0 ? NULL : mnl_attr_get_str(attr);
	}
	return NULL;
}

void gn_nl_replies(struct gn_nl_batch *b, const void *data, size_t len, bool *done)
{
	int left = (int)len;

	for (const struct nlmsghdr *h = data; mnl_nlmsg_ok(h, left); h = mnl_nlmsg_next(h, &left)) {
		const struct nlmsgerr *e = mnl_nlmsg_get_payload(h);
		uint32_t i = h->nlmsg_seq - b->seq;

		if (h->nlmsg_type != NLMSG_ERROR || h->nlmsg_len < mnl_nlmsg_size(sizeof(*e)) || i >= b->n)
			continue;
		if (i == b->last)
			*done = true;
		if (!e->error || b->failed)
			continue;
		gn_nl_fail(&b->error, e->error, extended_text(h));
		b->failed = gn_wrap(&b->error, e->error, "%s", b->what[i]);
	}
}

/* Read replies up to that of the last request, or until none are left. */
static void read_replies(struct gn_nl_batch *b)
{
	_Alignas(8) char buffer[8192];
	bool done = false;
	ssize_t len = 0;

	while (!done) {
		len = TEMP_FAILURE_RETRY(recv(b->fd, buffer, sizeof(buffer), MSG_DONTWAIT));
		if (len <= 0)
			break;
		gn_nl_replies(b, buffer, (size_t)len, &done);
	}
	if (!done && !b->failed)
		b->failed = gn_fail(&b->error, -EIO, "%s: the kernel's netlink replies are incomplete (%s)",
				    b->what[0], len < 0 ? strerror(errno) : "end of file");
}

static void send_batch(struct gn_nl_batch *b)
{
	struct sockaddr_nl kernel = { .nl_family = AF_NETLINK };

	b->failed = gn_step(b->steps, &b->error);
	if (b->failed)
		return;
	b->last_request->nlmsg_flags |= NLM_F_ACK;
	if (TEMP_FAILURE_RETRY(
		    sendto(b->fd, b->buffer, b->used, 0, (struct sockaddr *)&kernel, sizeof(kernel))) < 0)
		b->failed = gn_wrap(&b->error, gn_nl_fail(&b->error, -errno, NULL), "%s", b->what[0]);
	else
		read_replies(b);
}

static void clear(struct gn_nl_batch *b)
{
	b->seq += b->n;
	b->n = 0;
	b->used = 0;
}

void gn_nl_end_no_ack(struct gn_nl_batch *b)
{
	struct nlmsghdr *request = gn_steal_ptr(&b->open);

	assert(request->nlmsg_len <= b->capacity);
	request->nlmsg_flags |= NLM_F_REQUEST;
	request->nlmsg_seq = b->seq + b->n++;
	b->used += MNL_ALIGN(request->nlmsg_len);
}

static void end_request(struct gn_nl_batch *b)
{
	if (!b->open)
		return;
	b->last = b->n;
	b->last_request = b->open;
	gn_nl_end_no_ack(b);
}

struct nlmsghdr *gn_nl_request_large(struct gn_nl_batch *b, size_t capacity, const char *what, ...)
{
	va_list ap;

	assert(capacity <= sizeof(b->buffer));
	end_request(b);
	if (b->n == GN_NL_BATCH || sizeof(b->buffer) - b->used < capacity) {
		if (!b->failed)
			send_batch(b);
		clear(b);
	}
	va_start(ap, what);
	vsnprintf(b->what[b->n], sizeof(b->what[b->n]), what, ap);
	va_end(ap);
	memset(b->buffer + b->used, 0, capacity);
	b->capacity = capacity;
	return b->open = mnl_nlmsg_put_header(b->buffer + b->used);
}

int gn_nl_flush(struct gn_nl_batch *b, struct gn_err *err)
{
	end_request(b);
	if (b->n && !b->failed)
		send_batch(b);
	clear(b);
	const int r = b->failed;

	b->failed = 0;
	return r ? gn_fail(err, r, "%s", b->error.text) : 0;
}

struct dump {
	int (*each)(const struct nlmsghdr *, void *);
	void *context;
	uint32_t seq;
	bool done, interrupted;
};

static int parse_dump(struct dump *d, const void *data, size_t len, struct gn_err *err)
{
	int left = (int)len, r = 0;

	for (const struct nlmsghdr *h = data; !r && mnl_nlmsg_ok(h, left); h = mnl_nlmsg_next(h, &left)) {
		const struct nlmsgerr *e = mnl_nlmsg_get_payload(h);

		if (h->nlmsg_seq != d->seq)
			continue;
		if (h->nlmsg_flags & NLM_F_DUMP_INTR)
			d->interrupted = true;
		if (h->nlmsg_type == NLMSG_DONE) {
			d->done = true;
			return 0;
		}
		if (h->nlmsg_type == NLMSG_ERROR)
			return gn_nl_fail(err,
					  h->nlmsg_len < mnl_nlmsg_size(sizeof(*e)) ? -EBADMSG : e->error,
					  extended_text(h));
		r = d->each(h, d->context);
	}
	return r;
}

static int dump_once(int fd, const struct nlmsghdr *request, struct dump *d, struct gn_err *err)
{
	_Alignas(8) char buffer[DUMP_BUFFER];
	int r = 0;

	if (send(fd, request, request->nlmsg_len, 0) < 0)
		return gn_nl_fail(err, -errno, NULL);
	while (!r && !d->done) {
		const ssize_t len = TEMP_FAILURE_RETRY(recv(fd, buffer, sizeof(buffer), MSG_DONTWAIT));

		if (len <= 0)
			return gn_nl_fail(err, len < 0 ? -errno : -EIO, NULL);
		r = parse_dump(d, buffer, (size_t)len, err);
	}
	return r;
}

int gn_nl_dump(int fd, struct nlmsghdr *request, int (*each)(const struct nlmsghdr *, void *), void *context,
	       struct gn_err *err)
{
	for (uint32_t attempt = 1; attempt <= DUMP_ATTEMPTS; attempt++) {
		struct dump d = { .each = each, .context = context, .seq = UINT32_MAX - attempt };
		int r;

		request->nlmsg_flags |= NLM_F_REQUEST | NLM_F_DUMP;
		request->nlmsg_seq = d.seq;
		r = dump_once(fd, request, &d, err);
		if (r || !d.interrupted)
			return r;
	}
	return gn_fail(err, -EAGAIN, "a netlink dump was interrupted repeatedly by concurrent changes");
}

int gn_nl_dump_all(int fd, uint16_t type, uint8_t family, size_t header_size,
		   int (*each)(const struct nlmsghdr *, void *), void *context, struct gn_err *err)
{
	_Alignas(8) char buffer[64] = { 0 };
	struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
	uint8_t *header = mnl_nlmsg_put_extra_header(request, header_size);

	request->nlmsg_type = type;
	header[0] = family;
	return gn_nl_dump(fd, request, each, context, err);
}

void gn_msg_end_nests(struct nlmsghdr *m, struct gn_msg_nests nests)
{
	mnl_attr_nest_end(m, nests.inner);
	mnl_attr_nest_end(m, nests.outer);
}
