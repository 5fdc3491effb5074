/* SPDX-License-Identifier: MIT */
#include "live/faults/disk.h"

#include <string.h>

#include "live/disks/disks.h"
#include "store/disk_damage.h"
#include "topo/disk.h"

struct active {
	uint32_t number; /* gn_action.fault */
	struct gn_disk_fault fault;
	struct gn_disk_rule *rule;
	uint64_t matched, failed; /* the calls that the rule had counted before the fault began */
	int64_t t;
	uint32_t entry;	    /* see gn_no_effect_entry() */
	uint64_t at, after; /* as in struct gn_action */
	uint64_t seen;	    /* like @matched, at the last change of the node's faults */
	bool has_applied;   /* it met a call while no milder fault overrode it */
};

struct gn_node_disk {
	struct gn_intercept_settings *settings;
	struct gn_device_state *device; /* NULL without a real disk */
	struct active *faults;		/* oldest first */
	size_t n, cap;
};

static struct gn_node_disk *disk_of(struct gn_live_faults *c, uint32_t node)
{
	const struct gn_device *device = gn_disk_of(c->o.support.disks, node);

	if (!c->disks)
		c->disks = gn_alloc(c->o.topology->n_nodes, sizeof(*c->disks));
	c->disks[node].settings = settings_of(c, node);
	c->disks[node].device = device ? device->state : NULL;
	return &c->disks[node];
}

static bool affects(const struct gn_disk_fault *f, enum gn_disk_access access)
{
	return f->error_ppm[access] || f->delay[access] ||
	       (access == GN_DISK_WRITE && (f->is_full || f->write_rate_bps));
}

/* Sum the @counters of the kinds of access that @f affects. */
static uint64_t count_calls(const struct gn_disk_fault *f, const _Atomic uint64_t *counters)
{
	uint64_t n = 0;

	for (enum gn_disk_access access = 0; access < GN_DISK_ACCESSES; access++)
		n += affects(f, access) ? counters[access] : 0;
	return n;
}

/* Credit @f with its latest calls, if the rule is at least as harsh as one of its settings. */
static void credit_calls(struct active *f)
{
	const struct gn_disk_fault *own = &f->fault;
	const uint64_t calls = count_calls(own, f->rule->matched);
	bool applies = own->write_rate_bps && f->rule->write_rate_bps <= own->write_rate_bps;

	for (size_t i = 0; i < GN_DISK_ACCESSES; i++)
		applies |= (own->error_ppm[i] && f->rule->error_ppm[i] >= own->error_ppm[i]) ||
			   (own->delay[i] && f->rule->delay[i] >= own->delay[i]);
	f->has_applied |= own->is_full || (applies && calls > f->seen);
	f->seen = calls;
}

/* Record what the disk fault @f has done. */
static void record_effect(struct gn_live_faults *c, uint32_t node, const struct active *f)
{
	static const enum gn_damage_kind kinds[] = { [GN_DISK_READ] = GN_DAMAGE_READS_FAILED,
						     [GN_DISK_WRITE] = GN_DAMAGE_WRITES_FAILED,
						     [GN_DISK_SYNC] = GN_DAMAGE_SYNCS_FAILED };
	const uint64_t failed = count_calls(&f->fault, f->rule->failed) - f->failed;
	const bool is_filled =
		c->disks[node].device && f->fault.is_full; /* the device does not see what fails */
	const bool is_unused = !is_filled && f->seen == f->matched;
	const bool is_masked = !is_unused && !f->has_applied;
	const enum gn_gap_kind gap = is_masked ? GN_GAP_MASKED_FAULT : GN_GAP_IDLE_DISK_FAULT;
	bool has_errors = false;

	for (enum gn_disk_access access = 0; access < GN_DISK_ACCESSES; access++) {
		has_errors |= f->fault.error_ppm[access] != 0;
		if (f->fault.error_ppm[access] && failed)
			gn_store_damage(c->o.store, f->t, node, kinds[access], f->fault.path, failed);
	}
	if (f->fault.is_full && !is_unused)
		gn_store_damage(c->o.store, f->t, node, GN_DAMAGE_FILLED, "", 0);
	const char *why = is_masked	   ? "a later, milder fault overrode it"
			  : !is_unused	   ? "by chance, no call failed"
			  : *f->fault.path ? "the program made no such call on a file that matches \"path\""
			  : c->disks[node].device ? "nothing was written to the device"
						  : "the program made no such call";

	if (!is_masked && (has_errors ? failed : !is_unused))
		gn_no_effect_hit(&c->futile, f->entry);
	else
		gn_no_effect_record(&c->futile,
				    (struct gn_futile_action){ gap, f->t, f->entry, node, "disk",
							       c->o.topology->nodes[node].name, why });
}

