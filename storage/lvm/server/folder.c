/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The storage as a folder. The kernel caches nothing, since other hosts change it, too. */
#define FUSE_USE_VERSION 312

#include "storage/lvm/server/files.h"

#include "base/thread.h"
#include "storage/lvm/attach.h"

#include <fuse_lowlevel.h>
#include <sys/mount.h>

#define QUIET_MS 60000

static atomic_uint open_files;
static _Atomic uint64_t changed_ms;

struct handle {
	struct file *file;
	int locks;
	bool writes;
};

static void *pointer_of(const struct fuse_file_info *fi)
{
	return (void *)(uintptr_t)fi->fh; /* NOLINT(performance-no-int-to-ptr) */
}

static void begin(fuse_req_t req, bool changes)
{
	request.caller = fuse_req_ctx(req)->pid;
	if (changes)
		changed_ms = mono_ms();
}

static void finish(fuse_req_t req, bool ok)
{
	if (!ok)
		request_log();
	fuse_reply_err(req, ok ? 0 : request.error);
}

/* ---- names */

static bool describe(uint64_t number, struct stat *ret)
{
	_cleanup_catalog_ struct catalog *c = catalog_get();

	return c && file_stat(c, number, ret);
}

static const Hv__LunEntry *find(const Hv__LunCatalog *t, fuse_req_t req, struct name n)
{
	const char *digits = n.parent == TOP_FOLDER ? text_after(n.name, BY_NUMBER) : NULL;
	int64_t number;

	if (digits && fuse_req_ctx(req)->uid == 0 &&
	    hv_parse_number(digits, 1, INT64_MAX, &number) && table_volume(t, (uint64_t)number))
		return table_entry(t, (uint64_t)number);
	return table_child(t, n.parent, n.name);
}

static void on_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	_cleanup_catalog_ struct catalog *c = NULL;
	struct fuse_entry_param found = {0};
	const Hv__LunEntry *e;

	begin(req, false);
	c = catalog_get();
	e = c ? find(c->t, req, (struct name){parent, name}) : NULL;
	found.ino = e ? e->number : 0;
	if (c && (e ? file_stat(c, e->number, &found.attr) : refuse_plainly(ENOENT)))
		fuse_reply_entry(req, &found);
	else
		finish(req, false);
}

static void reply_with_attributes(fuse_req_t req, fuse_ino_t number, bool ok)
{
	struct stat st;

	if (ok && describe(number, &st))
		fuse_reply_attr(req, &st, 0);
	else
		finish(req, false);
}

static void on_getattr(fuse_req_t req, fuse_ino_t number, struct fuse_file_info *fi)
{
	begin(req, false);
	lock_await();
	reply_with_attributes(req, number, true);
}

static bool add(fuse_req_t req, struct name n, mode_t mode, struct fuse_entry_param *ret)
{
	const struct fuse_ctx *caller = fuse_req_ctx(req);
	const struct stat like = {.st_mode = mode, .st_uid = caller->uid, .st_gid = caller->gid};

	begin(req, true);
	return name_add(n, &like, &ret->ino) && describe(ret->ino, &ret->attr);
}

static void on_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode)
{
	struct fuse_entry_param made = {0};

	if (add(req, (struct name){parent, name}, S_IFDIR | mode, &made))
		fuse_reply_entry(req, &made);
	else
		finish(req, false);
}

static void on_unlink(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	begin(req, true);
	finish(req, name_remove((struct name){parent, name}, false));
}

static void on_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	begin(req, true);
	finish(req, name_remove((struct name){parent, name}, true));
}

static void on_rename(fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t new_parent,
		      const char *new_name, unsigned flags)
{
	begin(req, true);
	finish(req, flags & ~(unsigned)RENAME_NOREPLACE
			? refuse_plainly(EINVAL)
			: name_move((struct name){parent, name},
				    (struct name){new_parent, new_name}, !flags));
}

