/* SPDX-License-Identifier: MIT */
#include "live/shaper/user/user_shaper.h"

#include <string.h>
#include <sys/mman.h>

#include "live/shaper/user/process.h"
#include "topo/check.h"
#include "util/fd_passing.h"
#include "util/spawn.h"

enum { REPLY_TIMEOUT_S = 10 };

static struct gn_user_shaper *user_shaper(struct gn_shaper *base)
{
	return (struct gn_user_shaper *)base;
}

/* ---- requests ---- */

/* End the process, which has died or hangs, and report that from now on. */
static int give_up(struct gn_user_shaper *s, struct gn_err *err)
{
	struct gn_err how;

	if (s->pid > 0) {
		const bool hangs = !gn_wait_for(s->socket, POLLRDHUP, 0);

		kill(s->pid, SIGKILL);
		gn_fail_wait_status(gn_reap(s->pid), &how);
		if (hangs)
			gn_fail(&how, 0, "it did not respond for %d s", REPLY_TIMEOUT_S);
		gn_fail(&s->failure, 0, "the link shaper has stopped, so the links carry no packets: %s",
			how.text);
		s->pid = 0;
	}
	return gn_fail(err, -ECHILD, "%s", s->failure.text);
}

static bool send_all(int socket, const char *data, size_t size)
{
	for (ssize_t sent; size; data += sent, size -= (size_t)sent) {
		/* With a send timeout, even suspending the process interrupts the call. */
		sent = TEMP_FAILURE_RETRY(send(socket, data, size, MSG_NOSIGNAL));
		if (sent < 0)
			return false;
	}
	return true;
}

/* A signal must not end the wait, which it would on a socket with a receive timeout. */
static bool receive_reply(const struct gn_user_shaper *s, int *ret)
{
	return (gn_wait_for(s->socket, POLLIN, gn_now() + REPLY_TIMEOUT_S * GN_SEC) ||
		gn_wait_for(s->socket, POLLIN, gn_now() + GN_SEC)) && /* both may have been suspended */
	       recv(s->socket, ret, sizeof(*ret), 0) == sizeof(*ret);
}

static int ask_with_fd(struct gn_user_shaper *s, enum gn_shaper_verb verb, uint64_t value, const void *data,
		       size_t size, int fd, struct gn_err *err)
{
	const struct gn_shaper_request request = { verb, (uint32_t)size, value };
	int r;

	if (s->pid <= 0 || !gn_send_with_fd(s->socket, &request, sizeof(request), fd) ||
	    !send_all(s->socket, data, size) || !receive_reply(s, &r))
		return give_up(s, err);
	return r ? gn_fail(err, r, "the link shaper cannot apply a change: %s", strerror(-r)) : 0;
}

static int ask(struct gn_user_shaper *s, enum gn_shaper_verb verb, uint64_t value, const void *data,
	       size_t size, struct gn_err *err)
{
	return ask_with_fd(s, verb, value, data, size, -1, err);
}

/* ---- diversions ---- */

bool gn_user_shaper_bypasses(const struct gn_user_shaper *s, uint32_t direction)
{
	return s->diversions->since[direction] == GN_BYPASSED && !s->base.t->links[direction / 2].blocked;
}

static void mark(struct gn_user_shaper *s, uint32_t direction)
{
	if (gn_user_shaper_bypasses(s, direction))
		s->diversions->since[direction] = GN_DIVERTING;
}

static void mark_link(struct gn_user_shaper *s, uint32_t link)
{
	mark(s, 2 * link);
	mark(s, 2 * link + 1);
}

/* Remove the bypasses of the marked directions. The shaper takes over each direction as soon as its bypass is
 * gone; only a frame that is sent during those microseconds is lost. */
