/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_verbs.h - what a kind of storage does inside hypervisord. It is implemented in storage/KIND/host/.
 *
 * The verbs of storage/volume.h may hang, and end their program at an error. The host verbs do neither: they start
 * programs, and wait for a bounded time at most. A *way* tells a program how to reach a volume.
 * A NULL member means that there is nothing to do.
 */
#ifndef HV_HYPERVISOR_STORAGE_HOST_VERBS_H
#define HV_HYPERVISOR_STORAGE_HOST_VERBS_H

#include "hypervisor/job/job.h"
#include "hypervisor/xml/tree.h"
#include "proto/hypervisor.pb-c.h"
#include "proto/storage_kind.h"
#include "storage/write_watch.h"

#include <libvirt/libvirt.h>
#include <sys/types.h>

/* Each call is a program, and can be repeated. */
enum volume_call {
	VOLUME_SIZE, /* prints the bytes */
	VOLUME_DATA, /* prints the bytes that were written since the snapshot before */
	VOLUME_CREATE,
	VOLUME_GROW,
	VOLUME_REMOVE,	   /* refuses a volume that is open */
	VOLUME_DROP_DATA,  /* frees the room of a copy that was given up, but is still open */
	VOLUME_CHECK_IDLE, /* fails if somebody writes to it */
	VOLUME_CHECK_REMOVABLE,
	/* With CAN_SNAPSHOT: */
	VOLUME_CHECK_UNUSED, /* fails if somebody has it open */
	VOLUME_UNSAVED,	     /* prints something if it has changed since its last snapshot */
	VOLUME_SNAPSHOT,     /* replaces one of that name */
	VOLUME_ROLLBACK,
	VOLUME_UNSNAPSHOT,
	/* With CAN_SMALL_FILES: */
	VOLUME_READ,	     /* into the descriptor */
	VOLUME_READ_HEAD,    /* the same for its first MiBs, which describe saved memory */
	VOLUME_STORE_MEMORY, /* from the descriptor */
	VOLUME_REMOVE_MEMORY,
	VOLUME_REMOVE_SMALL_FILE,
};

/* A probe in place of storage-probe. Main loop; all members are set. */
struct probe_verbs {
	const char *program; /* "PROGRAM show" attaches, and prints as `storage-probe --show` */
	uint64_t rest_us;    /* between probes that pass */
	/* False: the place cannot be probed, and counts as shared. An input of -1 skips this probe. */
	bool (*input)(const char *place, int *ret_input);
	void (*passed)(const char *place); /* without a warning */
	/* The text for an exit status other than HV_TIMEOUT, which means that the storage hangs. */
	const char *(*failure)(int status, const char *said);
};

/* For a kind with NEEDS_OPEN. Worker threads; all members are set. */
struct call_verbs {
	const char *silent_text; /* for a call that takes too long */
	uint64_t patience_us;	 /* for a call that reports no progress */
	/* Through the volume's storage. NULL: the job has failed. `fd` may be -1. */
	struct program *(*start)(struct job *j, enum volume_call call, const char *name, int fd);
	struct program *(*start_by_way)(enum volume_call call, const Hv__RbdImage *way);
	/* After a call's end. */
	enum hv_rc (*rc)(const struct program *p);
	const char *(*error)(const struct program *p);
	/* Takes a call whose result nobody waits for. NULL is fine. */
	void (*detach)(struct program *p);
	/* Does not block. */
	void (*watch)(struct write_watch *w, const Hv__RbdImage *way);

	/* The rest blocks for some seconds. Does the storage take a write now, and has it room? False: the job has failed. */
	bool (*check_writable)(struct job *j, const char *name, uint64_t bytes);
	/* As volume_outside_storage(). */
	char *(*outside_storage)(Hv__RbdImage *way);
};

/* For each kind that disk_kind() gives. Worker threads; all members are set. */
struct disk_verbs {
	/* Why a drive's medium is missing; malloc'ed, or NULL. Blocks for some seconds. */
	char *(*medium_fault)(xmlNodePtr drive);
	/*
 * Starts a program that tells the size of the disk, or of the storage's `snapshot` of it unless that is NULL.
 * *ret is NULL if the disk cannot be reached. False: only QEMU knows.
 */
	bool (*start_measure)(virConnectPtr v, xmlNodePtr disk, const char *snapshot,
			      struct program **ret);
	uint64_t (*measured_bytes)(const char *output);
};

