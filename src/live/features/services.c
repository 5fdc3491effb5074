/* SPDX-License-Identifier: MIT */
/* The steps of the network services DHCP, DNS and OSPF in a live run. live/net/services implements them. */
#include "live/net/services/services.h"
#include "live/phases/emulation.h"
#include "live/uml/vm.h"

static bool is_used(const struct gn_topology *t)
{
	return t->ethernet && !gn_is_coordinator(t);
}

static int check_packages(struct gn_feature *f, struct gn_err *err)
{
	return gn_services_installed(f->t, err);
}

static void size_guest(struct gn_feature *f, struct gn_vm_options *o)
{
	o->own_memory += gn_services_memory(f->t);
}

static int start(struct gn_feature *f, struct gn_err *err)
{
	struct emulation *e = f->e;
	const struct gn_services_options o = { e->t, e->net, &e->loop, &e->cancel, gn_emulation_warn, e };
	struct gn_services *s = NULL;

	gn_emulation_show(e, "wiring", e->t->n_nodes, e->t->n_nodes);
	const int r = gn_services_start(&o, &s, err);

	f->state = s;
	return r;
}

static int record(struct gn_feature *f, gn_time next_fault GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	gn_services_record(f->state, f->e->store);
	return 0;
}

static void detach(struct gn_feature *f)
{
	gn_services_free(f->state);
}

const struct gn_feature_type gn_feature_services = {
	.is_used = is_used,
	.check_packages = check_packages,
	.size_guest = size_guest,
	.on_links = start,
	.poll = record,
	.detach = detach,
};
