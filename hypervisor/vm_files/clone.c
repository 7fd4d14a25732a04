/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A clone's definition: its source files, its size and its cloud-init seed. */
#include "hypervisor/vm_files/vm_files.h"

#include "base/size.h"
#include "hypervisor/change/plan.h"
#include "hypervisor/definition/bases.h"
#include "hypervisor/definition/disk_volume.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/move/moved_since.h"
#include "hypervisor/vm_files/snapshots.h"
#include "proto/guest_os.h"
#include "proto/text_digest.h"
#include "storage/qemu_img.h"
#include "storage/volume.h"

#include <inttypes.h>
#include <string.h>

/* ---- the sources */

static _noreturn_ void fail_left_out(xmlNodePtr disk)
{
	fail(HV_REFUSED,
	     "disk %s takes no part in snapshots: stop the VM, and clone it without --snapshot and "
	     "--live",
	     device_key(disk));
}

/* A merge may have given the snapshot another file than its definition names. */
static void put_on_snapshot(xmlNodePtr disk, const Hv__ClonedSnapshot *s)
{
	for (size_t i = 0; i < s->n_disks; i++)
		if (strcmp(s->disks[i]->name, device_key(disk)) == 0) {
			const char *source = s->disks[i]->source, *at = strrchr(source, '@');

			if (disk_has(disk, CAN_SNAPSHOT) && at)
				tree_set(tree_child(disk, "source"), "snapshot", "name", at + 1);
			else
				portable_set_source(disk, source, s->disks[i]->source_format);
			return;
		}
	fail_left_out(disk);
}

static char *definition_of_snapshot(const Hv__ClonedSnapshot *s, const char *present_xml)
{
	_cleanup_message_ Hv__SnapshotDefinition *file = MESSAGE_NEW(snapshot_definition);
	_cleanup_doc_ xmlDocPtr doc = NULL, present = tree_read(present_xml);
	_cleanup_free_ char *hash = NULL;

	message_set(&file->path, s->definition_file);
	snapshot_read_definition(file);
	hash = text_digest(file->xml);
	if (strcmp(hash, s->definition_hash) != 0)
		fail(HV_CORRUPT, "%s was changed after the snapshot: restore the file", file->path);
	doc = xml_read(file->xml);
	moved_since_follow(doc, present, file->path);
	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		if (disk_is_own(disk))
			put_on_snapshot(disk, s);
	return xml_text(doc);
}

static void check_live(const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = xml_read(xml);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		if (disk_is_own(disk) &&
		    (tree_is(disk, NULL, "snapshot", "no") ||
		     !(*tree_get(disk, "source", "file") || disk_has(disk, CAN_SNAPSHOT))))
			fail_left_out(disk);
}

/* A template may be a thin clone itself. */
void clone_note_bases(xmlDocPtr doc, const char *template_xml)
{
	_cleanup_kept_ struct kept_list kept = {0};

	pool_disks_kept(template_xml, &kept);
	for (size_t i = 0; i < kept.count; i++) {
		const struct kept *k = &kept.at[i];
		xmlNodePtr disk = device_find(doc, k->target);

		if ((k->kind == KEPT_DISK || k->kind == KEPT_BASE) && *k->path == '/' && disk &&
		    disk_is_own(disk))
			bases_add(doc, device_source(disk), k->path, k->raw ? "raw" : "qcow2");
	}
}

/* ---- the size */

static void size_disk(Hv__NewFile *file, uint64_t bytes)
{
	const struct volume source = {file->source, file->source_format};

	file->bytes = bytes;
	if (!volume_has(source.name, NEEDS_KEY)) /* only the copy itself gets keys */
		create_check_size(source.name, volume_bytes(source), bytes);
}

static void size_disks(const Hv__VmSpec *spec, Hv__VmFiles *files)
{
	size_t n = 0;

	for (size_t i = 0; i < files->n_files && n < spec->n_disk_bytes; i++)
		if (files->files[i]->kind == HV__NEW_FILE__KIND__DISK)
			size_disk(files->files[i], spec->disk_bytes[n++]);
	if (n < spec->n_disk_bytes)
		fail(HV_BAD_INPUT,
		     "--disk is given more often than the VM has disks (%zu): use 'hvcluster disk "
		     "add' afterwards",
		     n);
}