static int divert(struct gn_user_shaper *s, struct gn_err *err)
{
	bool selected = false;
	int r = 0;

	for (uint32_t d = 0; !r && d < 2 * s->base.t->n_links; d++) {
		if (s->diversions->since[d] != GN_DIVERTING)
			continue;
		r = selected ? 0 : ask(s, GN_SHAPER_SELECT, 0, NULL, 0, err);
		selected = true;
		if (r)
			return r;
		gn_wire_queue_bypass(&s->wire, d, false);
		r = gn_nl_flush(&s->wire.batch, err);
		if (r && gn_wire_is_deleted(&s->wire, d)) /* the bypass went with the interface */
			r = 0;
		if (!r)
			s->diversions->since[d] = gn_now();
	}
	return r;
}

static void mark_node(struct gn_user_shaper *s, const struct gn_node *n)
{
	for (uint32_t i = 0; i < n->n_ports; i++)
		mark_link(s, s->base.t->ports[n->first_port + i].link);
}

/* Mark the directions that the topology is known to shape, cut or capture. */
static void mark_planned(struct gn_user_shaper *s)
{
	const struct gn_topology *t = s->base.t;
	bool all = t->hidden_switch || gn_any_check_pings(t) || !gn_wire_can_bypass(&s->wire);

	for (const struct gn_action *a = t->actions; a < t->actions + t->n_actions; a++) {
		all |= a->sides || a->rule;
		for (uint32_t i = 0; a->what == GN_ACTION_DOWN && i < a->n_targets; i++)
			mark_link(s, a->targets[i]);
		for (uint32_t i = 0; a->what == GN_ACTION_POWER_OFF && i < a->n_targets; i++)
			mark_node(s, &t->nodes[a->targets[i]]);
	}
	for (uint32_t d = 0; d < 2 * t->n_links; d++)
		if (all || s->base.shapes.has_netem[d] || gn_shapes_shared_queue_at(t, d) != GN_NONE ||
		    (t->capture && t->capture->links[d / 2]) || !gn_is_local(t, gn_sender_of(t, d)) ||
		    !gn_is_local(t, gn_sender_of(t, d ^ 1)))
			mark(s, d);
}

/* ---- operations ---- */

/* Send the values of a table, unless the process has them already. Tables last as long as the run. */
static int send_table(struct gn_user_shaper *s, const void *table, const void *values, size_t size,
		      struct gn_err *err)
{
	for (size_t i = 0; i < s->n_tables; i++)
		if (s->tables[i] == table)
			return 0;
	const int r = ask(s, GN_SHAPER_TABLE, (uintptr_t)table, values, size, err);

	if (!r)
		*GN_APPEND(s->tables, s->n_tables, s->tables_cap) = table;
	return r;
}

static int send_tables(struct gn_user_shaper *s, const struct gn_shape *shape, struct gn_err *err)
{
	const struct gn_distribution *delays = shape->distribution, *slots = shape->slot.distribution;
	const struct gn_trace *trace = shape->trace;
	int r = delays ? send_table(s, delays, delays->values, delays->n * sizeof(*delays->values), err) : 0;

	if (!r && slots)
		r = send_table(s, slots, slots->values, slots->n * sizeof(*slots->values), err);
	if (!r && trace)
		r = send_table(s, trace, trace->values, trace->n * sizeof(*trace->values), err);
	return r;
}

static int describe_change(struct gn_user_shaper *s, uint32_t queue, uint32_t direction,
			   struct gn_queue_change *ret, struct gn_err *err)
{
	*ret = (struct gn_queue_change){ .queue = queue, .changes = s->base.shapes.changes[direction] };
	const int r = gn_shapes_of_queue(&s->base.shapes, queue, &ret->shape, err);

	return r ? r : send_tables(s, &ret->shape, err);
}

static int change(struct gn_shaper *base, const uint32_t *directions, uint32_t n, struct gn_err *err)
{
	struct gn_user_shaper *s = user_shaper(base);
	GN_CLEANUP(gn_free_p) struct gn_queue_change *changes = gn_alloc(2 * (size_t)n, sizeof(*changes));
	uint32_t used = 0, last_shared = GN_NONE;
	int r = 0;

	for (uint32_t i = 0; !r && i < n; i++) {
		const uint32_t shared = gn_shapes_shared_queue_at(base->t, directions[i]);

		mark(s, directions[i]);
		r = describe_change(s, directions[i], directions[i], &changes[used++], err);
		if (!r && shared != GN_NONE && shared != last_shared)
			r = describe_change(s, last_shared = shared, directions[i], &changes[used++], err);
	}
	if (!r)
		r = divert(s, err);
	return r ? r : ask(s, GN_SHAPER_SHAPE, 0, changes, used * sizeof(*changes), err);
}

