/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_replica/host_layers.h"

#include "base/child.h"
#include "base/file.h"
#include "base/text.h"
#include "hypervisor/backup/bitmap_layers.h"
#include "hypervisor/definition/bases.h"
#include "hypervisor/storage/image.h"
#include "hypervisor/vm_files/walk.h"
#include "hypervisor/vm_replica/host_merge.h"
#include "storage/copy.h"
#include "storage/progress.h"
#include "storage/qemu_img.h"

#include <unistd.h>

#define STALL_MINUTES 10
#define STRAY "found-"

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

static void ignore(struct walk *w _unused_, const char *path _unused_)
{
}

uint64_t host_chain_bytes(const char *top)
{
	_cleanup_(walk_done) struct walk walk = {.unreadable = ignore};
	_cleanup_chain_ struct chain c = {.path = top};
	uint64_t bytes = 0;

	for (bool more = walk_find(&walk, top, &c.st); more; more = chain_next(&walk, &c))
		bytes += (uint64_t)c.st.st_blocks * S_BLKSIZE;
	return bytes;
}

/* The VM's own definition may still name these paths, but means the files on its new host. */
static char *ask_others(const Hv__ReplicaDuty *duty, char **paths, size_t count, bool vms_only)
{
	const Hv__NeedQuestion *asked = duty->keep->need;
	_cleanup_free_ Hv__KeptFile **others = hv_xcalloc(asked->n_others + 1, sizeof(void *));
	Hv__NeedQuestion q = *asked;

	q.files = paths;
	q.n_files = count;
	q.others = others;
	q.n_others = 0;
	q.vms_only = vms_only;
	q.way_out = (char *)"delete them when nothing needs them";
	for (size_t i = 0; i < asked->n_others; i++)
		if (strcmp(asked->others[i]->vm, duty->name) != 0)
			others[q.n_others++] = asked->others[i];
	return count ? host_ask_need(&q) : NULL;
}

/* ---- a chain becomes the copy */

struct work {
	void (*run)(const struct work *w);
	const Hv__ReplicaDuty *duty;
	const struct host_file *file;
	const char *state_dir, *from, *to;
};

static int run_in_child(void *work)
{
	const struct work *w = work;

	progress_on_beat(NULL, NULL);
	progress_unmute();
	w->run(w);
	return 0;
}

/*
 * In a child, because an error would end this program, and so hold up the replication. A stall does end it:
 * the storage may recover, and the chain is still there when the chore is repeated.
 */
static bool attempt(struct work w)
{
	_cleanup_child_ struct child *c =
	    child_start(&(struct child_spec){.function = run_in_child,

					     .user = &w,
					     .out = CHILD_KEEP,
					     .timeout_ms = STALL_MINUTES * 60000,
					     .flags = CHILD_TIED | CHILD_STALL});
	const struct child_result *r;

	while (!(r = child_wait(c, PROGRESS_BEAT_MS)))
		progress_beat();
	progress_beat();
	if (r->end == CHILD_TIMED_OUT)
		fail(HV_TIMEOUT,
		     "making the replica from the VM's former disks has stalled for %d "
		     "minutes: check their storage",
		     STALL_MINUTES);
	return r->status == 0;
}

static void convert(const struct work *w)
{
	volume_copy((struct volume){w->from, "qcow2"}, (struct volume){w->to, "qcow2"},
		    (struct copy_options){0});
}

void host_flatten(const Hv__ReplicaDuty *duty, const struct host_file *f, const char *top)
{
	_cleanup_free_ char *partial = hv_xasprintf("%s.partial", f->copy);

	if (file_exists(f->copy))
		return;
	host_make_folder(partial, duty->uuid);
	file_delete(partial, DELETE_SCRATCH);
	if (!attempt((struct work){.run = convert, .from = top, .to = partial})) {
		file_delete(partial, DELETE_SCRATCH);
		return;
	}
	if (strcmp(top, f->own) == 0) {
		bitmaps_hand_on(top, partial);
		turn_note(partial, top);
	}
	host_move(partial, f->copy, duty->uuid);
}

