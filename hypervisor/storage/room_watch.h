/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * room_watch.h - applies storage/room.h to what QEMU and libvirt write into a folder.
 *
 * storage-probe measures, because the folder may hang. Any thread but the main loop's.
 */
#ifndef HV_HYPERVISOR_STORAGE_ROOM_WATCH_H
#define HV_HYPERVISOR_STORAGE_ROOM_WATCH_H

#include "proto/ids.h"
#include "storage/program.h"
#include "storage/room.h"

#include <libvirt/libvirt.h>
#include <pthread.h>

/* Blocks for some seconds at most. False: errno. */
bool room_measure(const char *path, struct space *ret);

/* Begins as {0}. */
struct room_watch {
	struct program *probe;
	uint64_t next_ms;
	char lack[HV_TEXT_MAX];
};
/* Does not block. True from the moment at which the folder is down to its reserve: `lack` says so. */
bool room_watch_poll(struct room_watch *w, const char *folder, enum room_use use);
void room_watch_done(struct room_watch *w);

/* Aborts libvirt's job at that moment, while the caller is in a call that writes a guest's memory. */
struct room_guard {
	struct room_watch watch; /* may be read after the end */
	virDomainPtr domain;
	char *folder;
	enum room_use use;
	int ended; /* an eventfd; -1: nothing is guarded */
	pthread_t thread;
};
/* `file` "": nothing is written. */
void room_guard_begin(struct room_guard *g, virDomainPtr d, const char *file, enum room_use use);
void room_guard_end(struct room_guard *g);

#endif
