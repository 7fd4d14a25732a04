/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The devices of guests. Their tables come from the catalog, so a start neither reads LVM's metadata nor takes longer
 * among many volumes. A device has one node, with a hard link for each path, so that QEMU's locks meet.
 */
#include "storage/lvm/server/files.h"

#include <fts.h>
#include <sys/sysmacros.h>

#define SECTOR 512
#define INHERITED_PIN_S 30 /* QEMU may be about to open it */
/* To udev and LVM this makes the device an inner layer of a volume, in which they look for nothing. */
#define LAYER "-guest"

#define DMSETUP(...)                                                                               \
	request_run((const char *const[]){"dmsetup", "--noudevsync", __VA_ARGS__, NULL})
#define INFO                                                                                       \
	"info", "--columns", "--noheadings", "--separator= ", "--options=name,major,minor,open,attr"

static bool succeeded(char *output)
{
	const bool ok = output != NULL;

	free(output);
	return ok;
}

static char *name_of(uint64_t number)
{
	return hv_xasprintf("hvcluster.%s-v%" PRIu64 LAYER, server.name, number);
}

static char *node_of(const struct file *f)
{
	return hv_xasprintf(LUN_DEVICES ".%s-v%" PRIu64, server.name, f->number);
}

int device_open(const struct file *f)
{
	_cleanup_free_ char *node = f->mapped ? node_of(f) : NULL;

	return node ? open(node, O_RDONLY | O_CLOEXEC) : -1;
}

struct info {
	uint64_t number;
	dev_t device;
	bool is_open, is_writable;
};

/* False: the line is of no device of this storage. */
static bool read_info(char *line, struct info *ret)
{
	const char *name = strsep(&line, " "), *digits = strrchr(name, 'v');
	_cleanup_free_ char *expected = NULL;
	unsigned high;

	ret->number = digits ? strtoull(digits + 1, NULL, 10) : 0;
	expected = name_of(ret->number);
	if (!line || strcmp(name, expected) != 0)
		return false;
	high = (unsigned)strtoul(line, &line, 10);
	ret->device = makedev(high, (unsigned)strtoul(line, &line, 10));
	ret->is_open = strtol(line, &line, 10) > 0;
	ret->is_writable = strchr(line, 'w') != NULL;
	return true;
}

/* A missing device has the number 0. Only the whole list tells that from a failure. */
static bool look_up(const struct file *f, struct info *ret)
{
	_cleanup_free_ char *name = name_of(f->number), *list = DMSETUP(INFO, name);

	if (!list)
		list = DMSETUP(INFO);
	for (char *rest = list; rest;)
		if (read_info(strsep(&rest, "\n"), ret) && ret->number == f->number)
			return true;
	*ret = (struct info){0};
	return list != NULL;
}

/* ---- nodes */

static bool make_node(struct file *f, dev_t device)
{
	_cleanup_free_ char *node = node_of(f);
	struct stat st;

	f->device = device;
	if (stat(node, &st) == 0 && st.st_rdev == device)
		return true;
	unlink(node);
	return mknod(node, S_IFBLK | 0600, device) == 0 || refuse(EIO, "cannot make %s: %m", node);
}

/* Also against removing a folder that is about to get a link. */
static pthread_mutex_t links_mutex = PTHREAD_MUTEX_INITIALIZER;

static bool link_node(const char *node, const char *path)
{
	_cleanup_free_ char *folder = path_parent(path);
	struct stat own, other;
	GUARD(&links_mutex);

	if (stat(node, &own) == 0 && stat(path, &other) == 0 && own.st_ino == other.st_ino)
		return true;
	folders_make(folder);
	unlink(path);
	return link(node, path) == 0 || refuse(EIO, "cannot make %s: %m", path);
}