/* An entry's number is its position, so changes during a listing neither skip nor repeat others. */
static void on_readdir(fuse_req_t req, fuse_ino_t folder, size_t size, off_t after,
		       struct fuse_file_info *fi)
{
	_cleanup_free_ char *list = hv_xcalloc(size, 1);
	_cleanup_catalog_ struct catalog *c = NULL;
	size_t len = 0;

	begin(req, false);
	c = catalog_get();
	for (size_t i = 0; c && i < c->t->n_entries; i++) {
		const Hv__LunEntry *e = c->t->entries[i];
		size_t more;

		if (e->parent != folder || e->number <= (uint64_t)after)
			continue;
		more = fuse_add_direntry(req, list + len, size - len, e->name,
					 &(struct stat){.st_ino = e->number, .st_mode = e->mode},
					 (off_t)e->number);
		if (more > size - len)
			break;
		len += more;
	}
	if (c)
		fuse_reply_buf(req, list, len);
	else
		finish(req, false);
}

static void on_statfs(fuse_req_t req, fuse_ino_t number)
{
	struct statvfs fs = {.f_bsize = LUN_BLOCK, .f_frsize = LUN_BLOCK, .f_namemax = NAME_MAX};
	_cleanup_catalog_ struct catalog *c = NULL;

	begin(req, false);
	c = catalog_get();
	if (!c) {
		finish(req, false);
		return;
	}
	fs.f_blocks = table_bytes(c->t) / LUN_BLOCK;
	fs.f_bfree = fs.f_bavail = table_free_bytes(c->t) / LUN_BLOCK;
	fs.f_files = LUN_MAX_VOLUMES;
	fs.f_ffree = LUN_MAX_VOLUMES - c->t->n_volumes;
	fuse_reply_statfs(req, &fs);
}

/* ---- open files */

static bool sync_file(struct file *f)
{
	GUARD(&f->busy);

	return content_sync(f);
}

static bool truncate_file(struct file *f, off_t bytes)
{
	GUARD(&f->busy);

	return content_truncate(f, (uint64_t)bytes);
}

/* close() has synced the file, and has reported a failure. */
static void end_writing(struct file *f)
{
	GUARD(&f->busy);

	landing_await(&f->landing);
	if (--f->writers == 0) {
		content_forget(f);
		f->late_error = 0;
	}
	file_release(f);
}

static void close_handle(struct handle *h)
{
	closep(&h->locks);
	if (h->writes)
		end_writing(h->file);
	file_unrefp(&h->file);
	free(h);
	open_files--;
}

static bool open_content(struct handle *h, bool writes)
{
	GUARD(&h->file->busy);

	if (!content_open(h->file, writes))
		return false;
	h->writes = writes;
	return true;
}

/* QEMU writes an NVRAM through the page cache of its device. */
static bool open_for_reading(struct handle *h)
{
	_cleanup_look_ struct look l = {0};
	_cleanup_close_ int device = -1;

	if (!file_look(h->file, &l))
		return false;
	if (!l.volume)
		return open_content(h, false);
	device = h->file->mapped == MODE(WRITE) ? device_open(h->file) : -1;
	if (device >= 0)
		sync_file_range(device, 0, 0, SYNC_FILE_RANGE_WRITE_AND_WAIT);
	return true;
}

static struct handle *open_handle(uint64_t number, struct fuse_file_info *fi)
{
	const bool empties = fi->flags & O_TRUNC,
		   writes = (fi->flags & O_ACCMODE) != O_RDONLY || empties;
	struct handle *h = hv_xcalloc(1, sizeof(*h));

	open_files++;
	h->file = file_ref(number);
	h->locks = byte_locks_open(h->file);
	if ((h->locks >= 0 || refuse_plainly(errno)) &&
	    (writes ? open_content(h, true) : open_for_reading(h)) &&
	    (!empties || truncate_file(h->file, 0))) {
		fi->fh = (uintptr_t)h;
		fi->direct_io = 1;
		return h;
	}
	close_handle(h);
	return NULL;
}

