/* SPDX-License-Identifier: MIT */
#include "remote/agent/handshake.h"

#include <fcntl.h>
#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/utsname.h>

#include "live/channel/dispatcher.h"
#include "util/log.h"
#include "util/version.h"

/* These sizes must never change, so that different builds can name each other. */
static const char magic[16] = "gossipnet agent";
enum { GREETING = sizeof(magic) + GN_AEAD_KEY_BYTES, BUILD = 112, PROOF = BUILD + GN_AEAD_TAG_BYTES };

/* What an end waits for. An agent begins with AWAIT_GREETING and never reaches AWAIT_ADMISSION. */
enum { BEGIN, AWAIT_GREETING, AWAIT_PROOF, AWAIT_ADMISSION, DONE };

void gn_handshake_init(struct gn_handshake *h, int fd, bool is_agent, const struct gn_aead_key *secret)
{
	*h = (struct gn_handshake){
		.fd = fd, .is_agent = is_agent, .stage = is_agent ? AWAIT_GREETING : BEGIN, .secret = secret
	};
	h->nonces[is_agent] = gn_aead_random_key();
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
}

struct gn_key_pair gn_handshake_keys(const struct gn_handshake *h, const char *purpose)
{
	const struct gn_aead_key both = gn_aead_derive(h->secret, purpose, h->nonces, sizeof(h->nonces));
	const struct gn_aead_key up = gn_aead_derive(&both, "from the agent", NULL, 0);
	const struct gn_aead_key down = gn_aead_derive(&both, "from the coordinator", NULL, 0);

	return h->is_agent ? (struct gn_key_pair){ up, down } : (struct gn_key_pair){ down, up };
}

/* The messages are so small that the socket's buffer takes them whole. */
static int put(const struct gn_handshake *h, const void *data, size_t n, struct gn_err *err)
{
	return send(h->fd, data, n, MSG_NOSIGNAL) == (ssize_t)n ? 0 : gn_fail(err, -ECONNRESET, "%m");
}

static int put_greeting(const struct gn_handshake *h, struct gn_err *err)
{
	uint8_t greeting[GREETING];

	memcpy(mempcpy(greeting, magic, sizeof(magic)), h->nonces[h->is_agent].bytes, GN_AEAD_KEY_BYTES);
	return put(h, greeting, sizeof(greeting), err);
}

static void describe_build(char ret[BUILD])
{
	struct utsname system;

	uname(&system);
	snprintf(ret, BUILD, "%.48s for %.32s (%zu bits)", gn_exact_version, system.machine,
		 sizeof(long) * CHAR_BIT);
}

/* Send the first @n bytes of the build's description, which also serves as the nonce. */
static int put_sealed(const struct gn_handshake *h, size_t n, struct gn_err *err)
{
	const struct gn_key_pair keys = gn_handshake_keys(h, "handshake");
	uint8_t message[PROOF] = { 0 };

	describe_build((char *)message);
	gn_aead_seal(&keys.send, n, message, n);
	return put(h, message, n + GN_AEAD_TAG_BYTES, err);
}

static int open_sealed(struct gn_handshake *h, size_t n, struct gn_err *err)
{
	const struct gn_key_pair keys = gn_handshake_keys(h, "handshake");

	return gn_aead_open(&keys.receive, n, h->input, n + GN_AEAD_TAG_BYTES)
		       ? 0
		       : gn_fail(err, -EACCES, "its secret differs; give both ends the same --secret-file");
}

static int take_greeting(struct gn_handshake *h, struct gn_err *err)
{
	memcpy(h->nonces[!h->is_agent].bytes, h->input + sizeof(magic), GN_AEAD_KEY_BYTES);
	if (!h->is_agent)
		return 0;
	const int r = put_greeting(h, err);

	return r < 0 ? r : put_sealed(h, BUILD, err);
}

