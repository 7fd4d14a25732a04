/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/clash.h"

#include "clusterd/requests/kept_cache.h"

#include <ctype.h>
#include <string.h>

/* The daemon keeps its index current, so this reads much only in the moments after its start. */
static const struct kept_cache *index_of(const struct cluster *c)
{
	while (!kept_cache_fill(kept_cache_main(), c))
		continue;
	return kept_cache_main();
}

/* ---- disks */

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

/* The first of `mine` that another VM has, or NULL. */
static const struct kept *find_held(const struct cluster *c, const char *uuid,
				    const struct kept_list *mine, bool devices_only,
				    const char **ret_vm)
{
	const struct kept_cache *index = index_of(c);

	for (size_t i = 0; i < mine->count; i++) {
		const struct kept_list one = {.at = &mine->at[i], .count = 1};
		const char *other;

		for (size_t n = 0; (other = kept_cache_rival(index, one.at, n)); n++) {
			if (strcmp(other, uuid) == 0 ||
			    common(&one, kept_cache_held(index, other), devices_only) != 0)
				continue;
			*ret_vm = cluster_vm(c, other)->name;
			return one.at;
		}
	}
	return NULL;
}

static char *find_disk(const struct cluster *c, const char *uuid, const struct kept_list *mine,
		       bool devices_only)
{
	const char *vm = NULL;
	const struct kept *k = find_held(c, uuid, mine, devices_only, &vm);

	return k ? hv_xasprintf("%s %s is that of VM %s", kept_is_device(k) ? "disk" : "file",
				k->name, vm)
		 : NULL;
}

char *clash_former_disk(const struct cluster *c, const char *uuid, const char *xml)
{
	_cleanup_kept_ struct kept_list mine = {0};
	const char *vm = NULL;
	const struct kept *k;

	kept_read(xml, strlen(xml), &mine);
	k = find_held(c, uuid, &mine, true, &vm);
	return k ? hv_xasprintf("VM %s uses %s now, which the snapshot has", vm, k->name) : NULL;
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
	return find_disk(c, vm->uuid, kept_cache_held(index_of(c), vm->uuid), false);
}

/* ---- MAC addresses */

char *clash_one_mac(const struct cluster *c, const char *uuid, const char *mac)
{
	_cleanup_free_ char *small = hv_xstrdup(mac);
	const char *other;

	for (char *p = small; *p; p++)
		*p = (char)tolower((unsigned char)*p);
	for (size_t n = 0; (other = kept_cache_mac_user(index_of(c), small, n)); n++)
		if (strcmp(other, uuid) != 0)
			return hv_xasprintf("MAC address %s is that of VM %s", small,
					    cluster_vm(c, other)->name);
	return NULL;
}

char *clash_mac(const struct cluster *c, const char *uuid, const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);

	TREE_NAMED (n, tree_section(doc, "devices"), "interface") {
		bool isolated =
		    tree_is(n, NULL, "type", "ethernet") && tree_is(n, "link", "state", "down");
		char *found = isolated ? NULL : clash_one_mac(c, uuid, device_key(n));

		if (found)
			return found;
	}
	return NULL;
}
