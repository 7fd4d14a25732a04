/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Plans where each disk of a restore goes: where it is told to, or else where it is or was, or else
 * where the VmSpec says. A place is the parent of a VM's folder, or "rbd:POOL".
 */
#include "hypervisor/vm_backup/vm_backup.h"

#include "base/text.h"
#include "hypervisor/vm_files/volumes.h"
#include "proto/volume_name.h"
#include "storage/innermost.h"
#include "storage/volume.h"

struct placed {
	char *disk;
	char *place;			   /* NULL: none yet */
	const Hv__RestoreStorage *storage; /* of a former place that is a folder */
	char *why;			   /* it does not go back; may be NULL */
};

struct placing {
	const struct contents *point;
	const Hv__BackupQuery *q;
	struct placed *at;
	size_t count;
	bool keeps_file; /* the VM goes on writing to a file that is not in the point */
};

static void placing_done(struct placing *p)
{
	for (size_t i = 0; i < p->count; i++) {
		free(p->at[i].disk);
		free(p->at[i].place);
		free(p->at[i].why);
	}
	free(p->at);
}

static bool is_pool(const char *place)
{
	return storage_at_has(place, NEEDS_OPEN);
}

static void check_pool(const char *place)
{
	if (!storage_keeps_files(place))
		fail(HV_REFUSED, "this host lacks the Ceph storage, or the upgrade of the cluster "
				 "is not finished: use another host, or --folder");
}

/* ---- a disk's own place */

static const Hv__RestoreStorage *storage_around(const Hv__RestorePlaces *places, const char *folder)
{
	return INNERMOST_ITEM(folder, places->storages, places->n_storages, place);
}

/*
 * The cluster forgets the storage of a --folder with its last VM, but the marker stays. Without one
 * the folder may be a bare mount point, or another site's namesake.
 */
static bool was_storage(const char *folder)
{
	_cleanup_free_ char *marker = path_join(folder, STORAGE_MARKER_FILE);

	return file_exists(marker);
}

/* A present disk needs no storage of the cluster: the folder of a pool of libvirt is in none. */
static void take_folder(const struct placing *p, struct placed *d, const char *file, bool present)
{
	_cleanup_free_ char *folder = folder_above(file);
	const Hv__VmSpec *spec = p->q->spec;

	storage_place_tidy(folder);
	d->storage = storage_around(p->q->places, folder);
	if (d->storage && !d->storage->usable)
		d->why = hv_xasprintf("its storage %s cannot be used%s", d->storage->name,
				      *p->q->spec->source_xml ? "" : " on all hosts");
	else if ((d->storage || present) && file_exists(folder))
		d->place = steal_ptr(folder);
	else if (d->storage)
		d->place = hv_xstrdup(d->storage->place);
	else if (!was_storage(folder))
		d->why = hv_xasprintf("the cluster has no storage for %s", folder);
	else if (!*spec->parent_folder && !*spec->rbd_place)
		d->place = steal_ptr(folder);
	else /* it may have been drained and removed, so the place for new VMs comes first */
		d->why = hv_xasprintf("the cluster has no storage for %s any more; --place "
				      "%s=%s takes it there",
				      folder, d->disk, folder);
}

static void take_former(const struct placing *p, struct placed *d, xmlNodePtr disk, bool present)
{
	const char *image = disk_image(disk), *file = tree_get(disk, "source", "file");

	if (image && p->q->spec->keeps_pools && storage_keeps_files(image))
		d->place = volume_name_place(image);
	else if (!p->q->places || !p->q->places->keeps)
		return;
	else if (*file == '/')
		take_folder(p, d, file, present);
	else if (image && !p->q->spec->keeps_pools)
		d->why = hv_xstrdup("--instant makes no images of Ceph");
	else
		d->why =
		    hv_xasprintf("the cluster cannot make a disk beside %s", device_source(disk));
}

static const char *told_place(const Hv__RestorePlaces *places, const char *disk)
{
	for (size_t i = 0; places && i < places->n_told; i++)
		if (strcmp(places->told[i]->disk, disk) == 0)
			return places->told[i]->place;
	return NULL;
}

