/* SPDX-License-Identifier: MIT */
/* A store of three replicas after Raft (Ongaro and Ousterhout, 2014). The variable BUG selects one planted
 * bug, which the topology of the same name explains. Without it, the store is meant to be correct.
 *
 * Clients send "add VALUE" or "read" over TCP, one line at a time. Any node accepts a value, and offers it to
 * the leader until it is applied; the request's ID makes the repetitions harmless. Reads are local, so they
 * can be stale. The nodes trust each other and use UDP. An error of the disk is fatal. */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <search.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum { NODES = 3, NOBODY = -1, CLIENT_PORT = 7000, PEER_PORT = 7001, MAX_CLIENTS = 1000, CHUNK_BYTES = 1024 };
enum { HEARTBEAT_MS = 100, ELECTION_MS = 300, RETRY_MS = 200, SILENCE_MS = 5000, STATUS_MS = 2000 };
enum { BATCH = 24, MAX_PENDING = 64, SNAPSHOT_EVERY = 40, TRAILING = 10 }; /* in entries */

#define say(format, ...) fprintf(stderr, format "\n", ##__VA_ARGS__)
#define require(ok, ...) ((ok) ? (void)0 : (say("FATAL " __VA_ARGS__), abort()))
#define must(ok)	 require(ok, "%s: %m", #ok)

static enum { NONE, ALDER, BIRCH, CEDAR, ELM, HAZEL, LARCH, MAPLE, ROWAN, BUGS } bug;
static const char *const bug_names[] = { "none",  "alder", "birch", "cedar", "elm",
					 "hazel", "larch", "maple", "rowan" };

struct item {
	uint64_t id; /* the node, its boot and a serial number; 0 in a leader's first entry */
	char value[24];
};

struct log_entry {
	uint32_t checksum;
	int index, term;
	int reserved; /* this process counts the entry in `pending` */
	struct item item;
};

struct snapshot {
	uint32_t checksum;
	int index, term, count;
	struct item items[];
};

struct message {
	enum { ASK_VOTE, VOTE, APPEND, ACCEPTED, REJECTED, CHUNK, WANT_CHUNK, FORWARD, NEWER_TERM } type;
	int from, term;
	int index, log_term; /* the position in the log that the message concerns */
	int commit, match, hint, offset, total;
	int bytes; /* of the union */
	union {
		struct log_entry entries[BATCH];
		char chunk[CHUNK_BYTES];
		struct item item;
	};
};

static struct peer {
	const char *name;
	struct sockaddr_in address;
	int next, match, told_commit, offset;
	bool awaited;
	int64_t sent_at, heard_at;
	struct snapshot *transfer;
} peers[NODES];

static struct client {
	int fd, received;
	char line[64], *reply;
	size_t reply_bytes, sent;
	struct item request;
	int64_t heard_at, retry_at;
} clients[MAX_CLIENTS];

static struct {
	int term, vote, boot;
} meta = { .vote = NOBODY };

static struct {
	int term, index, bytes;
	char *data;
} incoming;

static enum { FOLLOWER, CANDIDATE, LEADER } role;
static int self, leader = NOBODY, directory, log_fd = -1, peer_fd, n_clients, n_items, pending;
static int64_t now, election_at;

/* The log in memory reaches from `base` to `last`, and the file from `snapshot_index` to `synced`. The first
 * entry of each only supplies an index and a term. Entries are applied as soon as they are committed. */
static struct log_entry *entries;
static int base, snapshot_index, commit, synced, last;
static struct item *items;
static void *applied_ids;

static void read_clock(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	now = t.tv_sec * 1000LL + t.tv_nsec / 1000000;
}

static void *resize(void *memory, size_t bytes)
{
	must(memory = realloc(memory, bytes));
	return memory;
}