enum opening_purpose {
	OPEN_HERE,
	OPEN_ARRIVAL,	/* the guest still runs on the source of its migration */
	OPEN_ELSEWHERE, /* the XML is for a migration's target, and names whole chains */
	OPEN_CHECK,	/* libvirt only judges the XML */
};

struct opening {
	enum opening_purpose purpose;
	virConnectPtr v; /* NULL: no secrets are provided */
	const char *uuid;
	struct job *job; /* gets the progress and a failure; may be NULL */
	bool
	    keeps_open; /* until opening_done(), because libvirt may take minutes before it opens the disks */
	/* The result: */
	int *fds;
	size_t n_fds;
	bool changed;
	enum hv_rc rc; /* HV_BUSY: another host has a volume */
	char why[HV_TEXT_MAX];
};
#define OPENING(j, libvirt) (&(struct opening){.v = (libvirt), .uuid = (j)->uuid, .job = (j)})

/* A merge, copy or resize that QEMU is about to write to a file. */
struct coming_writes {
	const char *path, *format;
	uint64_t disk_bytes; /* the size that the file's disk gets; 0: its own, or that of `from` */
	xmlNodePtr from;     /* the layer whose data is copied, or NULL */
	bool with_bases;
	bool is_stopped; /* a program writes in QEMU's place, so the file gets no device */
};

enum disk_room { DISK_ROOM_UNTOLD, DISK_IS_FULL, DISK_HAS_ROOM };

/* For a kind whose volumes are held for a running guest, and grow under it. All members are set. */
struct guest_verbs {
	void (*listen)(virConnectPtr events);
	void (*libvirt_up)(struct conn *c);
	void (*vm_changed)(const char *uuid);
	void (*job_ended)(const struct job *j, struct conn *c);
	bool (*prepare_writes)(struct job *j, const struct coming_writes *w);
	bool (*name_bases)(virDomainPtr d, const char *disk);
	enum disk_room (*disk_room)(virDomainPtr d, const char *disk);
	bool (*prepare_departure)(const struct job *j, virDomainPtr d);
	char *(*departure_obstacle)(const char *uuid);
};

/* The most paths that this host has had to a storage, as in HvPathCount. */
struct path_count {
	uint32_t paths;
	uint64_t epoch;
};

/* The members without a comment are described in host.h. */
struct host_verbs {
	void (*init)(const char *run_dir);
	void (*configure)(const Hv__HvStorages *storages);
	void (*set_hosts)(const Hv__RbdHostsList *hosts);
	void (*set_paths)(const Hv__HvPaths *wanted);
	struct path_count (*count_paths)(const char *place);
	const struct probe_verbs *probe;
	const struct call_verbs *calls;
	const struct disk_verbs *disks;
	const struct guest_verbs *guests;

	bool (*keeps_files)(const char *name);
	Hv__RbdImage *(*way_to_storage)(const char *place);
	Hv__RbdImage *(*way_to_disk)(virConnectPtr v, xmlNodePtr disk);
	void (*open_disks)(struct opening *o, xmlNodePtr top);

	/* *state is NULL at a job's first call. A kind that sets it has the next two verbs. */
	bool (*prepare_start)(struct job *j, virConnectPtr v, void **state,
			      enum job_step *ret_step);
	char *(*start_warning)(const void *state);
	void (*prepare_release)(void *state);
	void (*resumed)(virDomainPtr d);
	bool (*must_close)(pid_t qemu);
	void (*tidy_replica)(const char *xml, const char *uuid);
};

extern const struct host_verbs folder_host_verbs, lun_host_verbs, rbd_host_verbs;

/* Never NULL, also for a kind that this release does not know. */
const struct host_verbs *host_verbs_of(enum storage_kind kind);
/* The kind has NEEDS_OPEN. */
const struct call_verbs *host_calls_of(enum storage_kind kind);
/* The same by a volume's whole name. */
const struct call_verbs *host_calls_at(const char *name);
const struct disk_verbs *host_disk_verbs(xmlNodePtr disk);

#endif
