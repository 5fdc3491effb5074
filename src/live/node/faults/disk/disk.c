/* SPDX-License-Identifier: MIT */
/* Serves each call that the filter of disk faults has stopped: counts it for the triggers, delays or fails it
 * as the node's faults demand, and has it recorded for power losses. The same server times the write-back of
 * mapped files, whose stores make no call. */
#include "live/node/faults/disk/disk.h"

#include <fcntl.h>
#include <sys/queue.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/vfs.h>

#include "live/node/faults/disk/recorder.h"
#include "live/node/faults/intercept/interrupts.h"
#include "live/node/triggers.h"
#include "store/gaps.h"
#include "util/proc.h"
#include "util/rand.h"

#define RECHECK_INTERVAL (10 * GN_MSEC) /* a delayed call notices this soon that the fault has changed */
#define PIPE_INTERVAL	 GN_MSEC	/* between polls of the empty pipe of a splice */
#define PIPE_TIMEOUT	 GN_SEC		/* a waiting call takes no signals */
#define RESTART_TIME	 GN_SEC		/* within which an interrupted call is expected to be repeated */

struct listener {
	struct gn_descriptor descriptor;
	struct gn_event_loop *loop;
	struct gn_undo_log log;
	LIST_HEAD(request_list, request) requests;
	struct gn_timer write_back;
	int root;	     /* of the processes; negative until a file is mapped */
	uint64_t calls_seen; /* see gn_activity_since() */
	gn_time clean_by;    /* when the data of the latest calls has been written back */
};

struct request {
	struct listener *listener;
	LIST_ENTRY(request) link;
	struct gn_call call;
	struct gn_timer timer;
	gn_time arrived, due, interrupted;
	uint32_t disk_changes;	   /* of the settings from which @due was computed */
	uint64_t rate_bps, queued; /* the write rate, and the bytes that have been queued at it */
	int error;		   /* a negative errno for the program, or 0 to let the call continue */
};

/* ---- failures ---- */

static bool is_waiting(const struct request *q)
{
	return !ioctl(q->listener->descriptor.fd, SECCOMP_IOCTL_NOTIF_ID_VALID, &q->call.n.id);
}

/* A process that was killed in the meantime cannot be inspected either, which is no failure. */
static void report_process(const struct request *q, int error)
{
	char name[32];
	struct gn_err why;

	if (!*gn_proc_read(name, sizeof(name), AT_FDCWD, "/proc/%u/comm", q->call.n.pid) || !is_waiting(q))
		return;
	gn_fail(&why, 0, "a disk fault cannot reach %.*s: %s; " GN_USE_REAL_DISK, (int)strcspn(name, "\n"),
		name,
		error == -ENAMETOOLONG ? "the path of one of its files is longer than 4095 bytes"
		: q->call.type ? "its files cannot be inspected, because it is not dumpable or the sysctl "
				 "kernel.yama.ptrace_scope is above 1"
			       : "it was built for another architecture");
	q->listener->log.settings->needs_real_disk = true;
	gn_intercept_report(q->listener->log.settings, &why);
}

/* ---- faults ---- */

/* Queue @bytes behind the node's other writes. Return: the monotonic time at which the bytes are written. */
static gn_time queue_write(struct gn_intercept_settings *s, uint64_t bytes, uint64_t rate_bps)
{
	const gn_time now = gn_wall_now();
	uint64_t before = s->busy_until, after;

	do
		after = GN_MAX(before, now) + bytes * 8 * GN_SEC / rate_bps;
	while (!atomic_compare_exchange_weak(&s->busy_until, &before, after));
	return gn_now() + (after - now);
}

static bool needs_space(const struct gn_call *c)
{
	if (c->type->kind == GN_CALL_ALLOCATE)
		return !(gn_call_argument(c, c->type->flags) &
			 (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_COLLAPSE_RANGE));
	return gn_call_length(c) || gn_call_awaits_pipe(c);
}

static bool draws_error(struct gn_intercept_settings *s, uint32_t ppm)
{
	return ppm && gn_rand_seed(s->seed, GN_RAND_DISK, s->draws++) % 1000000 < ppm;
}

