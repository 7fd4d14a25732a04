/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The check for other users of a file, before it is deleted, merged into or attached for writing.
 *
 * A file is needed if a VM keeps it under any name, or if it is anywhere in the chain of an image:
 * of a VM's disk, or of any other image in the cluster's storages. A VM's disk that this host lacks
 * may need it too, unless its own host denies that (need_hosts.h). So may what cannot be read in
 * the folders of disks. That is a failure (HV_IO),
 * but only if no user is found (HV_REFUSED): the start of a VM goes on after a failure.
 *
 * The other way round, a file is not attached if a VM writes to one of its bases.
 */
#include "base/clock.h"
#include "base/text.h"
#include "hypervisor/storage/pool_place.h"
#include "hypervisor/vm_files/foreign_image.h"
#include "hypervisor/vm_files/need_hosts.h"
#include "hypervisor/vm_files/vm_files.h"
#include "hypervisor/vm_files/walk.h"
#include "proto/host_copy.h"
#include "proto/phrases.h"
#include "proto/storage_kind.h"
#include "storage/innermost.h"

#include <errno.h>
#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

#define STORAGES_MS 5000 /* for the rest of the storages; `vm add` waits 10 s in all */

/* A file of the question that exists. */
struct target {
	struct identity id;
	char *path;
	const Hv__KeptFile *attached; /* or NULL */
	bool joined;
};

/* A base of an attached target. */
struct base {
	struct identity id;
	const char *image, *vm;
};

struct search {
	struct walk walk;
	const Hv__NeedQuestion *question;
	struct target *targets;
	struct base *bases;
	size_t n_targets, n_bases;
	char *doubt;	     /* the first thing that could not be found out */
	struct walk checked; /* the images whose chain has been followed */
	uint64_t end_ms;     /* of the walk through the storages */
	struct need_hosts hosts;
};

static void cannot_tell(struct walk *w, const char *path)
{
	struct search *s = (struct search *)w;

	if (s->doubt)
		return;
	if (!s->n_targets)
		s->doubt = hv_xasprintf("cannot read %s: %s", path, strerror(errno));
	else
		s->doubt =
		    hv_xasprintf("%s cannot be read (%s), so it is not known whether another "
				 "VM needs %s: try again when that storage works",
				 path, strerror(errno), s->targets[0].path);
}

static const struct target *target_of(const struct search *s, const struct stat *st)
{
	struct identity id = identity_of(st);

	for (size_t i = 0; i < s->n_targets; i++)
		if (identity_compare(&s->targets[i].id, &id) == 0)
			return &s->targets[i];
	return NULL;
}

/* ---- storages that this host lacks */

/* NULL: the innermost storage of the path is none of them. */
static const Hv__LackedStorage *lacked_at(const Hv__NeedQuestion *q, const char *path)
{
	const Hv__LackedStorage *found = INNERMOST_ITEM(path, q->lacked, q->n_lacked, place);

	return found && !innermost_place(path, q->places, q->n_places, found->place) ? found : NULL;
}

/* Any file can be a raw base, so only the names that the cluster and libvirt give rule that out. */
static bool may_be_base(const struct target *t)
{
	static const char *const others[] = {"*.domain.xml", "*.memory.save", "*" FIRMWARE_SUFFIX,
					     KEPT_NVRAM_FOLDER "*"};

	if (t->attached)
		return t->attached->disk;
	for (size_t i = 0; i < ARRAY_SIZE(others); i++)
		if (fnmatch(others[i], t->path, 0) == 0)
			return false;
	return true;
}

/* NULL: no target is a disk that is changed, so other VMs' chains do not matter. */
static const struct target *endangered_image(const struct search *s)
{
	for (const struct target *t = s->targets; t < s->targets + s->n_targets; t++)
		if (!t->joined && may_be_base(t))
			return t;
	return NULL;
}

static char *way_out_of(const Hv__LackedStorage *lacked, const Hv__KeptFile *disk)
{
	const char *host = "it";

	if (!lacked->n_hosts)
		return hv_xstrdup(lacked->way_out);
	for (size_t i = 0; i < lacked->n_hosts; i++)
		if (lacked->hosts[i]->id == disk->host)
			host = lacked->hosts[i]->name;
	return hv_xasprintf("try again when its host answers (start %s), or " PHRASE_EDIT_VM
			    "%s' to %s",
			    host, disk->vm, lacked->way_out);
}

/*
 * `file` is the disk or in its chain. If it is missing on a storage that this host has, it is simply
 * gone. If it is found on a local storage, the VM's host may have another file of that name.
 */