/* The coordinator answers before it compares the builds, so that the agent can report a difference too. */
static int take_proof(struct gn_handshake *h, struct gn_err *err)
{
	char own[BUILD];
	int r = open_sealed(h, BUILD, err);

	if (r == 0 && !h->is_agent)
		r = put_sealed(h, BUILD, err);
	describe_build(own);
	if (r == 0 && strncmp(own, (const char *)h->input, BUILD))
		return gn_fail(err, -ENOEXEC,
			       "it runs gossipnet %.*s, but this is %s; use the same build on all machines",
			       BUILD, (const char *)h->input, own);
	if (r < 0 || !h->is_agent)
		return r;
	h->stage++;
	return put_sealed(h, 0, err);
}

/* Read no further than the current message, because the channel's frames follow. Return: 1 if it is whole. */
static int receive(struct gn_handshake *h, struct gn_err *err)
{
	static const size_t sizes[] = {
		[AWAIT_GREETING] = GREETING, [AWAIT_PROOF] = PROOF, [AWAIT_ADMISSION] = GN_AEAD_TAG_BYTES
	};
	const ssize_t got = recv(h->fd, h->input + h->n_input, sizes[h->stage] - h->n_input, 0);

	if (got < 0 && (errno == EAGAIN || errno == EINTR))
		return 0;
	if (got <= 0)
		return gn_fail(err, -ECONNRESET, "it closed the connection");
	h->n_input += (size_t)got;
	if (h->stage == AWAIT_GREETING && memcmp(h->input, magic, GN_MIN(h->n_input, sizeof(magic))))
		return gn_fail(err, -EPROTO,
			       "a program other than gossipnet uses this port; choose a different port");
	return h->n_input == sizes[h->stage];
}

int gn_handshake_step(struct gn_handshake *h, struct gn_err *err)
{
	for (; h->stage != DONE; h->stage++, h->n_input = 0) {
		int r = h->stage == BEGIN ? 1 : receive(h, err);

		if (r <= 0)
			return r;
		r = h->stage == BEGIN		 ? put_greeting(h, err)
		    : h->stage == AWAIT_GREETING ? take_greeting(h, err)
		    : h->stage == AWAIT_PROOF	 ? take_proof(h, err)
						 : open_sealed(h, 0, err);
		if (r < 0)
			return r;
	}
	return 1;
}

int gn_handshake_channel(struct gn_handshake *h, struct gn_channel **ret, struct gn_err *err)
{
	const struct gn_key_pair keys = gn_handshake_keys(h, "channel");
	const int r = gn_channel_new(gn_steal_fd(&h->fd), GN_CONNECTION_QUEUE, ret, err);

	if (r == 0)
		gn_channel_encrypt(*ret, &keys.send, &keys.receive);
	return r;
}

enum { PORT_TRIES = 100 };

/* Return a socket that accepts both IPv4 and IPv6, or only IPv4 if the kernel has no IPv6; or -Exxx. */
static int bind_any(int type, uint16_t port)
{
	union gn_inet_address any = { .v6 = { .sin6_family = AF_INET6, .sin6_port = htons(port) } };
	GN_CLEANUP(gn_close_p) int fd = socket(AF_INET6, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0) {
		any.v4 = (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = htons(port) };
		fd = socket(AF_INET, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	}
	if (fd < 0)
		return -errno;
	setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){ 0 }, sizeof(int));
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ type == SOCK_STREAM }, sizeof(int));
	return bind(fd, &any.any, sizeof(any)) ? -errno : gn_steal_fd(&fd);
}

static int bind_both(struct gn_admission *a, uint16_t port)
{
	union gn_inet_address bound = { .v6 = { 0 } };

	gn_admission_close(a);
	a->listener = bind_any(SOCK_STREAM, port);
	if (a->listener < 0)
		return a->listener;
	if (listen(a->listener, SOMAXCONN) ||
	    getsockname(a->listener, &bound.any, &(socklen_t){ sizeof(bound) }))
		return -errno;
	a->port = ntohs(bound.v4.sin_port);
	a->reserved = bind_any(SOCK_DGRAM, a->port);
	return GN_MIN(a->reserved, 0);
}

int gn_admission_open(struct gn_admission *a, uint16_t port, const struct gn_aead_key *secret,
		      struct gn_err *err)
{
	int r = -EADDRINUSE;

