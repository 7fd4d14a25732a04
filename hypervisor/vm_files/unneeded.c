/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The images, saved memory and VM folders of a storage that no VM keeps, and that no image in any
 * storage names as its base. They are only listed.
 */
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/vm_files/usage.h"
#include "hypervisor/vm_files/vm_files.h"
#include "proto/host_copy.h"
#include "proto/storage_kind.h"

#include <string.h>
#include <unistd.h>

#define LISTED_MAX 500
#define SAVE_MAGIC "LibvirtQemud" /* of a complete file, and of one that was not finished */

struct stray {
	char *path; /* without links */
	char *base;
	struct stat st;
};

/* The walk has no room for a context, and this program asks once. */
static struct {
	const struct place *place;
	struct stray *at; /* the files in `place` that no VM keeps, folder by folder */
	size_t count;
	struct walk bases;
} strays;

/* NULL: the path is in none. */
static char *vm_folder_of(const char *path)
{
	const char *end = strstr(path, VM_FOLDER_SUFFIX "/");

	return end ? hv_xstrndup(path, (size_t)(end - path) + strlen(VM_FOLDER_SUFFIX)) : NULL;
}

void unneeded_spare_folder(struct survey *s, const char *path)
{
	_cleanup_free_ char *folder = vm_folder_of(path);
	struct stat st;

	if (folder && walk_find(&s->walk, folder, &st))
		walk_is_new(&s->used_folders, &st);
}

/* Returns the first base. A chain within one VM folder does not make that folder needed. */
static char *spare_bases(struct survey *s, const char *path, const struct stat *st)
{
	_cleanup_chain_ struct chain c = {.path = path, .st = *st};
	_cleanup_free_ char *own = vm_folder_of(path);
	char *first = NULL;

	while (chain_next(&s->walk, &c)) {
		_cleanup_free_ char *real = realpath(c.path, NULL);
		_cleanup_free_ char *folder = real ? vm_folder_of(real) : NULL;

		walk_is_new(&strays.bases, &c.st);
		if (folder && (!own || strcmp(own, folder) != 0))
			unneeded_spare_folder(s, real);
		if (!first)
			first = steal_ptr(real);
	}
	return first;
}

static void visit(struct walk *w, const char *path, const struct stat *st)
{
	struct survey *s = (struct survey *)w;
	_cleanup_free_ char *real = realpath(path, NULL);
	_cleanup_free_ char *base = spare_bases(s, real ? real : path, st);

	if (!real || survey_place_of(s, real) != strays.place)
		return;
	strays.at = hv_xrealloc(strays.at, strays.count + 1, sizeof(*strays.at));
	strays.at[strays.count++] = (struct stray){steal_ptr(real), steal_ptr(base), *st};
}

/* NULL: it is neither. An ISO image is a library's, and is not missed by being unused. */
static const char *kind_of(const struct stray *f)
{
	static const char *const suffixes[] = {".qcow2", ".qcow", ".img", ".raw",
					       ".vmdk",	 ".vdi",  ".vhd", ".vhdx"};
	const char *dot = strrchr(f->path, '.');
	char magic[sizeof(SAVE_MAGIC)] = "";
	int fd = image_open(f->path, &f->st);
	uint64_t bytes;
	bool image = fd >= 0 && image_size(fd, &bytes);
	bool memory =
	    fd >= 0 && pread(fd, magic, sizeof(magic) - 1, 0) > 0 && strcmp(magic, SAVE_MAGIC) == 0;

	if (fd >= 0)
		close(fd);
	for (size_t i = 0; dot && i < ARRAY_SIZE(suffixes); i++)
		image |= strcasecmp(dot, suffixes[i]) == 0;
	return memory ? "saved memory" : image ? "image" : NULL;
}

/* The files of a VM folder add up to one item. */
static void add(Hv__UnneededFiles *list, const char *path, const char *kind, const struct stray *f)
{
	Hv__UnneededFile *item = list->n_files ? list->files[list->n_files - 1] : NULL;
	uint64_t modified_ms = f->st.st_mtime > 0 ? (uint64_t)f->st.st_mtime * 1000 : 0;

	if (!item || strcmp(item->path, path) != 0) {
		item = MESSAGE_NEW(unneeded_file);
		message_set(&item->path, path);
		message_set(&item->kind, kind);
		message_set(&item->backing_file, f->base && path == f->path ? f->base : "");
		MESSAGE_APPEND(list, files, item);
	}
	item->used_bytes += allocated_bytes(&f->st);
	list->used_bytes += allocated_bytes(&f->st);
	if (modified_ms > item->modified_wall_ms)
		item->modified_wall_ms = modified_ms;
}

/* An overlay of a copy, which goes with that VM. */
static bool is_keepers(const char *path)
{
	return strstr(basename(path), REPLICA_SUFFIX ".") == basename(path) + HV_UUID_LEN;
}

/* `replica list` names the folders of a copy on this host, and of old disks. */
static bool is_of_host_copy(const char *folder)
{
	const char *name = basename(folder);
	char uuid[HV_UUID_LEN + 1];

	return (sscanf(name, HOST_COPY_FOLDER "%36s", uuid) == 1 ||
		sscanf(name, OLD_DISKS_FOLDER "%36s", uuid) == 1) &&
	       hv_uuid_valid(uuid);
}

static void judge(struct survey *s, const struct stray *f, Hv__UnneededFiles *list)
{
	_cleanup_free_ char *folder = vm_folder_of(f->path);
	const char *kind;
	struct stat st;

	if (folder && is_of_host_copy(folder))
		return;
	if (folder && walk_find(&s->walk, folder, &st) && !walk_has_seen(&s->used_folders, &st))
		add(list, folder, "VM folder", f);
	else if (!walk_has_seen(&strays.bases, &f->st) && !is_keepers(f->path) &&
		 (kind = kind_of(f)))
		add(list, f->path, kind, f);
}

static int by_path(const void *a, const void *b)
{
	return strcmp(((const struct stray *)a)->path, ((const struct stray *)b)->path);
}

static int largest_first(const void *a, const void *b)
{
	const Hv__UnneededFile *x = *(Hv__UnneededFile *const *)a,
			       *y = *(Hv__UnneededFile *const *)b;

	if (x->used_bytes != y->used_bytes)
		return x->used_bytes > y->used_bytes ? -1 : 1;
	return strcmp(x->path, y->path);
}

Hv__UnneededFiles *unneeded_list(struct survey *s, const struct place *place)
{
	Hv__UnneededFiles *list = MESSAGE_NEW(unneeded_files);

	strays.place = place;
	/* A storage within another comes first, so that it gets its whole depth. */
	for (size_t i = s->n_places; i--;)
		walk_folder(&s->walk, s->places[i].path, WALK_STORAGE_DEPTH, visit);
	if (strays.count)
		qsort(strays.at, strays.count, sizeof(*strays.at), by_path);
	for (size_t i = 0; i < strays.count; i++) {
		judge(s, &strays.at[i], list);
		free(strays.at[i].path);
		free(strays.at[i].base);
	}
	free(steal_ptr(strays.at));
	strays.count = 0;
	walk_done(&strays.bases);
	list->count = (uint32_t)list->n_files;
	if (list->n_files)
		qsort(list->files, list->n_files, sizeof(*list->files), largest_first);
	while (list->n_files > LISTED_MAX)
		message_freep(&list->files[--list->n_files]);
	if (s->doubt)
		message_set(&list->doubt, s->doubt);
	else if (s->lack && list->count)
		message_set(&list->doubt, s->lack);
	return list;
}