/* Apply the rules for one kind of access to the file at @path. Of several delays, the longest counts. */
static void apply_rules(struct request *q, const struct gn_call *c, enum gn_disk_access access,
			const char *path)
{
	struct gn_intercept_settings *s = q->listener->log.settings;
	gn_dur delay = 0;

	for (struct gn_disk_rule *r = s->rules; r < s->rules + GN_DISK_RULES && !q->error; r++) {
		const uint64_t rate_bps = access == GN_DISK_WRITE ? r->write_rate_bps : 0;

		if (!r->is_active || !gn_disk_path_matches(r->path, path))
			continue;
		r->matched[access]++;
		if (access == GN_DISK_WRITE && r->is_full && needs_space(c)) {
			q->error = -ENOSPC;
		} else if (draws_error(s, r->error_ppm[access])) {
			q->error = -EIO;
			r->failed[access]++;
		}
		delay = GN_MAX(delay, (gn_dur)r->delay[access]);
		q->rate_bps = rate_bps && (!q->rate_bps || rate_bps < q->rate_bps) ? rate_bps : q->rate_bps;
	}
	q->due += delay;
}

/* Return: 0, or a negative errno if the calling process cannot be inspected. */
static int apply_faults(struct request *q, const struct gn_call *c)
{
	const bool is_sync = c->type->kind == GN_CALL_SYNC;
	struct gn_disk_file f;
	int r = c->type->source ? gn_call_file(c, c->type->source, &f) : 0;

	if (r > 0)
		apply_rules(q, c, GN_DISK_READ, f.path);
	if (r < 0 || c->type->kind == GN_CALL_READ)
		return r;
	*f.path = '\0';
	r = c->type->fd ? gn_call_file(c, c->type->fd, &f) : 1;
	if (r <= 0)
		return r;
	if (!is_sync)
		apply_rules(q, c, GN_DISK_WRITE, f.path);
	const int64_t bytes = q->rate_bps && !q->error ? gn_call_length(c) : 0;

	if (bytes > 0) {
		const gn_time written = queue_write(q->listener->log.settings, (uint64_t)bytes, q->rate_bps);

		q->queued = (uint64_t)bytes;
		q->due = GN_MAX(q->due, written);
	}
	if (is_sync || gn_call_is_synchronous(c, gn_call_open_file(c, c->type->fd)))
		apply_rules(q, c, GN_DISK_SYNC, f.path);
	return (int)GN_MIN(bytes, 0);
}

/* The operations of a batch are concurrent, so the slowest one determines the delay. */
static void decide(struct request *q)
{
	const struct gn_intercept_settings *s = q->listener->log.settings;
	gn_time latest = q->arrived;
	struct gn_call c;
	int r = 0;

	q->disk_changes = s->disk_changes;
	q->rate_bps = q->queued = 0;
	for (uint64_t i = 0; !r && s->has_disk_fault && gn_call_next_operation(&q->call, &i, &c);) {
		q->due = q->arrived;
		q->rate_bps = 0;
		r = !c.type ? -ENOSYS : gn_call_transfers(c.type) ? apply_faults(q, &c) : 0;
		latest = GN_MAX(latest, q->due);
	}
	q->due = latest;
	if (r < 0)
		report_process(q, r);
}

/* The source of a copy can grow while the call waits, and the call then writes more. */
static void queue_growth(struct request *q, gn_time now)
{
	const int64_t bytes = gn_call_length(&q->call);

	if (bytes > (int64_t)q->queued) {
		q->due = queue_write(q->listener->log.settings, (uint64_t)bytes - q->queued, q->rate_bps);
		q->queued = (uint64_t)bytes;
	} else if (now < q->arrived + PIPE_TIMEOUT && gn_call_awaits_pipe(&q->call)) {
		q->due = now + PIPE_INTERVAL;
	}
}

/* Count a new call for the triggers. If it fires one, wait here until the fault is in effect. The call has
 * not been recorded yet, so a power loss undoes what it would have made durable. */
static void count_for_triggers(const struct request *q, const struct gn_call *c)
{
	const enum gn_call_kind kind = c->type ? c->type->kind : GN_CALL_READ;
	const bool writes = kind == GN_CALL_WRITE || kind == GN_CALL_WRITE_VECTOR || kind == GN_CALL_COPY;
	struct gn_disk_file f;

	if (!gn_triggers_await(GN_ON_SYNC) && !(writes && gn_triggers_await(GN_ON_WRITE)))
		return;
	f.path[0] = '\0';
	const int r = !c->type				? -ENOSYS
		      : !writes && kind != GN_CALL_SYNC ? 0
		      : c->type->fd			? gn_call_file(c, c->type->fd, &f)
							: 1;

	if (r < 0)
		report_process(q, r);
	if (r > 0 && writes)
		gn_triggers_count(GN_ON_WRITE, f.path);
	if (r > 0 && (!writes || gn_call_is_synchronous(c, gn_call_open_file(c, c->type->fd))))
		gn_triggers_count(GN_ON_SYNC, f.path);
}