/* FNV-1a of a record, without the checksum with which it begins. */
static uint32_t checksum(const void *record, size_t bytes)
{
	uint32_t hash = 2166136261;

	for (size_t i = sizeof(hash); i < bytes; i++)
		hash = (hash ^ ((const uint8_t *)record)[i]) * 16777619;
	return hash;
}

/* The state machine and the log in memory */

static int compare_ids(const void *a, const void *b)
{
	return ((uintptr_t)a > (uintptr_t)b) - ((uintptr_t)a < (uintptr_t)b);
}

static bool is_applied(uint64_t id)
{
	_Static_assert(sizeof(void *) == sizeof(id), "the tree stores IDs as pointers");
	return tfind((void *)id, &applied_ids, compare_ids);
}

static void apply(const struct item *item)
{
	if (!item->id || is_applied(item->id))
		return;
	must(tsearch((void *)item->id, &applied_ids, compare_ids));
	items = resize(items, (n_items + 1) * sizeof(*items));
	items[n_items++] = *item;
}

static struct log_entry *at(int index)
{
	require(index >= base && index <= last, "index %d is outside the log [%d, %d]", index, base, last);
	return &entries[index - base];
}

static int last_term(void)
{
	return bug == CEDAR && last == base ? 0 : at(last)->term;
}

static void append(int term, struct item item)
{
	entries = resize(entries, (++last - base + 1) * sizeof(*entries));
	*at(last) = (struct log_entry){ .index = last, .term = term, .item = item };
}

static void discard_after(int index)
{
	require(index >= commit, "entry %d conflicts with the log, which is committed to %d", index + 1,
		commit);
	for (; last > index; last--)
		if (bug != ROWAN)
			pending -= at(last)->reserved;
}

static void commit_to(int index)
{
	while (commit < index) {
		apply(&at(++commit)->item);
		pending -= at(commit)->reserved;
	}
}

static int snapshot_bytes(const struct snapshot *s)
{
	return sizeof(*s) + s->count * sizeof(*s->items);
}

static struct snapshot *take_snapshot(void)
{
	struct snapshot *s = resize(NULL, sizeof(*s) + n_items * sizeof(*items));

	*s = (struct snapshot){ .index = commit, .term = at(commit)->term, .count = n_items };
	for (int i = 0; i < n_items; i++)
		s->items[i] = items[i];
	s->checksum = checksum(s, snapshot_bytes(s));
	return s;
}

/* Values are never removed, so a newer snapshot only adds to the state. */
static void restore(const struct snapshot *s, size_t bytes)
{
	require(bytes >= sizeof(*s) && s->checksum == checksum(s, bytes), "corrupt snapshot of %zu bytes",
		bytes);
	for (int i = 0; i < s->count; i++)
		apply(&s->items[i]);
	discard_after(commit);
	base = snapshot_index = commit = last = s->index;
	*at(base) = (struct log_entry){ .index = base, .term = s->term };
}

/* The disk */

static void sync_file(int fd)
{
	int64_t before = now;

	must(fsync(fd) == 0);
	read_clock();
	if (now - before > HEARTBEAT_MS)
		say("WARN slow sync took %d ms", (int)(now - before));
}

/* Returns the new file, which is open for appending. */
static int replace_file(const char *name, const void *data, ssize_t bytes, bool sync)
{
	char temporary[32];
	int fd;

	snprintf(temporary, sizeof(temporary), "%s.tmp", name);
	must((fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND, 0644)) >= 0);
	must(write(fd, data, bytes) == bytes);
	if (sync)
		sync_file(fd);
	must(rename(temporary, name) == 0);
	sync_file(directory);
	return fd;
}

/* Returns NULL if the file does not exist. */
static void *read_file(const char *name, size_t *bytes)
{
	int fd = open(name, O_RDONLY);
	struct stat status;

	*bytes = 0;
	if (fd < 0 && errno == ENOENT)
		return NULL;
	must(fd >= 0 && fstat(fd, &status) == 0);
	void *data = resize(NULL, status.st_size + 1);
	must(read(fd, data, status.st_size) == status.st_size);
	close(fd);
	*bytes = status.st_size;
	return data;
}

