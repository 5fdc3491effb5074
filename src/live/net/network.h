/* SPDX-License-Identifier: MIT */
/*
 * The emulated network in the kernel: network namespaces, veth pairs, bridges, addresses, routes, and a
 * shaper (live/shaper/shaper.h).
 *
 * Namespaces are held only by file descriptor, so the kernel removes everything when the process exits, even
 * on a signal. Nothing is created in the caller's network namespace or in the file system. Runs therefore
 * cannot collide with a firewall, udev or each other.
 */
#pragma once

#include "topo/topology.h"
#include "util/environment.h"

struct gn_event_loop;
struct gn_fault_hits;
struct gn_network;
struct gn_pair_rules;
struct gn_reachability;
struct gn_nl_batch;
struct gn_path_counters;
struct gn_qdisc_counters;
struct gn_shaper;
struct gn_shaper_load;
struct gn_steps;
struct gn_store;
struct gn_tap;
struct gn_tunnel_counters;
struct gn_tunnels;

/**
 * gn_network_check_kernel() - test whether this process can use all kernel features that a topology needs.
 * @shaper: the shaper that the network would use.
 *
 * Each feature is tried in a temporary network namespace.
 *
 * Return: 0; -EPERM if the process may not create namespaces; -EOPNOTSUPP with the missing features in
 * @err.
 */
int gn_network_check_kernel(const struct gn_topology *t, enum gn_shaper_kind shaper, struct gn_err *err);

/* A kernel feature that gossipnet uses, for `gossipnet doctor` and gn_network_check_kernel(). */
struct gn_kernel_feature {
	const char *name;   /* "netem", "veth", ... */
	const char *use;    /* what needs it: "shaped links (delay, jitter, loss, rate)" */
	const char *config; /* the kernel option, "CONFIG_NET_SCH_NETEM" */
	/* Try the feature in a new namespace, with an rtnetlink batch; NULL if creating the namespace is the
	 * test. */
	int (*probe)(struct gn_nl_batch *b, struct gn_err *err);
	/* If not NULL, @probe makes the kernel load this module, which can add interfaces to the machine's
	 * own namespace. @devices names them, unless distributions usually switch them off. */
	const char *module, *devices;
};

enum gn_module_state {
	GN_MODULE_SETTLED,  /* a probe cannot change the machine's interfaces */
	GN_MODULE_LOADABLE, /* the module is installed, but not loaded */
	GN_MODULE_UNKNOWN,  /* the module is not loaded, and may be installed */
};

enum gn_module_state gn_network_module_state(const struct gn_kernel_feature *f);

/* Return entry @i of the list of kernel features that gossipnet uses, or NULL after the last entry. */
const struct gn_kernel_feature *gn_network_feature(size_t i);

/*
 * Try one kernel feature in a child process with a new network namespace. Return: 0 if it works; -EPERM if
 * the test is not permitted; -EOPNOTSUPP if the feature is missing; another -Exxx if the test could not
 * run.
 */
int gn_network_probe(const struct gn_kernel_feature *f, struct gn_err *err);

/* Optional callback, called periodically while a network is built. Nodes with an ID below @wired have
 * their namespaces and addresses, but must not send yet. An error result aborts the build. */
typedef int gn_network_progress(void *context, const struct gn_network *net, uint32_t wired,
				struct gn_err *err);

/* A point in the setup of a distributed run that all agents must reach before any continues. Every agent must
 * wait the same number of times. */
struct gn_barrier {
	int (*wait)(void *context, struct gn_err *err);
	void *context;
};

struct gn_build_options {
	enum gn_shaper_kind shaper;
	bool has_exact_timers;
	/* By node, an unused network namespace to set up instead of a new one, or -1; or NULL. Borrowed. */
	const int *given;
	gn_network_progress *progress;
	void *context;
	/*
	 * An agent, which needs the userspace shaper, creates only the nodes for which gn_is_local() is true,
	 * and their ends of the links. Frames for other machines go through @tunnels, which is borrowed. The
	 * network's services also wait at @barrier while they start. The operations of such a network accept
	 * all nodes and links, and act only on the local ones.
	 */
	const struct gn_tunnels *tunnels;
	struct gn_barrier barrier;
	struct gn_steps *steps; /* for tests: counts the requests to the kernel, and selects one that fails */
};

