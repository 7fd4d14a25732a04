/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/clash.h"

#include "hypervisor/definition/kept.h"
#include "proto/message.h"
#include "proto/rbd_source.h"
#include "proto/vmfiles.pb-c.h"

#include <ctype.h>
#include <string.h>

static bool has_word(const struct vm *vm, const char *word)
{
	const struct content *given = vm->xml, *changes = vm->changes;
	size_t len = strlen(word);

	for (size_t i = 0; i < vm->snapshots.n_files; i++)
		if (strstr(vm->snapshots.files[i].path, word))
			return true;
	return memmem(given->data, given->len, word, len) ||
	       (changes && memmem(changes->data, changes->len, word, len));
}

/* ---- disks */

/* A restore in place deletes its old images last. It cannot claim them: their pool may be gone. */
static void read_replaced(const struct vm_task *t, struct kept_list *ret)
{
	_cleanup_message_ Hv__VmFiles *files =
	    t && t->data && strcmp(t->kind, "replace") == 0
		? hv__vm_files__unpack(NULL, t->data->len, t->data->data)
		: NULL;
	const Hv__Replacement *r = files ? files->replacement : NULL;

	for (size_t i = 0; r && i < r->n_old_files; i++)
		if (rbd_in_pool(r->old_files[i]))
			kept_add_disk(r->old_files[i], ret);
}

static void read_vm(const struct vm *vm, struct kept_list *ret)
{
	kept_read(vm->xml->data, vm->xml->len, ret);
	if (vm->changes)
		kept_read_changes(vm->changes->data, vm->changes->len, ret);
	for (size_t i = 0; vm->task && i < vm->task->n_claims; i++)
		kept_add_disk(vm->task->claims[i], ret);
	read_replaced(vm->task, ret);
	for (size_t i = 0; i < vm->snapshots.n_files; i++) {
		const char *path = vm->snapshots.files[i].path;
		/* A revert would roll the image back, also a detached one. */
		_cleanup_free_ char *disk =
		    hv_xstrndup(path, strcspn(path, rbd_in_pool(path) ? "@" : ""));

		kept_add_disk(disk, ret);
	}
}

/* An XML need not name its NVRAM: libvirt names it after the VM then. */
static bool names_a_disk_of(const struct kept_list *mine, const struct vm *vm)
{
	for (const struct kept *k = mine->at; k && k < mine->at + mine->count; k++)
		if ((k->kind != KEPT_BOOT_FILE && has_word(vm, k->word)) ||
		    (k->kind == KEPT_NVRAM && strstr(k->name, vm->name)))
			return true;
	return false;
}

/* The place in `a` of the first that clashes; a->count: none does. */
static size_t common(const struct kept_list *a, const struct kept_list *b, bool devices_only)
{
	for (size_t i = 0; i < a->count; i++)
		for (size_t k = 0; k < b->count; k++)
			if (kept_clash(&a->at[i], &b->at[k]) &&
			    (!devices_only ||
			     (kept_is_device(&a->at[i]) && kept_is_device(&b->at[k]))))
				return i;
	return a->count;
}

static char *find_disk(const struct cluster *c, const char *uuid, const struct kept_list *mine,
		       bool devices_only)
{
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		_cleanup_kept_ struct kept_list others = {0};
		size_t k;

		if (strcmp(vm->uuid, uuid) == 0 || (!vm->task && !names_a_disk_of(mine, vm)))
			continue;
		read_vm(vm, &others);
		k = common(mine, &others, devices_only);
		if (k < mine->count)
			return hv_xasprintf("%s %s is that of VM %s",
					    kept_is_device(&mine->at[k]) ? "disk" : "file",
					    mine->at[k].name, vm->name);
	}
	return NULL;
}

char *clash_disk(const struct cluster *c, const char *uuid, const void *xml, size_t len,
		 bool devices_only)
{
	_cleanup_kept_ struct kept_list mine = {0};

	kept_read(xml, len, &mine);
	return find_disk(c, uuid, &mine, devices_only);
}

char *clash_nvram(const struct cluster *c, const struct vm *vm, const char *xml)
{
	_cleanup_kept_ struct kept_list before = {0};
	_cleanup_kept_ struct kept_list after = {0};
	struct kept_list nvram = {.count = 1};

	kept_read(vm->xml->data, vm->xml->len, &before);
	kept_read(xml, strlen(xml), &after);
	nvram.at = (struct kept *)kept_first(&after, KEPT_NVRAM);
	return nvram.at && !kept_has_like(&before, nvram.at) ? find_disk(c, vm->uuid, &nvram, false)
							     : NULL;
}

char *clash_files(const struct cluster *c, const char *uuid, char *const *paths, size_t n)
{
	_cleanup_kept_ struct kept_list mine = {0};

	for (size_t i = 0; i < n; i++)
		kept_add_disk(paths[i], &mine);
	return n ? find_disk(c, uuid, &mine, false) : NULL;
}

char *clash_snapshot_files(const struct vm *vm, char *const *paths, size_t n)
{
	_cleanup_kept_ struct kept_list mine = {0};
	_cleanup_kept_ struct kept_list kept = {0};
	size_t k;

	for (size_t i = 0; i < n; i++)
		kept_add_disk(paths[i], &mine);
	for (size_t i = 0; i < vm->snapshots.n_files; i++)
		if (!vm->snapshots.files[i].top)
			kept_add_disk(vm->snapshots.files[i].path, &kept);
	k = common(&mine, &kept, false);
	return k < mine.count
		   ? hv_xasprintf("%s belongs to a snapshot of VM %s", mine.at[k].name, vm->name)
		   : NULL;
}

char *clash_disk_of(const struct cluster *c, const struct vm *vm)
{
	_cleanup_kept_ struct kept_list mine = {0};

	read_vm(vm, &mine);
	return find_disk(c, vm->uuid, &mine, false);
}

/* ---- MAC addresses */

static char *in_case(const char *text, int (*convert)(int))
{
	char *copy = hv_xstrdup(text);

	for (char *p = copy; *p; p++)
		*p = (char)convert((unsigned char)*p);
	return copy;
}

static char *find_mac(const struct cluster *c, const char *uuid, const char *mac)
{
	_cleanup_free_ char *small = in_case(mac, tolower), *capital = in_case(mac, toupper);

	for (size_t i = 0; *mac && i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (strcmp(vm->uuid, uuid) != 0 && (has_word(vm, small) || has_word(vm, capital)))
			return hv_xasprintf("MAC address %s is that of VM %s", small, vm->name);
	}
	return NULL;
}

char *clash_mac(const struct cluster *c, const char *uuid, const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);

	TREE_NAMED (n, tree_section(doc, "devices"), "interface") {
		bool isolated =
		    tree_is(n, NULL, "type", "ethernet") && tree_is(n, "link", "state", "down");
		char *found = isolated ? NULL : find_mac(c, uuid, device_key(n));

		if (found)
			return found;
	}
	return NULL;
}