	*a = (struct gn_admission){ .listener = -1, .reserved = -1, .secret = secret };
	for (size_t i = 0; i < GN_CANDIDATES; i++)
		a->candidates[i].fd = -1;
	for (int i = 0; r == -EADDRINUSE && i < (port ? 1 : PORT_TRIES); i++)
		r = bind_both(a, port);
	errno = -r;
	return r ? gn_fail(err, r,
			   "cannot listen on TCP and UDP port %u: %m; choose a different port with --port, or with agent_port in machines.yaml",
			   port)
		 : 0;
}

static void drop(int *fd)
{
	gn_close_p(fd);
	*fd = -1;
}

void gn_admission_close(struct gn_admission *a)
{
	drop(&a->listener);
	drop(&a->reserved);
	for (size_t i = 0; i < GN_CANDIDATES; i++)
		drop(&a->candidates[i].fd);
}

static void accept_one(struct gn_admission *a)
{
	const int fd = accept4(a->listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

	if (fd < 0 && errno != EMFILE)
		return;
	struct gn_handshake *oldest = &a->candidates[a->n_accepted++ % GN_CANDIDATES];

	gn_close_p(&oldest->fd);
	gn_handshake_init(oldest, fd, true, a->secret);
}

bool gn_admission_wait(struct gn_admission *a, gn_dur timeout, struct gn_handshake *ret)
{
	struct pollfd fds[GN_CANDIDATES + 1] = { [GN_CANDIDATES] = { a->listener, POLLIN, 0 } };
	struct gn_err why;

	for (size_t i = 0; i < GN_CANDIDATES; i++)
		fds[i] = (struct pollfd){ a->candidates[i].fd, POLLIN, 0 };
	poll(fds, GN_ARRAY_LEN(fds), (int)(timeout / GN_MSEC));
	for (size_t i = 0; i < GN_CANDIDATES; i++) {
		const int r = fds[i].revents ? gn_handshake_step(&a->candidates[i], &why) : 0;

		if (r == -ENOEXEC) /* only a holder of the secret can cause this message */
			gn_log(GN_LOG_WARNING, "refused a coordinator: %s", why.text);
		if (r < 0)
			drop(&a->candidates[i].fd);
		if (r > 0) {
			*ret = a->candidates[i];
			a->candidates[i].fd = -1;
			return true;
		}
	}
	if (fds[GN_CANDIDATES].revents)
		accept_one(a);
	return false;
}

#define RETRY_INTERVAL (50 * GN_MSEC)
#define CHECK_INTERVAL GN_SEC
#define CONNECT_LIMIT  (2500 * GN_MSEC) /* for one address; it allows for a retransmitted SYN */

/* An agent may still be starting while its machine refuses connections, but silence means trouble. */
enum { REFUSED_SECONDS = 30, SILENT_SECONDS = 8 };

static int resolve(struct gn_dial *d, const struct gn_agent_address *agent)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV };
	char port[8];

	snprintf(port, sizeof(port), "%u", agent->port);
	const int r = d->addresses ? 0 : getaddrinfo(agent->host, port, &hints, &d->addresses);

	return r ? gn_fail(&d->why, -EHOSTUNREACH, "%s; use a host name that all machines know",
			   gai_strerror(r))
		 : 0;
}

static int fail_to_connect(struct gn_dial *d, int error)
{
	return gn_fail(&d->why, -error,
		       "%s; check the address, and that the firewall allows TCP and UDP to this port",
		       strerror(error));
}