static int change_paths(struct gn_shaper *base, const uint32_t *pairs, uint32_t n,
			const struct gn_shape *shapes, struct gn_err *err)
{
	struct gn_user_shaper *s = user_shaper(base);
	GN_CLEANUP(gn_free_p) struct gn_path_change *changes = gn_alloc(n, sizeof(*changes));
	int r = 0;

	for (uint32_t i = 0; !r && i < n; i++) {
		changes[i] = (struct gn_path_change){ pairs[i], gn_pair_shape_of(&shapes[i]) };
		r = send_tables(s, &shapes[i], err);
	}
	return r ? r : ask(s, GN_SHAPER_PATHS, 0, changes, n * sizeof(*changes), err);
}

static int take_down(struct gn_shaper *base, const uint32_t *links, uint32_t n, bool down, struct gn_err *err)
{
	struct gn_user_shaper *s = user_shaper(base);

	for (uint32_t i = 0; down && i < n; i++)
		mark_link(s, links[i]);
	const int r = divert(s, err);

	return r ? r : ask(s, GN_SHAPER_DOWN, down, links, n * sizeof(*links), err);
}

static int divert_all(struct gn_user_shaper *s, struct gn_err *err)
{
	for (uint32_t link = 0; link < s->base.t->n_links; link++)
		mark_link(s, link);
	return divert(s, err);
}

static int partition(struct gn_shaper *base, const struct gn_reachability *reach, struct gn_err *err)
{
	struct gn_user_shaper *s = user_shaper(base);

	if (!reach)
		return ask(s, GN_SHAPER_PARTITION, 0, NULL, 0, err);
	const size_t nodes = base->t->n_nodes, matrix = (size_t)reach->n_classes * reach->n_classes;
	GN_CLEANUP(gn_free_p) uint8_t *data = gn_alloc(nodes + matrix, 1);

	memcpy(data, reach->class_of, nodes);
	memcpy(data + nodes, reach->blocked, matrix);
	const int r = divert_all(s, err);

	return r ? r : ask(s, GN_SHAPER_PARTITION, reach->n_classes, data, nodes + matrix, err);
}

static int set_pair_rules(struct gn_shaper *base, const struct gn_pair_rules *rules, struct gn_err *err)
{
	struct gn_user_shaper *s = user_shaper(base);
	int r = divert_all(s, err);

	for (size_t i = 0; !r && i < rules->n; i++) {
		const struct gn_shape shape = gn_shape_of_pair(&rules->all[i].shape);

		r = send_tables(s, &shape, err);
	}
	return r ? r : ask(s, GN_SHAPER_PAIR_RULES, 0, rules->all, rules->n * sizeof(*rules->all), err);
}

struct user_tap {
	struct gn_tap base;
	struct gn_user_shaper *shaper;
	uint32_t id;
};

static void detach(struct gn_tap *tap)
{
	const struct user_tap *t = (const struct user_tap *)tap;

	ask(t->shaper, GN_SHAPER_UNTAP, t->id, NULL, 0, NULL);
}

static int capture(struct gn_shaper *base, const struct gn_tap_options *o, struct gn_tap **ret,
		   struct gn_err *err)
{
	struct gn_user_shaper *s = user_shaper(base);
	struct user_tap *t = gn_alloc(1, sizeof(*t));

	*t = (struct user_tap){ .base.detach = detach, .shaper = s, .id = ++s->taps };
	int r = gn_tap_create_memory(&t->base, o->start, err);

	for (uint32_t link = 0; !r && link < base->t->n_links; link++)
		if (o->links[link])
			mark_link(s, link);
	if (!r)
		r = divert(s, err);
	if (!r)
		r = ask_with_fd(s, GN_SHAPER_TAP, (uint64_t)t->id << 32 | o->bytes, o->links,
				base->t->n_links * sizeof(*o->links), t->base.maps.ring, err);
	*ret = r ? gn_tap_free(&t->base) : &t->base;
	return r;
}

