/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * repo.h - the repository of one VM, in restic's format: its keys, small files and locks.
 *
 * doc/internals/backup.md has the invariants. Damage is a result; all else that goes wrong ends the
 * program (base/fail.h).
 */
#ifndef HV_BACKUP_REPO_REPO_H
#define HV_BACKUP_REPO_REPO_H

#include "backup/repo/store.h"
#include "proto/ids.h"

#define REPO_FILE_MAX (256U << 20) /* of a file or blob that is read whole, also unpacked */
#define DATE_MAX 32

struct repo {
	struct store *store;
	char uuid[HV_UUID_LEN + 1];
	struct keys keys;
	struct index *index; /* index.h; NULL: not loaded */
	struct lock *lock;
	struct repo
	    *fallback; /* the same VM's on another target, for blobs that cannot be read here */
	_Atomic uint64_t fallback_bytes; /* that came from there */
};

/* ---- repo.c */
/* HV_NOT_FOUND: the VM has no repository, and `create` is not set. *ret_why is static. */
enum hv_rc repo_open(struct store *s, const char *uuid, bool create, struct repo **ret,
		     const char **ret_why);
/* Fails in place of a result. */
struct repo *repo_need(struct store *s, const char *uuid, bool create);
/* Writes key files and the config again where they are damaged or lost. Returns their number. */
size_t repo_mend(struct repo *r);
/* Of a repository's key files: */
struct key_count {
	size_t own;	/* the present or the former password opens them */
	size_t foreign; /* neither does */
	size_t damaged; /* or unreadable */
};
/*
 * Sees that the present password opens each master key that the former one opens. With `removes`, the
 * latter's key files then go. Needs no lock, and may be killed and repeated.
 */
struct key_count repo_rekey(struct store *s, const char *uuid, bool removes);
/* The index must be freed before. */
void repo_close(struct repo *r);

/* The name in the store, malloc'ed. */
char *repo_path(const struct repo *r, const char *folder, const struct id *id);

struct repo_file {
	struct id id;
	uint64_t size;
};
/* Malloc'ed. Files with other names than ids are left out. */
struct repo_file *repo_list(struct repo *r, const char *folder, size_t *ret_count);
/* NULL: the file is missing or damaged; *ret_missing (may be NULL) tells which. */
json_t *repo_load(struct repo *r, const char *folder, const struct id *id, bool *ret_missing);
struct id repo_put(struct repo *r, const char *folder, struct bytes file);
struct id repo_save(struct repo *r, const char *folder, const json_t *document);
void repo_remove(struct repo *r, const char *folder, const struct id *id);
/* Is the file's SHA-256 its name? That needs no key. */
bool repo_is_intact(struct repo *r, const char *folder, const struct id *id);

/* A *note* saves later jobs time, so a failure to write one is no error. NULL: it is missing or damaged. */
json_t *repo_load_note(struct repo *r, const char *name);
bool repo_save_note(struct repo *r, const char *name, const json_t *document);
void repo_remove_note(struct repo *r, const char *name);

/* Compresses and encrypts. */
struct bytes repo_wrap(const struct repo *r, const void *data, size_t len);
/* The reverse, which changes `file`. `data` is NULL if the file is damaged. */
struct bytes repo_unwrap(const struct repo *r, struct bytes file);
/* `data` is NULL unless it is a whole frame of zstd. */
struct bytes repo_decompress(const uint8_t *frame, size_t len);

/* RFC 3339. */
const char *date_text(uint64_t time_s, char ret[DATE_MAX]);
/* 0: it is no date. */
uint64_t date_parse(const char *text);

/* ---- lock.c. A thread renews the lock until repo_unlock(). */
enum lock_kind {
	LOCK_READER,	/* keeps the prunes of others away, and never waits */
	LOCK_SHARED,	/* for adding */
	LOCK_EXCLUSIVE, /* for removing */
	LOCK_MENDING, /* the same, but beside any cluster's readers: they follow a blob that moves */
};
/*
 * NULL: done. Else who is in the way (malloc'ed). The cluster has one writer for a repository, so
 * the locks that its former writers have left are removed.
 */
char *repo_lock(struct repo *r, enum lock_kind kind);
/* Fails with HV_BUSY in place of a result. */
void repo_need_lock(struct repo *r, enum lock_kind kind);
/* Fails if the lock's file is gone, or if others may take it for stale. Any thread. */
void repo_check_lock(const struct repo *r);
/* Does nothing without a lock. */
void repo_unlock(struct repo *r);
/* For a program that fails, in any thread: tries to remove the lock's file. */
void repo_abandon_lock(struct repo *r);

#endif
