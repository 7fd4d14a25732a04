/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * target.h - a place that keeps files for backups: a folder, or a bucket of S3.
 *
 * Names are relative to the target's location, and made of letters, digits, '-', '.' and '/'.
 * A file below a folder "data" whose name is a SHA-256 must have that hash; a server may check it.
 * Several threads may use one target at a time. A call may block for as long as the storage hangs.
 * With each failure *ret_why (malloc'ed) has the cause, and the next step where there is one.
 * tests/unit/test_target.c runs against each kind.
 */
#ifndef HV_BACKUP_TARGET_TARGET_H
#define HV_BACKUP_TARGET_TARGET_H

#include <string.h>

#include "base/base.h"
#include "proto/rc.h"
#include "proto/vmbackup.pb-c.h"

struct bytes {
	uint8_t *data;
	size_t len;
};
static inline void bytes_done(struct bytes *b)
{
	free(steal_ptr(b->data));
	b->len = 0;
}
#define _cleanup_bytes_ _cleanup_(bytes_done)

/* Direct I/O needs memory, offsets and lengths that are multiples of this. */
#define DIRECT_ALIGNMENT 4096

/* Memory for direct I/O, in huge pages if `len` is a multiple of their size. The caller frees. */
void *bytes_for_direct_io(size_t len);

/* False for a name that could lead out of the location. Each verb answers it with HV_BAD_INPUT. */
static inline bool target_name_valid(const char *name)
{
	size_t len =
	    strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-./");

	return len > 0 && len <= 255 && len == strlen(name) && name[0] != '/' &&
	       name[len - 1] != '/' && name[len - 1] != '.' && !strstr(name, "//") &&
	       !strstr(name, "./");
}

struct target;

/* `name` is relative to the folder that is listed. */
typedef void target_found(const char *name, uint64_t size, void *user);

struct target_kind {
	unsigned lanes; /* the most requests that are worth making at a time */
	/* All or nothing, durable on return. Replaces a file. HV_NO_CAPACITY: the target is full. */
	enum hv_rc (*put)(struct target *t, const char *name, struct bytes data, char **ret_why);
	/*
	 * Reads `len` bytes into *ret (malloc'ed), or fewer where the file ends before them; none if it
	 * ends before `offset`. HV_NOT_FOUND: only if it is certain that there is no such file.
	 * HV_IO: the storage is there, and cannot read this file.
	 */
	enum hv_rc (*get)(struct target *t, const char *name, uint64_t offset, size_t len,
			  struct bytes *ret, char **ret_why);
	/* All files below `folder`, at any depth and in any order. A missing folder has none. */
	enum hv_rc (*list)(struct target *t, const char *folder, target_found *found, void *user,
			   char **ret_why);
	/* The folders directly in the location, with size 0. */
	enum hv_rc (*list_top)(struct target *t, target_found *found, void *user, char **ret_why);
	/* Durable on return. A missing file is no error. */
	enum hv_rc (*remove)(struct target *t, const char *name, char **ret_why);
	/* NULL: this kind cannot tell. */
	uint64_t (*free_bytes)(struct target *t);
	/* The size of the file system. NULL: this kind cannot tell. */
	uint64_t (*size_bytes)(struct target *t);
	/* As room_lack() of storage/room.h. NULL: this kind shares its room with no guest. */
	char *(*lacks_room)(struct target *t, uint64_t bytes);
	/* Removes what an interrupted put has left below `folder`. NULL: it leaves nothing. */
	void (*sweep)(struct target *t, const char *folder);
	/* The bytes that sweep() would remove. NULL: this kind leaves nothing. */
	uint64_t (*leftover_bytes)(struct target *t, const char *folder);
	void (*close)(struct target *t);
};

/* The first member of each kind's own struct. */
struct target {
	const struct target_kind *kind;
	/* For a kind that repeats failed requests. The owner may set these between calls. */
	uint32_t outage_s;   /* that a call outlasts; 0: somebody waits, so half a minute at most */
	void (*moved)(void); /* is called while a long transfer gets on */
};

/* While this is set, the thread can do without its calls, so they wait for no outage to end. */
extern _Thread_local bool target_call_optional;
/* A call has given up, because an outage has lasted too long. */
extern _Atomic bool target_was_away;

/*
 * Checks the settings only, and copies them. HV_BAD_INPUT: they cannot work.
 * With `as_of_s` a bucket is read as it was then, and put and remove give HV_REFUSED.
 */
enum hv_rc target_open_folder(const Hv__BackupTarget *config, struct target **ret, char **ret_why);
enum hv_rc target_open_s3(const Hv__BackupTarget *config, struct target **ret, char **ret_why);

#endif
