/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/vms_images.h"

#include <stdio.h>
#include <string.h>

struct vm_images *images_of(struct sim *s, int k)
{
	struct vms_world *w = vms_of(s);

	if (!w->images)
		w->images = hv_xcalloc(VMS, sizeof(*w->images));
	if (!w->images[k].n_files) {
		size_t files = s->options->ceph ? (size_t)k % IMAGE_DISKS : IMAGE_DISKS;

		w->images[k].file_disks = files;
		image_at(&w->images[k], files > 0 ? "/vms/vda" : "rbd:vms/vda")->exists = true;
		image_at(&w->images[k], files > 1 ? "/vms/vdb" : "rbd:vms/vdb")->exists = true;
	}
	return &w->images[k];
}

size_t images_index_of(const char *snapshot)
{
	return strstr(snapshot, "clone-") ? IMAGE_SNAPSHOTS_MAX - 1 : strtoul(snapshot, NULL, 10);
}

struct sim_image *image_at(struct vm_images *v, const char *path)
{
	for (size_t i = 0; i < v->n_files; i++)
		if (strcmp(v->files[i].path, path) == 0 ||
		    (*path && strcmp(v->files[i].copy, path) == 0))
			return &v->files[i];
	hv_assert(v->n_files < IMAGES_MAX);
	snprintf(v->files[v->n_files].path, sizeof(v->files->path), "%s", path);
	return &v->files[v->n_files++];
}

/* A byte for each disk, counted from its original. */
struct sim_image *image_top(struct vm_images *v, unsigned disks, size_t disk)
{
	return &v->files[disk + (disks >> 8 * disk & 255)];
}

unsigned images_with(const struct vm_images *v, unsigned disks, const struct sim_image *top)
{
	const struct sim_image *original = top;
	unsigned shift;

	while (original->backing)
		original = original->backing;
	hv_assert(original - v->files < IMAGE_DISKS);
	shift = 8 * (unsigned)(original - v->files);
	return (disks & ~(255U << shift)) | (unsigned)(top - original) << shift;
}

bool images_use(struct vm_images *v, unsigned disks, const struct sim_image *image)
{
	for (size_t i = 0; i < IMAGE_DISKS; i++)
		for (const struct sim_image *m = image_top(v, disks, i); m; m = m->backing)
			if (m == image)
				return true;
	return false;
}

bool image_reads(const struct sim_image *image, const struct blocks *expected)
{
	struct blocks read = {0};

	for (; image; image = image->backing) {
		if (!image->exists)
			return false;
		for (size_t i = 0; i < IMAGE_BLOCKS; i++)
			read.at[i] = read.at[i] ? read.at[i] : image->data.at[i];
	}
	return memcmp(&read, expected, sizeof(read)) == 0;
}

void image_commit(const struct sim_image *overlay, size_t blocks)
{
	for (size_t i = 0; i < blocks; i++)
		if (overlay->data.at[i])
			overlay->backing->data.at[i] = overlay->data.at[i];
}

void images_check(struct sim *s, int k, unsigned disks, const char *when)
{
	struct vm_images *v = images_of(s, k);

	for (size_t i = 0; i < IMAGE_DISKS; i++) {
		struct sim_image *top = image_top(v, disks, i);

		v->torn |= top->reverts_to && v->file_disks < IMAGE_DISKS;
		if (top->reverts_to)
			v->written[i] = *steal_ptr(top->reverts_to);
		if (!image_reads(top, &v->written[i]))
			sim_fail(s, "S1: %s has lost writes in %s (%s)", vms_of(s)->name[k],
				 top->path, when);
	}
}

void images_write(struct sim *s, hv_node_id host, int k)
{
	const struct domain *d = vms_dom(s, host, k);
	struct vm_images *v;

	if (!s->options->snapshots || d->state != DOM_RUNNING)
		return;
	v = images_of(s, k);
	images_check(s, k, d->disks, "running");
	if (v->torn)
		sim_fail(s, "S4: %s runs on disks that are partly rolled back", vms_of(s)->name[k]);
	for (size_t i = 0; i < IMAGE_DISKS; i++) {
		uint64_t block = prng_range(sim_stream(s, STREAM_DEVICES), 0, IMAGE_BLOCKS - 1);

		image_top(v, d->disks, i)->data.at[block] = v->written[i].at[block] = ++v->writes;
	}
}