static void save_meta(void)
{
	close(replace_file("meta", &meta, sizeof(meta), true));
}

/* Sets the checksums of the entries from `first` on, and returns their size. */
static ssize_t seal(int first)
{
	for (int i = first; i <= last; i++)
		at(i)->checksum = checksum(at(i), sizeof(*entries));
	return (last - first + 1) * sizeof(*entries);
}

static void rewrite_log(void)
{
	if (log_fd >= 0)
		close(log_fd);
	log_fd = replace_file("log", at(snapshot_index), seal(snapshot_index), true);
	synced = last;
}

static void flush_log(void)
{
	ssize_t bytes = seal(synced + 1);

	if (!bytes)
		return;
	must(write(log_fd, at(synced + 1), bytes) == bytes);
	sync_file(log_fd);
	synced = last;
}

static void compact(void)
{
	struct snapshot *s = take_snapshot();
	int keep = commit - TRAILING;

	say("INFO saving snapshot at index %d (previous %d, %d values)", commit, snapshot_index, n_items);
	snapshot_index = commit;
	if (bug == HAZEL)
		rewrite_log();
	close(replace_file("snapshot", s, snapshot_bytes(s), true));
	if (bug != HAZEL)
		rewrite_log();
	free(s);
	for (int i = 0; i < NODES; i++)
		if (peers[i].transfer)
			keep = MIN(keep, peers[i].transfer->index);
	memmove(entries, at(keep), (last - keep + 1) * sizeof(*entries));
	base = keep;
	say("INFO compacted log up to index %d", base);
}

static void recover_log(void)
{
	size_t bytes, valid = 0;
	struct log_entry *file = read_file("log", &bytes);

	while (valid < bytes / sizeof(*file) && file[valid].checksum == checksum(&file[valid], sizeof(*file)))
		valid++;
	size_t torn = bytes - valid * sizeof(*file);
	if (torn)
		say("WARN ignoring %zu bytes of incomplete records at the end of the log", torn);
	for (size_t i = 0; i < valid; i++) {
		const struct log_entry *e = &file[i];

		if (e->index == base && e->term != at(base)->term)
			break; /* a leader's snapshot has superseded this log */
		if (e->index <= base)
			continue;
		require(i && e->index == last + 1, "log has a gap between %d and %d", last, e->index);
		append(e->term, e->item);
	}
	if (valid && file->index == base) {
		must((log_fd = open("log", O_WRONLY | O_APPEND)) >= 0);
		if (torn && bug != BIRCH)
			must(ftruncate(log_fd, bytes - torn) == 0);
		sync_file(log_fd);
		synced = last;
	} else {
		rewrite_log();
	}
	free(file);
}

static void recover(void)
{
	size_t bytes;
	void *data;

	must(chdir("/var/lib") == 0 && (directory = open(".", O_RDONLY)) >= 0);
	sync_file(directory); /* the previous process may have died just after a rename */
	if ((data = read_file("meta", &bytes))) {
		require(bytes == sizeof(meta), "corrupt metadata of %zu bytes", bytes);
		memcpy(&meta, data, bytes);
		free(data);
	}
	meta.boot++;
	if (bug != ELM)
		save_meta();
	must(entries = calloc(1, sizeof(*entries)));
	if ((data = read_file("snapshot", &bytes))) {
		restore(data, bytes);
		say("INFO loaded snapshot at index %d with %d values", base, n_items);
		free(data);
	}
	recover_log();
	say("INFO recovered %d entries, last index %d, term %d", last - base, last, meta.term);
}

/* Elections */

static void post(const struct peer *p, struct message m)
{
	m.from = self;
	m.term = meta.term;
	/* A failure is like a lost packet. */
	sendto(peer_fd, &m, offsetof(struct message, chunk) + m.bytes, 0, (const void *)&p->address,
	       sizeof(p->address));
}