static void check_elsewhere(struct search *s, const Hv__KeptFile *disk, const char *pool,
			    const char *file, bool missing)
{
	_cleanup_free_ char *path =
	    *pool ? hv_xasprintf(HV_POOL "%s/%s", pool, file) : hv_xstrdup(file);
	_cleanup_free_ char *folder = NULL, *doubt = NULL, *way_out = NULL;
	const struct target *t = endangered_image(s);
	const Hv__LackedStorage *lacked;

	storage_place_tidy(path);
	lacked = t ? lacked_at(s->question, path) : NULL;
	if (!lacked)
		return;
	folder = path_parent(path);
	way_out = way_out_of(lacked, disk);
	if (missing && (!lacked->trusts_vm_folders || !storage_is_vm_folder(folder)))
		doubt = hv_xasprintf("VM %s has %s on a storage that the checking host lacks, "
				     "so it is not known whether it needs %s: %s",
				     disk->vm, path, t->path, way_out);
	if (!doubt && s->question->before_start) /* many VMs may start at once */
		return;
	if (!need_hosts_add(&s->hosts, lacked, disk, doubt) && !s->doubt)
		s->doubt = steal_ptr(doubt);
}

/* ---- chains */

static void check_data_file(struct walk *w, const char *image, const struct stat *st)
{
	const struct search *s = (struct search *)w;
	const struct target *t = target_of(s, st);

	if (t)
		fail(HV_REFUSED, "%s holds the data of %s: %s", t->path, image,
		     s->question->way_out);
}

/* An overlay that was merged and left behind is older than its base's last write. */
static void check_unspoiled(const char *base, const struct stat *base_st, const char *image,
			    const struct stat *image_st)
{
	const struct timespec *a = &image_st->st_mtim, *b = &base_st->st_mtim;
	int fd;

	if (a->tv_sec != b->tv_sec ? a->tv_sec < b->tv_sec : a->tv_nsec < b->tv_nsec)
		return;
	fd = image_open(image, image_st);
	if (fd < 0 || image_has_data(fd))
		fail(HV_EXISTS,
		     "%s is a backing file of %s, which no VM has and a start would damage. That "
		     "may be a linked clone, or this VM's latest data",
		     base, image);
	close(fd);
}

static const char *way_out_for_overlay(const struct search *s, const char *path, const char *vm)
{
	if (!vm && strstr(path, "/" OLD_DISKS_FOLDER))
		return "delete that old disk first, with 'hvcluster replica discard'";
	return s->question->way_out;
}

/* `disk` is NULL for an image that was found in a folder. */
static void check_chain(struct search *s, const char *path, struct stat st,
			const Hv__KeptFile *disk)
{
	const char *vm = disk ? disk->vm : NULL;
	_cleanup_chain_ struct chain c = {.path = path, .st = st};

	while (chain_next(&s->walk, &c)) {
		const struct target *t = target_of(s, &c.st);

		if (t && !vm && s->question->before_start)
			check_unspoiled(t->path, &c.st, path, &st);
		else if (t && !t->joined)
			fail(HV_REFUSED, "%s is a backing file of %s%s%s: %s", t->path, path,
			     vm ? ", a disk of VM " : "", vm ? vm : "",
			     way_out_for_overlay(s, path, vm));
	}
	if (vm && c.path)
		check_elsewhere(s, disk, "", c.path, true);
}

/* ---- what VMs keep */

/* NULL: no file of this host. */
static char *path_of(const Hv__KeptFile *kept)
{
	return *kept->pool ? pool_volume_path(kept->pool, kept->path) : hv_xstrdup(kept->path);
}

/* An inactive pool may lack its mount, and be a target's folder under another name. */
static void check_missing_volume(struct search *s, const Hv__KeptFile *kept)
{
	_cleanup_free_ char *place = NULL;

	if (!*kept->pool || pool_place(POOL_PLACE_DIR, kept->pool, &place))
		return;
	for (size_t i = 0; !s->doubt && i < s->n_targets; i++)
		if (strcmp(basename(s->targets[i].path), kept->path) == 0)
			s->doubt = hv_xasprintf("%s may be a volume of VM %s, whose pool is not "
						"active on this host: virsh pool-start %s",
						s->targets[i].path, kept->vm, kept->pool);
}