/* The present disk counts before that in the point. */
static void list_disks(struct placing *p, xmlDocPtr then)
{
	const Hv__VmSpec *spec = p->q->spec;
	_cleanup_doc_ xmlDocPtr now = *spec->source_xml ? xml_read(spec->source_xml) : NULL;

	TREE_NAMED (disk, tree_section(then, "devices"), "disk") {
		const char *name = device_key(disk), *told = told_place(p->q->places, name);
		xmlNodePtr present = device_find(now, name);
		struct placed *d;

		if (!restores_disk(p->point, p->q, name)) {
			p->keeps_file |= !p->q->n_disks && !*spec->name && disk_is_written(disk) &&
					 !texts_have(p->q->lost_disks, p->q->n_lost_disks, name) &&
					 *tree_get(disk, "source", "file");
			continue;
		}
		p->at = hv_xrealloc(p->at, p->count + 1, sizeof(*p->at));
		d = &p->at[p->count++];
		*d = (struct placed){.disk = hv_xstrdup(name)};
		if (told)
			d->place = hv_xstrdup(told);
		else
			take_former(p, d, present ? present : disk, present != NULL);
	}
}

static void check_told(const struct placing *p)
{
	for (size_t i = 0; p->q->places && i < p->q->places->n_told; i++) {
		const Hv__ToldPlace *told = p->q->places->told[i];

		if (!restores_disk(p->point, p->q, told->disk))
			fail(HV_BAD_INPUT, "--place names disk '%.20s', which %s", told->disk,
			     stored_disk(p->point, told->disk) ? "--disk leaves out"
							       : "is not in the restore point");
		if (is_pool(told->place))
			check_pool(told->place);
	}
}

/* ---- the default */

static uint64_t bytes_for(const struct placing *p, const Hv__RestoreStorage *s, bool exact)
{
	uint64_t sum = 0;

	for (const struct placed *d = p->at; d < p->at + p->count; d++) {
		_cleanup_message_ Hv__BasisDisk *stored = NULL;

		if (d->storage != s || !d->place)
			continue;
		stored = exact ? point_disk(p->point, d->disk) : NULL;
		sum += exact ? disk_data_bytes(p->point->repo, stored)
			     : member_number(stored_disk(p->point, d->disk), "bytes");
	}
	return sum;
}

/* A copy need not fit beside its original. A restore in place fails instead, and moves nothing. */
static void leave_if_full(struct placing *p, const Hv__RestoreStorage *s)
{
	const struct space space = {.bytes = s->size_bytes, .free_bytes = s->free_bytes};
	const Hv__VmSpec *spec = p->q->spec;
	const char *usual = *spec->rbd_place ? spec->rbd_place : spec->parent_folder;

	if (*spec->source_xml || !*usual || storage_around(p->q->places, usual) == s ||
	    room_fits(space, bytes_for(p, s, false), ROOM_ORDINARY) ||
	    room_fits(space, bytes_for(p, s, true), ROOM_ORDINARY))
		return;
	for (struct placed *d = p->at; d < p->at + p->count; d++) {
		if (d->storage != s || !d->place)
			continue;
		free(steal_ptr(d->place));
		d->why = hv_xasprintf("its storage %s lacks the room", s->name);
	}
}

static const char *first_place(const struct placing *p, bool pool)
{
	for (const struct placed *d = p->at; d < p->at + p->count; d++)
		if (d->place && is_pool(d->place) == pool)
			return d->place;
	return NULL;
}

/* `why` the disk does not go back; may be NULL. */
static char *default_place(const struct placing *p, const char *why)
{
	const Hv__VmSpec *spec = p->q->spec;

	if (*spec->rbd_place) {
		check_pool(spec->rbd_place);
		return hv_xstrdup(spec->rbd_place);
	}
	if (*spec->parent_folder || first_place(p, false))
		return hv_xstrdup(*spec->parent_folder ? spec->parent_folder
						       : first_place(p, false));
	if (!*spec->source_xml)
		fail(HV_USAGE,
		     "%s%sno folder on shared storage is named for the VM's disks: add "
		     "--folder or --storage, or use 'hvcluster settings set vm_folder /srv/vms'",
		     why ? why : "", why ? ", and " : "");
	return folder_in_place(p->point, p->q);
}

