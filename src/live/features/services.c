/* SPDX-License-Identifier: MIT */
/* The steps of the network services DHCP, DNS and OSPF in a live run. live/net/services implements them. */
#include <sys/mman.h>

#include "live/net/services/services.h"
#include "live/phases/emulation.h"
#include "live/uml/vm.h"
#include "topo/new_addresses.h"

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

/* The name server, the clients and the supervisors inherit the table of the current addresses. */
static void share_addresses(struct gn_feature *f)
{
	struct gn_new_addresses *a = gn_new_addresses_of(f->t);

	if (a && (a->current = mmap(NULL, f->t->n_nodes * sizeof(*a->current), PROT_READ | PROT_WRITE,
				    MAP_SHARED | MAP_ANONYMOUS, -1, 0)) == MAP_FAILED)
		gn_out_of_memory();
}

static void unmap_addresses(struct gn_feature *f)
{
	struct gn_new_addresses *a = gn_new_addresses_of(f->t);

	if (a && a->current)
		munmap((void *)gn_steal_ptr(&a->current), f->t->n_nodes * sizeof(*a->current));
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
	.init = share_addresses,
	.on_links = start,
	.poll = record,
	.detach = detach,
	.destroy = unmap_addresses,
};
