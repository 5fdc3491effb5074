// SPDX-License-Identifier: GPL-2.0
/*
 * Derives all random numbers from the seed, in such a way that a small change to one program shifts few of
 * them.
 *
 * Each thread of a program has a stream for each kind of system call, which decides what the call costs and
 * what the kernel draws in it. Each process has a stream for each size of request for random bytes. The key
 * of those streams depends on the node and on the origin of the process, but not on the time or its
 * arguments.
 *
 * Interrupts and observers draw by the time instead, so that a capture leaves no trace in later instants.
 */
#include <linux/hashtable.h>
#include <linux/module.h>
#include <linux/sched/clock.h>
#include <linux/siphash.h>
#include <linux/slab.h>
#include <linux/utsname.h>
#include <net/net_namespace.h>
#include <virtual_thread.h>

#undef MODULE_PARAM_PREFIX
#define MODULE_PARAM_PREFIX "virtual_time."

#define BRANCH_DELAY_MAX (50 * NSEC_PER_MSEC) /* as at the start of a program */

static unsigned long long seed;
module_param(seed, ullong, 0);
unsigned int virtual_time_link_salt; /* not 0 after the branch */

enum purpose { FOR_INSTANT, FOR_CALL, FOR_REQUEST, FOR_KERNEL, FOR_KEY, FOR_BRANCH, FOR_PRIORITY };

static u64 draw(enum purpose purpose, u64 key, u64 stream, u64 index)
{
	return siphash_3u64(key, stream, index, &(siphash_key_t){ { seed, purpose } });
}

/* ---- keys ---- */

static u64 add_name(u64 hash, const char *name)
{
	return siphash(name, strlen(name), &(siphash_key_t){ { hash } });
}

/* Return how many processes of this @origin have started before. */
static u64 count_start(u64 origin)
{
	static DEFINE_HASHTABLE(table, 10);
	struct starts {
		struct hlist_node link;
		u64 origin, n;
	} * s;

	hash_for_each_possible(table, s, link, origin)
	{
		if (s->origin == origin)
			return ++s->n;
	}
	s = kzalloc(sizeof(*s), GFP_KERNEL | __GFP_NOFAIL);
	s->origin = origin;
	hash_add(table, &s->link, origin);
	return 0;
}

void virtual_time_fork(struct task_struct *task)
{
	const struct virtual_thread *parent = thread_of(current);
	struct virtual_thread *child = thread_of(task);

	child->role = parent->role;
	child->key = parent->chance;
	child->is_forked = !is_observer();
	child->has_branched = parent->has_branched;
	child->is_debugger = parent->is_debugger;
}

/*
 * A process that gossipnet has started keeps its streams if its executable is renamed. Its descendants are
 * told apart by their @name, so that a script can run an additional command.
 */
void virtual_time_exec(const char *name)
{
	struct virtual_thread *thread = thread_of(current);

	if (!current->self_exec_id || thread->is_debugger)
		return;
	if (is_observer()) {
		thread->role = add_name(add_name(thread->role, utsname()->nodename), current->comm);
		thread->has_branched = virtual_time_link_salt;
		virtual_time_mark_output();
	}
	const u64 origin = add_name(thread->role, thread->is_forked ? name : "");

	thread->key = draw(FOR_KEY, origin, 0, count_start(origin));
	memset(thread->calls, 0, sizeof(thread->calls));
	memset(thread->requests, 0, sizeof(thread->requests));
	virtual_time_draw_for_call(__NR_execve);
}

/* ---- draws ---- */

u64 virtual_time_draw_for_call(int syscall)
{
	struct virtual_thread *thread = thread_of(current);
	const unsigned int kind = min_t(unsigned int, syscall, __NR_syscalls);

	thread->index = 0;
	return thread->chance = draw(FOR_CALL, thread->key, kind, thread->calls[kind]++);
}

/* The next random bytes are for the process itself, which has asked for @size of them. */
void virtual_time_draw_for_request(unsigned long size)
{
	struct virtual_thread *thread = thread_of(current), *leader = thread_of(current->group_leader);

	thread->index = 0;
	thread->chance =
		draw(FOR_REQUEST, leader->key, size, leader->requests[size % ARRAY_SIZE(leader->requests)]++);
}

static u64 draw_for_kernel(void)
{
	static u64 instant, index;
	struct virtual_thread *thread = thread_of(current);

	if (in_task() && current->self_exec_id && !is_observer())
		return draw(FOR_KERNEL, thread->chance, 0, thread->index++);
	index = instant == sched_clock() ? index + 1 : 0;
	instant = sched_clock();
	return draw(FOR_INSTANT, instant, 0, index);
}

void virtual_time_random(void *buf, unsigned long len)
{
	for (unsigned long i = 0; i < len; i += sizeof(u64))
		memcpy(buf + i, &(u64){ draw_for_kernel() }, min(len - i, sizeof(u64)));
}

/* ---- the fault "preempt" ---- */

#define PRIORITY_PERIOD (100 * NSEC_PER_MSEC)
enum { PRIORITIES = 4, PAUSE_ODDS = 32, PAUSE_SCALES = 8 };

static DEFINE_XARRAY(longest_pauses); /* in ns, by the cookie of a network namespace */

long virtual_time_preempt(int netns, u64 longest)
{
	struct net *net = get_net_ns_by_fd(netns);

	if (IS_ERR(net))
		return PTR_ERR(net);
	const int r = xa_err(xa_store(&longest_pauses, net->net_cookie, xa_mk_value(longest), GFP_KERNEL));

	put_net(net);
	return r ?: 1;
}

/*
 * Threads have random priorities that change now and then, as in Burckhardt et al., "A randomized scheduler
 * with probabilistic guarantees of finding bugs", ASPLOS 2010. No thread waits for a CPU here, so each lower
 * priority instead makes a call eight times as slow.
 */
u64 virtual_time_preemption_delay(u64 now)
{
	const struct virtual_thread *thread = thread_of(current);
	const u64 longest = xa_to_value(xa_load(&longest_pauses, current->nsproxy->net_ns->net_cookie));

	if (!longest)
		return 0;
	const u64 chance = draw(FOR_PRIORITY, thread->chance, 0, 0);
	const u64 priority = draw(FOR_PRIORITY, thread->key, 1, now / PRIORITY_PERIOD) % PRIORITIES;

	if (chance % PAUSE_ODDS == 0)
		return (chance >> 16) % longest >> (chance >> 8) % PAUSE_SCALES;
	return (chance >> 16) % min_t(u64, NSEC_PER_USEC << 3 * priority, longest);
}

/* ---- continuing with another seed ---- */

void virtual_time_branch(u64 other)
{
	seed = draw(FOR_BRANCH, other, 0, 0);
	virtual_time_link_salt = seed | 1;
}

/* A program's own generator is out of reach, so another seed also shifts the processes against each other. */
u64 virtual_time_branch_delay(void)
{
	if (!virtual_time_link_salt || thread_of(current)->has_branched)
		return 0;
	thread_of(current)->has_branched = true;
	return draw(FOR_BRANCH, thread_of(current->group_leader)->key, 0, 0) % BRANCH_DELAY_MAX;
}