static void postpone_election(void)
{
	election_at = now + ELECTION_MS + random() % ELECTION_MS;
}

static void end_transfer(struct peer *p)
{
	free(p->transfer);
	p->transfer = NULL;
}

static void become_follower(void)
{
	if (role == LEADER)
		postpone_election();
	role = FOLLOWER;
	leader = NOBODY;
	for (int i = 0; i < NODES; i++)
		end_transfer(&peers[i]);
	say("INFO became follower at term %d", meta.term);
}

static void campaign(void)
{
	role = CANDIDATE;
	leader = NOBODY;
	meta.term++;
	meta.vote = self;
	save_meta();
	say("INFO became candidate at term %d", meta.term);
	for (int i = 0; i < NODES; i++)
		if (i != self)
			post(&peers[i],
			     (struct message){ .type = ASK_VOTE, .index = last, .log_term = last_term() });
	postpone_election();
}

static void on_ask_vote(const struct peer *p, const struct message *m)
{
	bool behind = m->log_term < last_term() || (m->log_term == last_term() && m->index < last);

	if (behind || (meta.vote != NOBODY && meta.vote != m->from)) {
		say("INFO refused vote for %s at term %d: %s", p->name, meta.term,
		    behind ? "its log is behind" : "already voted");
		return;
	}
	meta.vote = m->from;
	save_meta();
	say("INFO voted for %s at term %d", p->name, meta.term);
	post(p, (struct message){ .type = VOTE });
	postpone_election();
}

/* The leader. Together with any one peer, it is a majority. */

static void become_leader(void)
{
	role = LEADER;
	leader = self;
	for (struct peer *p = peers; p < peers + NODES; p++)
		*p = (struct peer){ .name = p->name, .address = p->address, .next = last + 1 };
	say("INFO became leader at term %d, last index %d", meta.term, last);
	append(meta.term, (struct item){ 0 });
}

static void propose(struct item item)
{
	static int64_t quiet_until;

	if (is_applied(item.id))
		return;
	if (pending < MAX_PENDING) {
		append(meta.term, item);
		at(last)->reserved = 1;
		pending++;
	} else if (now >= quiet_until) {
		say("WARN dropping proposals: too many are pending");
		quiet_until = now + STATUS_MS;
	}
}

/* One message is in flight to each peer, and each heartbeat repeats it. */
static void replicate(struct peer *p)
{
	struct message m = { .type = APPEND, .commit = commit, .match = p->match };
	bool has_news = p->transfer || p->next <= last || p->told_commit < commit;

	if (now < p->sent_at + HEARTBEAT_MS && (p->awaited || !has_news))
		return;
	if (p->transfer && now > p->heard_at + SILENCE_MS) {
		say("WARN abandoned snapshot for %s at offset %d", p->name, p->offset);
		end_transfer(p);
	}
	if (p->transfer) {
		m.type = CHUNK;
		m.index = p->transfer->index;
		m.log_term = p->transfer->term;
		m.offset = p->offset;
		m.total = snapshot_bytes(p->transfer);
		m.bytes = MIN(CHUNK_BYTES, m.total - m.offset);
		memcpy(m.chunk, (char *)p->transfer + m.offset, m.bytes);
	} else {
		p->next = MAX(p->next, base + 1);
		m.index = p->next - 1;
		m.log_term = at(m.index)->term;
		m.bytes = MIN(BATCH, last - m.index) * sizeof(*entries);
		memcpy(m.entries, at(m.index) + 1, m.bytes);
	}
	post(p, m);
	p->awaited = p->transfer || m.bytes;
	p->sent_at = now;
	p->told_commit = commit;
}

