/* SPDX-License-Identifier: GPL-2.0-or-later */
/* files.h - lun-server's upper half: the files that are in use on this host, and their devices. */
#ifndef HV_STORAGE_LVM_SERVER_FILES_H
#define HV_STORAGE_LVM_SERVER_FILES_H

#include "storage/lvm/server/server.h"

/* QEMU takes shared locks on single bytes. */
#define QEMU_READS 100
#define QEMU_WRITES 101
#define QEMU_BARS_WRITERS 201

/* As in LunEntry. */
struct length {
	uint64_t bytes, valid;
	bool fills_volume;
};

struct pin {
	char vm[HV_UUID_LEN + 1];
	uint64_t until_ms;
};

struct landing {
	pthread_mutex_t mutex;
	pthread_cond_t changed;
	uint64_t begun, ended; /* counts of writes */
	uint64_t end;	       /* of the latest one, in the file */
};

/* Lives while it is open, held, or has a date to store. */
struct file {
	uint64_t number;
	struct file *next;
	unsigned refs;

	pthread_mutex_t
	    view; /* short: stat() and reads must not wait for a writer that waits for the lock */
	Hv__LunEntry *entry; /* as last seen; outlasts its deletion */
	uint64_t serial;     /* of that catalog */
	_Atomic uint64_t capacity;
	bool is_deleted;
	bool is_dirty; /* `length` counts, and the catalog lacks it */
	struct length length;
	uint64_t written_ns, stored_ns,
	    stored_ms; /* the latest write on this host; what the LUN has, and since when */
	uint64_t device_writes;
	struct pin *pins;
	size_t n_pins;
	uint64_t due_bytes, due_for; /* growth_due(), and the capacity that it was for */
	bool is_copy;		     /* QEMU writes to it for a command, and not for its guest */

	struct landing landing; /* each look waits for it */

	pthread_mutex_t busy; /* for changing anything below, and the data */
	uint8_t *small;	      /* the data of a file without a volume; NULL: not read yet */
	uint64_t small_bytes;
	uint8_t small_sum[32];
	atomic_uint writers;	    /* open descriptors */
	_Atomic Hv__LunMode held;   /* the log has granted this */
	_Atomic Hv__LunMode asked;  /* and may have this */
	_Atomic Hv__LunMode mapped; /* of the device */
	_Atomic dev_t device;
	_Atomic uint64_t device_bytes;
	atomic_int
	    late_error;	  /* of a write that was answered early; until the last writer closes */
	bool is_doubtful; /* the last change of the device has failed */
};

/* ---- file.c */

struct file *file_ref(uint64_t number);
void file_unrefp(struct file *const *f);
#define _cleanup_file_ _cleanup_(file_unrefp)
bool file_is_known(uint64_t number);
void files_each(void (*visit)(struct file *f, void *user), void *user);
/* Lets go of `busy` for a moment. False: the time is over. */
bool file_pause(struct file *f, uint64_t until_ms);

/* A file as of now. */
struct look {
	struct catalog *catalog;
	Hv__LunEntry *entry;
	const Hv__LunVolume *volume; /* NULL: it is small */
	struct length length;
};
/* May be repeated with the same `l`, which begins as {0}. */
bool file_look(struct file *f, struct look *l);
bool file_look_in(struct file *f, struct catalog *c, struct look *l);
/* As of the latest look of any thread, without a read. False: that shows no volume. */
bool file_recall(struct file *f, struct look *l);
/* The same without waiting for writes that are on their way. Its length may lack them. */
bool file_recall_at_once(struct file *f, struct look *l);
void look_done(struct look *l);
#define _cleanup_look_ _cleanup_(look_done)
bool file_stat(struct catalog *c, uint64_t number, struct stat *ret);

/* With `busy`. Raises the hold, and looks again. Returns the log's size in *ret_bytes, which may be NULL. */
bool file_hold(struct file *f, struct look *l, Hv__LunMode mode, const char *arriving_vm,
	       uint64_t *ret_bytes);
/* With `busy`. Lowers the hold to what descriptors and the device need. Touches no LUN. */
void file_release(struct file *f);

/* ---- dates.c: when a volume was last written. That is kept outside the table, and so needs no lock */

void date_set(struct file *f, uint64_t ns);
/* Notices a guest's writes. */
void date_watch(struct file *f);
bool date_read(struct file *f, const struct look *l, uint64_t *ret_ns);
bool date_store(struct file *f);
bool date_is_due(struct file *f);
/* Catches a mistaken word that the former cluster is off. Silence is no proof. */
void heartbeat_write(void);
bool heartbeat_check_silent(void);

/* ---- landing.c */

/* For the writes that have begun so far. */
void landing_await(struct landing *g);
/* With `busy`. Is a write on its way that ends here? Then nobody has changed the file since it began. */
bool landing_goes_on_at(struct landing *g, uint64_t at);
/* With `busy`. Returns the write's turn. */
uint64_t landing_begin(struct landing *g, uint64_t end);
void landing_await_turn(struct landing *g, uint64_t turn);
void landing_end(struct landing *g);

/* ---- content.c; all but the first three with `busy` */