/* Answer a statfs() for a path on a full disk. Return: whether @c was such a call. */
static bool show_full_disk(const struct listener *l, const struct gn_call *c)
{
	struct gn_intercept_settings *s = l->log.settings;
	GN_CLEANUP(gn_call_target_done) struct gn_call_target p = { .fd = -1 };
	struct gn_disk_rule *r = s->rules;
	struct statfs fs;
	char link[64];

	if (!c->type || c->type->kind != GN_CALL_SPACE || !s->has_disk_fault ||
	    (c->type->fd ? gn_call_file(c, c->type->fd, &p.file)
			 : gn_call_find(c, 0, c->type->name, true, &p)) <= 0)
		return false;
	while (r < s->rules + GN_DISK_RULES &&
	       !(r->is_active && r->is_full && gn_disk_path_matches(r->path, p.file.path)))
		r++;
	gn_call_descriptor_path(c, c->type->fd, link);
	if (r == s->rules + GN_DISK_RULES || !p.file.st.stx_ino || statfs(c->type->fd ? link : p.link, &fs))
		return false;
	const struct iovec result = { (void *)(uintptr_t)gn_call_argument(c, 2), sizeof(fs) };

	fs.f_bfree = fs.f_bavail = 0;
	r->matched[GN_DISK_WRITE]++;
	return !ioctl(l->descriptor.fd, SECCOMP_IOCTL_NOTIF_ID_VALID, &c->n.id) &&
	       process_vm_writev((pid_t)c->n.pid, &(struct iovec){ &fs, sizeof(fs) }, 1, &result, 1, 0) > 0 &&
	       !ioctl(l->descriptor.fd, SECCOMP_IOCTL_NOTIF_SEND,
		      &(struct seccomp_notif_resp){ .id = c->n.id });
}

/* io_uring would bypass the filter, so it appears to be missing; most programs then use other calls. */
static bool hide_io_uring(const struct listener *l, const struct gn_call *c)
{
	if (!c->type || c->type->number != SYS_io_uring_setup)
		return false;
	l->log.settings->wanted_io_uring = true;
	gn_seccomp_reply(l->descriptor.fd, c->n.id, -ENOSYS);
	return true;
}

/* ---- the write-back of mapped files ---- */

static void on_write_back(struct gn_timer *timer)
{
	struct listener *l = timer->context;
	struct gn_err why;

	if (gn_wall_now() >= l->log.settings->next_write_back) {
		l->log.settings->next_write_back = gn_wall_now() + GN_WRITE_BACK_INTERVAL;
		if (gn_record_write_back(&l->log, l->root, false, &why) < 0)
			gn_intercept_report(l->log.settings, &why);
	}
	if (gn_activity_since(GN_ACTIVITY_CALLS, &l->calls_seen))
		l->clean_by = gn_now() + GN_WRITE_BACK_TIME + 2 * GN_WRITE_BACK_INTERVAL;
	gn_timer_poll(l->loop, timer, GN_SEC,
		      gn_now() < l->clean_by ? GN_ACTIVITY_ALWAYS : GN_ACTIVITY_CALLS);
}

/* The node may have had no process for a while, so the files are examined before @c can change them. */
static void start_write_back(struct listener *l, const struct gn_call *c)
{
	if (l->root < 0 && (l->log.settings->n_shadows || (c->type && c->type->kind == GN_CALL_MAP)) &&
	    (l->root = gn_call_root(c)) >= 0)
		on_write_back(&l->write_back);
}

/* ---- answering ---- */

static void release(struct listener *l)
{
	if (!LIST_EMPTY(&l->requests) || l->descriptor.events)
		return;
	gn_timer_set(l->loop, &l->write_back, GN_NEVER);
	gn_close_p(&l->root);
	close(l->descriptor.fd);
	free(l);
}

static void forget(struct request *q)
{
	struct listener *l = q->listener;

	LIST_REMOVE(q, link);
	free(q);
	release(l);
}

/* sync_file_range() makes nothing durable. The recorder logs synchronous writes. */
static void log_sync(const struct request *q, const struct gn_call *c)
{
	const int call = c->type ? c->type->number : -1;
	struct gn_sync_log *log = &q->listener->log.settings->syncs;
	struct gn_disk_file f;

	if (call == SYS_sync || call == SYS_syncfs || call == SYS_msync)
		gn_sync_log_add(log, "", q->error);
	else if ((call == SYS_fsync || call == SYS_fdatasync) && gn_call_file(c, c->type->fd, &f) > 0)
		gn_sync_log_add(log, f.path, q->error);
}