static void take_default(struct placing *p, Hv__BackupPlan *answer)
{
	for (struct placed *d = p->at; d < p->at + p->count; d++) {
		if (d->place)
			continue;
		d->place = default_place(p, d->why);
		if (d->why && (!d->storage || storage_around(p->q->places, d->place) != d->storage))
			MESSAGE_APPEND(answer, warnings,
				       hv_xasprintf("disk %s goes to %s, because %s", d->disk,
						    d->place, d->why));
	}
}

/* ---- the plan */

/* The firmware's state lies beside the first file, so a VM in a pool must have no file at all. */
static void choose_main_place(const struct placing *p)
{
	Hv__VmSpec *spec = p->q->spec;
	const char *own = first_place(p, false);
	_cleanup_free_ char *place = NULL;

	if (!own && !p->keeps_file)
		own = first_place(p, true);
	place = own ? hv_xstrdup(own) : default_place(p, NULL);
	if (is_pool(place) && strcmp(place, spec->rbd_place) != 0) {
		_cleanup_free_ char *source = storage_source(place);

		message_set(&spec->rbd_source, source);
	}
	message_set(&spec->rbd_place, is_pool(place) ? place : "");
	message_set(&spec->parent_folder, is_pool(place) ? "" : place);
	spec->keeps_pools = false; /* plan_place() would look for the original of a clone */
}

static void move_disk(Hv__VmFiles *files, xmlNodePtr disk, const struct placed *d)
{
	Hv__NewFile *file = (Hv__NewFile *)file_of_disk(files, d->disk);
	_cleanup_free_ char *name = NULL, *path = NULL;

	if (is_pool(d->place)) {
		name = image_named_after(volume_name_bare(d->place), files->folder, d->disk);
		message_set(&file->image, name);
		volumes_attach_new(disk, file);
		return;
	}
	name = hv_xasprintf("%s/%s", d->place, basename(files->folder));
	if (strcmp(name, files->folder) == 0)
		return;
	message_set(&file->folder, name);
	path = new_file_path(files, file);
	if (strlen(path) > HV_PATH_MAX)
		fail(HV_BAD_INPUT, "the path of disk %s would be longer than %d bytes", d->disk,
		     HV_PATH_MAX);
	portable_set_source(disk, path, "qcow2");
}

void places_plan(const struct contents *c, const Hv__BackupQuery *q, const char *then_xml,
		 xmlDocPtr doc, Hv__BackupPlan *answer)
{
	_cleanup_(placing_done) struct placing p = {.point = c, .q = q};
	_cleanup_doc_ xmlDocPtr then = xml_read(then_xml);
	Hv__VmPlan *plan = answer->plan;

	check_told(&p);
	list_disks(&p, then);
	for (size_t i = 0; q->places && i < q->places->n_storages; i++)
		if (bytes_for(&p, q->places->storages[i], false))
			leave_if_full(&p, q->places->storages[i]);
	take_default(&p, answer);
	choose_main_place(&p);
	plan_place(plan, doc, q->spec);
	for (const struct placed *d = p.at; d < p.at + p.count; d++)
		if (file_of_disk(plan->files, d->disk) && strcmp(d->place, q->spec->rbd_place) != 0)
			move_disk(plan->files, device_find(doc, d->disk), d);
	free(plan->xml);
	plan->xml = xml_text(doc);
}

void places_list(Hv__BackupPlan *answer, const char *xml)
{
	const Hv__VmFiles *files = answer->plan->files;
	_cleanup_doc_ xmlDocPtr doc = xml_read(xml);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		const char *image = disk_image(disk), *source = device_source(disk);
		Hv__PlannedDisk *d;

		if (!*source)
			continue;
		d = MESSAGE_NEW(planned_disk);
		d->name = hv_xstrdup(device_key(disk));
		d->source = image ? volume_name_of_stored(image) : hv_xstrdup(source);
		d->restored =
		    file_of_disk(files, d->name) ||
		    (files_count(files, HV__NEW_FILE__KIND__SEED) && text_ends(source, SEED_NAME));
		MESSAGE_APPEND(answer, disks, d);
	}
}
