/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store.h - a target that is known to be the right one, with its limit on bandwidth.
 *
 * A storage that fails ends the program (base/fail.h). Any thread.
 */
#ifndef HV_BACKUP_REPO_STORE_H
#define HV_BACKUP_REPO_STORE_H

#include "proto/beside_backups.h"
#include "backup/repo/crypto.h"

#include <pthread.h>
#include <stdatomic.h>

/* Makes a location a target, and has a key file by which the password is checked. */
#define STORE_MARKER BACKUP_TARGET_MARKER
#define STORE_FORMAT 1
/* Is given up when the target is full, so that there is room for pruning. */
#define STORE_RESERVE "hvcluster-reserve"
#define STORE_RESERVE_BYTES (8U << 20)

struct store {
	const Hv__BackupTarget *config;
	struct target *target;
	bool created;
	bool may_use_reserve;
	uint64_t read_bytes_per_s; /* for store_get(); 0: no limit */
	atomic_bool full;	   /* a write has found no room */
	_Atomic uint64_t sent_bytes;
	pthread_mutex_t lock; /* of the next */
	uint64_t next_put_us, next_get_us;
};

/* For a thread that shows progress, and that notices when the work hangs. */
struct activity {
	_Atomic uint64_t beats;	  /* grows whenever work gets on */
	_Atomic uint64_t idle_us; /* of the latest beat that only meant "waiting, and not hung" */
	_Atomic uint64_t done, total;
	atomic_uint reading;	   /* requests of NBD clients that are being answered */
	atomic_bool read_failed;   /* one of them has met missing or damaged data */
	atomic_bool target_failed; /* the program ends because of the target itself */
};
extern struct activity activity;

/* `outage_s` of the targets that are opened from now on, and whether it holds for their first request. */
extern uint32_t store_outage_s;
extern bool store_opens_patiently;

/* `config` is borrowed. Without `create`, a location that is no target is an error. */
struct store *store_open(const Hv__BackupTarget *config, bool create);
void store_close(struct store *s);
/* Fails if the target is too full for that. */
void store_keep_reserve(struct store *s);
/* The same, but a failure to write it is ignored. */
void store_try_reserve(struct store *s);
/* Of the temporary files that killed writers have left in a repository. */
uint64_t store_leftover_bytes(struct store *s, const char *uuid);

/* As key_file_open(). During a change of the password, the former one is tried too. */
enum hv_rc store_open_key(const struct store *s, const json_t *file, struct keys *ret_master);
/* With the present password. */
void store_write_marker(struct store *s);

/* The UUIDs of the target's repositories, among them perhaps empty ones. */
struct names {
	char **at;
	size_t n_at;
};
struct names store_repositories(struct store *s);
void names_done(struct names *names);

void store_put(struct store *s, const char *name, struct bytes data);
/* The same with a result, and without the limit on bandwidth. */
enum hv_rc store_try_put(struct store *s, const char *name, struct bytes data, char **ret_why);
/* `data` is NULL if there is no such file. A bad sector gives no bytes, and so counts as damage. */
struct bytes store_get(struct store *s, const char *name, uint64_t offset, size_t len);
/* Is no activity, so that the care for a lock does not hide work that hangs. */
bool store_has(struct store *s, const char *name);
void store_list(struct store *s, const char *folder, target_found *found, void *user);
void store_list_top(struct store *s, target_found *found, void *user);
void store_remove(struct store *s, const char *name);

#endif
