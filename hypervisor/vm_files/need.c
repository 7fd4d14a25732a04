/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The check for other users of a file, before it is deleted, merged into or attached for writing.
 *
 * A file is needed if a VM keeps it under any name, or if it is anywhere in the chain of an image:
 * of a VM's disk, or of any other image in the folders where the cluster's disks are. What cannot
 * be read may need it too, and is a refusal as well.
 */
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/storage/image.h"
#include "hypervisor/storage/pool_place.h"
#include "hypervisor/vm_files/vm_files.h"

#include <dirent.h>
#include <errno.h>
#include <search.h>
#include <string.h>
#include <unistd.h>

#define CHAIN_MAX 200 /* libvirt's limit; it also ends a chain that names itself */

/* A file of the question that exists. */
struct target {
	struct identity id;
	char *path;
	const Hv__KeptFile *attached; /* or NULL */
};

struct search {
	const Hv__NeedQuestion *question;
	struct target *targets;
	size_t n_targets;
	void *seen; /* for tsearch(): identities of files and folders that are dealt with */
};

_noreturn_ static void cannot_tell(const struct search *s, const char *path)
{
	if (!s->n_targets)
		fail_errno("read", path);
	fail(HV_IO,
	     "%s cannot be read (%s), so it is not known whether another VM needs %s: try again "
	     "when that storage works",
	     path, strerror(errno), s->targets[0].path);
}

/* False: there is no such file. */
static bool find(const struct search *s, const char *path, struct stat *ret)
{
	if (stat(path, ret) == 0)
		return true;
	if (errno != ENOENT && errno != ENOTDIR && errno != ELOOP && errno != ENAMETOOLONG)
		cannot_tell(s, path);
	return false;
}

static int compare(const void *a, const void *b)
{
	return identity_compare(a, b);
}

/* True only once for each file. */
static bool is_new(struct search *s, const struct stat *st)
{
	_cleanup_free_ struct identity *id = hv_xcalloc(1, sizeof(*id));

	*id = identity_of(st);
	if (tfind(id, &s->seen, compare))
		return false;
	hv_assert(tsearch(steal_ptr(id), &s->seen, compare));
	return true;
}

static const struct target *target_of(const struct search *s, const struct stat *st)
{
	struct identity id = identity_of(st);

	for (size_t i = 0; i < s->n_targets; i++)
		if (identity_compare(&s->targets[i].id, &id) == 0)
			return &s->targets[i];
	return NULL;
}

/* ---- chains */

static char *base_of(const struct search *s, const char *path, const struct stat *st)
{
	int fd, error;
	char *base;

	if (!S_ISREG(st->st_mode) && !S_ISBLK(st->st_mode))
		return NULL;
	fd = image_open(path, st);
	base = fd >= 0 ? image_base(fd, path) : NULL;
	error = errno;
	if (fd >= 0)
		close(fd);
	errno = error;
	/* A file may be deleted meanwhile, and a device be on other hosts only. */
	if (!base && errno && errno != ENOENT && errno != ENOMEDIUM && errno != ENXIO)
		cannot_tell(s, path);
	return base;
}

/* `vm` is NULL for an image that was found in a folder. */
static void check_chain(const struct search *s, const char *path, struct stat st, const char *vm)
{
	_cleanup_free_ char *base = base_of(s, path, &st);

	for (int depth = 0; base && depth < CHAIN_MAX && find(s, base, &st); depth++) {
		_cleanup_free_ char *above = steal_ptr(base);
		const struct target *t = target_of(s, &st);

		if (t)
			fail(HV_REFUSED, "%s is a backing file of %s%s%s: %s", t->path, path,
			     vm ? ", a disk of VM " : "", vm ? vm : "", s->question->way_out);
		base = base_of(s, above, &st);
	}
}

/* ---- what VMs keep */

/* NULL: no file of this host. */
static char *path_of(const struct search *s, const Hv__KeptFile *kept)
{
	_cleanup_free_ char *folder = NULL;

	if (!*kept->pool)
		return hv_xstrdup(kept->path);
	if (pool_place(POOL_PLACE_DIR, kept->pool, &folder))
		return folder ? path_join(folder, kept->path) : NULL;
	for (size_t i = 0; i < s->n_targets; i++)
		if (strcmp(basename(s->targets[i].path), kept->path) == 0)
			fail(HV_REFUSED, "%s may be a volume of VM %s, and %s", s->targets[i].path,
			     kept->vm, folder);
	return NULL;
}

