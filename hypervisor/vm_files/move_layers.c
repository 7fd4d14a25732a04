/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/move_layers.h"

#include "base/file.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/vm_files/layers.h"
#include "hypervisor/vm_files/snapshots.h"
#include "proto/moved_volume.h"
#include "storage/qemu_img.h"

#include <unistd.h>

static struct stat stat_of(const char *path)
{
	struct stat st;

	if (stat(path, &st) != 0)
		fail_errno("read", path);
	return st;
}

static struct volume source_of(const Hv__MovedLayer *layer)
{
	return (struct volume){layer->from, layer->format};
}

static bool is_converted(const Hv__MovedVolume *v, const Hv__MovedLayer *layer)
{
	return *layer->format && !layer->backing && !v->keeps_base;
}

/* ---- checking */

static void check_base(const Hv__MovedLayer *layer, const Hv__MovedLayer *base)
{
	_cleanup_layers_ struct layers chain = layers_read(source_of(layer));
	const struct stat listed = stat_of(base->from);
	const struct stat named = stat_of(chain.at[chain.count > 1].path);

	if (listed.st_dev != named.st_dev || listed.st_ino != named.st_ino)
		fail(HV_REFUSED, "%s no longer lies on %s: run 'hvcluster vm snapshot merge' first",
		     layer->from, base->from);
}

uint64_t move_layers_measure(const Hv__MovedVolume *v)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < v->n_layers; i++) {
		const Hv__MovedLayer *layer = v->layers[i], *base = moved_base(v, layer->from);

		if (!file_exists(layer->from))
			fail(HV_REFUSED,
			     "%s of the VM's snapshots is missing: put it back, or run 'hvcluster "
			     "vm snapshot merge'",
			     layer->from);
		if (file_exists(layer->to))
			fail(HV_EXISTS, "%s is in the way: delete it if nothing needs it",
			     layer->to);
		if (base)
			check_base(layer, base);
		bytes += is_converted(v, layer) && strcmp(layer->format, "raw") != 0
			     ? volume_data(source_of(layer)).bytes
			     : (uint64_t)stat_of(layer->from).st_blocks * S_BLKSIZE;
	}
	return bytes;
}

/* ---- copying */

static char *part_of(const char *path)
{
	return hv_xasprintf("%s" LAYER_PART_SUFFIX, path);
}

/* The modification time tells the latest branch of a disk after a restore of the configuration. */
static void put_in_place(const char *part, const char *path, const char *original)
{
	const struct stat old = stat_of(original);

	layer_set_time(part, layer_mark(original).written_ns);
	snapshot_copy_owner(part, &old);
	path_sync(part);
	if (!file_rename(part, path, 0))
		fail_errno("rename", part);
}

/* As a raw disk, which has whole sectors. */
static void copy_bytes(const char *from, const char *to, struct copy_options options)
{
	volume_copy((struct volume){from, "raw"}, (struct volume){to, "raw"}, options);
	if (!options.first_bytes && truncate(to, stat_of(from).st_size) != 0)
		fail_errno("write", to);
}

/* A template stays where it is, but the header may name it by a relative path. */
static void name_base(const Hv__MovedVolume *v, const Hv__MovedLayer *layer, const char *copy)
{
	_cleanup_layers_ struct layers chain = layers_read(source_of(layer));
	const Hv__MovedLayer *base = moved_base(v, layer->from);

	if (base)
		finish_program(qemu_img_rebase(copy, base->to, "qcow2", true), copy);
	else if (chain.count > 1)
		finish_program(qemu_img_rebase(copy, chain.at[1].path, chain.at[1].format, true),
			       copy);
}

static void copy_firmware(const Hv__MovedLayer *layer)
{
	_cleanup_free_ char *from = hv_xasprintf("%s" FIRMWARE_SUFFIX, layer->from);
	_cleanup_free_ char *to = hv_xasprintf("%s" FIRMWARE_SUFFIX, layer->to);

	file_delete(to, DELETE_SCRATCH);
	if (file_exists(from))
		volume_fetch(from, to);
}

static void copy_layer(const Hv__MovedVolume *v, const Hv__MovedLayer *layer,
		       struct copy_options options)
{
	_cleanup_free_ char *part = part_of(layer->to);

	file_delete(part, DELETE_SCRATCH); /* a killed writer may still have its lock */
	if (is_converted(v, layer)) {
		volume_copy(source_of(layer), volume_for_disk(part), options);
	} else {
		options.first_bytes = volume_image_end(source_of(layer));
		copy_bytes(layer->from, part, options);
		if (*layer->format)
			name_base(v, layer, part);
		else
			copy_firmware(layer);
	}
	put_in_place(part, layer->to, layer->from);
}

void move_layers_copy(const Hv__MovedVolume *v, bool mirrored, struct copy_options options)
{
	for (size_t i = 0; i < v->n_layers; i++) {
		const Hv__MovedLayer *layer = v->layers[i];
		/* The guest may have run since the earlier call, if it was started by hand. */
		bool is_top =
		    v->kind == HV__MOVED_VOLUME__KIND__DISK && strcmp(layer->from, v->from) == 0;

		progress_part(i, v->n_layers);
		if (is_top)
			file_delete(layer->to, DELETE_SCRATCH);
		if (is_top ? !mirrored : !file_exists(layer->to))
			copy_layer(v, layer, options);
	}
	/* An earlier call may have ended right after its last rename. */
	if (v->n_layers && !sync_folder_of(v->to))
		fail_errno("write", v->to);
}

void move_layers_undo(const Hv__MovedVolume *v)
{
	static const char *const suffixes[] = {"", LAYER_PART_SUFFIX, FIRMWARE_SUFFIX};

	for (size_t i = v->n_layers; i-- > 0;)
		for (size_t k = 0; k < ARRAY_SIZE(suffixes); k++) {
			_cleanup_free_ char *path =
			    hv_xasprintf("%s%s", v->layers[i]->to, suffixes[k]);

			file_delete(path, DELETE_SCRATCH);
		}
}

void move_layers_separate(const char *path)
{
	_cleanup_free_ char *part = part_of(path), *why = NULL;
	struct disk_image image;

	if (qemu_img_info(path, "qcow2", &image, &why) != HV_OK)
		fail(HV_IO, "%s", why);
	if (!*image.backing) {
		_cleanup_free_ char *folder = path_folder(path);

		path_sync(folder); /* an earlier call may have ended right after its rename */
		return;
	}
	if (image.has_snapshots)
		fail(HV_REFUSED, "%s has internal snapshots, which a copy lacks", path);
	file_delete(part, DELETE_SCRATCH);
	volume_copy(volume_for_disk(path), volume_for_disk(part),
		    (struct copy_options){.verify = true});
	put_in_place(part, path, path);
}