static void check_writer(const struct search *s, const char *vm, const char *path,
			 struct identity id)
{
	for (size_t i = 0; i < s->n_bases; i++)
		if (identity_compare(&s->bases[i].id, &id) == 0)
			fail(HV_REFUSED, "VM %s writes to %s, which is a backing file of %s: %s",
			     vm, path, s->bases[i].image,
			     strcmp(s->bases[i].vm, vm) == 0
				 ? "it can have only one of them as a disk"
				 : "make the linked clone of a snapshot of that VM, or stop that "
				   "VM first");
}

/* Two <shareable/> disks, or two logs. */
static bool may_share(const Hv__KeptFile *a, const Hv__KeptFile *b)
{
	return a && a->shared && b->shared && a->disk == b->disk;
}

static void check_kept(struct search *s, const Hv__KeptFile *kept)
{
	_cleanup_free_ char *path = path_of(kept);
	const struct target *t;
	struct stat st;
	bool missing = !path || !walk_find(&s->walk, path, &st);

	if (missing)
		check_missing_volume(s, kept);
	if (kept->disk && !kept->raw && !kept->base_named)
		check_elsewhere(s, kept, kept->pool, kept->path, missing);
	if (missing)
		return;
	if (kept->written)
		check_writer(s, kept->vm, path, identity_of(&st));
	t = target_of(s, &st);
	if (t && (t->joined ? kept->sole : !may_share(t->attached, kept))) {
		bool same = strcmp(path, t->path) == 0;

		fail(HV_REFUSED, "VM %s uses %s%s%s: %s", kept->vm, t->path,
		     same ? "" : " under the name ", same ? "" : path, s->question->way_out);
	}
	if (!S_ISDIR(st.st_mode))
		walk_is_new(&s->walk, &st);
	if (!kept->raw)
		check_chain(s, path, st, kept);
}

/* ---- other images */

static void check_image(struct walk *w, const char *path, const struct stat *st)
{
	struct search *s = (struct search *)w;

	if (walk_is_new(&s->checked, st))
		check_chain(s, path, *st, NULL);
}

static void check_beside(struct search *s, const char *path)
{
	_cleanup_free_ char *folder = NULL, *parent = NULL;

	if (!path || *path != '/' || !storage_at_has(path, CAN_FOLDERS))
		return;
	folder = path_folder(path);
	parent = storage_is_vm_folder(folder) ? path_folder(folder) : NULL;
	walk_folder(&s->walk, parent ? parent : folder, 0, check_image);
}

static void ignore(struct walk *w, const char *path)
{
}

/* The mount point of a storage that this host lacks may hang. */
static bool is_beyond_reach(const struct walk *w, const char *path)
{
	const struct search *s = (const struct search *)w;

	for (size_t i = 0; i < s->question->n_lacked; i++)
		if (!s->question->lacked[i]->trusts_vm_folders &&
		    strcmp(path, s->question->lacked[i]->place) == 0)
			return true;
	return mono_ms() > s->end_ms;
}

static int inner_first(const void *a, const void *b)
{
	return strcmp(*(char *const *)b, *(char *const *)a);
}

/*
 * A second walk, through the rest of the storages. That may be anybody's, and of any size, so
 * neither an unreadable file nor the end of the time is a doubt.
 */
static void check_storages(struct search *s)
{
	const Hv__NeedQuestion *q = s->question;

	walk_done(&s->checked);
	s->checked = s->walk;
	s->walk = (struct walk){
	    .unreadable = ignore, .avoids = is_beyond_reach, .data_file = check_data_file};
	s->end_ms = mono_ms() + STORAGES_MS;
	/* A storage within another comes first, so that it gets its whole depth. */
	if (q->n_places)
		qsort(q->places, q->n_places, sizeof(*q->places), inner_first);
	/* First one level of each, so that one huge storage cannot use up the time of all. */
	for (unsigned depth = 1; depth <= WALK_STORAGE_DEPTH; depth += WALK_STORAGE_DEPTH - 1) {
		walk_done(&s->walk);
		for (size_t i = 0; i < q->n_places; i++) {
			const char *place = q->places[i];
			_cleanup_free_ char *pool =
			    storage_kind_at(place) == STORAGE_KIND_POOL
				? pool_volume_path(place + strlen(HV_POOL), ".")
				: NULL;

			if (pool || *place == '/')
				walk_folder(&s->walk, pool ? pool : place, depth, check_image);
		}
	}
}

/* ---- the files in question */

static void add_bases(struct search *s, const char *vm, const char *image, struct stat st)
{
	_cleanup_chain_ struct chain c = {.path = image, .st = st};

	while (chain_next(&s->walk, &c)) {
		s->bases = hv_xrealloc(s->bases, s->n_bases + 1, sizeof(*s->bases));
		s->bases[s->n_bases++] = (struct base){identity_of(&c.st), image, vm};
	}
}