static void merge(const struct work *w)
{
	host_merge(w->duty, w->file, w->state_dir);
}

static void drop_sent(const struct work *w)
{
	carry_files_drop_latest(w->state_dir, w->duty->uuid);
}

/* Files that cannot be deleted are left for host_set_aside(). */
void host_turn_layers(const Hv__ReplicaDuty *duty, const struct host_files *files,
		      const char *state_dir)
{
	/* Another VM may have got a layer as a read-only disk since the migration began. */
	_cleanup_free_ char *reader =
	    ask_others(duty, duty->keep->snapshot_files, duty->keep->n_snapshot_files, true);
	bool has_layers = duty->keep->n_snapshot_files;

	HOST_FILES_EACH (f, files) {
		if (!host_is_overlay(f, f->own))
			continue;
		if (!reader && !file_exists(f->copy) &&
		    !attempt((struct work){
			.run = merge, .duty = duty, .file = f, .state_dir = state_dir}))
			host_merge_recover(duty, state_dir);
		host_flatten(duty, f, f->own);
		has_layers = true;
	}
	if (has_layers && !reader)
		attempt((struct work){.run = drop_sent, .duty = duty, .state_dir = state_dir});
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

/* Takes the file if it is an overlay on one of `all` that no VM has. */
static bool take_stray(const Hv__ReplicaDuty *duty, struct host_files *all, struct host_file stray)
{
	_cleanup_free_ char *own = stray.own, *old = stray.old, *base = NULL, *why = NULL;
	char *path = (char *)present_path(&stray);
	struct stat st;

	if (find(all, own) || lstat(path, &st) != 0 || !S_ISREG(st.st_mode))
		return false;
	base = header_of(path).base;
	if (!find(all, base) || find(all, base)->stays || (why = ask_others(duty, &path, 1, true)))
		return false;
	all->at = hv_xrealloc(all->at, all->count + 1, sizeof(*all->at));
	all->at[all->count++] =
	    (struct host_file){.own = steal_ptr(own), .old = steal_ptr(old), .is_disk = true};
	return true;
}

/* Looks beside a disk, and where an interrupted chore has put what it found. True: one was taken. */
static bool take_strays_beside(const Hv__ReplicaDuty *duty, struct host_files *all, size_t disk)
{
	_cleanup_free_ char *folder = path_parent(all->at[disk].own);
	_cleanup_free_ char *old_folder = path_parent(all->at[disk].old);
	bool any = false;

	for (int is_old = 0; is_old < 2; is_old++) {
		_cleanup_closedir_ DIR *dir = opendir(is_old ? old_folder : folder);

		for (const struct dirent *e; dir && (e = readdir(dir));) {
			const char *name = is_old ? text_after(e->d_name, STRAY) : e->d_name;

			if (name && text_ends(name, ".qcow2"))
				any |= take_stray(
				    duty, all,
				    (struct host_file){
					.own = path_join(folder, name),
					.old = hv_xasprintf("%s/" STRAY "%s", old_folder, name)});
		}
	}
	return any;
}

/*
 * After a forced quorum the log may lack this host's latest snapshots. Their overlays have the VM's last
 * writes here, and would otherwise lie on the disk that takes their base's path.
 */
static void take_strays(const Hv__ReplicaDuty *duty, struct host_files *all, size_t n_own)
{
	for (size_t i = 0; i < n_own; i++)
		while (all->at[i].is_disk && take_strays_beside(duty, all, i))
			progress_beat();
}

/* The VM's files, and then those of its snapshots: overlays before their bases, with a number each. */
static struct host_files with_snapshot_files(const Hv__ReplicaDuty *duty)
{
	struct host_files all = host_files_of(duty);
	const Hv__KeepDuty *keep = duty->keep;

	all.at = hv_xrealloc(all.at, all.count + keep->n_snapshot_files + 1, sizeof(*all.at));
	for (size_t i = keep->n_snapshot_files; i-- > 0;) {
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

static char *why_needed(const Hv__ReplicaDuty *duty, const struct host_files *all,
			const struct host_file *root)
{
	_cleanup_free_ char **paths = hv_xcalloc(all->count, sizeof(*paths));
	size_t count = 0;

	HOST_FILES_EACH (f, all)
		if (f->is_disk && root_of(all, f) == root)
			paths[count++] = (char *)present_path(f);
	return ask_others(duty, paths, count, false);
}

/* Gives each overlay the absolute path that its base has now. */
static void follow_bases(const struct host_files *all, char **problem)
{
	HOST_FILES_EACH (f, all) {
		bool follows = !f->stays && host_is_overlay(f, present_path(f));
		struct header h = follows ? header_of(present_path(f)) : (struct header){0};
		_cleanup_free_ char *base = h.base, *why = NULL;
		const struct host_file *below = find(all, base);

		if (!base)
			continue;
		program_run(qemu_img_rebase(present_path(f), below ? present_path(below) : base,
					    h.base_format, true),
			    QEMU_IMG_QUICK_MS, &why);
		if (why && !*problem)
			*problem = hv_xasprintf("the old disk %s has lost track of its base: %s",
						f->old, why);
		progress_beat();
	}
}

/* A detached disk or a linked clone may lie on a snapshot's layer. */
static void find_needed(const Hv__ReplicaDuty *duty, struct host_files *all, size_t n_own,
			char **problem)
{
	for (const struct host_file *root = all->at + n_own; root < all->at + all->count; root++) {
		_cleanup_free_ char *why = root->is_disk && root_of(all, root) == root
					       ? why_needed(duty, all, root)
					       : NULL;

		for (struct host_file *f = all->at + n_own; why && f < all->at + all->count; f++)
			f->stays |= root_of(all, f) == root && file_exists(f->own);
		if (why && !*problem)
			*problem = hv_xasprintf("layers of snapshots stay at their paths: %s", why);
	}
}

char *host_set_aside(const Hv__ReplicaDuty *duty, const struct host_files *files)
{
	_cleanup_(host_files_done) struct host_files all = with_snapshot_files(duty);
	char *problem = NULL;

	find_needed(duty, &all, files->count, &problem);
	take_strays(duty, &all, files->count);
	follow_bases(&all, &problem);
	HOST_FILES_EACH (f, &all) {
		_cleanup_free_ char *firmware = hv_xasprintf("%s" FIRMWARE_SUFFIX, f->own);
		_cleanup_free_ char *old_firmware = hv_xasprintf("%s" FIRMWARE_SUFFIX, f->old);

		if (!f->is_disk && f >= all.at + files->count)
			host_move(firmware, old_firmware, duty->uuid);
		if (!f->stays)
			host_move(f->own, f->old, duty->uuid);
	}
	follow_bases(&all, &problem);
	return problem;
}

void host_rebase_overlays(const char *from, const char *to)
{
	_cleanup_free_ char *folder = path_parent(from);
	_cleanup_closedir_ DIR *dir = file_exists(from) ? opendir(folder) : NULL;

	for (const struct dirent *e; dir && (e = readdir(dir));) {
		_cleanup_free_ char *path = path_join(folder, e->d_name), *base = NULL, *why = NULL;
		struct header h;
		struct stat st;

		if (!text_ends(path, ".qcow2") || lstat(path, &st) != 0 || !S_ISREG(st.st_mode))
			continue;
		h = header_of(path);
		base = h.base;
		if (base && strcmp(base, from) == 0)
			program_run(qemu_img_rebase(path, to, h.base_format, true),
				    QEMU_IMG_QUICK_MS, &why);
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
