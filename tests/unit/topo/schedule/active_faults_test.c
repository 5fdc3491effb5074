/* SPDX-License-Identifier: MIT */
/* Overlapping faults that begin and end in random order, compared with a plain list of them. */
#include "topo/schedule/active_faults.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "config/shape.h"
#include "util/rand.h"

enum { FAULTS = 400 };

struct model {
	struct gn_action actions[FAULTS];
	struct gn_shape values[FAULTS];
	bool active[FAULTS];
	uint32_t n;
};

static const uint32_t targets[] = { 0, 1 };

/* Return a `set` or `down` fault at one of two targets. Its values identify it. */
static struct gn_action draw(struct gn_rand *r, uint32_t number, struct gn_shape *values)
{
	static const uint32_t fields[] = { GN_SHAPE_DELAY, GN_SHAPE_JITTER,
					   GN_SHAPE_DELAY | GN_SHAPE_JITTER };
	struct gn_action a = { .fault = number, .targets = &targets[gn_rand_below(r, 2)], .n_targets = 1 };

	if (gn_rand_below(r, 2)) {
		*values = (struct gn_shape){ .delay = GN_SEC + number, .jitter = 1 + number };
		a.what = GN_ACTION_SET;
		a.values = values;
		a.fields = fields[gn_rand_below(r, GN_ARRAY_LEN(fields))];
	} else {
		a.what = GN_ACTION_DOWN;
		a.value = gn_rand_below(r, 4) == 0;
	}
	return a;
}

/* Begin a fault, end one that may have ended already, or bring a link up. */
static struct gn_action step(struct model *m, struct gn_rand *r)
{
	const uint64_t choice = gn_rand_below(r, 100);

	if (!m->n || choice < 25) {
		m->actions[m->n] = draw(r, m->n, &m->values[m->n]);
		m->active[m->n] = true;
		return m->actions[m->n++];
	}
	struct gn_action a = m->actions[m->n - 1 - gn_rand_below(r, GN_MIN(m->n, 30u))];

	a.what = a.what == GN_ACTION_SET ? GN_ACTION_RESET : GN_ACTION_UP;
	a.ends = a.what == GN_ACTION_RESET || choice < 98;
	m->active[a.fault] = false;
	for (uint32_t i = 0; !a.ends && i < m->n; i++)
		m->active[i] &= m->actions[i].what != GN_ACTION_DOWN || m->actions[i].targets != a.targets;
	return a;
}

static void compare(const struct model *m, const struct gn_active_faults *f, uint32_t target)
{
	const struct gn_fault *down = gn_active_fault_at(f, GN_FAULT_DOWN, target);
	struct gn_shape wanted = { .delay = GN_SEC }, got;
	uint32_t latest_down = FAULTS;
	bool no_carrier = false;

	for (uint32_t i = 0; i < m->n; i++) {
		const struct gn_action *a = &m->actions[i];

		if (!m->active[i] || a->targets[0] != target)
			continue;
		wanted.delay = a->fields & GN_SHAPE_DELAY ? a->values->delay : wanted.delay;
		wanted.jitter = a->fields & GN_SHAPE_JITTER ? a->values->jitter : wanted.jitter;
		latest_down = a->what == GN_ACTION_DOWN ? i : latest_down;
		no_carrier |= a->value != 0;
	}
	assert_int_equal(gn_active_faults_shape(f, target, 0, &got, NULL), 0);
	assert_int_equal(got.delay, wanted.delay);
	assert_int_equal(got.jitter, wanted.jitter);
	assert_int_equal(down ? down->number : FAULTS, latest_down);
	assert_int_equal(gn_active_faults_no_carrier(f, target), no_carrier);
}

static void the_latest_active_fault_decides_each_setting(void **state)
{
	struct gn_shape shapes[2] = { { .delay = GN_SEC }, { .delay = GN_SEC } };
	const struct gn_link links[2] = { { .shape = shapes }, { .shape = shapes } };
	const struct gn_topology t = { .links = links, .n_links = 2 };
	static struct model m;

	(void)state;
	for (uint64_t seed = 1; seed <= 10; seed++) {
		struct gn_active_faults *f;
		struct gn_rand r;
		const char *note;

		gn_rand_init(&r, seed, 0, 0);
		f = gn_active_faults_new(&t);
		for (m.n = 0; m.n < FAULTS;) {
			const struct gn_action a = step(&m, &r);

			assert_int_equal(gn_active_faults_apply(f, &a, &note), 0);
			compare(&m, f, 0);
			compare(&m, f, 1);
		}
		gn_active_faults_free(f);
	}
}

/* Begin a kill or a power loss of node 0, end one, or end all of one kind. */
static struct gn_action node_step(struct model *m, struct gn_rand *r)
{
	const uint64_t choice = gn_rand_below(r, 100);

	if (!m->n || choice < 25) {
		m->actions[m->n] =
			(struct gn_action){ .what = choice % 2 ? GN_ACTION_KILL : GN_ACTION_POWER_OFF,
					    .fault = m->n,
					    .targets = targets,
					    .n_targets = 1 };
		m->active[m->n] = true;
		return m->actions[m->n++];
	}
	struct gn_action a = m->actions[m->n - 1 - gn_rand_below(r, GN_MIN(m->n, 5u))];

	a.ends = choice < 85;
	m->active[a.fault] = false;
	for (uint32_t i = 0; !a.ends && i < m->n; i++)
		m->active[i] &= m->actions[i].what != a.what;
	a.what = a.what == GN_ACTION_KILL ? GN_ACTION_RESTART : GN_ACTION_POWER_ON;
	return a;
}

static bool any_active(const struct model *m, enum gn_action_what what)
{
	for (uint32_t i = 0; i < m->n; i++)
		if (m->active[i] && m->actions[i].what == what)
			return true;
	return false;
}

static void a_node_runs_when_it_is_neither_killed_nor_powered_off(void **state)
{
	const struct gn_topology t = { .n_nodes = 1 };
	static struct model m;

	(void)state;
	for (uint64_t seed = 1; seed <= 10; seed++) {
		struct gn_active_faults *f;
		struct gn_rand r;
		const char *note;

		gn_rand_init(&r, seed, 0, 0);
		f = gn_active_faults_new(&t);
		m.n = 0;
		for (bool ran = true, runs; m.n < FAULTS; ran = runs) {
			const struct gn_action a = node_step(&m, &r);

			runs = !any_active(&m, GN_ACTION_KILL) && !any_active(&m, GN_ACTION_POWER_OFF);
			assert_int_equal(gn_active_faults_apply_node(f, &a, 0, &note),
					 runs == ran ? GN_NODE_UNCHANGED
					 : runs	     ? GN_NODE_STARTS
						     : GN_NODE_STOPS);
			assert_int_equal(gn_active_faults_powered_off(f, 0),
					 any_active(&m, GN_ACTION_POWER_OFF));
		}
		gn_active_faults_free(f);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_latest_active_fault_decides_each_setting),
		cmocka_unit_test(a_node_runs_when_it_is_neither_killed_nor_powered_off),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