static void check_raw(const Hv__KeptFile *disk, bool by_header_alone)
{
	_cleanup_free_ char *path = path_of(disk);
	struct stat st;
	int fd;

	if (!path || stat(path, &st) != 0 || (!S_ISREG(st.st_mode) && !S_ISBLK(st.st_mode)))
		return;
	fd = image_open(path, &st);
	if (fd >= 0)
		foreign_image_refuse_as_raw(path, fd, by_header_alone);
}

/* Takes `path`. Logs may go to /dev/null. */
static void add_target(struct search *s, char *path, const Hv__KeptFile *attached, bool joined)
{
	_cleanup_free_ char *taken = path;
	struct stat st;

	if (!path || !walk_find(&s->walk, path, &st) ||
	    (!S_ISREG(st.st_mode) && !S_ISBLK(st.st_mode)))
		return;
	walk_is_new(&s->walk, &st);
	s->targets = hv_xrealloc(s->targets, s->n_targets + 1, sizeof(*s->targets));
	s->targets[s->n_targets++] =
	    (struct target){identity_of(&st), steal_ptr(taken), attached, joined};
	if (attached && attached->disk && !attached->raw)
		add_bases(s, attached->vm, path, st);
}

static bool is_log(const struct target *t)
{
	return t->attached && t->attached->shared && !t->attached->disk;
}

/* A start empties a log, also one that is the VM's own disk or base under another name. */
static void check_log(const struct search *s, const struct target *log)
{
	const char *disk = NULL;

	for (size_t i = 0; i < s->n_targets; i++)
		if (!is_log(&s->targets[i]) && identity_compare(&s->targets[i].id, &log->id) == 0)
			disk = s->targets[i].path;
	for (size_t i = 0; i < s->n_bases; i++)
		if (identity_compare(&s->bases[i].id, &log->id) == 0)
			disk = s->bases[i].image;
	if (disk)
		fail(HV_REFUSED, "the log %s holds data of %s: give the log a file of its own",
		     log->path, disk);
}

static void search(struct search *s)
{
	const Hv__NeedQuestion *q = s->question;

	s->walk.data_file = check_data_file;
	for (const struct target *t = s->targets; t < s->targets + s->n_targets; t++)
		if (is_log(t))
			check_log(s, t);
		else if (t->attached)
			check_writer(s, t->attached->vm, t->path, t->id);
	for (size_t i = 0; i < q->n_own; i++) {
		_cleanup_free_ char *path = path_of(q->own[i]);
		struct stat st;

		if (path && walk_find(&s->walk, path, &st) && !S_ISDIR(st.st_mode))
			walk_is_new(&s->walk, &st);
	}
	for (size_t i = 0; i < q->n_others; i++)
		check_kept(s, q->others[i]);
	if (q->vms_only)
		return;
	for (size_t i = 0; i < s->n_targets; i++)
		if (!is_log(&s->targets[i]))
			check_beside(s, s->targets[i].path);
	if (q->before_start) /* a walk through all storages may take seconds, for each VM */
		return;
	for (size_t i = 0; i < q->n_others; i++) {
		_cleanup_free_ char *path = q->others[i]->disk ? path_of(q->others[i]) : NULL;

		check_beside(s, path);
	}
	check_storages(s);
}

void need_check(const Hv__NeedQuestion *question)
{
	struct search s = {.walk.unreadable = cannot_tell, .question = question};
	char *unanswered;

	for (size_t i = 0; i < question->n_attached; i++)
		add_target(&s, path_of(question->attached[i]), question->attached[i], false);
	for (size_t i = 0; i < question->n_files; i++)
		add_target(&s, hv_xstrdup(question->files[i]), NULL, false);
	for (size_t i = 0; i < question->n_joined; i++)
		add_target(&s, hv_xstrdup(question->joined[i]), NULL, true);
	if (s.n_targets)
		search(&s);
	unanswered = need_hosts_ask(&s.hosts, question);
	for (size_t i = 0; i < question->n_new_raw; i++)
		check_raw(question->new_raw[i], question->checks_format);
	if (s.doubt || unanswered)
		fail(HV_IO, "%s", s.doubt ? s.doubt : unanswered);
	free(s.bases);
	while (s.n_targets)
		free(s.targets[--s.n_targets].path);
	free(s.targets);
	walk_done(&s.walk);
	walk_done(&s.checked);
}
