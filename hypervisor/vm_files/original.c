/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/original.h"

#include "hypervisor/definition/disk_driver.h"
#include "hypervisor/definition/original_stamp.h"
#include "hypervisor/vm_files/foreign_image.h"
#include "hypervisor/vm_files/layers.h"
#include "hypervisor/vm_files/vm_files.h"
#include "proto/phrases.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/param.h>
#include <unistd.h>

/* False: see errno. */
static bool try_look(const char *path, struct stat *st)
{
	int fd = stat(path, st) == 0 ? image_open(path, st) : -1;
	bool seen = fd >= 0 && fstat(fd, st) == 0;

	if (fd >= 0)
		close(fd);
	return seen;
}

static _noreturn_ void fail_unreadable(const char *path)
{
	fail(errno == ENOENT ? HV_NOT_FOUND : HV_IO,
	     "the original %s, which the VM still needs, cannot be read: %s", path,
	     strerror(errno));
}

static struct stat look_at(const char *path)
{
	struct stat st;

	if (!try_look(path, &st))
		fail_unreadable(path);
	return st;
}

/* ---- the import */

void original_choose(Hv__NewFile *file)
{
	const struct foreign_image image = {.path = file->source, .name = file->source};
	const char *format = "raw";
	_cleanup_free_ char *base = NULL;
	struct stat st;

	base =
	    *file->source_format ? hv_xstrdup(file->source) : foreign_image_base(&image, &format);
	/* A block device has no modification time that would show a change. */
	if (!base || stat(base, &st) != 0 || !S_ISREG(st.st_mode))
		return;
	if (strlen(base) > HV_PATH_MAX || !xmlCheckUTF8(BAD_CAST base))
		fail(HV_BAD_INPUT, "the path %s is not UTF-8, or longer than %d bytes: rename it",
		     base, HV_PATH_MAX);
	in_use_refuse(base);
	message_set(&file->source, base);
	message_set(&file->source_format, format);
	file->source_bytes = volume_bytes((struct volume){base, format});
	file->on_original = true;
}

void originals_note(xmlDocPtr doc, const Hv__VmFiles *files, const Hv__InstantImport *instant)
{
	for (size_t i = 0; i < files->n_files; i++) {
		const Hv__NewFile *file = files->files[i];
		_cleanup_free_ char *overlay = path_join(files->folder, file->name);
		xmlNodePtr disk = device_find_source(doc, overlay);
		struct stat st;

		if (!file->on_original)
			continue;
		if (!disk)
			fail(HV_BAD_INPUT, "the overlays of --instant need a shared folder");
		st = look_at(file->source);
		original_add(doc, overlay,
			     &(struct original){file->source, file->source_format,
						(uint64_t)st.st_size, original_written_ns(&st),
						instant->move_to, instant->bytes_per_s,
						instant->forced});
		/* QEMU finds no holes in a VHDX, or on NFS 3, so the move would fill them. */
		tree_set(disk, "driver", "detect_zeroes", "unmap");
	}
}

void original_make_overlay(const Hv__VmPlan *plan, const Hv__NewFile *file, const char *path)
{
	in_use_refuse(file->source);
	volume_clone((struct volume){file->source, file->source_format}, path, 0,
		     plan->subclusters && disks_allow_subclusters(plan->xml));
}

/* ---- afterwards */

enum hv_rc original_judge(xmlNodePtr disk)
{
	const struct original o = original_of(disk);
	struct stat st;

	if (!o.file)
		return HV_OK;
	if (!try_look(o.file, &st))
		return HV_IO;
	return original_has_stamp(&st, o.bytes, o.written_ns) ? HV_OK : HV_CORRUPT;
}

void original_check(xmlNodePtr disk)
{
	const struct original o = original_of(disk);
	enum hv_rc rc = original_judge(disk);

	if (rc == HV_IO)
		fail_unreadable(o.file);
	if (rc != HV_OK)
		fail(rc,
		     "the original %s " PHRASE_CHANGED ", so disk %s cannot be trusted; its "
		     "overlay is kept. See that the original is off. Then import it anew, or put "
		     "the former file back (%" PRIu64 " bytes, 'touch -d @%" PRIu64 ".%09" PRIu64
		     "')",
		     o.file, device_key(disk), o.bytes, o.written_ns / ORIGINAL_NS_PER_S,
		     o.written_ns % ORIGINAL_NS_PER_S);
}

void originals_check(const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(originals_mentioned(xml, strlen(xml)) ? xml : NULL);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		original_check(disk);
}

static struct layers layers_of(xmlNodePtr disk)
{
	return layers_read((struct volume){device_source(disk), tree_get(disk, "driver", "type")});
}

/* libvirt refuses the labels of devices in a domain whose files keep their owners anyway. */
static bool relabels(xmlDocPtr doc)
{
	TREE_NAMED (label, xmlDocGetRootElement(doc), "seclabel")
		if (tree_is(label, NULL, "model", "dac") &&
		    (tree_is(label, NULL, "relabel", "no") || tree_is(label, NULL, "type", "none")))
			return false;
	return true;
}

/* Layers that are named already keep their tuning. */
static void name_chain(xmlNodePtr disk)
{
	_cleanup_layers_ struct layers chain = layers_of(disk);
	xmlNodePtr layer = disk;

	for (size_t i = 1; i < chain.count; i++) {
		const char *format = chain.at[i].format;

		layer = tree_ensure(layer, "backingStore");
		tree_set(layer, NULL, "type", "file");
		/* "vhd" is libvirt's name of QEMU's driver vhdx. */
		tree_set(layer, "format", "type", strcmp(format, "vhdx") == 0 ? "vhd" : format);
		tree_set(layer, "source", "file", chain.at[i].path);
	}
	tree_drop_all(layer, "backingStore");
	tree_add(layer, "backingStore");
	if (layer == disk || !relabels(disk->doc))
		return;
	layer = tree_child(layer, "source");
	tree_drop_all(layer, "seclabel");
	tree_set(layer, "seclabel", "model", "dac");
	tree_set(layer, "seclabel", "relabel", "no");
}

void originals_name_chains(xmlDocPtr doc)
{
	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		if (!original_of(disk).file)
			continue;
		original_check(disk);
		name_chain(disk);
	}
}

/* Only the other formats can be compressed. */
uint64_t original_limit_bytes(xmlNodePtr disk, uint64_t measured)
{
	const struct original o = original_of(disk);
	_cleanup_layers_ struct layers chain = {0};
	uint64_t used = 0;

	if (!o.file || (strcmp(o.format, "raw") != 0 && strcmp(o.format, "vhdx") != 0))
		return measured;
	chain = layers_of(disk);
	for (size_t i = 0; i < chain.count; i++)
		used += (uint64_t)look_at(chain.at[i].path).st_blocks * S_BLKSIZE;
	return MIN(used, measured);
}
