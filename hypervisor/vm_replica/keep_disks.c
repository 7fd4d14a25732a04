/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The list of a copy's disks. */
#include "hypervisor/vm_replica/keep.h"

#include <string.h>

void copy_drop_basis(Hv__KeptCopy *copy, const char *name)
{
	Hv__RoundBasis *basis = copy->basis;

	for (size_t i = basis ? basis->n_disks : 0; i--;) {
		if (strcmp(basis->disks[i]->name, name) != 0)
			continue;
		message_freep(&basis->disks[i]);
		basis->disks[i] = basis->disks[--basis->n_disks];
	}
}

Hv__KeptDisk *disks_add(Hv__KeptCopy *copy, const char *name, const char *path)
{
	Hv__KeptDisk *d = MESSAGE_NEW(kept_disk);

	if (copy->n_disks == KEEP_DISKS_MAX)
		fail(HV_LIMIT, "too many disks were exchanged while the replica is held");
	message_set(&d->name, name);
	message_set(&d->path, path);
	MESSAGE_APPEND(copy, disks, d);
	return d;
}

static void remove_kept(struct keeper *k, size_t index)
{
	Hv__KeptCopy *copy = k->copy;
	_cleanup_message_ Hv__KeptDisk *d = copy->disks[index];
	_cleanup_free_ char *folder = path_folder(d->path);

	move_abandon(k, d);
	level_delete(k, d, LEVEL_ROUND, DELETE_SCRATCH);
	level_delete(k, d, LEVEL_LAYER, DELETE_COPIED);
	if (d->made || k->duty->keep->of_host) {
		level_delete(k, d, LEVEL_DISK, DELETE_COPIED);
		disks_tidy_folder(k, folder);
	}
	copy_drop_basis(copy, d->name);
	copy->disks[index] = copy->disks[--copy->n_disks];
}

bool disks_is_announced(const struct keeper *k, const Hv__KeptDisk *d)
{
	return k->session.disks && round_disk(k->session.disks, d->name);
}

void disks_remove_fresh(struct keeper *k)
{
	for (size_t i = k->copy->n_disks; i--;)
		if (k->copy->disks[i]->fresh && !disks_is_announced(k, k->copy->disks[i]))
			remove_kept(k, i);
}

static bool is_in_basis(const Hv__KeptCopy *copy, const Hv__KeptDisk *d)
{
	for (size_t i = 0; copy->basis && i < copy->basis->n_disks; i++)
		if (strcmp(copy->basis->disks[i]->name, d->name) == 0)
			return true;
	return false;
}

/* A disk that the open round has again keeps its files: the sender counts on their blocks. */
void disks_remove_gone(struct keeper *k)
{
	for (size_t i = k->copy->n_disks; i--;) {
		const Hv__KeptDisk *d = k->copy->disks[i];

		if (!d->bytes && !disks_is_announced(k, d) && !is_in_basis(k->copy, d))
			remove_kept(k, i);
	}
}

char *disks_own_file(xmlNodePtr disk)
{
	return disk && tree_is_element(disk, "disk") && disk_is_own(disk) &&
		       (source_image(disk) ||
			(*device_source(disk) == '/' && tree_is(disk, "driver", "type", "qcow2")))
		   ? disk_path(disk)
		   : NULL;
}

char *disks_new_path(const struct keeper *k, const Hv__RoundDisk *disk)
{
	_cleanup_free_ char *folder = place_new_folder(k, disk->place);
	char *path = keep_verbs_at(folder)->disk_path(folder, disk->name);

	for (unsigned i = 2; disk_exists(path); i++) {
		_cleanup_free_ char *name = hv_xasprintf("%s-%u", disk->name, i);

		free(path);
		path = keep_verbs_at(folder)->disk_path(folder, name);
	}
	return path;
}

/* A file that exists and is not in the copy's list was left out, so only this site has its data. */
static void add_announced(struct keeper *k, xmlDocPtr own, const Hv__RoundDisk *disk)
{
	xmlNodePtr mine = device_find(own, disk->name);
	_cleanup_free_ char *planned = disks_own_file(mine);
	_cleanup_free_ char *path = planned && (k->duty->keep->of_host || !disk_exists(planned))
					? hv_xstrdup(planned)
					: disks_new_path(k, disk);
	Hv__KeptDisk *d;

	if (!planned && k->duty->keep->of_host)
		fail(HV_REFUSED, "disk %s is not on local storage", disk->name);
	if (mine && disk_is_own(mine) && is_skipped(k->duty->keep, disk->name))
		fail(HV_REFUSED, "disk %s is left out at the replica's site, which has its own",
		     disk->name);
	place_prepare(k, path);
	d = disks_add(k->copy, disk->name, path);
	d->made = d->fresh = true;
	level_delete(k, d, LEVEL_ROUND, DELETE_SCRATCH);
	level_delete(k, d, LEVEL_LAYER, DELETE_SCRATCH);
}

/* The next sender compares the whole disk, and still knows that it had data. */
static void untrack(Hv__KeptCopy *copy, const char *name)
{
	for (size_t i = 0; copy->basis && i < copy->basis->n_disks; i++) {
		Hv__RoundDisk *entry = copy->basis->disks[i];

		if (strcmp(entry->name, name) != 0 || !*entry->filled)
			continue;
		message_set(&entry->layer, "");
		message_set(&entry->stamp, "");
		return;
	}
	copy_drop_basis(copy, name);
}

void copy_prepare(struct keeper *k)
{
	const Hv__RoundDisks *disks = k->session.disks;
	_cleanup_doc_ xmlDocPtr own = xml_read(copy_definition(k, k->copy->latest));

	disks_remove_fresh(k);
	for (size_t i = 0; i < disks->n_disks; i++) {
		const Hv__RoundDisk *disk = disks->disks[i];
		Hv__KeptDisk *d = copy_disk_named(k->copy, disk->name);

		if (d)
			damage_clear(k, d);
		else
			add_announced(k, own, disk);
		if (!d)
			copy_drop_basis(k->copy, disk->name);
		else if (disk->bytes < level_bytes(k, d, LEVEL_ROUND))
			untrack(k->copy, disk->name);
	}
	copy_store(k);
	for (size_t i = 0; i < disks->n_disks; i++) {
		const Hv__KeptDisk *d = copy_disk_named(k->copy, disks->disks[i]->name);

		if (level_bytes(k, d, LEVEL_ROUND) != disks->disks[i]->bytes)
			level_make(k, d, level_for_blocks(k, d), disks->disks[i]->bytes);
	}
	copy_store(k);
}
