/* SPDX-License-Identifier: MIT */
/* The job of a distributed run, from which each agent must derive the same plan as the coordinator. */
#include <string.h>

#include "live/roles/start.h"
#include "plugin/plugin.h"
#include "remote/agent/delivery.h"
#include "remote/job/job.h"
#include "topo/load/load.h"

#define HASH(h, ...) gn_hash_bytes(h, (uint64_t[]){ __VA_ARGS__ }, sizeof((uint64_t[]){ __VA_ARGS__ }))

/* The processes of a run refer to nodes, links, events and actions by their indexes, so all plans must agree.
 * Paths are left out, because they differ. */
static json_int_t plan_hash(const struct gn_topology *t)
{
	const struct gn_gossip *g = &t->gossip;
	uint64_t h = HASH(GN_HASH_START, t->seed, t->duration, t->n_routes, t->n_commands, t->n_checks,
			  t->n_clients, g->n_runners, gn_pair_count(t));

	for (const struct gn_node *n = t->nodes; n < t->nodes + t->n_nodes; n++)
		h = HASH(gn_hash_bytes(h, n->name, strlen(n->name)), n->kind, n->ip, n->member);
	for (uint32_t i = 0; i < t->n_links; i++)
		h = HASH(h, t->links[i].node[0], t->links[i].node[1]);
	for (uint32_t i = 0; i < t->n_events; i++)
		h = HASH(h, t->events[i].at, t->events[i].node);
	for (uint32_t i = 0; i < t->n_actions; i++) {
		const struct gn_action *a = &t->actions[i];

		h = gn_hash_bytes(HASH(h, a->at, a->what), a->targets, a->n_targets * sizeof(*a->targets));
	}
	if (g->first_peer)
		h = gn_hash_bytes(h, g->peers, g->first_peer[g->n_members] * sizeof(*g->peers));
	return (json_int_t)(h >> 1);
}

/* ---- the coordinator ---- */

int gn_agent_job_pack(const struct gn_topology *t, gn_strv with, bool trust, struct gn_buffer *ret,
		      struct gn_err *err)
{
	GN_CLEANUP(gn_envelope_writer_done) struct gn_envelope_writer envelope = { 0 };
	json_auto_t *description = NULL;
	int r = gn_job_describe(t, true, NULL, with, &description, err);

	if (r)
		return r;
	gn_job_add_mounts(t, "machine", trust, description);
	gn_json_add(json_object_get(description, "head"), "plan", json_integer(plan_hash(t)));
	gn_json_add(description, "max", json_integer(GN_ANSWER_MAX));
	r = gn_job_pack(description, &envelope, err);
	return r ? r : gn_envelope_finish(&envelope, ret, err);
}

/* ---- the agent ---- */

/* Loading a plugin executes its code. */
static int find_untrusted_protocol(const char *name, const struct gn_protocol **ret, struct gn_err *err)
{
	if (strchr(name, '/') && geteuid() == 0)
		return gn_fail(
			err, -EPERM,
			"the agent would load the protocol plugin as root; add --trust, or start the agent as "
			"an ordinary user");
	return gn_plugin_find(name, ret, err);
}

/* With the topology in @root, every file that was sent belongs to the project. */
static int load(json_t *head, const char *root, bool trust, struct gn_topology **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	json_t *unsent = json_object_get(head, "machine_paths");
	GN_CLEANUP(gn_free_p) const char **paths = gn_alloc(json_object_size(unsent) + 1, sizeof(*paths));
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s/topology.yaml", root);
	const char *text = gn_json_get_str(head, "topology");
	size_t n = 0;

	for (void *i = json_object_iter(unsent); i; i = json_object_iter_next(unsent, i))
		paths[n++] = json_object_iter_key(i);
	const struct gn_load_options o = { .file = file,
					   .root = root,
					   .machine_paths = paths,
					   .live = true,
					   .find_protocol = trust ? NULL : find_untrusted_protocol };
	int r = gn_topology_load_text(&o, text, strlen(text), gn_limits_default(), ret, &errors);

	if (r)
		gn_fail(err, r, "%s", errors.n ? errors.lines[0] : strerror(-r));
	else if (!trust)
		r = gn_live_check_trust(*ret, err);
	/* The user has never seen the text to which a position refers. */
	const char *cause =
		r && !strncmp(err->text, file, strlen(file)) ? strstr(err->text + strlen(file), ": ") : NULL;

	if (cause)
		memmove(err->text, cause + 2, strlen(cause + 2) + 1);
	return r;
}

int gn_agent_job_load(const struct gn_buffer *job, const char *root, bool trust, struct gn_topology **ret,
		      struct gn_err *err)
{
	GN_CLEANUP(gn_envelope_done) struct gn_envelope envelope = { 0 };
	int r = gn_envelope_open(job->text, job->n, &envelope, err);

	r = r ? r : gn_envelope_unpack(&envelope, root, err);
	r = r ? r : load(envelope.head, root, trust, ret, err);
	if (!r && plan_hash(*ret) != gn_json_get_int(envelope.head, "plan"))
		return gn_fail(err, -EPROTO,
			       "the agent and the coordinator derive different networks from the topology; "
			       "please report this bug");
	return r;
}