static void answer(struct request *q)
{
	const struct gn_undo_log *log = &q->listener->log;
	const bool records = log->settings->prepared & GN_PREPARED_POWER && !log->settings->failed;
	struct gn_call c;
	struct gn_err why;
	int r = 0;

	why.text[0] = '\0';
	for (uint64_t i = 0; records && r >= 0 && gn_call_next_operation(&q->call, &i, &c);)
		if (!q->error)
			r = c.type ? gn_record_call(log, &c, &why) : -ENOSYS;
		else if (q->call.type->kind == GN_CALL_SYNC)
			r = gn_record_failed_sync(log, &c, &why);
	if (r < 0 && *why.text)
		gn_intercept_report(log->settings, &why);
	else if (r < 0)
		report_process(q, r);
	for (uint64_t i = 0; gn_call_next_operation(&q->call, &i, &c);)
		log_sync(q, &c);
	gn_seccomp_reply(q->listener->descriptor.fd, q->call.n.id, q->error);
	forget(q);
}

static void on_timer(struct gn_timer *timer)
{
	struct request *q = timer->context;
	const gn_time now = gn_now();

	if (!is_waiting(q)) {
		if (q->interrupted) {
			forget(q);
			return;
		}
		q->interrupted = now;
		gn_timer_set(q->listener->loop, timer, now + RESTART_TIME);
		return;
	}
	if (q->disk_changes != q->listener->log.settings->disk_changes && !q->error)
		decide(q);
	if (q->due <= now && q->rate_bps && !q->error && q->call.type->kind == GN_CALL_COPY)
		queue_growth(q, now);
	if (q->due > now)
		gn_timer_poll_until(q->listener->loop, timer, RECHECK_INTERVAL, GN_ACTIVITY_RECORDS, q->due);
	else
		answer(q);
}

/* Before Linux 5.19, a signal interrupts a delayed call. Its repetition continues the delay, because frequent
 * signals would otherwise keep it from ever ending. */
static struct request *find_interrupted(const struct listener *l, const struct gn_call *c)
{
	const size_t size = (c->type && c->type->kind == GN_CALL_SYNC ? 1 : 3) * sizeof(*c->n.data.args);
	struct request *q = LIST_FIRST(&l->requests);

	while (q && (q->call.n.pid != c->n.pid || q->call.type != c->type ||
		     memcmp(q->call.n.data.args, c->n.data.args, size)))
		q = LIST_NEXT(q, link);
	return q;
}

static void on_call(struct gn_descriptor *d)
{
	struct listener *l = d->context;
	struct gn_call c;

	if (!(d->ready & EPOLLIN)) { /* the last process has exited */
		gn_descriptor_watch(l->loop, d, 0);
		release(l);
		return;
	}
	if (!gn_call_receive(d->fd, &c))
		return;
	gn_guard_caller(&c);
	start_write_back(l, &c);
	if (hide_io_uring(l, &c) || show_full_disk(l, &c))
		return;
	struct request *q = find_interrupted(l, &c);

	if (q) {
		q->call = c;
		q->interrupted = 0;
		gn_timer_set(l->loop, &q->timer, 0);
		return;
	}
	q = gn_alloc(1, sizeof(*q));
	*q = (struct request){ l, .call = c, .arrived = gn_now() };
	q->timer = (struct gn_timer){ .on_expire = on_timer, .context = q };
	LIST_INSERT_HEAD(&l->requests, q, link);
	for (uint64_t i = 0; gn_call_next_operation(&q->call, &i, &c);)
		count_for_triggers(q, &c);
	decide(q);
	if (q->due > q->arrived || q->rate_bps)
		on_timer(&q->timer);
	else
		answer(q);
}

void gn_disk_serve(struct gn_event_loop *loop, int listener, const struct gn_undo_log *log)
{
	struct listener *l = gn_alloc(1, sizeof(*l));

	*l = (struct listener){ .descriptor = { .fd = listener, .on_ready = on_call, .context = l },
				.loop = loop,
				.log = *log,
				.write_back = { .on_expire = on_write_back, .context = l },
				.root = -1 };
	if (gn_descriptor_watch(loop, &l->descriptor, EPOLLIN) == 0)
		return;
	gn_intercept_report(log->settings, &(struct gn_err){ "out of memory for disk faults" });
	close(listener);
	free(l);
}