static int check(struct gn_shaper *base, struct gn_err *err)
{
	struct gn_user_shaper *s = user_shaper(base);

	return s->pid <= 0 || gn_wait_for(s->socket, POLLRDHUP, 0) ? give_up(s, err) : 0;
}

static int read_counters(struct gn_shaper *base, struct gn_qdisc_counters *queues, struct gn_err *err)
{
	struct gn_user_shaper *s = user_shaper(base);
	const int r = ask(s, GN_SHAPER_REPORT, 0, NULL, 0, err);

	memcpy(queues, s->report->queues, gn_shapes_queues(base->t) * sizeof(*queues));
	return r;
}

/* If the process is gone, return its last report, so that the result of the failed run can be completed.
 * check() reports the failure. */
static int read_fault_hits(struct gn_shaper *base, struct gn_fault_hits *ret, struct gn_err *err)
{
	struct gn_user_shaper *s = user_shaper(base);
	const int r = ask(s, GN_SHAPER_REPORT, 0, NULL, 0, err);

	*ret = s->report->hits;
	return s->pid > 0 ? r : 0;
}

static int read_load(struct gn_shaper *base, struct gn_shaper_load *ret, struct gn_err *err)
{
	struct gn_user_shaper *s = user_shaper(base);
	const int r = ask(s, GN_SHAPER_REPORT, 0, NULL, 0, err);

	*ret = s->report->load;
	return r;
}

/* Like read_fault_hits(), this returns the last report of a process that is gone. */
static int read_tunnel_counters(struct gn_shaper *base, struct gn_tunnel_counters *ret, struct gn_err *err)
{
	struct gn_user_shaper *s = user_shaper(base);
	const int r = ask(s, GN_SHAPER_REPORT, 0, NULL, 0, err);

	if (s->tunnels)
		memcpy(ret, s->report->tunnels, s->tunnels->n_machines * sizeof(*ret));
	return s->pid > 0 ? r : 0;
}

static int watch(struct gn_shaper *base, struct gn_event_loop *loop, struct gn_err *err)
{
	return gn_wire_watch(&user_shaper(base)->wire, loop, err);
}

static int begin(struct gn_shaper *base, gn_time start, struct gn_err *err)
{
	return ask(user_shaper(base), GN_SHAPER_BEGIN, start, NULL, 0, err);
}

static void expose_switches(struct gn_shaper *base)
{
	struct gn_user_shaper *s = user_shaper(base);

	if (!atomic_exchange(&s->diversions->exposes_switches, true))
		ask(s, GN_SHAPER_SELECT, 0, NULL, 0, NULL); /* check() reports a failure */
}

static void pass_carrier(struct gn_shaper *base, uint32_t link)
{
	gn_wire_pass_carrier(&user_shaper(base)->wire, link);
}

/* ---- creating and freeing ---- */

static size_t diversions_size(const struct gn_topology *t)
{
	return sizeof(struct gn_diversions) + 2 * (size_t)t->n_links * sizeof(gn_time);
}

static size_t report_size(const struct gn_topology *t)
{
	return sizeof(struct gn_shaper_report) + gn_shapes_queues(t) * sizeof(struct gn_qdisc_counters);
}

static size_t paths_size(const struct gn_topology *t)
{
	return gn_pair_count(t) * sizeof(struct gn_path_counters);
}

static void *share(size_t size)
{
	void *memory = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	return memory == MAP_FAILED ? NULL : memory;
}

static void destroy(struct gn_shaper *base)
{
	struct gn_user_shaper *s = user_shaper(base);

	gn_kill_and_reap(s->pid);
	gn_close_p(&s->socket);
	gn_wire_close(&s->wire);
	if (s->diversions)
		munmap(s->diversions, diversions_size(base->t));
	if (s->report)
		munmap(s->report, report_size(base->t));
	if (base->paths)
		munmap(base->paths, paths_size(base->t));
	gn_shapes_done(&base->shapes);
	free(s->tables);
	free(s);
}

