/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * server.h - lun-server's lower half: the LUNs, the catalog, the log and LVM. doc/internals/lun.md has the rules.
 *
 * Each request has a thread of its own, which may hang with the array. A function that returns false or NULL has
 * called refuse(). Locks are taken in this order: a file's `busy`, the storage's lock, short mutexes.
 */
#ifndef HV_STORAGE_LVM_SERVER_SERVER_H
#define HV_STORAGE_LVM_SERVER_SERVER_H

#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "proto/lun.pb-c.h"
#include "storage/lvm/call.h"
#include "storage/lvm/server/growth.h"
#include "storage/lvm/server/table.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>

extern struct server {
	const char *name, *wwid; /* of the storage, and of its first LUN */
	char *place, *run_dir;
	bool is_copy; /* copy.c */
	int alive; /* has a flock, which programs inherit: no other server starts while one of them lives */
} server;

static inline void unlockp(pthread_mutex_t *const *mutex)
{
	pthread_mutex_unlock(*mutex);
}
/* Until the end of the block. */
#define GUARD(mutex)                                                                               \
	_cleanup_(unlockp) _unused_ pthread_mutex_t *guard = (pthread_mutex_lock(mutex), mutex)

#define HV_NS_PER_S 1000000000ULL

static inline uint64_t wall_ns(void)
{
	return clock_us(CLOCK_REALTIME) * 1000;
}

#define REPAIR_ADVICE "see 'hvcluster help storage repair'"

/* ---- request.c: what the present thread works for */

extern _Thread_local struct request {
	pid_t caller;	/* through the folder; or 0 */
	int connection; /* of a call; or 0 */
	uint64_t patience_ms,
	    advanced_ms; /* it gives up so long after its last progress; 0: never */
	int error;
	char text[HV_TEXT_MAX];
} request;

void request_note(int error, const char *fmt, ...) _printf_(2, 3);
#define refuse(...) (request_note(__VA_ARGS__), false)
/* For errors that need no more words. */
#define refuse_plainly(error) refuse(error, "%s", strerror(error))
/* Logs the request's error, unless it is an everyday one or has just been logged. */
void request_log(void);
/* False: the caller was killed or has left, or the patience is over. */
bool request_goes_on(void);
bool request_pause(void);
void request_advanced(void);
/* Waits without a limit, since a killed program may still write. Returns its output, malloc'ed. */
char *request_run(const char *const *argv);

/* ---- members.c: the storage's LUNs */

/* Aligned for direct I/O, in whole blocks, and zeroed. */
void *blocks_new(uint64_t bytes);
/* Not zeroed. */
void *blocks_raw(uint64_t bytes);
/* Opens it for direct I/O, whatever is on it. `ret_device` may be NULL. -1: it is refused. */
int member_open(const char *wwid, char **ret_device);
/* Finds each LUN again, and compares its label and size with the table. Without one: only the first LUN. */
bool members_check(const Hv__LunCatalog *t);
/* Renews the file of lun_protection_note(). */
void members_note_protection(void);
/* Malloc'ed. */
char *member_device(const Hv__LunCatalog *t, size_t lun);
unsigned members_sector_bytes(void);
enum transfer { READS, WRITES, ZEROES, UNMAPS };
/* Whole blocks; `at` counts from the first extent. `t` may be NULL for the first LUN. */
bool member_transfer(const Hv__LunCatalog *t, size_t lun, enum transfer how, void *data,
		     uint64_t len, uint64_t at);
bool members_flush(void);
/* Returns when each LUN has answered, or one has failed. */
void members_await(void);

/* ---- log.c */

#define VERB(NAME) HV__LUN_REQUEST__VERB__##NAME
#define RESULT(NAME) HV__LUN_ANSWER__RESULT__##NAME
#define MODE(NAME) HV__LUN_MODE__LUN_##NAME
#define LOG_REQUEST(NAME, ...)                                                                     \
	(&(Hv__LunRequest){.base = PROTOBUF_C_MESSAGE_INIT(&hv__lun_request__descriptor),          \
			   .verb = VERB(NAME),                                                     \
			   __VA_ARGS__})
#define NO_QUORUM_MS 30000 /* outlasts a new ring, and a restart of clusterd */

/* From the latest answer. */
struct log_facts {
	char cluster[HV_TEXT_MAX]; /* "": there was none yet */
	uint64_t serial;
	bool full_size, unmaps, is_caretaker;
};
struct log_facts log_facts(void);
/* Before the first request: a device that a former server has left. */
void log_inherit(uint64_t volume, Hv__LunMode mode);
/* Gives back all else that a former server had, once. */
bool log_sync(void);
/* One try. After NULL the request may still take effect, until a later one is answered. */
Hv__LunAnswer *log_try(Hv__LunRequest *r);
/* Tries for NO_QUORUM_MS. */
Hv__LunAnswer *log_ask(Hv__LunRequest *r);
/* Does clusterd say that nothing can be decided? `ret_others` is from its last state, and may be NULL. */
bool log_is_stalled(uint64_t volume, Hv__LunMode *ret_others);

/* ---- lock.c: the storage's lock, which this host's threads take in turn */

