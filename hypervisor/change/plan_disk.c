/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands `disk` and `media` in the domain XML. */
#include "base/size.h"
#include "base/text.h"
#include "hypervisor/change/plan.h"
#include "hypervisor/definition/disk_driver.h"
#include "hypervisor/definition/disk_volume.h"
#include "hypervisor/definition/former_disk.h"
#include "hypervisor/definition/hardware.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/definition/media.h"
#include "hypervisor/definition/pool_disk.h"
#include "proto/image_name.h"
#include "proto/message.h"
#include "proto/storage_kind.h"

#include <stdio.h>
#include <string.h>

static xmlNodePtr named_disk(struct plan *p)
{
	xmlNodePtr n = device_find(p->doc, p->change->device);

	if (n && tree_is_element(n, "disk"))
		return n;
	plan_refuse(p, HV_NOT_FOUND, "VM %s has no disk " SUBJECT_CUT(64), p->vm,
		    p->change->device);
	return NULL;
}

static bool is_block_device(const char *path)
{
	return storage_kind_at(path) == STORAGE_KIND_DEVICE;
}

static bool has_scsi(xmlDocPtr doc)
{
	TREE_NAMED (n, tree_section(doc, "devices"), "controller") {
		if (tree_is(n, NULL, "type", "scsi"))
			return true;
	}
	return false;
}

/* Gives the disk the target that the change names, or else the first free one of that bus. */
static bool put_on_bus(struct plan *p, xmlNodePtr disk, const char *bus)
{
	const char *prefix = strcmp(bus, "virtio") == 0 ? "vd" : "sd";
	const char *wanted = change_setting(p->change, "target");

	if (strcmp(bus, "scsi") == 0 && !has_scsi(p->doc)) {
		xmlNodePtr controller = plan_add_device(p, "controller");

		tree_set(controller, NULL, "type", "scsi");
		tree_set(controller, NULL, "model", "virtio-scsi");
	}
	for (int letter = 'a'; letter <= 'z'; letter++) {
		_cleanup_free_ char *target = hv_xasprintf("%s%c", prefix, letter);

		if (device_find(p->doc, target) || (wanted && strcmp(wanted, target) != 0))
			continue;
		tree_set(disk, "target", "dev", target);
		tree_set(disk, "target", "bus", bus);
		return true;
	}
	if (wanted)
		return plan_refuse(p, HV_BAD_INPUT,
				   "target=%.16s is no free name from %sa to %sz, as bus=%s needs",
				   wanted, prefix, prefix, bus);
	return plan_refuse(
	    p, HV_LIMIT,
	    "VM %s has all disks from %sa to %sz: add more with " QUOTED_CMD("hvcluster vm edit"),
	    p->vm, prefix, prefix);
}

static xmlNodePtr new_device(struct plan *p, const char *device, const char *bus)
{
	xmlNodePtr disk = plan_add_device(p, "disk");

	tree_set(disk, NULL, "device", device);
	return put_on_bus(p, disk, bus) ? disk : NULL;
}

static bool has_virtio_drivers(xmlDocPtr doc)
{
	return strcmp(guest_os_find(hardware_of(doc).os)->disk_bus, "virtio") == 0;
}

/* Only Linux is sure to have a driver for virtio. Another system has one for its first disk. */
static const char *usual_bus(xmlDocPtr doc)
{
	const char *bus = guest_os_find(hardware_of(doc).os)->disk_bus;

	TREE_NAMED (n, tree_section(doc, "devices"), "disk") {
		if (strcmp(bus, "virtio") == 0 || !disk_is_written(n))
			continue;
		if (tree_is(n, "target", "bus", "virtio"))
			return "virtio";
		return tree_is(n, "target", "bus", "scsi") ? "scsi" : bus;
	}
	return bus;
}

static xmlNodePtr new_disk(struct plan *p)
{
	const char *bus = usual_bus(p->doc);

	if (!plan_word(p, "bus", GUEST_DISK_BUSES, &bus))
		return NULL;
	if (p->running && strcmp(bus, "sata") == 0)
		plan_refuse(p, HV_REFUSED,
			    "a SATA disk cannot be added while the VM runs: stop the VM first, or "
			    "give bus=virtio if the guest has that driver");
	else if (p->running && strcmp(bus, "scsi") == 0 && !has_scsi(p->doc))
		plan_refuse(p, HV_REFUSED, "VM %s has no SCSI controller: stop the VM first",
			    p->vm);
	return p->verdict.rc == HV_OK ? new_device(p, "disk", bus) : NULL;
}