bool device_link(const struct file *f, const struct look *l, const char *within)
{
	_cleanup_free_ char *path = hv_xasprintf(LUN_DEVICES "%s%s", server.name, within);
	_cleanup_free_ char *node = node_of(f);
	struct stat st;

	/* Later on the owner is libvirt's matter. */
	if (stat(node, &st) == 0 && st.st_nlink == 1 &&
	    (chown(node, l->entry->uid, l->entry->gid) != 0 ||
	     chmod(node, (l->entry->mode & 0660) | 0600) != 0))
		return refuse(EIO, "cannot give %s its owner: %m", node);
	return link_node(node, path);
}

static void match(struct file *f, void *wanted)
{
	struct info *info = wanted;

	if (f->mapped && f->device == info->device)
		info->number = f->number;
}

uint64_t device_at(const char *within)
{
	_cleanup_free_ char *path = hv_xasprintf(LUN_DEVICES "%s%s", server.name, within);
	struct info info = {0};
	struct stat st;

	if (stat(path, &st) != 0 || !S_ISBLK(st.st_mode))
		return 0;
	info.device = st.st_rdev;
	files_each(match, &info);
	return info.number;
}

/* Adds their paths to `removed`, each with its zero. */
static void remove_links(const struct file *f, struct buffer *removed)
{
	_cleanup_free_ char *top = hv_xasprintf(LUN_DEVICES "%s", server.name), *node = node_of(f);
	GUARD(&links_mutex);
	struct stat own;
	FTS *walk = stat(node, &own) == 0
			? fts_open((char *[]){top, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL)
			: NULL;

	if (!walk)
		return;
	for (const FTSENT *e; (e = fts_read(walk));) {
		if (e->fts_info == FTS_DP)
			rmdir(e->fts_path);
		if (e->fts_info == FTS_DEFAULT && e->fts_statp->st_ino == own.st_ino &&
		    unlink(e->fts_path) == 0)
			buffer_add(removed, e->fts_path, e->fts_pathlen + 1U);
	}
	fts_close(walk);
}

/* ---- mapping */

static bool write_table(const struct look *l, uint64_t bytes, const char *path)
{
	_cleanup_buffer_ struct buffer table = {0};

	if (bytes > table_capacity(l->volume))
		return refuse(EUCLEAN, "the volume of %s is shorter than the log says",
			      l->entry->name);
	for (uint64_t i = 0, at = 0; at < bytes; i++) {
		const Hv__LunSegment *s = l->volume->segments[i];
		const uint64_t len = MIN(s->extents * LUN_EXTENT_BYTES, bytes - at);
		const uint64_t there = LUN_DATA_AT + s->first * LUN_EXTENT_BYTES;
		_cleanup_free_ char *lun = member_device(l->catalog->t, s->lun);

		if (!lun)
			return false;
		buffer_printf(&table, "%" PRIu64 " %" PRIu64 " linear %s %" PRIu64 "\n",
			      at / SECTOR, len / SECTOR, lun, there / SECTOR);
		at += len;
	}
	return file_replace(path, table.data, table.len,
			    &(struct file_options){.flags = FILE_VOLATILE}) ||
	       refuse(EIO, "cannot write %s: %m", path);
}

bool device_map(struct file *f, const struct look *l, Hv__LunMode mode, uint64_t bytes)
{
	_cleanup_free_ char *name = name_of(f->number), *table = path_join(server.run_dir, name);
	_cleanup_free_ char *uuid =
	    hv_xasprintf("--uuid=LVM-%s%034" PRIu64 LAYER, l->catalog->t->group, f->number);
	const char *access = mode == MODE(READ) ? "--readonly" : NULL;
	struct info info = {0};
	bool ok;

	hv_assert(mode <= f->held);
	if (f->mapped && !look_up(f, &info))
		return false;
	if (info.number && !f->is_doubtful && f->mapped == mode && f->device_bytes == bytes)
		return true;
	if (!write_table(l, bytes, table))
		return false;
	date_watch(f);
	/* A dmsetup that fails may have done its work, so the hold must stay. */
	f->mapped = MAX(mode, f->mapped);
	if (info.number)
		ok = succeeded(DMSETUP("reload", name, table, access)) &&
		     succeeded(DMSETUP("resume", "--nolockfs", name));
	else
		ok = succeeded(DMSETUP("create", uuid, name, table, access)) && look_up(f, &info);
	unlink(table);
	if (!ok || !make_node(f, info.device)) {
		f->is_doubtful = true;
		return false;
	}
	f->is_doubtful = false;
	f->mapped = mode;
	f->device_bytes = bytes;
	return true;
}

/* ---- pins, and removing */

void device_pin(struct file *f, const char *vm, uint32_t seconds)
{
	struct pin pin = {.until_ms = mono_ms() + seconds * 1000ULL};
	GUARD(&f->view);

	snprintf(pin.vm, sizeof(pin.vm), "%s", vm);
	for (size_t i = f->n_pins; i--;) {
		if (strcmp(f->pins[i].vm, pin.vm) != 0)
			continue;
		pin.until_ms = MAX(pin.until_ms, f->pins[i].until_ms);
		f->pins[i] = f->pins[--f->n_pins];
	}
	if (!seconds)
		return;
	f->pins = hv_xrealloc(f->pins, f->n_pins + 1, sizeof(pin));
	f->pins[f->n_pins++] = pin;
}

static bool is_pinned(struct file *f)
{
	GUARD(&f->view);

	for (size_t i = f->n_pins; i--;)
		if (mono_ms() >= f->pins[i].until_ms)
			f->pins[i] = f->pins[--f->n_pins];
	return f->n_pins;
}

/* The paths go first: the kernel gives the device's number to the next one. */
static void remove_device(struct file *f)
{
	_cleanup_free_ char *name = name_of(f->number), *node = node_of(f);
	_cleanup_buffer_ struct buffer paths = {0};
	struct info info;

	if (!look_up(f, &info) || info.is_open)
		return;
	date_watch(f);
	remove_links(f, &paths);
	if (!info.number || succeeded(DMSETUP("remove", name))) {
		unlink(node);
		f->mapped = MODE(NONE);
		f->device = 0;
		return;
	}
	for (size_t at = 0; at < paths.len; at += strlen(paths.data + at) + 1)
		link_node(node, paths.data + at);
}

/* QEMU's locks show without a program that most devices are open. */
static bool is_unused(struct file *f)
{
	return f->mapped && !is_pinned(f) && !byte_is_locked(device_open(f), 0, 0);
}

void device_sweep(struct file *f)
{
	if (is_unused(f))
		remove_device(f);
	file_release(f);
}

/* While nothing is decided a hold cannot be returned, and a crashed guest may need its device again. */
static void sweep_if_free(struct file *f, void *unused)
{
	if (pthread_mutex_trylock(&f->busy) != 0)
		return;
	if (is_unused(f) && !log_is_stalled(f->number, NULL))
		remove_device(f);
	file_release(f);
	pthread_mutex_unlock(&f->busy);
}

void devices_sweep(void)
{
	files_each(sweep_if_free, NULL);
}

static void inherit(const struct info *info)
{
	_cleanup_file_ struct file *f = file_ref(info->number);
	char path[64], sectors[32];

	snprintf(path, sizeof(path), "/sys/dev/block/%u:%u/size", major(info->device),
		 minor(info->device));
	file_peek(path, sectors, sizeof(sectors));
	f->device_bytes = strtoull(sectors, NULL, 10) * SECTOR;
	f->asked = f->held = f->mapped = info->is_writable ? MODE(WRITE) : MODE(READ);
	make_node(f, info->device);
	if (!info->is_open)
		device_pin(f, "", INHERITED_PIN_S);
	log_inherit(f->number, f->held);
}

bool devices_inherit(void)
{
	_cleanup_free_ char *list = DMSETUP(INFO);
	struct info info;

	for (char *rest = list; rest;)
		if (read_info(strsep(&rest, "\n"), &info))
			inherit(&info);
	return list != NULL;
}