static int begin_attempt(struct gn_dial *d, const struct gn_engine *engine, uint32_t machine)
{
	const int r = resolve(d, &engine->agents[machine]);

	d->attempted = gn_now();
	if (r < 0)
		return r;
	const struct addrinfo *a = d->untried ? d->untried : d->addresses;
	const int fd = socket(a->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	d->untried = a->ai_next;
	if (fd < 0)
		return fail_to_connect(d, errno);
	memcpy(&d->address, a->ai_addr, GN_MIN(a->ai_addrlen, sizeof(d->address)));
	gn_handshake_init(&d->tcp, fd, false, &engine->secret);
	return connect(fd, a->ai_addr, a->ai_addrlen) && errno != EINPROGRESS ? fail_to_connect(d, errno) : 0;
}

static int continue_attempt(struct gn_dial *d)
{
	int error = 0;

	if (!d->is_connected) {
		if (!gn_wait_for(d->tcp.fd, POLLOUT, 0))
			return gn_now() > d->attempted + CONNECT_LIMIT ? fail_to_connect(d, ETIMEDOUT) : 0;
		getsockopt(d->tcp.fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){ sizeof(error) });
		if (error)
			return fail_to_connect(d, error);
		d->is_connected = true;
		gn_fail(&d->why, 0, "it accepts the connection but does not answer, so it may be frozen");
	}
	return gn_handshake_step(&d->tcp, &d->why);
}

int gn_dial_step(struct gn_dial *d, struct gn_engine *engine, uint32_t machine, struct gn_err *err)
{
	const gn_time now = gn_now();
	const int r = d->tcp.fd >= 0			     ? continue_attempt(d)
		      : now >= d->attempted + RETRY_INTERVAL ? begin_attempt(d, engine, machine)
							     : 0;

	if (r > 0 || r == -EPROTO || r == -EACCES || r == -ENOEXEC)
		return r > 0 ? r : gn_fail(err, r, "%s", d->why.text);
	if (r < 0) {
		gn_close_p(&d->tcp.fd);
		d->tcp.fd = -1;
		d->is_connected = false;
	}
	if (r == -ECONNREFUSED || r == -ECONNRESET)
		d->silence = (struct gn_stopwatch){ 0 };
	if (gn_stopwatch_read(&d->total) > REFUSED_SECONDS * GN_SEC ||
	    gn_stopwatch_read(&d->silence) > SILENT_SECONDS * GN_SEC)
		return gn_fail(err, -ETIMEDOUT, "%s", d->why.text);
	if (!*d->why.text || d->is_connected || now < d->checked + CHECK_INTERVAL)
		return 0;
	d->checked = now;
	return engine->ops->check(engine, machine, err);
}

void gn_dial_done(struct gn_dial *d)
{
	gn_close_p(&d->tcp.fd);
	if (d->addresses)
		freeaddrinfo(d->addresses);
}

/* ---- the text form of the secret ---- */

enum { DIGITS = 2 * GN_AEAD_KEY_BYTES };

void gn_secret_format(const struct gn_aead_key *secret, char ret[GN_SECRET_TEXT])
{
	for (size_t i = 0; i < GN_AEAD_KEY_BYTES; i++)
		snprintf(ret + 2 * i, 3, "%02x", secret->bytes[i]);
	strcpy(ret + DIGITS, "\n");
}

int gn_secret_read(const char *path, struct gn_aead_key *ret, struct gn_err *err)
{
	const bool is_stdin = !strcmp(path, "-");
	const char *name = is_stdin ? "standard input" : path;
	GN_CLEANUP(gn_close_p) int fd = is_stdin ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC);
	char line[GN_SECRET_TEXT] = "";
	ssize_t got = fd < 0 ? -1 : 1;

	/* Standard input may stay open, so nothing beyond the line is read. */
	for (size_t n = 0; got == 1 && n <= DIGITS && !strchr(line, '\n'); n++)
		got = TEMP_FAILURE_RETRY(read(fd, &line[n], 1));
	if (got < 0)
		return gn_fail(err, -errno, "cannot read the secret from %s: %m", name);
	if (strspn(line, "0123456789abcdefABCDEF") != DIGITS || strcspn(line, "\r\n") != DIGITS)
		return gn_fail(err, -EINVAL,
			       "%s does not contain a secret of %d hexadecimal digits; "
			       "create one with `openssl rand -hex %d`",
			       name, DIGITS, GN_AEAD_KEY_BYTES);
	for (size_t i = 0; i < GN_AEAD_KEY_BYTES; i++)
		ret->bytes[i] = (uint8_t)strtoul((char[]){ line[2 * i], line[2 * i + 1], 0 }, NULL, 16);
	explicit_bzero(line, sizeof(line));
	return 0;
}
