/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/disk_copy.h"

#include "hypervisor/definition/bases.h"
#include "hypervisor/definition/rbd_disk.h"
#include "proto/rbd_source.h"
#include "storage/qemu_img.h"

#define BASE RBD_SNAPSHOT_OF_BASE "template"

/* "POOL/IMAGE" or "POOL/IMAGE@SNAPSHOT"; NULL: the source is a file. */
static const char *source_image(const Hv__NewFile *file)
{
	return rbd_image_at(file->source);
}

bool rbd_copy_applies(const Hv__NewFile *file)
{
	return file->kind == HV__NEW_FILE__KIND__DISK && *file->source_format &&
	       (*file->image || source_image(file));
}

/* ---- the plan */

/* The copy keeps the original's monitors, user and namespace. */
static void put_beside(xmlNodePtr disk, xmlNodePtr original, const char *name)
{
	const char *from = disk_image(original);
	_cleanup_free_ char *image =
	    hv_xasprintf("%.*s/%s", (int)(strrchr(from, '/') - from), from, name);

	portable_set_source(disk, NULL, "raw");
	tree_set(disk, NULL, "type", "network");
	TREE_EACH (n, original)
		if (tree_is_element(n, "source") || tree_is_element(n, "auth"))
			xmlAddNextSibling(tree_child(disk, "driver"),
					  xmlDocCopyNode(n, disk->doc, 1));
	tree_set(disk, "source", "name", image);
}

static void note_base(xmlDocPtr doc, const Hv__NewFile *file)
{
	const char *from = source_image(file);

	if (!from || strncmp(from, file->image, strcspn(from, "/") + 1) != 0)
		fail(HV_REFUSED,
		     "a thin clone of %s must be in %s: add --full, or leave out --storage",
		     file->source, from ? "the same pool" : "a folder");
	bases_add(doc, file->image, from, "raw");
}

void rbd_copy_plan(Hv__VmFiles *files, xmlDocPtr doc, const Hv__VmSpec *spec)
{
	_cleanup_doc_ xmlDocPtr originals = spec->keeps_pools ? xml_read(spec->source_xml) : NULL;

	for (size_t i = 0; i < files->n_files; i++) {
		Hv__NewFile *file = files->files[i];
		xmlNodePtr disk = originals ? device_find_source(doc, file->name) : NULL;
		xmlNodePtr original = disk ? device_find(originals, device_key(disk)) : NULL;

		if (!rbd_copy_applies(file))
			continue;
		if (disk && disk_image(original)) {
			_cleanup_free_ char *name = rbd_new_name(files->folder, device_key(disk));

			put_beside(disk, original, name);
			message_set(&file->image, disk_image(disk));
		}
		if (files->thin)
			note_base(doc, file);
	}
}

/* ---- the copy */

/* A snapshot's disk may have been detached since, so only its storage knows the way to it. */
static Hv__RbdImage *find_source(const Hv__VmPlan *plan, const char *name)
{
	_cleanup_doc_ xmlDocPtr doc = xml_read(*plan->source_xml ? plan->source_xml : plan->xml);

	return device_find_source(doc, name)
		   ? message_copy(&rbd_find(plan->images, plan->n_images, name)->base)
		   : rbd_in_storage(name);
}

/* The caller frees. NULL: the source is a file. */
static Hv__RbdImage *open_source(const Hv__VmPlan *plan, const Hv__NewFile *file)
{
	_cleanup_free_ char *name = source_image(file) ? hv_xstrdup(source_image(file)) : NULL;
	char *snapshot = name;
	Hv__RbdImage *image;

	if (!name)
		return NULL;
	image = find_source(plan, strsep(&snapshot, "@"));
	if (snapshot)
		message_set(&image->snapshot, snapshot);
	else if (!plan->files->thin)
		rbd_do("holder", image); /* fails if somebody else writes to it */
	return image;
}

static uint64_t size_of_copy(const Hv__NewFile *file, const Hv__RbdImage *from)
{
	_cleanup_free_ char *answer = from ? rbd_ask("size", from) : NULL, *why = NULL;
	struct disk_image source;

	if (answer)
		source.virtual_bytes = strtoull(answer, NULL, 10);
	else if (qemu_img_info(file->source, file->source_format, &source, &why) != HV_OK)
		fail(HV_IO, "%s", why);
	create_check_size(file->source, source.virtual_bytes, file->bytes);
	return file->bytes ? file->bytes : source.virtual_bytes;
}

void rbd_copy_make(const Hv__VmPlan *plan, const Hv__NewFile *file, const char *path)
{
	_cleanup_message_ Hv__RbdImage *from = open_source(plan, file);
	uint64_t bytes = size_of_copy(file, from);
	bool thin = from && plan->files->thin;
	Hv__RbdImage to;

	if (from && !*file->image) {
		finish_program(qemu_img_create(path, bytes), path);
		message_set(&from->file, path);
		rbd_do("export", from);
		path_sync(path);
		return;
	}
	if (thin)
		message_set(&from->snapshot, BASE);
	to = *rbd_find(plan->images, plan->n_images, file->image);
	to.bytes = bytes;
	to.file = file->source;
	to.file_format = file->source_format;
	to.original = from;
	if (thin)
		rbd_do("clone", &to);
	else
		rbd_fill(&to);
}

/* ---- templates */

static void each_own(const Hv__VmPlan *plan, const char *verb)
{
	_cleanup_doc_ xmlDocPtr doc = xml_read(plan->xml);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		Hv__RbdImage *image;

		if (!disk_is_own(disk) || !disk_image(disk))
			continue;
		image = rbd_find(plan->images, plan->n_images, disk_image(disk));
		image->stopped = true;
		message_set(&image->snapshot, BASE);
		rbd_do(verb, image);
	}
}

void rbd_template_snapshot(const Hv__VmPlan *plan)
{
	each_own(plan, "check-clonable");
	each_own(plan, "holder");
	each_own(plan, "resnapshot");
}

void rbd_template_unsnapshot(const Hv__VmPlan *plan)
{
	each_own(plan, "unsnapshot");
}

void rbd_template_end(const Hv__VmPlan *plan)
{
	each_own(plan, "check-no-clones");
	each_own(plan, "unsnapshot");
}
