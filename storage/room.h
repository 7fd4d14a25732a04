/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * room.h - the one rule for free space: no command takes a storage's *reserve*, because a full storage
 * pauses its guests. Each large write asks before it begins, and again while it runs. Any thread.
 *
 * Helper programs ask through storage/copy.h, and hypervisord through hypervisor/storage/room_watch.h.
 */
#ifndef HV_STORAGE_ROOM_H
#define HV_STORAGE_ROOM_H

#include "base/base.h"

enum room_use {
	ROOM_ORDINARY,
	ROOM_SCRATCH, /* short-lived files, backups and instant restores, which give way last */
	ROOM_URGENT,  /* a failover, or work that frees room: may use the reserve */
};

struct space {
	uint64_t bytes; /* 0: the storage does not tell, and everything fits */
	uint64_t free_bytes;
	bool read_only;
	uint64_t trash_bytes; /* which become free before the reserve is reached */
};

/* What must stay free after a write of `bytes`. */
uint64_t room_reserve(struct space s, uint64_t bytes, enum room_use use);
/* The trash (storage/trash.h) gives way when less than this is free. */
uint64_t room_for_trash(struct space s);
/* The most that ordinary work may write; UINT64_MAX: not known. */
uint64_t room_left(struct space s);
/* With 0 bytes: may a write go on? */
bool room_fits(struct space s, uint64_t bytes, enum room_use use);
/* NULL if it fits, else a sentence with figures and remedy, to which ", or ..." may be added. Malloc'ed. */
char *room_lack(const char *place, struct space s, uint64_t bytes, enum room_use use);

/* For the log alone: the free bytes, with those that are kept for root. 0 on error. */
uint64_t path_usable_bytes(const char *path);
/* The next two functions may hang with the path's file system. False: errno, and *ret tells nothing. */
bool path_space(const char *path, struct space *ret);
/* room_lack() there. NULL also after an error, which the write itself reports. */
char *path_lacks_room(const char *path, uint64_t bytes, enum room_use use);
/* As path_space() says, without its look at the trash. */
bool path_is_read_only(const char *path);

#endif