/* With these a quota refuses before the copy. A source that cannot be read here is measured after it. */
static void note_source_sizes(Hv__VmFiles *files)
{
	for (size_t i = 0; i < files->n_files; i++) {
		Hv__NewFile *file = files->files[i];
		_cleanup_free_ char *why = NULL;
		struct disk_image image;

		if (file->kind == HV__NEW_FILE__KIND__DISK && !file->bytes &&
		    *file->source == '/' &&
		    qemu_img_info(file->source, file->source_format, &image, &why) == HV_OK)
			file->source_bytes = image.virtual_bytes;
	}
}

static void add_setting(Hv__VmChange *change, const char *key, uint64_t value, const char *unit)
{
	Hv__KeyValue *pair = value ? MESSAGE_NEW(key_value) : NULL;

	if (!pair)
		return;
	pair->key = hv_xstrdup(key);
	pair->value = hv_xasprintf("%" PRIu64 "%s", value, unit);
	MESSAGE_APPEND(change, settings, pair);
}

/* As `vm set` would. */
static void set_resources(xmlDocPtr doc, const Hv__VmSpec *spec)
{
	_cleanup_message_ Hv__VmChange *change = MESSAGE_NEW(vm_change);
	struct plan p = {.change = change, .vm = spec->name, .doc = doc};

	add_setting(change, "memory", spec->memory_mib, "M");
	add_setting(change, "max_memory", spec->max_memory_mib, "M");
	add_setting(change, "vcpus", spec->vcpus, "");
	add_setting(change, "max_vcpus", spec->max_vcpus, "");
	if (change->n_settings && !plan_resources(&p))
		fail(p.verdict.rc, "%s", p.verdict.why);
}

/* ---- the seed */

/* A disk or a CD, as in create.c. */
static void add_seed_device(xmlDocPtr doc, const Hv__VmSpec *spec)
{
	const struct guest_os *os = guest_os_find(spec->os);
	_cleanup_message_ Hv__VmChange *change = MESSAGE_NEW(vm_change);
	struct plan p = {.change = change, .vm = spec->name, .doc = doc};
	bool is_disk = os && strcmp(os->disk_bus, "virtio") == 0 && !device_find(doc, "vdz");
	xmlNodePtr disk = is_disk ? plan_add_device(&p, "disk") : plan_new_drive(&p);

	if (!disk)
		fail(p.verdict.rc, "%s", p.verdict.why);
	tree_set(disk, "driver", "name", "qemu");
	portable_set_source(disk, SEED_NAME, "raw");
	if (!is_disk)
		return;
	tree_set(disk, NULL, "device", "disk");
	tree_set(disk, "target", "dev", "vdz");
	tree_set(disk, "target", "bus", "virtio");
	tree_add(disk, "readonly");
}

static void set_seed(xmlDocPtr doc, const Hv__VmSpec *spec, Hv__VmFiles *files)
{
	message_set(&files->user_data, spec->user_data);
	for (size_t i = 0; i < files->n_files; i++)
		if (files->files[i]->kind == HV__NEW_FILE__KIND__SEED) {
			message_set(&files->files[i]->source, "");
			return;
		}
	files_add(files, HV__NEW_FILE__KIND__SEED, SEED_NAME, "");
	add_seed_device(doc, spec);
}

xmlDocPtr clone_definition(const Hv__VmSpec *spec, Hv__VmFiles *files)
{
	_cleanup_free_ char *then =
	    spec->snapshot ? definition_of_snapshot(spec->snapshot, spec->source_xml) : NULL;
	xmlDocPtr doc = portable_make(then ? then : spec->source_xml, false, files);

	if (spec->live)
		check_live(spec->source_xml);
	if (spec->snapshot)
		message_set(&files->snapshot, spec->snapshot->name);
	files->source_sum = sum_of_text(spec->source_xml);
	files->thin = spec->thin;
	files->live = spec->live;
	size_disks(spec, files);
	note_source_sizes(files);
	set_resources(doc, spec);
	if (*spec->user_data)
		set_seed(doc, spec, files);
	return doc;
}