static bool set_limits(struct plan *p, xmlNodePtr disk)
{
	uint64_t iops = tree_number(tree_child(tree_child(disk, "iotune"), "total_iops_sec"));
	uint64_t bytes = tree_number(tree_child(tree_child(disk, "iotune"), "total_bytes_sec"));

	if (!plan_number(p, "iops", 1, INT32_MAX, "unlimited", &iops) ||
	    !plan_rate(p, "throughput", &bytes))
		return false;
	tree_set_tuning(disk, "iotune", "total_iops_sec", iops);
	tree_set_tuning(disk, "iotune", "total_bytes_sec", bytes);
	return true;
}

static bool complete_disk(struct plan *p, xmlNodePtr disk)
{
	disk_driver_set_defaults(disk);
	plan_note(p, "%s is %s", device_key(disk), device_source(disk));
	return set_limits(p, disk);
}

static bool set_image(struct plan *p, xmlNodePtr disk, const char *name)
{
	if (!*name || strlen(name) > HV_PATH_MAX || strpbrk(name, "/@:") ||
	    !xmlCheckUTF8(BAD_CAST name))
		return plan_refuse(
		    p, HV_BAD_INPUT,
		    SUBJECT_CUT(80) " is no image's name: give it without pool or snapshot", name);
	return disk_try_volume(disk, p->change->rbd_place, p->change->rbd_source, name,
			       &p->verdict);
}

/* `file`: the change's new_file or old_file, or NULL. */
static void note_image(struct plan *p, xmlNodePtr disk, char **file)
{
	_cleanup_free_ char *xml = tree_text(disk), *name = disk_path(disk);

	message_set(&p->change->rbd_disk, xml);
	if (file)
		message_set(file, name);
}

/* The name must be new: an image that has it is taken for the remains of an earlier try. */
static bool add_image(struct plan *p, xmlNodePtr disk)
{
	_cleanup_free_ char *name = hv_xasprintf("%s-%06x%06x-%s", p->vm, plan_random24(),
						 plan_random24(), device_key(disk));

	if (change_setting(p->change, "file"))
		return plan_refuse(p, HV_BAD_INPUT, "give file=PATH or storage=NAME, not both");
	if (!set_image(p, disk, name))
		return false;
	p->change->new_bytes = (p->change->new_bytes + 4095) / 4096 * 4096;
	note_image(p, disk, &p->change->new_file);
	return complete_disk(p, disk);
}

/* The random part avoids files that `disk remove` has left. */
static char *default_file(const struct plan *p, const char *target)
{
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read_doc(p->doc, &kept);
	for (size_t i = 0; !kept.folder && i < kept.count; i++) {
		_cleanup_free_ char *pooled = pool_file(kept.at[i].pool, kept.at[i].path);

		if (pooled && pool_disk_is_own(&kept.at[i]))
			kept.folder = path_parent(pooled);
	}
	if (!kept.folder || *kept.folder != '/')
		return NULL;
	return hv_xasprintf("%s/%s-%s-%06x.qcow2", kept.folder, p->vm, target, plan_random24());
}

/* With an image the size may be left out. */
static bool set_content(struct plan *p)
{
	const char *image = change_setting(p->change, "image");

	if (image && (*image != '/' || strlen(image) > HV_PATH_MAX))
		return plan_refuse(p, HV_BAD_INPUT,
				   SUBJECT_CUT(80) " is not an absolute path of at most %d bytes",
				   image, HV_PATH_MAX);
	message_set(&p->change->new_image, image ? image : "");
	if (!*p->change->source)
		return image ||
		       plan_refuse(p, HV_BAD_INPUT, "the disk needs a SIZE, or image=PATH");
	if (!plan_size(p, p->change->source, &p->change->new_bytes))
		return false;
	return p->change->new_bytes >= HV_MIB ||
	       plan_refuse(p, HV_BAD_INPUT, "a disk has at least 1M");
}