static void on_accepted(struct peer *p, const struct message *m)
{
	require(m->index <= last, "%s acknowledged index %d, but the log ends at %d", p->name, m->index,
		last);
	if (m->index <= p->match)
		return;
	p->match = m->index;
	p->next = p->match + 1;
	p->awaited = false;
	if (p->transfer && p->match >= p->transfer->index) {
		say("INFO finished snapshot for %s at index %d", p->name, p->match);
		end_transfer(p);
	}
	if (p->match > commit && at(p->match)->term == meta.term)
		commit_to(p->match);
}

static void on_rejected(struct peer *p, const struct message *m)
{
	if (p->transfer || m->index != p->next - 1 || m->index <= p->match)
		return;
	p->next = MAX(p->match, m->hint) + 1;
	p->awaited = false;
	say("INFO %s rejected entries after %d, going back to %d", p->name, m->index, p->next);
	if (p->next > base)
		return;
	p->transfer = take_snapshot();
	p->offset = 0;
	say("INFO sending snapshot at index %d to %s (%d bytes)", commit, p->name,
	    snapshot_bytes(p->transfer));
}

static void on_want_chunk(struct peer *p, const struct message *m)
{
	if (!p->transfer || m->index != p->transfer->index)
		return;
	if (m->offset > p->offset)
		p->awaited = false;
	p->offset = bug == ALDER ? MAX(p->offset, m->offset) : m->offset;
}

/* The follower */

static bool has_entry(int index, int term)
{
	return index < base || (index <= last && at(index)->term == term);
}

static void on_append(const struct peer *p, const struct message *m)
{
	int count = m->bytes / sizeof(*entries);

	if (!has_entry(m->index, m->log_term)) {
		post(p, (struct message){ .type = REJECTED,
					  .index = m->index,
					  .hint = m->index > last ? last : commit });
		return;
	}
	for (const struct log_entry *e = m->entries; e < m->entries + count; e++) {
		if (has_entry(e->index, e->term))
			continue;
		if (e->index <= last) {
			say("WARN truncating entries %d to %d, which conflict with %s", e->index, last,
			    p->name);
			discard_after(e->index - 1);
			rewrite_log();
		}
		append(e->term, e->item);
	}
	flush_log();
	commit_to(MIN(m->commit, m->index + count));
	if (count)
		post(p, (struct message){ .type = ACCEPTED, .index = MAX(commit, m->index + count) });
}

static void on_chunk(const struct peer *p, const struct message *m)
{
	if (has_entry(m->index, m->log_term)) {
		commit_to(m->index);
		post(p, (struct message){ .type = ACCEPTED, .index = commit });
		return;
	}
	if (m->term == incoming.term && m->index < incoming.index)
		return;
	if (m->term != incoming.term || m->index != incoming.index) {
		say("INFO receiving snapshot at index %d from %s (%d bytes)", m->index, p->name, m->total);
		incoming.term = m->term;
		incoming.index = m->index;
		incoming.bytes = 0;
		incoming.data = resize(incoming.data, m->total);
	}
	if (m->offset == incoming.bytes) {
		memcpy(incoming.data + m->offset, m->chunk, m->bytes);
		incoming.bytes += m->bytes;
	}
	if (incoming.bytes < m->total) {
		post(p, (struct message){ .type = WANT_CHUNK, .index = m->index, .offset = incoming.bytes });
		return;
	}
	restore((void *)incoming.data, incoming.bytes);
	close(replace_file("snapshot", incoming.data, incoming.bytes, bug != MAPLE));
	rewrite_log();
	say("INFO installed snapshot at index %d with %d values", commit, n_items);
	post(p, (struct message){ .type = ACCEPTED, .index = commit });
}

static void follow(const struct peer *p, const struct message *m)
{
	require(leader == NOBODY || leader == m->from, "%s is a second leader at term %d", p->name, m->term);
	require(m->match <= last, "%s has matched index %d, but the log ends at %d", p->name, m->match, last);
	if (role != FOLLOWER)
		become_follower();
	if (leader == NOBODY)
		say("INFO following %s at term %d", p->name, meta.term);
	leader = m->from;
	(m->type == APPEND ? on_append : on_chunk)(p, m);
	postpone_election();
}