enum urgency {
	FOR_WORK,
	FOR_GUEST, /* goes first */
	FOR_NAME, /* the kernel has locked a folder meanwhile: may fail with ESTALE, see lock_await() */
};
bool lock_take(enum urgency urgency);
void lock_give(void);
/* The kernel repeats a call after ESTALE, and looks at the folders before it locks one. The caller waits there. */
void lock_await(void);
/* The log learns it with the lock's return. */
void lock_note_serial(uint64_t serial);
bool lock_is_idle(void);
void *lock_keeper(void *unused);

/* ---- catalog.c */

/* Never changes. */
struct catalog {
	atomic_uint refs;
	Hv__LunCatalog *t;
	char head[SUMMED_HEAD_MAX];
	int odd_copy; /* which is damaged or behind; -1: none */
};
/* As it is on the LUN now, whosever it is. */
struct catalog *catalog_read(void);
/* The same if it is this cluster's, and not older than the log says. */
struct catalog *catalog_get(void);
/* The one that was read last, without a look at the LUN; or NULL. */
struct catalog *catalog_latest(void);
void catalog_unrefp(struct catalog *const *c);
#define _cleanup_catalog_ _cleanup_(catalog_unrefp)
/* Into `data`, which has whole blocks. EUCLEAN: it is damaged, or a later change has replaced it. */
bool catalog_load_blob(const Hv__LunBlob *blob, void *data);
/* Writes a damaged copy of the table anew. */
bool catalog_scrub(void);
/* This host's copy. */
#define HOST_COPIES "/var/lib/hvcluster/luns"
void catalog_keep_copy(const struct catalog *c);
Hv__LunCatalogCopy *catalog_load_copy(void);

/* Has the storage's lock. After a failure it can only be ended. */
struct change {
	bool locked;
	Hv__LunCatalog *t;
	int first_copy;
};
bool change_begin(struct change *c, enum urgency urgency);
/* For a change that has its lock, and reads the catalog in another way. */
void change_base(struct change *c, const struct catalog *on);
/* At most one for each commit. EDQUOT: there is no room for it. */
bool change_blob(struct change *c, Hv__LunBlob **blob, const void *data, size_t len);
/* Durable and atomic, after all writes before it. The change may go on. */
bool change_commit(struct change *c);
void change_end(struct change *c);
#define _cleanup_change_ _cleanup_(change_end)

/* ---- small_copies.c */

/* Before this host keeps a table, and after that. */
bool small_copies_add(const Hv__LunCatalog *t);
void small_copies_prune(const Hv__LunCatalog *t);
/* Writes a damaged small file anew. ENOENT: this host has no copy. */
bool small_copy_restore(const struct change *c, const Hv__LunBlob *blob);

/* ---- lvm.c */

bool lvm_prepare(void);
/* Of a command that only reads, and needs no lock. Malloc'ed. */
char *lvm_output(const Hv__LunCatalog *t, bool with_room, const char *const *words);
/* `with_room`: ends with the extents that volumes may get. */
bool lvm_run(const struct change *c, bool with_room, const char *const *words);
#define LVM(c, ...) lvm_run(c, false, (const char *const[]){__VA_ARGS__, NULL})
/* Commits what LVM has now, with a copy of its metadata. EUCLEAN: it is unreadable, or contradicts the catalog. */
bool lvm_commit(struct change *c);
/* The same without an lvm_run() before it. */
bool lvm_compare(struct change *c);
/* For an old table: takes all extents from LVM, and drops the files whose volumes are gone. A failure changes nothing. */
bool lvm_adopt(Hv__LunCatalog **t);
/* Looks for such damage before a guest needs room. */
bool lvm_scrub(const struct catalog *now);
/* What was last found; malloc'ed, or NULL. */
char *lvm_damage(void);
/* Begins the change. Makes the volume, or lets it grow, as growth_grant() says. */
bool lvm_allocate(struct change *c, enum urgency urgency, uint64_t number, struct need need);
bool lvm_refuse_as_full(struct space s, uint64_t bytes);
/* Frees the extents that the catalog has taken from a volume. */
bool lvm_reduce(struct change *c, uint64_t number);
/* Removes unused volumes that no host holds. */
bool lvm_collect(const struct catalog *before);

/* ---- unmap.c */

/* With a hold for writing. Goes on from *at for about a second. */
bool unmap_slice(const Hv__LunCatalog *t, const Hv__LunVolume *v, uint64_t *at);
void unmap_rest(void);
/* Unmaps the next slice of a volume that has no file. True: the volume may be removed. */
bool unmap_unused(const Hv__LunVolume *v);

/* ---- copy.c */

/* Serves in threads of its own. Changes `wwids`, and keeps it. */
bool copy_start(char *wwids);
const char *copy_wwid(size_t lun);

/* ---- lvm_tags.c */

/* Of a volume that a file has. Malloc'ed. */
char *lvm_tag(const Hv__LunCatalog *t, uint64_t number);
/* Gives each volume the tag of its file's present name, a while after names have changed. */
bool lvm_retag(const struct catalog *now);

/* ---- admin.c and repair.c: the calls of the same names */

bool admin_status(Hv__LunReply *reply);
bool admin_format(void);
bool admin_take_over(void);
bool admin_extend(const char *wwid);
bool admin_repair(bool from_copy, bool force, Hv__LunReply *reply);

#endif