/* Two <shareable/> disks, or two logs. */
static bool may_share(const Hv__KeptFile *a, const Hv__KeptFile *b)
{
	return a && a->shared && b->shared && a->disk == b->disk;
}

static void check_kept(struct search *s, const Hv__KeptFile *kept)
{
	_cleanup_free_ char *path = path_of(s, kept);
	const struct target *t;
	struct stat st;

	if (!path || !find(s, path, &st))
		return;
	t = target_of(s, &st);
	if (t && !may_share(t->attached, kept)) {
		bool same = strcmp(path, t->path) == 0;

		fail(HV_REFUSED, "VM %s uses %s%s%s: %s", kept->vm, t->path,
		     same ? "" : " under the name ", same ? "" : path, s->question->way_out);
	}
	if (!S_ISDIR(st.st_mode))
		is_new(s, &st);
	if (!kept->raw)
		check_chain(s, path, st, kept->vm);
}

/* ---- other images */

static bool is_vm_folder(const char *path)
{
	const char *dot = strrchr(path, '.');

	return dot && strcmp(dot, VM_FOLDER_SUFFIX) == 0;
}

/* Also the folders that `vm create` has made in it. */
static void check_folder(struct search *s, const char *folder)
{
	struct dirent *entry;
	struct stat st;
	DIR *dir;

	if (!find(s, folder, &st) || !S_ISDIR(st.st_mode) || !is_new(s, &st))
		return;
	dir = fdopendir(image_open(folder, &st));
	if (!dir && stat(folder, &st) != 0 && errno == ENOENT)
		return;
	if (!dir)
		cannot_tell(s, folder);
	while (errno = 0, (entry = readdir(dir))) {
		_cleanup_free_ char *path = path_join(folder, entry->d_name);

		if (!find(s, path, &st))
			continue;
		if (S_ISDIR(st.st_mode) && is_vm_folder(path))
			check_folder(s, path);
		else if (S_ISREG(st.st_mode) && is_new(s, &st))
			check_chain(s, path, st, NULL);
	}
	if (errno)
		cannot_tell(s, folder);
	closedir(dir);
}

static void check_beside(struct search *s, const char *path)
{
	_cleanup_free_ char *folder = NULL, *parent = NULL;

	if (!path || *path != '/' || strncmp(path, "/dev/", strlen("/dev/")) == 0)
		return;
	folder = path_folder(path);
	parent = is_vm_folder(folder) ? path_folder(folder) : NULL;
	check_folder(s, parent ? parent : folder);
}

/* Takes `path`. Logs may go to /dev/null. */
static void add_target(struct search *s, char *path, const Hv__KeptFile *attached)
{
	_cleanup_free_ char *taken = path;
	struct stat st;

	if (!path || !find(s, path, &st) || (!S_ISREG(st.st_mode) && !S_ISBLK(st.st_mode)))
		return;
	is_new(s, &st);
	s->targets = hv_xrealloc(s->targets, s->n_targets + 1, sizeof(*s->targets));
	s->targets[s->n_targets++] = (struct target){identity_of(&st), steal_ptr(taken), attached};
}

static void search(struct search *s)
{
	const Hv__NeedQuestion *q = s->question;

	for (size_t i = 0; i < q->n_own; i++) {
		_cleanup_free_ char *path = path_of(s, q->own[i]);
		struct stat st;

		if (path && find(s, path, &st) && !S_ISDIR(st.st_mode))
			is_new(s, &st);
	}
	for (size_t i = 0; i < q->n_others; i++)
		check_kept(s, q->others[i]);
	for (size_t i = 0; i < s->n_targets; i++)
		check_beside(s, s->targets[i].path);
	for (size_t i = 0; i < q->n_others; i++) {
		_cleanup_free_ char *path = q->others[i]->disk ? path_of(s, q->others[i]) : NULL;

		check_beside(s, path);
	}
}

void need_check(const Hv__NeedQuestion *question)
{
	struct search s = {.question = question};

	for (size_t i = 0; i < question->n_attached; i++)
		add_target(&s, path_of(&s, question->attached[i]), question->attached[i]);
	for (size_t i = 0; i < question->n_files; i++)
		add_target(&s, hv_xstrdup(question->files[i]), NULL);
	if (s.n_targets)
		search(&s);
	while (s.n_targets)
		free(s.targets[--s.n_targets].path);
	free(s.targets);
	tdestroy(s.seen, free);
}
