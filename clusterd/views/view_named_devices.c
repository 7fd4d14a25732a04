/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The named devices and huge pages, as the brain counts them. The client asks the hosts for each unit. */
#include "clusterd/views/view_items.h"

#include "proto/message.h"
#include "resource/state/device.h"
#include "resource/state/level.h"
#include "resource/state/stock.h"

#define DEVICE_NAMES 20 /* VMs that are named with each */

static uint32_t free_of(const struct node *n, uint32_t kind)
{
	return stock_free(n, kind) > 0 ? (uint32_t)stock_free(n, kind) : 0;
}

static Hv__NamedDevice *list_item(const struct cluster *c, const struct named_device *d,
				  const struct set *users)
{
	Hv__NamedDevice *item = MESSAGE_NEW(named_device);

	item->name = view_str(d->name);
	item->model = view_str(d->model);
	for (size_t i = 0; i < d->n_places; i++) {
		const struct node *n = cluster_node_by_name(c, d->places[i].node);
		Hv__NamedDeviceHost *host = MESSAGE_NEW(named_device_host);

		host->node = view_str(d->places[i].node);
		host->addresses = hv_xstrdup(d->places[i].addresses);
		host->online = n && n->state == NODE_ONLINE;
		host->units = host->online ? (uint32_t)stock_total(n, d->kind) : 0;
		host->free = host->online ? free_of(n, d->kind) : 0;
		item->units += host->units;
		item->free += host->free;
		MESSAGE_APPEND(item, hosts, host);
	}
	for (size_t i = 0; i < users->count; i++) {
		const struct vm *vm = users->items[i];

		if (device_wished(vm->devices, d->name) && item->vms++ < DEVICE_NAMES)
			MESSAGE_APPEND(item, names, view_str(vm->name));
	}
	return item;
}

static void add_pages(const struct node *n, struct view_budget *budget, Hv__NamedDeviceList *list)
{
	for (size_t i = 0; n->state == NODE_ONLINE && i < n->n_stock; i++) {
		Hv__HostPages *pages;

		if (n->stock[i].kind & STOCK_DEVICE)
			continue;
		pages = MESSAGE_NEW(host_pages);
		pages->node = view_str(n->name);
		pages->page_kib = n->stock[i].kind;
		pages->total_mib = (uint64_t)n->stock[i].amount;
		pages->free_mib = free_of(n, n->stock[i].kind);
		view_add(budget, &list->huge_pages, &list->n_huge_pages, pages);
	}
}

enum hv_rc view_named_devices(const struct view *v, const Hv__NamedDeviceRequest *req,
			      Hv__ControlResponse *r)
{
	struct view_budget budget = {.left = VIEW_BYTES};
	Hv__NamedDeviceList *list;
	struct set users;

	if (*req->device && !cluster_device(v->c, req->device))
		return view_fail(r, HV_NOT_FOUND, "hvcluster device list",
				 "there is no device " SUBJECT_CUT(64), req->device);
	r->body_case = HV__CONTROL_RESPONSE__BODY_NAMED_DEVICES;
	r->named_devices = list = MESSAGE_NEW(named_device_list);
	list->upgrading = !gate_open(v->c, GATE_STOCK);
	for (size_t i = 0; !*req->device && !*req->after && i < cluster_node_count(v->c); i++)
		add_pages(cluster_node_at(v->c, i), &budget, list);
	set_init(&users, vm_cmp_name);
	for (size_t i = 0; cluster_device_count(v->c) && i < cluster_vm_count(v->c); i++)
		if (cluster_vm_at(v->c, i)->devices)
			set_append(&users, (void *)cluster_vm_at(v->c, i));
	for (size_t i = 0; i < cluster_device_count(v->c) && !list->more; i++) {
		const struct named_device *d = cluster_device_at(v->c, i);

		if (*req->device ? strcmp(d->name, req->device) == 0
				 : strcmp(d->name, req->after) > 0)
			list->more = !view_add(&budget, &list->devices, &list->n_devices,
					       list_item(v->c, d, &users));
	}
	set_done(&users);
	return HV_OK;
}