/* Return the rule for @path, or else one that is not active, or NULL. */
static struct gn_disk_rule *find_rule(const struct gn_node_disk *n, const char *path)
{
	if (n->device)
		return &n->device->rule;
	for (const struct active *f = n->faults; f < n->faults + n->n; f++)
		if (!strcmp(f->fault.path, path))
			return f->rule;
	for (struct gn_disk_rule *r = n->settings->rules; r < n->settings->rules + GN_DISK_RULES; r++)
		if (!r->is_active)
			return r;
	return NULL;
}

/* Each setting comes from the most recent fault that has it. */
static void publish_rule(const struct gn_node_disk *n, struct gn_disk_rule *r)
{
	struct gn_disk_fault all = { 0 };

	for (const struct active *a = n->faults; a < n->faults + n->n; a++) {
		if (a->rule != r)
			continue;
		all.path = a->fault.path;
		all.is_full |= a->fault.is_full;
		all.write_rate_bps = a->fault.write_rate_bps ?: all.write_rate_bps;
		for (size_t i = 0; i < GN_DISK_ACCESSES; i++) {
			all.error_ppm[i] = a->fault.error_ppm[i] ?: all.error_ppm[i];
			all.delay[i] = a->fault.delay[i] ?: all.delay[i];
		}
	}
	if (all.path && !r->is_active)
		snprintf(r->path, sizeof(r->path), "%s", all.path);
	r->is_full = all.is_full;
	r->write_rate_bps = all.write_rate_bps;
	for (size_t i = 0; i < GN_DISK_ACCESSES; i++) {
		r->error_ppm[i] = all.error_ppm[i];
		r->delay[i] = all.delay[i];
	}
	r->is_active = all.path != NULL;
}

int gn_faults_check_disk(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			 struct gn_err *err)
{
	if (find_rule(disk_of(c, node), a->disk->path))
		return 0;
	return gn_fail(err, -EINVAL,
		       "node %s: its disk faults have more than %d paths at once; end some with "
		       "\"for\" or \"disk: normal\"",
		       c->o.topology->nodes[node].name, GN_DISK_RULES);
}

static void begin_fault(struct gn_live_faults *c, struct gn_node_disk *n, const struct gn_action *a,
			int64_t t)
{
	struct active f = { a->fault, *a->disk, find_rule(n, a->disk->path), .t = t, .at = a->at, a->after };

	/* A call can slip between two faults that are due together. */
	for (struct active *old = n->faults; old < n->faults + n->n; old++)
		if (old->at != a->at || old->after != a->after || t - old->t > (int64_t)(50 * GN_MSEC))
			credit_calls(old);
	f.seen = f.matched = count_calls(&f.fault, f.rule->matched);
	f.failed = count_calls(&f.fault, f.rule->failed);
	f.entry = gn_no_effect_entry(&c->futile, a, a->fault >= c->o.topology->n_actions && !a->choice);
	*GN_APPEND(n->faults, n->n, n->cap) = f;
}

/* End the fault @number of @node, or all of its faults for GN_NONE. */
static void end_faults(struct gn_live_faults *c, uint32_t node, uint32_t number)
{
	struct gn_node_disk *n = &c->disks[node];
	size_t kept = 0;

	for (size_t i = 0; i < n->n; i++) {
		credit_calls(&n->faults[i]);
		if (number == GN_NONE || n->faults[i].number == number)
			record_effect(c, node, &n->faults[i]);
		else
			n->faults[kept++] = n->faults[i];
	}
	n->n = kept;
}

void gn_faults_change_disk(struct gn_live_faults *c, const struct gn_action *a, uint32_t node, int64_t t)
{
	struct gn_node_disk *n = disk_of(c, node);
	struct gn_intercept_settings *s = n->settings;
	bool has_fault = false;

	if (a->disk && !a->ends)
		begin_fault(c, n, a, t);
	else
		end_faults(c, node, a->ends ? a->fault : GN_NONE);
	if (n->device) {
		publish_rule(n, &n->device->rule);
		return;
	}
	for (struct gn_disk_rule *r = s->rules; r < s->rules + GN_DISK_RULES; r++) {
		publish_rule(n, r);
		has_fault |= r->is_active;
	}
	s->has_disk_fault = has_fault;
	s->busy_until = 0;
	s->disk_changes++;
}

void gn_faults_end_disks(struct gn_live_faults *c)
{
	for (uint32_t v = 0; c->disks && v < c->o.topology->n_nodes; v++)
		end_faults(c, v, GN_NONE);
	gn_no_effect_conclude(&c->futile, GN_GAP_IDLE_DISK_FAULT);
	gn_no_effect_conclude(&c->futile, GN_GAP_MASKED_FAULT);
}

void gn_faults_disks_done(struct gn_live_faults *c)
{
	for (uint32_t v = 0; c->disks && v < c->o.topology->n_nodes; v++)
		free(c->disks[v].faults);
	free(c->disks);
}