static const struct gn_shaper_ops operations = {
	.change = change,
	.down = take_down,
	.partition = partition,
	.capture = capture,
	.verify = check, /* the shaper applies the settings as they are, so there is nothing to read back */
	.counters = read_counters,
	.fault_hits = read_fault_hits,
	.free = destroy,
	.watch = watch,
	.begin = begin,
	.check = check,
	.load = read_load,
	.expose_switches = expose_switches,
	.change_paths = change_paths,
	.pair_rules = set_pair_rules,
	.pass_carrier = pass_carrier,
	.tunnel_counters = read_tunnel_counters,
};

/* The processes of the nodes are forked later, and must not be able to write the shared memory. */
static void hide_from_nodes(const struct gn_user_shaper *s)
{
	gn_hide_from_children(s->diversions, diversions_size(s->base.t));
	gn_hide_from_children(s->report, report_size(s->base.t));
	if (s->base.paths)
		gn_hide_from_children(s->base.paths, paths_size(s->base.t));
}

static int start_process(struct gn_user_shaper *s, bool has_exact_timers, struct gn_err *err)
{
	const struct timeval timeout = { .tv_sec = REPLY_TIMEOUT_S };
	int ends[2], r;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends))
		return gn_fail(err, -errno, "cannot create a socket pair: %m");
	s->socket = ends[0];
	setsockopt(s->socket, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
	const struct gn_shaper_process p = { &s->base.shapes, s->diversions, s->report,
					     s->base.paths,   s->wire.netns, ends[1],
					     getpid(),	      s->tunnels,    has_exact_timers };
	/* With autogroup scheduling, a session of its own keeps the shaper out of the queue of busy nodes. */
	const struct gn_spawn_options o = { .name = "the link shaper",
					    .new_session = true,
					    .death_signal = SIGKILL,
					    .block_signals = true,
					    .keep = GN_FDS(0, 1, 2, p.netns, p.socket,
							   s->tunnels ? s->tunnels->socket : -1) };

	s->pid = gn_spawn(&o, err);
	if (s->pid == 0)
		gn_shaper_process_run(&p);
	close(ends[1]);
	if (s->pid < 0)
		return s->pid;
	hide_from_nodes(s);
	if (!receive_reply(s, &r))
		return give_up(s, err);
	return r ? gn_fail(err, r, "cannot start the link shaper: %s", s->report->error.text) : 0;
}

int gn_user_shaper_new(const struct gn_topology *t, const struct gn_namespaces *netns, bool addresses_frames,
		       bool has_exact_timers, const struct gn_tunnels *tunnels, struct gn_user_shaper **ret,
		       struct gn_err *err)
{
	struct gn_user_shaper *s = *ret = gn_alloc(1, sizeof(*s));

	s->base = (struct gn_shaper){ .ops = &operations, .t = t, .netns = netns };
	s->tunnels = tunnels;
	s->socket = -1;
	s->diversions = share(diversions_size(t));
	s->report = share(report_size(t));
	s->base.paths = t->hidden_switch ? share(paths_size(t)) : NULL;
	gn_shapes_init(&s->base.shapes, t);
	const int r = gn_wire_open(&s->wire, t, err);

	if (r || !s->diversions || !s->report || (t->hidden_switch && !s->base.paths))
		return r ? r : gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t d = 0; d < 2 * t->n_links; d++)
		s->diversions->since[d] = GN_BYPASSED;
	mark_planned(s);
	for (uint32_t i = 0; addresses_frames && i < t->n_links; i++)
		if (gn_bridges(t->nodes[t->links[i].node[0]].kind) !=
		    gn_bridges(t->nodes[t->links[i].node[1]].kind))
			mark_link(s, i);
	for (uint32_t d = 0; d < 2 * t->n_links; d++) /* these get no bypass in the first place */
		if (s->diversions->since[d] == GN_DIVERTING)
			s->diversions->since[d] = 0;
	return start_process(s, has_exact_timers, err);
}