static void on_open(fuse_req_t req, fuse_ino_t number, struct fuse_file_info *fi)
{
	struct handle *h;

	begin(req, (fi->flags & O_ACCMODE) != O_RDONLY);
	h = open_handle(number, fi);
	if (!h)
		finish(req, false);
	else if (fuse_reply_open(req, fi) != 0)
		close_handle(h);
}

static void on_create(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
		      struct fuse_file_info *fi)
{
	struct fuse_entry_param made = {0};
	struct handle *h =
	    add(req, (struct name){parent, name}, mode, &made) ? open_handle(made.ino, fi) : NULL;

	/* Another host was quicker. The kernel looks again, and checks the rights on that file. */
	if (!h && request.error == EEXIST && !(fi->flags & O_EXCL))
		fuse_reply_err(req, ESTALE);
	else if (!h)
		finish(req, false);
	else if (fuse_reply_create(req, &made, fi) != 0)
		close_handle(h);
}

static void on_release(fuse_req_t req, fuse_ino_t number, struct fuse_file_info *fi)
{
	begin(req, false);
	close_handle(pointer_of(fi));
	finish(req, true);
}

static void on_read(fuse_req_t req, fuse_ino_t number, size_t len, off_t at,
		    struct fuse_file_info *fi)
{
	const struct handle *h = pointer_of(fi);
	_cleanup_bulk_ struct bulk b = bulk_take(len);

	begin(req, false);
	if (content_read(h->file, b.data, &len, (uint64_t)at))
		fuse_reply_buf(req, b.data, len);
	else
		finish(req, false);
}

static bool write_file(struct file *f, const char *data, size_t len, off_t at, bool syncs)
{
	GUARD(&f->busy);

	return content_write(f, data, len, (uint64_t)at) && (!syncs || content_sync(f));
}

static void reply_written(void *req, size_t len)
{
	fuse_reply_write(req, len);
}

static void write_bulk(fuse_req_t req, struct file *f, const char *data, size_t len, off_t at)
{
	if (!content_write_behind(f, data, len, (uint64_t)at, reply_written, req))
		finish(req, false);
}

static void on_write(fuse_req_t req, fuse_ino_t number, const char *data, size_t len, off_t at,
		     struct fuse_file_info *fi)
{
	const struct handle *h = pointer_of(fi);

	begin(req, true);
	if (len >= BULK_BYTES && volume_takes_directly(data, len, (uint64_t)at) &&
	    !(fi->flags & (O_DSYNC | O_DIRECT)))
		write_bulk(req, h->file, data, len, at);
	else if (write_file(h->file, data, len, at, fi->flags & O_DSYNC))
		fuse_reply_write(req, len);
	else
		finish(req, false);
}

static void on_flush(fuse_req_t req, fuse_ino_t number, struct fuse_file_info *fi)
{
	const struct handle *h = pointer_of(fi);

	begin(req, false);
	finish(req, !h->writes || sync_file(h->file));
}

static void on_fsync(fuse_req_t req, fuse_ino_t number, int data_only, struct fuse_file_info *fi)
{
	const struct handle *h = pointer_of(fi);

	begin(req, false);
	finish(req, sync_file(h->file));
}

static bool resize(uint64_t number, off_t bytes, const struct fuse_file_info *fi)
{
	struct handle *h =
	    fi ? pointer_of(fi) : open_handle(number, &(struct fuse_file_info){.flags = O_WRONLY});
	bool ok = h && truncate_file(h->file, bytes) && (fi || sync_file(h->file));

	if (h && !fi)
		close_handle(h);
	return ok;
}

/* A later sync would date the file anew. */
static bool sync_if_written(uint64_t number)
{
	_cleanup_file_ struct file *f = file_ref(number);

	return !f->writers || sync_file(f);
}

static void on_setattr(fuse_req_t req, fuse_ino_t number, struct stat *st, int set,
		       struct fuse_file_info *fi)
{
	struct attributes a = {.mode = set & FUSE_SET_ATTR_MODE ? (int64_t)st->st_mode : -1,
			       .uid = set & FUSE_SET_ATTR_UID ? (int64_t)st->st_uid : -1,
			       .gid = set & FUSE_SET_ATTR_GID ? (int64_t)st->st_gid : -1,
			       .written_ns = -1};
	bool ok = true;

