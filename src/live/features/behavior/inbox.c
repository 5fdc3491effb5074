/* SPDX-License-Identifier: MIT */
/*
 * Reads the inboxes: a directory in memory for each node, to which its processes write their assertions and
 * its supervisor the file operations.
 *
 * A pipe would be simpler, but the Go SDK gives up unless it can truncate its file. Each process does that
 * and then writes at its own offset, so a new file is renamed at once, and the next process creates another.
 * Lines that have been read become a hole. That frees their memory, and needs no offset that a truncation
 * could invalidate.
 */
#include <ctype.h>
#include <string.h>
#include <sys/inotify.h>

#include "live/features/behavior/assertion.h"
#include "live/features/behavior/behavior.h"
#include "live/node/shm.h"
#include "util/json_span.h"
#include "util/mount.h"
#include "util/printable.h"
#include "util/walk.h"

enum { LINE_BYTES = 256 << 10, FINAL_READS = 4096, RECENT_FILES = 64 };
enum { ROWS_PER_KIND = 100, KINDS_PER_FAMILY = 1000, REPEATS = 10000 };

/* Counts by hash. Neither a frequent kind of row nor a family of random names can use up a quota. */
struct gn_quota {
	uint8_t rows[65521];
	uint16_t kinds[4093];
	uint32_t repeats;
};

static bool admit(struct gn_behavior *b, uint32_t node, struct gn_quota **quota, uint64_t family,
		  uint64_t kind)
{
	struct gn_quota *q = *quota = *quota ?: gn_alloc(1, sizeof(*q));
	uint8_t *rows = &q->rows[kind % GN_ARRAY_LEN(q->rows)];
	uint16_t *kinds = &q->kinds[family % GN_ARRAY_LEN(q->kinds)];

	if (*rows ? *rows == ROWS_PER_KIND || q->repeats == REPEATS : *kinds == KINDS_PER_FAMILY) {
		b->nodes[node].left_out++;
		return false;
	}
	q->repeats += *rows > 0;
	*kinds += !*rows;
	++*rows;
	return true;
}

static void take_assertion(struct gn_behavior *b, uint32_t node, const char *line)
{
	struct gn_observed_node *n = &b->nodes[node];
	struct gn_assertion a;
	int r = gn_assertion_parse(line, strlen(line), &a);

	if (r < 0) { /* a killed writer may have left a fragment before a complete assertion */
		gn_behavior_miss(b, GN_GAP_UNREAD_ASSERTION, node, "wrote a malformed or overlong assertion");
		for (const char *next; (next = strstr(line + 1, "{\"antithesis_assert\""));)
			line = next;
		r = gn_assertion_parse(line, strlen(line), &a);
	}
	if (r <= 0)
		return;
	GN_CLEANUP(gn_free_p) char *key = gn_format("%s %d %d %s ", a.kind, a.hit, a.condition, a.location);
	const uint64_t family = gn_hash_bytes(GN_HASH_START, key, strlen(key));

	if (admit(b, node, a.is_violated ? &n->violations : &n->assertions, family,
		  gn_hash_bytes(family, a.message, strlen(a.message))))
		gn_behavior_add(b, GN_TABLE_ASSERTION, node,
				GN_ROW(gn_text(a.kind), gn_text(a.message), gn_integer(a.hit),
				       gn_integer(a.condition), gn_text(*a.location ? a.location : NULL),
				       gn_text(*a.details ? a.details : NULL)));
	else
		gn_behavior_miss(b, GN_GAP_UNOBSERVED, node, "wrote more similar assertions than are stored");
	if (a.is_violated && !b->has_violation)
		gn_behavior_add(b, GN_TABLE_META, node, GN_ROW(gn_text(a.message), gn_text(a.location)));
	b->has_violation |= a.is_violated;
}

/* A path's kind ignores hexadecimal numbers. Its family is the operation and the lengths of its names. */
static void take_operation(struct gn_behavior *b, uint32_t node, char *line)
{
	uint64_t kind = GN_HASH_START, family = (unsigned char)*line;

	for (const char *p = line; *p;) {
		const size_t n = GN_MAX(strspn(p, "0123456789abcdefABCDEF"), 1u);

		kind = strspn(p, "abcdefABCDEF") < n && isxdigit((unsigned char)*p)
			       ? kind
			       : gn_hash_bytes(kind, p, n);
		family = *p == '/' ? family * 257 : family + n;
		p += n;
	}
	gn_make_printable(line);
	const char *what = strsep(&line, " ");

	if (!line || strlen(line) >= PATH_MAX || !gn_has_word("create rename delete", what))
		gn_behavior_miss(b, GN_GAP_UNOBSERVED, node,
				 "has more directories or file operations than inotify can follow");
	else if (admit(b, node, &b->nodes[node].operations, family, kind))
		gn_behavior_add(b, GN_TABLE_FILE_OPERATION, node, GN_ROW(gn_text(what), gn_text(line)));
}