static void on_message(const struct message *m)
{
	struct peer *p = &peers[m->from];
	bool from_a_leader = m->type == APPEND || m->type == CHUNK;

	if (m->term < meta.term && !(bug == LARCH && from_a_leader && m->from == leader)) {
		if (from_a_leader) {
			say("INFO ignored a message of term %d from %s", m->term, p->name);
			post(p, (struct message){ .type = NEWER_TERM });
		}
		return;
	}
	if (m->term > meta.term) {
		flush_log(); /* only a leader has unsynced entries */
		meta.term = m->term;
		meta.vote = NOBODY;
		save_meta();
		become_follower();
	}
	p->heard_at = now;
	if (from_a_leader)
		follow(p, m);
	else if (m->type == ASK_VOTE)
		on_ask_vote(p, m);
	else if (m->type == VOTE && role == CANDIDATE)
		become_leader();
	else if (m->type == ACCEPTED && role == LEADER)
		on_accepted(p, m);
	else if (m->type == REJECTED && role == LEADER)
		on_rejected(p, m);
	else if (m->type == WANT_CHUNK && role == LEADER)
		on_want_chunk(p, m);
	else if (m->type == FORWARD && role == LEADER)
		propose(m->item);
}

static void receive_messages(void)
{
	enum { MOST = 32 };
	static struct message m[MOST];
	struct mmsghdr headers[MOST];
	struct iovec buffers[MOST];

	for (int i = 0; i < MOST; i++) {
		buffers[i] = (struct iovec){ &m[i], sizeof(*m) };
		headers[i].msg_hdr = (struct msghdr){ .msg_iov = &buffers[i], .msg_iovlen = 1 };
	}
	for (int i = 0, n = recvmmsg(peer_fd, headers, MOST, 0, NULL); i < n; i++)
		if (headers[i].msg_len == offsetof(struct message, chunk) + m[i].bytes &&
		    (unsigned)m[i].from < NODES)
			on_message(&m[i]);
}

/* Clients. The functions return false if the connection is to be closed. */

static void prepare_reply(struct client *c, int n_values)
{
	char *end = c->reply = resize(c->reply, (n_values + 1) * (sizeof(items->value) + 1));

	for (int i = 0; i < n_values; i++)
		end = stpcpy(stpcpy(stpcpy(end, "+"), items[i].value), "\n");
	c->reply_bytes = stpcpy(end, "ok\n") - c->reply;
	c->sent = 0;
}

static bool read_request(struct client *c)
{
	static uint32_t serial;
	ssize_t n = recv(c->fd, c->line + c->received, sizeof(c->line) - 1 - c->received, 0);
	char end;

	if (n <= 0)
		return n < 0 && (errno == EAGAIN || errno == EINTR);
	c->heard_at = c->retry_at = now;
	c->line[c->received += n] = 0;
	if (!strchr(c->line, '\n'))
		return true;
	c->received = 0;
	if (!strcmp(c->line, "read\n"))
		prepare_reply(c, n_items);
	else if (sscanf(c->line, "add %23s%c", c->request.value, &end) == 2 && end == '\n')
		c->request.id = (uint64_t)(meta.boot * NODES + self) << 32 | ++serial;
	else
		return false;
	return true;
}

static bool serve(struct client *c, int events)
{
	if ((events & ~POLLOUT && !read_request(c)) || now > c->heard_at + SILENCE_MS)
		return false;
	if (c->request.id && is_applied(c->request.id)) {
		c->request.id = 0;
		prepare_reply(c, 0);
	} else if (c->request.id && leader != NOBODY && now >= c->retry_at) {
		c->retry_at = now + RETRY_MS;
		if (role == LEADER)
			propose(c->request);
		else
			post(&peers[leader], (struct message){ .type = FORWARD,
							       .bytes = sizeof(c->request),
							       .item = c->request });
	}
	if (c->sent < c->reply_bytes) {
		ssize_t n = send(c->fd, c->reply + c->sent, c->reply_bytes - c->sent, MSG_NOSIGNAL);

		if (n < 0)
			return errno == EAGAIN || errno == EINTR;
		c->sent += n;
	}
	return true;
}

