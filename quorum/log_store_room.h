/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * log_store_room.h - private to log_store: keeps the log working on a disk that others fill.
 *
 * The *reserve* is room that is allocated behind the ends of log.db and its write-ahead log. A spare
 * file would not do: whatever has filled the disk would take its room as soon as it is deleted.
 * File systems that copy on write (btrfs, ZFS) keep no such promise.
 *
 * A write that finds no room waits, and is repeated below SQLite, so its transaction goes on as on a
 * slow disk. A failed sync is never repeated: the kernel may have dropped the pages, and the next
 * sync would succeed without them.
 *
 * For the thread that has the database.
 */
#ifndef HV_QUORUM_LOG_STORE_ROOM_H
#define HV_QUORUM_LOG_STORE_ROOM_H

#include "quorum/log_store_files.h"

#define STORE_ROOM_LOOK_US HV_US_PER_S

struct store_room;

/*
 * Before the database is opened. `rest` lets some time pass before a write is tried again; if it
 * returns false, the write fails. `files` is kept.
 */
struct store_room *store_room_new(const struct store_files *files, bool (*rest)(void *user),
				  void *user);
/* Both only after the database is closed: closing a file would drop SQLite's locks on it. */
void store_room_release(struct store_room *r); /* the reserve of a log that is moved aside */
void store_room_free(struct store_room *r);

/* The name of the SQLite VFS whose writes wait. */
const char *store_room_vfs(const struct store_room *r);
/* A write has found no room. True: try it again. */
bool store_room_wait(struct store_room *r);
/* Fills the reserve up and sets the conditions, once in STORE_ROOM_LOOK_US. True: room is short. */
bool store_room_look(struct store_room *r);

#endif