/* Read a part of a file. The new hole causes the notification for the next part. Return: whether to go on. */
static bool read_file(struct gn_behavior *b, uint32_t node, int dir, const char *name, bool is_final)
{
	static char text[2 * LINE_BYTES + 1];
	GN_CLEANUP(gn_close_p) int fd = gn_root_open_exactly(dir, name, O_RDWR | O_NONBLOCK);
	const off_t from = lseek(fd, 0, SEEK_DATA);
	const ssize_t n = pread(fd, text, 2 * LINE_BYTES, from);
	bool has_read = n == 2 * LINE_BYTES;
	char *line = text;

	fchmod(fd, 0666); /* a container has several users */
	text[GN_MAX(n, 0)] = '\0';
	for (size_t length; line - text < n; line += length + 1) {
		length = (size_t)(strchrnul(line, '\n') - line);
		if (line + length == text + n && length < LINE_BYTES && !(is_final && n < 2 * LINE_BYTES) &&
		    !(text[n - 1] == '}' && gn_json_span_of(line, length).text))
			break;
		has_read |= *line != '\0';
		line[length] = '\0';
		if (length && b->e->t->observes && !strcmp(name, GN_INBOX_OPERATIONS))
			take_operation(b, node, line);
		else if (length)
			take_assertion(b, node, line);
	}
	return has_read &&
	       !fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, from, GN_MIN(line - text, n));
}

/* Rename the new file of an SDK, and delete an old one. A lease proves that nobody else has that one open; it
 * needs ownership, and its default signal would be fatal. */
static void rotate(struct gn_behavior *b, uint32_t node, int dir)
{
	GN_CLEANUP(gn_free_p) char *name = gn_format("local.%u", b->nodes[node].n_files);
	GN_CLEANUP(gn_free_p) char *old = gn_format("local.%u", b->nodes[node].n_files - RECENT_FILES);

	if (renameat(dir, GN_INBOX_SDK_FILE, dir, name) < 0)
		return;
	b->nodes[node].n_files++;
	read_file(b, node, dir, name, false);
	GN_CLEANUP(gn_close_p) int fd = gn_root_open_exactly(dir, old, O_RDONLY | O_NONBLOCK);

	if (!fchown(fd, geteuid(), (gid_t)-1) && !fcntl(fd, F_SETSIG, SIGURG) &&
	    !fcntl(fd, F_SETLEASE, F_RDLCK) && !fcntl(fd, F_SETLEASE, F_UNLCK) &&
	    !read_file(b, node, dir, old, true))
		unlinkat(dir, old, 0);
}

static int open_inbox(const struct gn_behavior *b, uint32_t node)
{
	GN_CLEANUP(gn_free_p) char *name = gn_format(GN_INBOX_IN_SHM, b->e->t->nodes[node].name);

	return gn_root_open_exactly(gn_shm_top(), name, O_PATH);
}

void gn_inboxes_read(struct gn_behavior *b, bool is_final)
{
	for (uint32_t v = 0; v < b->e->t->n_nodes; v++) {
		GN_CLEANUP(gn_close_p) int dir = open_inbox(b, v);

		GN_WALK (w, dir, ".", false) {
			w.skip = w.depth;
			for (int i = is_final ? FINAL_READS : 1;
			     w.depth && i && read_file(b, v, dir, w.name, is_final); i--)
				if (!b->nodes[v].is_watched)
					gn_behavior_miss(
						b, GN_GAP_UNREAD_ASSERTION, v,
						"was read only at the end, because of a limit of inotify");
		}
	}
}

/* The buffer is small, so that a flood delays no fault for long. */
static void on_change(struct gn_descriptor *d)
{
	_Alignas(struct inotify_event) char events[sizeof(struct inotify_event) + NAME_MAX + 1];
	struct gn_behavior *b = d->context;
	const struct inotify_event *e;

	for (ssize_t at = 0, n = read(d->fd, events, sizeof(events)); at < n; at += sizeof(*e) + e->len) {
		e = (const void *)(events + at);
		GN_CLEANUP(gn_close_p) int dir = e->len ? open_inbox(b, b->watched[e->wd]) : -1;

		if (e->mask & IN_Q_OVERFLOW)
			gn_inboxes_read(b, false);
		else if (e->len && !strcmp(e->name, GN_INBOX_SDK_FILE))
			rotate(b, b->watched[e->wd], dir);
		else if (e->len)
			read_file(b, b->watched[e->wd], dir, e->name, false);
	}
}

int gn_inboxes_create(struct gn_behavior *b, struct gn_err *err)
{
	const struct gn_topology *t = b->e->t;
	const int r = gn_shm_create(err), fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);

	b->inotify = (struct gn_descriptor){ .fd = fd, .on_ready = on_change, .context = b };
	b->watched = gn_alloc(t->n_nodes + 1, sizeof(*b->watched)); /* watch descriptors count from 1 */
	for (uint32_t v = 0; r == 0 && v < t->n_nodes; v++) {
		if (!t->nodes[v].program || !gn_is_local(t, v))
			continue;
		GN_CLEANUP(gn_free_p)
		char *path = gn_format("/proc/self/fd/%d/" GN_INBOX_IN_SHM, gn_shm_top(), t->nodes[v].name);

		if (mkdir(path, 0777) < 0 || chmod(path, 0777) < 0)
			return gn_fail(err, -errno, "cannot create a directory for assertions: %m");
		const int watch = inotify_add_watch(fd, path, IN_CREATE | IN_MODIFY);

		b->watched[GN_MAX(watch, 0)] = v;
		b->nodes[v].is_watched = watch > 0;
	}
	return r < 0 || fd < 0 ? r : gn_emulation_watch(b->e, &b->inotify, err);
}