	begin(req, true);
	if (set & FUSE_SET_ATTR_SIZE) {
		ok = resize(number, st->st_size, fi);
	} else if (set & FUSE_SET_ATTR_MTIME) {
		a.written_ns = (int64_t)((uint64_t)st->st_mtim.tv_sec * HV_NS_PER_S +
					 (uint64_t)st->st_mtim.tv_nsec);
		ok = sync_if_written(number);
	}
	reply_with_attributes(req, number, ok && name_set(number, a));
}

static void on_getlk(fuse_req_t req, fuse_ino_t number, struct fuse_file_info *fi,
		     struct flock *lock)
{
	const struct handle *h = pointer_of(fi);

	begin(req, false);
	byte_locks_test(h->file, h->locks, lock);
	fuse_reply_lock(req, lock);
}

static void on_setlk(fuse_req_t req, fuse_ino_t number, struct fuse_file_info *fi,
		     struct flock *lock, int waits)
{
	const struct handle *h = pointer_of(fi);
	bool ok;

	begin(req, false);
	lock->l_pid = 0;
	do
		ok = fcntl(h->locks, F_OFD_SETLK, lock) == 0 || refuse_plainly(errno);
	while (!ok && waits && request.error == EAGAIN && request_pause());
	finish(req, ok);
}

/* ---- the mount */

/* A request must fit into a buffer of serve.c. */
static void on_init(void *user, struct fuse_conn_info *connection)
{
	connection->max_write = MIN(connection->max_write, BULK_MAX / 2);
}

static const struct fuse_lowlevel_ops operations = {
    .init = on_init,
    .lookup = on_lookup,
    .getattr = on_getattr,
    .setattr = on_setattr,
    .mkdir = on_mkdir,
    .unlink = on_unlink,
    .rmdir = on_rmdir,
    .rename = on_rename,
    .readdir = on_readdir,
    .statfs = on_statfs,
    .open = on_open,
    .create = on_create,
    .release = on_release,
    .read = on_read,
    .write = on_write,
    .flush = on_flush,
    .fsync = on_fsync,
    .getlk = on_getlk,
    .setlk = on_setlk,
};

/* The kernel keeps the locks, and refuses changes. */
static const struct fuse_lowlevel_ops operations_of_copy = {
    .init = on_init,
    .lookup = on_lookup,
    .getattr = on_getattr,
    .readdir = on_readdir,
    .statfs = on_statfs,
    .open = on_open,
    .release = on_release,
    .read = on_read,
};

/* A dead server's mount stays below: without it, files would seem to be missing for a moment. */
bool folder_mount(void)
{
	const char *words[] = {"lun-server"};
	struct fuse_args args = FUSE_ARGS_INIT(1, (char **)words);
	struct fuse_session *session = fuse_session_new(
	    &args, server.is_copy ? &operations_of_copy : &operations, sizeof(operations), NULL);
	const int fd = open("/dev/fuse", O_RDWR | O_CLOEXEC);
	char options[128], descriptor[32];

	if (fd < 0)
		return refuse(ENOPKG, "/dev/fuse cannot be opened (%m): load the module fuse");
	snprintf(options, sizeof(options),
		 "fd=%d,rootmode=40000,user_id=0,group_id=0,allow_other,default_permissions", fd);
	snprintf(descriptor, sizeof(descriptor), "/dev/fd/%d", fd);
	if (!session || fuse_session_mount(session, descriptor) != 0 ||
	    mount(server.wwid, server.place, LUN_MOUNT_TYPE,
		  MS_NOSUID | MS_NODEV | MS_NOEXEC | MS_NOATIME | (server.is_copy ? MS_RDONLY : 0),
		  options) != 0 ||
	    !thread_start(serve_requests, session))
		return refuse(EIO, "%s cannot be mounted: %m", server.place);
	return true;
}

bool folder_is_quiet(void)
{
	return !open_files && mono_ms() >= changed_ms + QUIET_MS;
}
