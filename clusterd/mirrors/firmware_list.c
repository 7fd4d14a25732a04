/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/mirrors/firmware_list.h"

#include "clusterd/requests/vm_xml.h"
#include "hypervisor/definition/firmware_files.h"
#include "proto/message.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"

#include <string.h>

#define WORK_OF_READ 32 /* a comparison counts 1 */

struct item {
	char uuid[HV_UUID_LEN + 1];
	uint8_t names[2][CONTENT_NAME_LEN]; /* of the XML and its changes; zero: not watched */
	Hv__FirmwareFiles *told;	    /* NULL: the VM has no local files */
	bool lost_files; /* the VM had local files, and tpm=on may bring them back */
};

struct turn {
	struct firmware_list *l;
	const struct cluster *c;
	firmware_list_send send;
	void *user;
	hv_node_id self;
};

static int item_cmp(const void *a, const void *b)
{
	return strcmp(a, b);
}

static void tell(const struct turn *t, struct item *it)
{
	Hv__HvRequest req = HV__HV_REQUEST__INIT;
	Hv__FirmwareFiles none = HV__FIRMWARE_FILES__INIT;

	none.uuid = it->uuid;
	/* A name tells hypervisord that the VM is still in the cluster. */
	none.name = it->lost_files ? it->uuid : none.name;
	req.body_case = HV__HV_REQUEST__BODY_FIRMWARE;
	req.firmware = it->told ? it->told : &none;
	t->send(t->user, &req);
}

static Hv__FirmwareFiles *files_of(const struct vm *vm)
{
	static const char *const words[] = {"tpm", "efi", "pflash", "nvram"};
	_cleanup_message_ Hv__FirmwareFiles *files = NULL;
	_cleanup_free_ char *xml = NULL, *why = NULL;
	bool may = false;
	size_t len;

	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		may |= memmem(vm->xml->data, vm->xml->len, words[i], strlen(words[i])) != NULL;
	if (may && vm_xml(vm, &xml, &len, &why))
		files = firmware_files(xml, len);
	return files && *files->copy ? steal_ptr(files) : NULL;
}

static struct item *item_of(struct firmware_list *l, const char *uuid)
{
	struct item *it = set_find(&l->items, uuid);

	if (!it) {
		it = hv_xcalloc(1, sizeof(*it));
		memcpy(it->uuid, uuid, sizeof(it->uuid));
		set_add(&l->items, it);
	}
	return it;
}

/* A host that the VM has left would write its outdated state into its own local storage. */
static bool has_left(const struct cluster *c, const struct vm *vm, hv_node_id self)
{
	return vm_takes_copy(vm) ||
	       (fitness_disk_host(vm) && fitness_disk_host(vm) != self && local_place(c, vm));
}

/* Returns the work done. A VM that is being created has no folder yet. */
static size_t compare(const struct turn *t, const struct cluster *c, const struct vm *vm)
{
	struct item *it = item_of(t->l, vm->uuid);
	bool watched =
		 vm->managed && !(vm->task && vm->task->provisional) && !has_left(c, vm, t->self),
	     had = it->told || it->lost_files, same;
	bool runs = vm->node == t->self && vm->state == VM_RUNNING;
	uint8_t names[2][CONTENT_NAME_LEN] = {0};

	if (watched)
		memcpy(names[0], vm->xml->name, CONTENT_NAME_LEN);
	if (watched && vm->changes)
		memcpy(names[1], vm->changes->name, CONTENT_NAME_LEN);
	same = memcmp(names, it->names, sizeof(names)) == 0;
	if (same && (!it->told || it->told->runs_here == runs))
		return 1;
	if (!same) {
		memcpy(it->names, names, sizeof(names));
		message_freep(&it->told);
		it->told = watched ? files_of(vm) : NULL;
	}
	it->lost_files = had && watched && !it->told;
	if (it->told)
		it->told->runs_here = runs;
	if (it->told || had)
		tell(t, it);
	return WORK_OF_READ;
}

static void drop(const struct turn *t, struct item *it)
{
	_cleanup_message_ Hv__FirmwareFiles *told = steal_ptr(it->told);

	if (told || it->lost_files) {
		it->lost_files = false;
		tell(t, it);
	}
	set_remove(&t->l->items, it);
	free(it);
}

static void drop_gone(const struct turn *t)
{
	for (size_t i = t->l->items.count; t->l->items.count > cluster_vm_count(t->c) && i-- > 0;) {
		struct item *it = t->l->items.items[i];

		if (!cluster_vm(t->c, it->uuid))
			drop(t, it);
	}
}

static size_t look(void *user, const char *uuid, const struct vm *vm)
{
	const struct turn *t = user;
	struct item *it = vm ? NULL : set_find(&t->l->items, uuid);

	if (it)
		drop(t, it);
	return vm ? compare(t, t->c, vm) : 1;
}

uint64_t firmware_list_reconcile(struct firmware_list *l, const struct cluster *c, hv_node_id self,
				 uint64_t now_us, firmware_list_send send, void *user)
{
	struct turn t = {l, c, send, user, self};
	uint64_t storages = cluster_feature(c);

	if (!l->follower.passes)
		set_init(&l->items, item_cmp);
	for (size_t i = 0; i < cluster_storage_count(c); i++)
		storages += cluster_storage_at(c, i)->hash;
	l->follower.again |= storages != l->storages;
	l->storages = storages;
	if (!vm_follow(&l->follower, c, look, &t))
		return now_us + 1;
	drop_gone(&t);
	return 0;
}

void firmware_list_done(struct firmware_list *l)
{
	for (size_t i = 0; i < l->items.count; i++) {
		struct item *it = l->items.items[i];

		message_freep(&it->told);
		free(it);
	}
	set_done(&l->items);
	*l = (struct firmware_list){0};
}