/**
 * gn_network_build() - create the namespaces, links, addresses, routes and shaping of a topology.
 * @t: borrowed until gn_network_free().
 * @ret: on success, owned by the caller; it holds one file descriptor per node. A failure leaves nothing
 * behind.
 *
 * The function waits until the links are up and verifies the shaping by reading it back. The caller's
 * network namespace is unchanged.
 *
 * Return: 0, or -Exxx with the name of the failed node or link and the kernel's message in @err.
 */
int gn_network_build(const struct gn_topology *t, const struct gn_build_options *o, struct gn_network **ret,
		     struct gn_err *err);

/* Create the network of a coordinator, which has no kernel objects. The network takes over @shaper. */
struct gn_network *gn_network_of_coordinator(const struct gn_topology *t, struct gn_shaper *shaper);
struct gn_network *gn_network_free(struct gn_network *net);

/* Wait at gn_build_options.barrier. A network without one returns at once. */
int gn_network_await_agents(const struct gn_network *net, struct gn_err *err);

/* A change that one agent observes and the others must follow. */
struct gn_network_change {
	enum { GN_CHANGE_END_DOWN, GN_CHANGE_END_UP, GN_CHANGE_TREE } what;
	uint32_t link_end; /* 2 * link + end, whose node has set its interface down or up */
};
typedef void gn_network_notify(void *context, const struct gn_network_change *n);

/* In an agent, pass the changes that concern the other agents to @notify from now on; NULL ends that. */
void gn_network_on_change(struct gn_network *net, gn_network_notify *notify, void *context);

/* Follow a change on the machine of another agent. Changes of links without a local end are ignored. */
void gn_network_follow(struct gn_network *net, const struct gn_network_change *n);

/* The phases for which a network build measures its time. Namespaces are created in parallel with the
 * other phases, so GN_BUILD_NAMESPACES counts only the time spent waiting for them. */
enum gn_build_phase {
	GN_BUILD_NAMESPACES,
	GN_BUILD_LINKS,
	GN_BUILD_SETTINGS,
	GN_BUILD_FILTERS,
	GN_BUILD_PHASES
};
gn_dur gn_network_phase_time(const struct gn_network *net, enum gn_build_phase phase);

/* Return the network namespace of @node as a borrowed file descriptor. All switches share one namespace.
 * The result is -1 for a node of another machine. */
int gn_network_netns(const struct gn_network *net, uint32_t node);

struct gn_shaper *gn_network_shaper(const struct gn_network *net);
void gn_network_record_gaps(const struct gn_network *net, struct gn_store *store);

/* Return the network's service daemons (live/net/daemons/daemon.h), which gn_network_free() kills. */
struct gn_daemons *gn_network_daemons(struct gn_network *net);

/**
 * gn_network_shape() - change the shaping of link directions. netem's settings are verified by reading them
 * back.
 * @directions: @n distinct link directions, each given as 2 * link + sending end.
 * @shapes: the complete new settings of each direction; all zeros means no shaping.
 *
 * Packets in flight are not affected. If the links of a switch share one rate limit, they must all get the
 * new rate in the same call. A direction that has no queue yet, because neither the topology nor its
 * schedule shapes it, may lose packets sent during the call.
 *
 * Return: 0; -EINVAL, with nothing changed, if links that share a rate limit would get different rates; or
 * another negative errno. In the last case only some directions may have changed, and gn_network_verify()
 * names one that has not.
 */
int gn_network_shape(struct gn_network *net, const uint32_t *directions, uint32_t n,
		     const struct gn_shape *shapes, struct gn_err *err);

/* Like gn_network_shape(), for @n paths (see gn_pair_index()) of a topology with a hidden switch. */
int gn_network_shape_paths(struct gn_network *net, const uint32_t *pairs, uint32_t n,
			   const struct gn_shape *shapes, struct gn_err *err);

/* Replace the delays and losses between hosts that have no link. Only the userspace shaper supports this. */
int gn_network_pair_rules(struct gn_network *net, const struct gn_pair_rules *rules, struct gn_err *err);