static void handle_events(int listener, int64_t deadline)
{
	static struct pollfd fds[2 + MAX_CLIENTS];
	int fd;

	fds[0] = (struct pollfd){ peer_fd, POLLIN, 0 };
	fds[1] = (struct pollfd){ listener, n_clients < MAX_CLIENTS ? POLLIN : 0, 0 };
	for (int i = 0; i < n_clients; i++)
		fds[2 + i] =
			(struct pollfd){ clients[i].fd,
					 clients[i].sent < clients[i].reply_bytes ? POLLOUT : POLLIN, 0 };
	must(poll(fds, 2 + n_clients, MAX(0, deadline - now)) >= 0 || errno == EINTR);
	read_clock();
	if (fds[0].revents)
		receive_messages();
	for (int i = n_clients - 1; i >= 0; i--) {
		if (serve(&clients[i], fds[2 + i].revents))
			continue;
		close(clients[i].fd);
		free(clients[i].reply);
		clients[i] = clients[--n_clients];
	}
	while (fds[1].revents && n_clients < MAX_CLIENTS &&
	       (fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK)) >= 0)
		clients[n_clients++] = (struct client){ .fd = fd, .heard_at = now };
}

static int open_socket(int type, int port)
{
	struct sockaddr_in address = { .sin_family = AF_INET, .sin_port = htons(port) };
	int fd = socket(AF_INET, type | SOCK_NONBLOCK, 0), on = 1;

	must(fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0);
	must(bind(fd, (void *)&address, sizeof(address)) == 0);
	must(type == SOCK_DGRAM || listen(fd, MAX_CLIENTS) == 0);
	return fd;
}

static void configure(void)
{
	char *names = getenv("GROUP_NAMES"), *ips = getenv("GROUP_IPS"), *name = getenv("BUG");
	unsigned seed;

	while (name && *name && strcmp(name, bug_names[bug]))
		require(++bug < BUGS, "BUG=%s is unknown; give the name of a topology, or none", name);
	for (struct peer *p = peers; p < peers + NODES; p++) {
		require(names && ips && getenv("INDEX"), "run the store in a group of %d nodes", NODES);
		p->name = strsep(&names, " ");
		p->address = (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = htons(PEER_PORT) };
		must(inet_aton(strsep(&ips, " "), &p->address.sin_addr));
	}
	require(!names, "run the store in a group of %d nodes", NODES);
	self = atoi(getenv("INDEX")) - 1;
	must(getrandom(&seed, sizeof(seed), 0) == sizeof(seed));
	srandom(seed);
}

int main(void)
{
	configure();
	read_clock();
	recover();
	peer_fd = open_socket(SOCK_DGRAM, PEER_PORT);
	int listener = open_socket(SOCK_STREAM, CLIENT_PORT);
	become_follower();
	postpone_election();
	say("INFO listening on port %d", CLIENT_PORT);
	for (int64_t status_at = now + STATUS_MS;;) {
		int64_t deadline = role == LEADER ? INT64_MAX : election_at;

		for (int i = 0; i < NODES && role == LEADER; i++)
			if (i != self) {
				replicate(&peers[i]);
				deadline = MIN(deadline, peers[i].sent_at + HEARTBEAT_MS);
			}
		handle_events(listener, deadline);
		if (role != LEADER && now >= election_at)
			campaign();
		flush_log();
		if (commit - snapshot_index >= SNAPSHOT_EVERY)
			compact();
		if (now >= status_at) {
			say("INFO status: term %d, commit %d, %d values, %d connections", meta.term, commit,
			    n_items, n_clients);
			status_at = now + STATUS_MS;
		}
	}
}
