/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/clash.h"

#include "hypervisor/definition/domain_disks.h"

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

static void read_vm(const struct vm *vm, struct domain_disks *ret)
{
	domain_disks_read(vm->xml->data, vm->xml->len, ret);
	if (vm->changes)
		domain_disks_change(vm->changes->data, vm->changes->len, ret);
	for (size_t i = 0; vm->task && i < vm->task->n_claims; i++)
		domain_disks_add_file(vm->task->claims[i], ret);
	for (size_t i = 0; i < vm->snapshots.n_files; i++)
		domain_disks_add_file(vm->snapshots.files[i].path, ret);
}

static bool names_a_disk_of(const struct domain_disks *mine, const struct vm *vm)
{
	for (size_t i = 0; i < mine->n_disks; i++)
		if (has_word(vm, mine->disks[i].word))
			return true;
	return false;
}

static bool exclude_each_other(const struct domain_disk *a, const struct domain_disk *b)
{
	return strcmp(a->source, b->source) == 0 && !(a->shared && b->shared) && !a->detached &&
	       !b->detached;
}

static const char *common_disk(const struct domain_disks *a, const struct domain_disks *b)
{
	for (size_t i = 0; i < a->n_disks; i++)
		for (size_t k = 0; k < b->n_disks; k++)
			if (exclude_each_other(&a->disks[i], &b->disks[k]))
				return a->disks[i].source;
	return NULL;
}

static char *find_disk(const struct cluster *c, const char *uuid, const struct domain_disks *mine)
{
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		_cleanup_disks_ struct domain_disks others = {0};
		const char *source;

		if (strcmp(vm->uuid, uuid) == 0 || (!vm->task && !names_a_disk_of(mine, vm)))
			continue;
		read_vm(vm, &others);
		source = common_disk(mine, &others);
		if (source)
			return hv_xasprintf("disk %s is that of VM %s", source, vm->name);
	}
	return NULL;
}

char *clash_disk(const struct cluster *c, const char *uuid, const void *xml, size_t len)
{
	_cleanup_disks_ struct domain_disks mine = {0};

	domain_disks_read(xml, len, &mine);
	return find_disk(c, uuid, &mine);
}

char *clash_files(const struct cluster *c, const char *uuid, char *const *paths, size_t n)
{
	_cleanup_disks_ struct domain_disks mine = {0};

	for (size_t i = 0; i < n; i++)
		domain_disks_add_file(paths[i], &mine);
	return n ? find_disk(c, uuid, &mine) : NULL;
}

char *clash_snapshot_files(const struct vm *vm, char *const *paths, size_t n)
{
	_cleanup_disks_ struct domain_disks mine = {0};
	_cleanup_disks_ struct domain_disks kept = {0};
	const char *source;

	for (size_t i = 0; i < n; i++)
		domain_disks_add_file(paths[i], &mine);
	for (size_t i = 0; i < vm->snapshots.n_files; i++)
		if (!vm->snapshots.files[i].top)
			domain_disks_add_file(vm->snapshots.files[i].path, &kept);
	source = common_disk(&mine, &kept);
	return source ? hv_xasprintf("%s belongs to a snapshot of VM %s", source, vm->name) : NULL;
}

char *clash_disk_of(const struct cluster *c, const struct vm *vm)
{
	_cleanup_disks_ struct domain_disks mine = {0};

	read_vm(vm, &mine);
	return find_disk(c, vm->uuid, &mine);
}

/* ---- MAC addresses */

/* An XML may have the address in small or in capital letters. */
static bool has_mac(const struct vm *vm, const char *mac)
{
	char capital[32];
	size_t n = 0;

	for (; n < sizeof(capital) - 1 && mac[n]; n++)
		capital[n] = (char)toupper((unsigned char)mac[n]);
	capital[n] = '\0';
	return has_word(vm, mac) || has_word(vm, capital);
}

char *clash_mac(const struct cluster *c, const char *uuid, const void *xml, size_t len)
{
	_cleanup_disks_ struct domain_disks mine = {0};

	domain_disks_read(xml, len, &mine);
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (strcmp(vm->uuid, uuid) == 0)
			continue;
		for (size_t k = 0; k < mine.n_macs; k++)
			if (has_mac(vm, mine.macs[k]))
				return hv_xasprintf("MAC address %s is that of VM %s", mine.macs[k],
						    vm->name);
	}
	return NULL;
}