bool plan_disk_add(struct plan *p)
{
	xmlNodePtr disk = new_disk(p);
	const char *given = change_setting(p->change, "file");
	_cleanup_free_ char *file = NULL;

	if (!disk || !set_content(p))
		return false;
	if (*p->change->rbd_place)
		return add_image(p, disk);
	file = given ? hv_xstrdup(given) : default_file(p, device_key(disk));
	if (!file)
		return plan_refuse(
		    p, HV_BAD_INPUT,
		    "VM %s has no writable disk file to put the new one beside: give file=PATH",
		    p->vm);
	if (is_block_device(file))
		return plan_refuse(
		    p, HV_BAD_INPUT,
		    "a block device is added with " QUOTED_CMD("hvcluster disk attach"));
	message_set(&p->change->new_file, file);
	return disk_try_path(disk, file, "qcow2", &p->verdict) && complete_disk(p, disk);
}

/* Never by the content, which a guest may have written. */
static const char *format_by_name(const char *path)
{
	const char *suffix = strrchr(path, '.');

	if (suffix && strcmp(suffix, ".qcow2") == 0)
		return "qcow2";
	return is_block_device(path) || (suffix && strcmp(suffix, ".raw") == 0) ? "raw" : NULL;
}

/* The host looks into a file that is declared raw (need.c), but not into an image of Ceph. */
static bool check_suffix(struct plan *p, const char *format)
{
	const char *suffix = image_container_of(p->change->source);
	bool is_declared = *p->change->rbd_place ? p->change->skip_hosts : format != NULL;

	if (is_declared || !*suffix || strcmp(suffix, ".qcow2") == 0)
		return true;
	return plan_refuse(
	    p, HV_BAD_INPUT,
	    "%.256s is a %s file, and a disk is qcow2 or raw: convert an image with " QUOTED_CMD(
		"hvcluster disk add VM image=FILE") " or 'qemu-img convert', and unpack an archive",
	    p->change->source, suffix);
}

/* A disk from the trash has its former settings, in place of the defaults. */
static bool complete_attached(struct plan *p, xmlNodePtr disk)
{
	_cleanup_doc_ xmlDocPtr then =
	    *p->change->former_xml ? tree_read(p->change->former_xml) : NULL;
	xmlNodePtr former = then ? device_find(then, p->change->device) : NULL;
	_cleanup_free_ char *source = hv_xstrdup(device_source(disk)), *lost = NULL;

	if (!former || !tree_is_element(former, "disk"))
		return complete_disk(p, disk);
	lost = former_disk_insert(p->doc, former, disk);
	message_set(&p->change->xml,
		    p->change->former_xml); /* its layout, if all else is the same */
	disk = device_find_source(p->doc, source);
	plan_note(p, "%s is %s%s%s", device_key(disk), source, lost ? "; " : "", lost ? lost : "");
	if (*p->change->rbd_place)
		note_image(p, disk, NULL);
	return true;
}

bool plan_disk_attach(struct plan *p)
{
	xmlNodePtr disk = new_disk(p);
	const char *format = *p->change->rbd_place ? "raw" : format_by_name(p->change->source);
	const char *readonly = "off";

	if (!disk || !plan_word(p, "format", "qcow2 raw", &format) ||
	    !plan_word(p, "readonly", "on off", &readonly) || !check_suffix(p, format))
		return false;
	if (!format)
		return plan_refuse(
		    p, HV_BAD_INPUT,
		    "the name of %.256s does not tell its format: give format=qcow2 or format=raw",
		    p->change->source);
	if (strcmp(readonly, "on") == 0)
		tree_add(disk, "readonly");
	if (!*p->change->rbd_place)
		return disk_try_path(disk, p->change->source, format, &p->verdict) &&
		       complete_attached(p, disk);
	if (!set_image(p, disk, p->change->source))
		return false;
	tree_set(disk, "driver", "type", format);
	note_image(p, disk, NULL);
	return complete_attached(p, disk);
}

