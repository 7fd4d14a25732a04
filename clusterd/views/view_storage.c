/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The storages, the places of VMs' files, and the hosts that cannot use them. */
#include "clusterd/grants/sight.h"
#include "clusterd/requests/backup_storage.h"
#include "clusterd/views/view_items.h"
#include "clusterd/views/view_protection.h"

#include "proto/message.h"
#include "resource/placement/storage.h"
#include "resource/state/level.h"

/* Should the node have the storage, and has shown that it does not? */
static bool is_lacking(const struct storage *s, const struct node *n)
{
	enum storage_standing standing = storage_standing(s, n);

	return node_is_member(n) && (standing == STANDING_DIFFERS || standing == STANDING_FAILS);
}

size_t view_storage_trouble(const struct cluster *c, const struct node *n, size_t most,
			    struct storage_trouble *ret)
{
	size_t count = 0;

	for (; count < n->n_bad_storage; count++)
		if (count < most)
			ret[count] = (struct storage_trouble){n->bad_storage[count].path,
							      n->bad_storage[count].text};
	for (size_t i = 0; i < cluster_storage_count(c); i++) {
		const struct storage *s = cluster_storage_at(c, i);

		if (!is_lacking(s, n) || storage_fault_at(n, s->place))
			continue;
		if (count < most)
			ret[count] =
			    (struct storage_trouble){s->place, storage_standing_text(s, n)};
		count++;
	}
	return count;
}

/* ---- places: storage [PATH] */

#define STORAGE_PAGE 100 /* folders and devices in one answer */
#define STORAGE_NAMES 20 /* VMs that are named with each */

/*
 * Finds the smallest paths after the previous page, in ascending order, and one more if there are
 * more.
 */
struct storage_page {
	Hv__StorageInfo *items[STORAGE_PAGE + 1];
	size_t n;
};

/* The item of that path, added if it is new; NULL: the path belongs to a later page. */
static Hv__StorageInfo *storage_item(struct storage_page *p, const char *path)
{
	size_t at = 0, end = p->n;
	Hv__StorageInfo *item;

	while (at < end) {
		size_t middle = (at + end) / 2;

		if (strcmp(p->items[middle]->path, path) < 0)
			at = middle + 1;
		else
			end = middle;
	}
	if (at < p->n && strcmp(p->items[at]->path, path) == 0)
		return p->items[at];
	if (at > STORAGE_PAGE)
		return NULL;
	if (p->n > STORAGE_PAGE)
		hv__storage_info__free_unpacked(p->items[--p->n], NULL);
	item = hv_xcalloc(1, sizeof(*item));
	hv__storage_info__init(item);
	item->path = view_str(path);
	item->names = hv_xcalloc(STORAGE_NAMES, sizeof(char *));
	memmove(&p->items[at + 1], &p->items[at], (p->n++ - at) * sizeof(item));
	p->items[at] = item;
	return item;
}

static bool is_storage(const char *name)
{
	return *name == '/' || storage_kind_at(name) != STORAGE_KIND_FOLDER;
}

static void add_needs(struct storage_page *p, const struct vm *vm, const Hv__StorageRequest *req)
{
	for (size_t i = 0; i < vm->n_storage; i++) {
		Hv__StorageInfo *item = NULL;

		if (strcmp(vm->storage[i], req->after) > 0 &&
		    storage_lies_in(vm->storage[i], req->path))
			item = storage_item(p, vm->storage[i]);
		if (!item)
			continue;
		item->vms++;
		item->running += vm->state == VM_RUNNING;
		if (item->n_names < STORAGE_NAMES)
			item->names[item->n_names++] = view_str(vm->name);
	}
}

/* Why the node cannot use the place; NULL: it can, or has yet to look. */
static const char *why_unusable(const struct cluster *c, const struct node *n, const char *place)
{
	const struct storage_fault *fault = storage_fault_at(n, place);
	const struct storage *s = cluster_storage_of(c, place);

	if (fault)
		return fault->text;
	return s && is_lacking(s, n) ? storage_standing_text(s, n) : NULL;
}