/*
 * Writes whole sectors, and calls `answer` once they have room, so that the LUN works while the next ones come.
 * False: it has not answered. A failure after the answer fails each later write and sync.
 */
bool content_write_behind(struct file *f, const void *blocks, size_t len, uint64_t at,
			  void (*answer)(void *user, size_t len), void *user);
/* Shortens *len at the end of the file. */
bool content_read(struct file *f, void *data, size_t *len, uint64_t at);
/* Of a volume. */
bool content_measure(const struct look *l, struct image_use *ret);
bool content_open(struct file *f, bool writes);
bool content_write(struct file *f, const void *data, size_t len, uint64_t at);
bool content_truncate(struct file *f, uint64_t bytes);
bool content_sync(struct file *f);
/* Drops what a failed sync has left. */
void content_forget(struct file *f);
/* Gives the file a volume in which all of it is written out, so that a device may show it. */
bool content_seal(struct file *f, struct look *l, bool fills_volume);
/* Of a sealed file that a guest has. */
bool content_extend(struct file *f, struct look *l, uint64_t bytes);

/* ---- bulk.c */

#define BULK_BYTES (256 << 10) /* a write of so much is answered early */
#define BULK_MAX (2 * HV_MIB)  /* a huge page */

/* Aligned for the LUN. */
struct bulk {
	void *data;
	bool is_huge;
};
struct bulk bulk_take(size_t len);
void bulk_done(struct bulk *b);
#define _cleanup_bulk_ _cleanup_(bulk_done)

/* ---- volume_io.c */

bool volume_transfer(const Hv__LunCatalog *t, const Hv__LunVolume *v, enum transfer how,
		     void *blocks, uint64_t len, uint64_t at);
/* Are these whole sectors, in aligned memory? */
bool volume_takes_directly(const void *data, uint64_t len, uint64_t at);
/* Any bytes; what is not valid reads as zeros. An image_reader of a look. */
bool volume_read(void *look, void *data, uint64_t len, uint64_t at);
/* Both raise l->length.valid, also by a part. A write begins at most in the block after the valid ones. */
bool volume_write(struct look *l, const void *data, size_t len, uint64_t at);
bool volume_zero_until(struct look *l, uint64_t end);
/* As lvm_allocate(), and looks again. Takes no lock if there is nothing to get. A command waits for the trash to give way. */
bool volume_grow(struct file *f, struct look *l, struct need need, enum urgency urgency);

/* ---- device.c; with `busy` where there is a file */

/* Takes over a former server's devices. */
bool devices_inherit(void);
bool device_map(struct file *f, const struct look *l, Hv__LunMode mode, uint64_t bytes);
/* Gives the device the file's path. */
bool device_link(const struct file *f, const struct look *l, const char *within);
/* Without `busy`. -1: it has none. */
int device_open(const struct file *f);
/* Without `busy`. 0 seconds end the pin. */
void device_pin(struct file *f, const char *vm, uint32_t seconds);
/* Removes a device that is neither open nor pinned, and lowers the hold. */
void device_sweep(struct file *f);
/* The same for each file that is not busy. Devices stay while the log is stalled. */
void devices_sweep(void);
/* The number of the file whose device has this path; or 0. */
uint64_t device_at(const char *within);

/* ---- byte_locks.c: the folder shows the locks of its programs, of this host's guests, and other hosts' holds */

/* A descriptor that takes the locks of one open file. -1: errno. */
int byte_locks_open(const struct file *f);
void byte_locks_forget(const struct file *f);
/* Takes `fd`, which may be -1. 0 bytes: to the end. */
bool byte_is_locked(int fd, off_t start, off_t len);
/* As F_OFD_GETLK. */
void byte_locks_test(const struct file *f, int own, struct flock *lock);

/* ---- names.c */

struct name {
	uint64_t parent;
	const char *name;
};
/* `like` has mode and owner. */
bool name_add(struct name n, const struct stat *like, uint64_t *ret_number);
bool name_remove(struct name n, bool is_folder);
bool name_move(struct name from, struct name to, bool replaces);
/* Members of -1 stay. */
struct attributes {
	int64_t mode, uid, gid, written_ns;
};
bool name_set(uint64_t number, struct attributes a);

/* ---- guest.c and guest_room.c: the calls of the same names */

bool guest_use(const Hv__LunCall *call, Hv__LunReply *reply);
bool guest_stop_writing(const Hv__LunCall *call);
void guest_unpin(const Hv__LunCall *call);
bool guest_room(const Hv__LunCall *call, Hv__LunReply *reply);

/* ---- shrink.c */

/* Gives back the room that nothing can write to. Never returns. */
void *shrink_keeper(void *unused);

/* ---- serve.c */

/* The first thread of a struct fuse_session. */
void *serve_requests(void *session);

/* ---- folder.c */

/* With a file's number, a name of it in the top folder. It is not listed, only root's, and no rename changes it. */
#define BY_NUMBER ".hvcluster-volume-"
/* Serves in threads of its own. */
bool folder_mount(void);
/* Nothing is open, and nothing was changed for a while. */
bool folder_is_quiet(void);

#endif