bool plan_disk_remove(struct plan *p)
{
	xmlNodePtr disk = named_disk(p);
	_cleanup_free_ char *pooled =
	    pool_file(tree_get(disk, "source", "pool"), tree_get(disk, "source", "volume"));
	const char *file = pooled ? pooled : tree_get(disk, "source", "file");

	if (!disk)
		return false;
	if (p->change->delete_file && *p->change->rbd_place && disk_is_own(disk)) {
		note_image(p, disk, &p->change->old_file);
	} else if (p->change->delete_file) {
		if (*file != '/' || !disk_is_own(disk))
			return plan_refuse(
			    p, HV_REFUSED,
			    "%s is not a file of this VM alone: leave out " OPT("--delete"),
			    device_key(disk));
		message_set(&p->change->old_file, file);
	} else if (*device_source(disk)) {
		plan_note(p, "%s is kept", device_source(disk));
	}
	tree_drop(disk);
	return true;
}

static bool change_bus(struct plan *p, xmlNodePtr disk)
{
	_cleanup_free_ char *former = hv_xstrdup(device_key(disk));
	const struct boot_devices boot = hardware_boot_devices(p->doc);
	const char *bus = NULL;

	if (!plan_word(p, "bus", GUEST_DISK_BUSES, &bus))
		return false;
	if (!bus || tree_is(disk, "target", "bus", bus))
		return true;
	if (p->running)
		return plan_refuse(p, HV_REFUSED,
				   "the bus cannot change while the VM runs: stop the VM first");
	tree_drop_all(disk, "target");
	tree_drop_all(disk, "address");
	if (!put_on_bus(p, disk, bus))
		return false;
	hardware_keep_boot_devices(p->doc, &boot);
	plan_note(p, "%s is now %s, on %s", former, device_key(disk), bus);
	return true;
}

bool plan_disk_set(struct plan *p)
{
	xmlNodePtr disk = named_disk(p);

	return disk && set_limits(p, disk) && change_bus(p, disk);
}

/* ---- media */

/* The named drive, or the only one. *ret stays NULL if the VM has none. */
static bool find_drive(struct plan *p, xmlNodePtr *ret)
{
	if (*p->change->device) {
		*ret = named_disk(p);
		return *ret && (device_is_drive(*ret) ||
				plan_refuse(p, HV_REFUSED, "%s is a disk, and takes no media",
					    device_key(*ret)));
	}
	TREE_EACH (n, tree_section(p->doc, "devices")) {
		if (!tree_is(n, NULL, "device", "cdrom"))
			continue;
		if (*ret)
			return plan_refuse(p, HV_BAD_INPUT,
					   "VM %s has several drives: name one, such as %s or %s",
					   p->vm, device_key(*ret), device_key(n));
		*ret = n;
	}
	return true;
}

/* Only SCSI drives can be plugged into a running VM, but only Linux's installers have that driver. */
xmlNodePtr plan_new_drive(struct plan *p)
{
	bool scsi = has_scsi(p->doc) && (p->running || has_virtio_drivers(p->doc));
	xmlNodePtr drive;

	if (p->running && !scsi) {
		plan_refuse(p, HV_REFUSED,
			    "VM %s has no CD drive, and no SCSI controller to plug one into: stop "
			    "the VM first",
			    p->vm);
		return NULL;
	}
	drive = new_device(p, "cdrom", scsi ? "scsi" : "sata");
	if (!drive)
		return NULL;
	tree_set(drive, NULL, "type", "file");
	tree_add(drive, "readonly");
	return drive;
}

bool plan_media_insert(struct plan *p)
{
	xmlNodePtr drive = NULL;

	if (!find_drive(p, &drive))
		return false;
	drive = drive ? drive : plan_new_drive(p);
	if (!drive || !*p->change->rbd_place)
		return drive && disk_try_path(drive, p->change->source, "raw", &p->verdict);
	medium_eject(drive);
	if (!set_image(p, drive, basename(p->change->source)))
		return false;
	note_image(p, drive, NULL);
	return true;
}

bool plan_media_eject(struct plan *p)
{
	xmlNodePtr drive = NULL;

	if (!find_drive(p, &drive))
		return false;
	if (!drive)
		return plan_refuse(p, HV_NOT_FOUND, "VM %s has no CD drive", p->vm);
	medium_eject(drive);
	return true;
}