static void add_faults(const struct view *v, Hv__StorageInfo *item)
{
	for (size_t i = 0; i < cluster_node_count(v->c); i++) {
		const struct node *n = cluster_node_at(v->c, i);
		const char *why = why_unusable(v->c, n, item->path);
		Hv__StorageFaultInfo *fault;

		if (!why)
			continue;
		fault = MESSAGE_NEW(storage_fault_info);
		fault->node = view_str(n->name);
		fault->text = view_str(why);
		MESSAGE_APPEND(item, unusable, fault);
	}
}

static bool is_on(const struct vm *vm, const struct node *only)
{
	return !only || vm->node == only->id || vm->target == only->id;
}

static void list_storages(const struct view *v, const Hv__StorageRequest *req,
			  const struct node *only, struct view_budget *b, Hv__StorageResponse *list)
{
	struct storage_page page = {.n = 0};

	for (size_t i = 0; i < cluster_vm_count(v->c); i++)
		if (is_on(cluster_vm_at(v->c, i), only))
			add_needs(&page, cluster_vm_at(v->c, i), req);
	for (size_t i = 0; i < page.n; i++) {
		add_faults(v, page.items[i]);
		if (list->more || i == STORAGE_PAGE)
			hv__storage_info__free_unpacked(page.items[i], NULL);
		else if (view_add(b, &list->storages, &list->n_storages, page.items[i]))
			continue;
		list->more = true;
	}
}

static bool needs_one_in(const struct vm *vm, const char *folder)
{
	for (size_t i = 0; i < vm->n_storage; i++)
		if (storage_lies_in(vm->storage[i], folder))
			return true;
	return false;
}

static void list_dependents(const struct view *v, const Hv__StorageRequest *req,
			    const struct node *only, struct view_budget *b,
			    Hv__StorageResponse *list)
{
	const struct protection_basis basis = view_protection_basis(v);
	bool begun = *req->after && !is_storage(req->after);

	for (size_t i = begun ? cluster_vm_lower_bound(v->c, req->after) : 0;
	     i < cluster_vm_count(v->c) && !list->more; i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);

		if (is_on(vm, only) && needs_one_in(vm, req->path))
			list->more =
			    !view_add(b, &list->vms, &list->n_vms, view_judged_vm(&basis, vm));
	}
}

enum hv_rc view_storage(const struct view *v, const Hv__StorageRequest *req, Hv__ControlResponse *r)
{
	struct view_budget budget = {.left = VIEW_BYTES};
	const struct node *only = NULL;
	Hv__StorageResponse *list;

	if (*req->node && !(only = cluster_node_by_name(v->c, req->node)))
		return view_no_node(r, req->node);
	if (*req->path && !is_storage(req->path))
		return view_fail(
		    r, HV_BAD_INPUT, "hvcluster storage",
		    SUBJECT_CUT(200) " is not the full path of a folder or device, nor " HV_POOL
				     "NAME",
		    req->path);
	list = hv_xcalloc(1, sizeof(*list));
	hv__storage_response__init(list);
	r->body_case = HV__CONTROL_RESPONSE__BODY_STORAGE;
	r->storage = list;
	if (!*req->after || *req->after == '/')
		list_storages(v, req, only, &budget, list);
	if (*req->path && !list->more)
		list_dependents(v, req, only, &budget, list);
	return HV_OK;
}

/* ---- storages: storage list, storage show */

struct storage_items {
	Hv__StorageItem *items[STORAGE_PAGE];
	size_t n;
};

static Hv__StorageHost *host_item(const struct storage *s, const struct node *n)
{
	Hv__StorageHost *host = MESSAGE_NEW(storage_host);
	enum storage_standing standing = storage_standing(s, n);
	bool away = !node_is_member(n) && standing != STANDING_EXCLUDED;

	host->node = view_str(n->name);
	host->usable = !away && storage_standing_usable(standing);
	host->state = view_str(away ? "offline" : storage_standing_word(standing));
	host->text = view_str(away ? "" : storage_standing_text(s, n));
	return host;
}