/**
 * gn_network_down() - take links down, or bring them up again.
 *
 * A link that is down drops all packets in both directions, including those in flight. Its interfaces stay
 * up, so the nodes are not notified. Links already in the requested state are unaffected.
 *
 * Return: 0, or -EOPNOTSUPP if the kernel lacks support; gn_network_check_kernel() reports that in advance if
 * the schedule needs it.
 */
int gn_network_down(struct gn_network *net, const uint32_t *links, uint32_t n, bool down, struct gn_err *err);

/*
 * Simulate unplugging the cable of @link if @pulled is true, or plugging it in again. On return, both
 * interfaces have seen the carrier change, and after plugging in they have their addresses, neighbor
 * entries and routes back. A link that is blocked or already in the requested state is unaffected.
 */
int gn_network_unplug(struct gn_network *net, uint32_t link, bool pulled, struct gn_err *err);

/* Remove the entries that the local host or router @node has learned by ARP or neighbor discovery. Return:
 * their number, or a negative errno. */
int gn_network_flush_neighbors(const struct gn_network *net, uint32_t node, struct gn_err *err);

/**
 * gn_network_partition() - drop the packets that partitions and cuts block.
 * @reach: what is blocked, or NULL for nothing; read only during the call.
 *
 * The change replaces the previous one and takes effect everywhere at once, also for packets in flight.
 *
 * Return: 0, or -EOPNOTSUPP if the kernel lacks support.
 */
int gn_network_partition(struct gn_network *net, const struct gn_reachability *reach, struct gn_err *err);

/* Return: 0, or -EOPNOTSUPP if the kernel lacks support. */
int gn_network_fault_hits(const struct gn_network *net, struct gn_fault_hits *ret, struct gn_err *err);

struct gn_traffic {
	uint64_t met, dropped;
};

/* Count the packets that have entered the queues or paths that the action @set changes. */
int gn_network_traffic(const struct gn_network *net, const struct gn_action *set, struct gn_traffic *ret,
		       struct gn_err *err);

/* Check that the kernel's netem settings match the current shaping parameters of every link direction. */
int gn_network_verify(const struct gn_network *net, struct gn_err *err);

/* Read the packet counters of all queues. @directions receives one entry per link direction, and
 * @ret_all receives the sum over all queues. */
int gn_network_counters(const struct gn_network *net, struct gn_qdisc_counters *directions,
			struct gn_qdisc_counters *ret_all, struct gn_err *err);

/* Read the packet counters of all gn_pair_count() paths of a topology with a hidden switch. */
void gn_network_path_counters(const struct gn_network *net, struct gn_path_counters *ret);

/**
 * gn_network_capture() - start capturing packets on some links of a network, which may already be in use.
 * @links: whether to capture each link, indexed by link.
 * @bytes: the maximum number of bytes to keep of each packet.
 * @start: the start time of the run, which is passed on to the reader of the capture.
 * @ret: owned by the caller, which must call gn_tap_free() before it frees the network.
 *
 * Return: 0; -EOPNOTSUPP if netem shapes the links and the kernel lacks eBPF; or another negative errno.
 */
int gn_network_capture(struct gn_network *net, const bool *links, uint32_t bytes, gn_time start,
		       struct gn_tap **ret, struct gn_err *err);

/* ---- the following functions do nothing if netem shapes the links ---- */

/* Let @loop, which must outlive the network, pass on the carrier when a node sets an interface down or up. */
int gn_network_watch(struct gn_network *net, struct gn_event_loop *loop, struct gn_err *err);

/* Tell the shaper when the run starts. Packet-delivery traces and the shaper's load count from @start. */
int gn_network_begin(struct gn_network *net, gn_time start, struct gn_err *err);

/* Return: 0, or -ECHILD if the process of the shaper has died. */
int gn_network_check(const struct gn_network *net, struct gn_err *err);

/* Read how well the shaper has kept up with the traffic. Return: whether that is known. */
bool gn_network_shaper_load(const struct gn_network *net, struct gn_shaper_load *ret);

/* In an agent, read the counters of its tunnels into @ret, which has an entry for each machine. */
int gn_network_tunnel_counters(const struct gn_network *net, struct gn_tunnel_counters *ret,
			       struct gn_err *err);

/* Make every frame cross the bridges of its switches from now on, because a user is about to inspect or
 * change them. Otherwise the shaper passes a frame directly from one of its links to the next. */
void gn_network_expose_switches(const struct gn_network *net);
