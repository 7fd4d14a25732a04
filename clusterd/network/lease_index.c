/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/network/lease_index.h"

#include "base/sorted.h"
#include "proto/message.h"
#include "resource/state/nic_addresses.h"

struct lease_index {
	struct set leases;
	struct set tenants; /* which projects have NICs on which bridges */
};

struct bridge_tenant {
	char *bridge, *project;
	size_t nics; /* of all the project's VMs */
};

static int by_lease(const void *a, const void *b)
{
	const struct indexed_lease *x = a, *y = b;
	int order = strcmp(x->network, y->network);

	if (!order)
		order = strcmp(x->message.host_name, y->message.host_name);
	if (!order)
		order = strcmp(x->vm, y->vm);
	if (!order)
		order = (x->number > y->number) - (x->number < y->number);
	/* A new VM may be read before the former one of its name is forgotten. */
	return order ? order : ((uintptr_t)x > (uintptr_t)y) - ((uintptr_t)x < (uintptr_t)y);
}

static int by_tenant(const void *a, const void *b)
{
	const struct bridge_tenant *x = a, *y = b;
	const int order = strcmp(x->bridge, y->bridge);

	return order ? order : strcmp(x->project, y->project);
}

struct lease_index *lease_index_new(void)
{
	struct lease_index *x = hv_xcalloc(1, sizeof(*x));

	set_init(&x->leases, by_lease);
	set_init(&x->tenants, by_tenant);
	return x;
}

void lease_index_free(struct lease_index *x)
{
	if (!x)
		return;
	set_done(&x->leases);
	set_done(&x->tenants);
	free(x);
}

static char *put_text(char **end, const char *text)
{
	char *copy = memcpy(*end, text, strlen(text) + 1);

	*end += strlen(text) + 1;
	return copy;
}

/* `nic` may be NULL: one that a task adds asks for its address before the definition has it. */
static struct indexed_lease *lease_of(const struct vm *vm, const struct nic_address *entry,
				      const struct vm_nic *nic, size_t number)
{
	_cleanup_free_ char *label = host_label_of(vm->name);
	const char *bridge = nic ? nic->bridge : "";
	const size_t room = sizeof(entry->mac) + strlen(entry->network) + 1 +
			    2 * (strlen(vm->name) + 1) + strlen(bridge) + 1 +
			    ARRAY_SIZE(entry->ip) * sizeof(ip_text(entry->ip).text);
	struct indexed_lease *l = hv_xcalloc(1, sizeof(*l) + room);
	char *end = l->texts;

	hv__dhcp_lease__init(&l->message);
	l->message.mac = put_text(&end, entry->mac);
	l->message.host_name = put_text(&end, label ? label : ""); /* no longer than the name */
	l->message.addresses = l->addresses;
	l->bridge = put_text(&end, bridge);
	for (size_t i = 0; i < ARRAY_SIZE(entry->ip); i++)
		if (entry->ip[i].family)
			l->addresses[l->message.n_addresses++] =
			    put_text(&end, ip_text(&entry->ip[i]).text);
	l->network = put_text(&end, entry->network);
	l->vm = put_text(&end, vm->name);
	l->number = number;
	l->has_project = vm->project;
	l->is_namesake = label && strcmp(label, vm->name) == 0;
	return l;
}

static struct bridge_tenant *add_tenant(struct lease_index *x, char *bridge, char *project)
{
	struct bridge_tenant *t =
	    set_find(&x->tenants, &(struct bridge_tenant){bridge, project, 0});

	if (!t) {
		t = hv_xcalloc(1, sizeof(*t));
		*t = (struct bridge_tenant){hv_xstrdup(bridge), hv_xstrdup(project), 0};
		set_add(&x->tenants, t);
	}
	t->nics++;
	return t;
}

void lease_index_add(struct lease_index *x, const struct vm *vm, const struct vm_nics *nics,
		     const struct xpath_values *bridges, struct vm_leases *ret)
{
	struct nic_addresses all;

	for (size_t i = 0; vm->project && i < bridges->count; i++)
		MESSAGE_APPEND(ret, tenants, add_tenant(x, bridges->at[i], vm->project));
	if (!vm->nic_addresses)
		return;
	nic_addresses_read(vm->nic_addresses, &all);
	for (size_t i = 0; i < all.count; i++) {
		const struct nic_address *entry = &all.at[i];
		struct indexed_lease *l;

		if (!entry->ip[0].family && !entry->ip[1].family)
			continue;
		l = lease_of(vm, entry, vm_nics_find(nics, entry->mac), i);
		set_add(&x->leases, l);
		MESSAGE_APPEND(ret, leases, l);
	}
}

void lease_index_drop(struct lease_index *x, struct vm_leases *of)
{
	while (of->n_leases) {
		struct indexed_lease *l = of->leases[--of->n_leases];

		set_remove(&x->leases, l);
		free(l);
	}
	while (of->n_tenants) {
		struct bridge_tenant *t = of->tenants[--of->n_tenants];

		if (--t->nics)
			continue;
		set_remove(&x->tenants, t);
		free(t->bridge);
		free(t->project);
		free(t);
	}
	free(steal_ptr(of->leases));
	free(steal_ptr(of->tenants));
}

struct indexed_lease *const *lease_index_of(const struct lease_index *x, const char *network,
					    size_t *ret_count)
{
	struct indexed_lease *const *all = (struct indexed_lease *const *)x->leases.items;
	const size_t first = LOWER_BOUND(i, x->leases.count, strcmp(all[i]->network, network) < 0);

	*ret_count = LOWER_BOUND(i, x->leases.count, strcmp(all[i]->network, network) <= 0) - first;
	return *ret_count ? all + first : NULL;
}

static const char *tenant_at(const struct lease_index *x, const char *bridge, size_t n)
{
	const size_t at =
	    set_lower(&x->tenants, &(struct bridge_tenant){(char *)bridge, "", 0}) + n;
	const struct bridge_tenant *t = at < x->tenants.count ? x->tenants.items[at] : NULL;

	return t && strcmp(t->bridge, bridge) == 0 ? t->project : NULL;
}

bool lease_index_is_shared(const struct lease_index *x, const char *bridge)
{
	return tenant_at(x, bridge, 1);
}

const char *lease_index_tenant(const struct lease_index *x, const char *bridge)
{
	return lease_index_is_shared(x, bridge) ? NULL : tenant_at(x, bridge, 0);
}