static Hv__StorageItem *list_item(const struct cluster *c, const struct storage *s)
{
	Hv__StorageItem *item = MESSAGE_NEW(storage_item);

	item->name = view_str(s->name);
	item->kind = view_str(storage_kind_name(s->kind));
	item->place = view_str(s->place);
	item->source = view_str(s->source);
	item->automatic = s->automatic;
	item->blocklist = s->blocklist;
	item->full_size = s->full_size;
	item->unmap = s->unmaps;
	item->zone = view_str(s->zone);
	item->nearly_full = s->nearly_full;
	item->backup_target = view_str(storage_backup_target(c, s));
	item->shared = s->marker != 0;
	for (size_t i = 0; i < s->n_hosts; i++)
		MESSAGE_APPEND(item, only_hosts, view_str(s->hosts[i]));
	for (size_t i = 0; i < cluster_node_count(c); i++)
		if (cluster_node_at(c, i)->configured)
			MESSAGE_APPEND(item, hosts, host_item(s, cluster_node_at(c, i)));
	return item;
}

/* The page has the storages from number `first` on. A VM counts once for each. */
static void count_vm(const struct cluster *c, const struct vm *vm, size_t first,
		     struct storage_items *page)
{
	const struct storage *of[HV_MAX_VM_STORAGE];

	for (size_t i = 0; i < vm->n_storage; i++) {
		Hv__StorageItem *item;
		size_t k = 0, at;

		of[i] = cluster_storage_of(c, vm->storage[i]);
		while (of[k] != of[i])
			k++;
		at = of[i] && k == i ? cluster_storage_after(c, of[i]->name) - 1 : SIZE_MAX;
		if (at < first || at - first >= page->n)
			continue;
		item = page->items[at - first];
		item->vms++;
		item->running += vm->state == VM_RUNNING;
		if (item->n_names < STORAGE_NAMES)
			MESSAGE_APPEND(item, names, view_str(vm->name));
	}
}

enum hv_rc view_storage_list(const struct view *v, const Hv__StorageListRequest *req,
			     Hv__ControlResponse *r)
{
	struct view_budget budget = {.left = VIEW_BYTES};
	size_t first = cluster_storage_after(v->c, *req->name ? req->name : req->after);
	size_t end = *req->name ? first-- : cluster_storage_count(v->c);
	struct storage_items page = {.n = 0};
	Hv__StorageListResponse *list;

	if (*req->name && !cluster_storage_by_name(v->c, req->name))
		return view_fail(r, HV_NOT_FOUND, "hvcluster storage list",
				 "there is no storage " SUBJECT_CUT(64), req->name);
	list = MESSAGE_NEW(storage_list_response);
	r->body_case = HV__CONTROL_RESPONSE__BODY_STORAGE_LIST;
	r->storage_list = list;
	list->upgrading = !gate_open(v->c, GATE_STORAGES);
	/* A page must not be empty once the filter has taken the others' storages out. */
	while (first < end && !sight_has_storage(v, cluster_storage_at(v->c, first)->name))
		first++;
	for (; first + page.n < end && page.n < STORAGE_PAGE; page.n++)
		page.items[page.n] = list_item(v->c, cluster_storage_at(v->c, first + page.n));
	for (size_t i = 0; i < cluster_vm_count(v->c); i++)
		if (sight_has_vm(v, cluster_vm_at(v->c, i)))
			count_vm(v->c, cluster_vm_at(v->c, i), first, &page);
	for (size_t i = 0; i < page.n; i++)
		if (list->more)
			hv__storage_item__free_unpacked(page.items[i], NULL);
		else
			list->more =
			    !view_add(&budget, &list->storages, &list->n_storages, page.items[i]);
	list->more |= first + page.n < end;
	return HV_OK;
}
