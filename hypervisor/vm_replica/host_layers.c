/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_replica/host_layers.h"

#include "base/child.h"
#include "base/file.h"
#include "hypervisor/definition/bases.h"
#include "hypervisor/storage/image.h"
#include "storage/copy.h"
#include "storage/progress.h"
#include "storage/qemu_img.h"

#include <unistd.h>

struct header {
	bool is_image;
	char *base; /* NULL: none */
	char base_format[IMAGE_FORMAT_SIZE];
};

static struct header header_of(const char *path)
{
	_cleanup_close_ int fd = file_exists(path) ? file_open(path) : -1;
	struct header h = {.is_image = fd >= 0 && image_size(fd, &(uint64_t){0})};

	h.base = h.is_image ? image_base(fd, path) : NULL;
	if (h.base)
		image_base_format(fd, h.base_format);
	return h;
}

bool host_is_overlay(const struct host_file *f, const char *path)
{
	_cleanup_free_ char *base = f->is_disk && !f->is_raw ? header_of(path).base : NULL;

	return base;
}

/* ---- a chain becomes the copy */

/* In a child, because an error would end this program, and so hold up the replication. */
static bool attempt(int (*work)(void *words), const char *first, const char *second)
{
	const char *words[] = {first, second};
	_cleanup_child_ struct child *c = child_start(&(struct child_spec){
	    .function = work, .user = words, .out = CHILD_NOTHING, .flags = CHILD_TIED});
	const struct child_result *r;

	while (!(r = child_wait(c, PROGRESS_BEAT_MS)))
		progress_beat();
	return r->status == 0;
}

static int convert(void *from_and_to)
{
	const char **paths = from_and_to;

	progress_on_beat(NULL, NULL);
	volume_copy((struct volume){paths[0], "qcow2"}, (struct volume){paths[1], "qcow2"},
		    (struct copy_options){0});
	return 0;
}

void host_flatten(const Hv__ReplicaDuty *duty, const struct host_file *f, const char *top)
{
	_cleanup_free_ char *partial = hv_xasprintf("%s.partial", f->copy);

	if (file_exists(f->copy))
		return;
	host_make_folder(partial, duty->uuid);
	file_delete(partial);
	if (!attempt(convert, top, partial)) {
		file_delete(partial);
		return;
	}
	if (strcmp(top, f->own) == 0)
		turn_note(partial, top);
	host_move(partial, f->copy, duty->uuid);
}

static int drop_sent(void *state_dir_and_uuid)
{
	const char **words = state_dir_and_uuid;

	carry_files_drop_latest(words[0], words[1]);
	return 0;
}

/* Files that cannot be deleted are left for host_set_aside(). */
void host_turn_layers(const Hv__ReplicaDuty *duty, const struct host_files *files,
		      const char *state_dir)
{
	bool has_layers = duty->keep->n_snapshot_files;

	HOST_FILES_EACH (f, files) {
		if (!host_is_overlay(f, f->own))
			continue;
		host_flatten(duty, f, f->own);
		has_layers = true;
	}
	if (has_layers)
		attempt(drop_sent, state_dir, duty->uuid);
}

/* ---- old disks */

static const struct host_file *find(const struct host_files *files, const char *path)
{
	HOST_FILES_EACH (f, files)
		if (path && (strcmp(f->own, path) == 0 || strcmp(f->old, path) == 0))
			return f;
	return NULL;
}

static const char *present_path(const struct host_file *f)
{
	return file_exists(f->own) ? f->own : f->old;
}

/* The VM's files, and then the others of its snapshots. A number keeps their names apart. */
static struct host_files with_snapshot_files(const Hv__ReplicaDuty *duty)
{
	struct host_files all = host_files_of(duty);
	const Hv__KeepDuty *keep = duty->keep;

	all.at = hv_xrealloc(all.at, all.count + keep->n_snapshot_files + 1, sizeof(*all.at));
	for (size_t i = 0; i < keep->n_snapshot_files; i++) {
		const char *path = keep->snapshot_files[i], *storage = host_storage_of(keep, path);
		_cleanup_free_ char *folder = NULL;
		struct host_file *f = &all.at[all.count];
		struct header h;

		if (!storage || find(&all, path))
			continue;
		folder = host_folder(duty, storage, OLD_DISKS_FOLDER);
		*f = (struct host_file){
		    .own = hv_xstrdup(path),
		    .old = hv_xasprintf("%s/snapshot-%zu-%.200s", folder, i + 1, basename(path))};
		h = header_of(present_path(f));
		f->is_disk = h.is_image;
		free(h.base);
		all.count++;
	}
	return all;
}

static const struct host_file *root_of(const struct host_files *all, const struct host_file *f)
{
	for (size_t depth = 0; depth < all->count; depth++) {
		_cleanup_free_ char *base = header_of(present_path(f)).base;
		const struct host_file *below = find(all, base);

		if (!below)
			break;
		f = below;
	}
	return f;
}

/* A detached disk is not the VM's to discard, so its layers stay where they are. */
static bool is_of_attached_disk(const struct host_files *all, size_t n_own,
				const struct host_file *layer)
{
	const struct host_file *root = root_of(all, layer);

	for (const struct host_file *f = all->at; f < all->at + n_own; f++)
		if (f->is_disk && root_of(all, f) == root)
			return true;
	return false;
}

/* An image that is too damaged for this is set aside as it is. */
static void follow_base(const struct host_files *all, const struct host_file *f)
{
	struct header h = header_of(f->own);
	_cleanup_free_ char *base = h.base, *why = NULL;
	const struct host_file *below = find(all, base);

	if (base)
		program_run(qemu_img_rebase(f->own, below ? below->old : base, h.base_format, true),
			    QEMU_IMG_QUICK_MS, &why);
}

void host_set_aside(const Hv__ReplicaDuty *duty, const struct host_files *files)
{
	_cleanup_(host_files_done) struct host_files all = with_snapshot_files(duty);

	HOST_FILES_EACH (f, &all) {
		_cleanup_free_ char *firmware = hv_xasprintf("%s" FIRMWARE_SUFFIX, f->own);
		_cleanup_free_ char *old_firmware = hv_xasprintf("%s" FIRMWARE_SUFFIX, f->old);

		if (f->is_disk && !is_of_attached_disk(&all, files->count, f))
			continue;
		if (host_is_overlay(f, f->own))
			follow_base(&all, f);
		if (!f->is_disk && f >= all.at + files->count)
			host_move(firmware, old_firmware, duty->uuid);
		host_move(f->own, f->old, duty->uuid);
		progress_beat();
	}
}

/* ---- the definition after a failover */

bool host_forget_bases(xmlDocPtr doc, const struct host_files *files)
{
	bool any = false;

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		if (find(files, device_source(disk)))
			any |= bases_forget(disk);
	return any;
}
