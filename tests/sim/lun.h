/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lun.h - hosts on one shared LUN, against the shipped brain (doc/internals/lun.md).
 *
 * The log, the array, LVM, lun-server and QEMU are models. Sizes count extents. Beside S1 to S7:
 *
 *   G1   growth is asked for before a guest fills its volume
 *   G2   a merge has room
 *   I11  an outage of the array fences nobody
 *   L1   once all is healed every guest writes, and no claim or extent is left over
 */
#ifndef HV_TESTS_SIM_LUN_H
#define HV_TESTS_SIM_LUN_H

#include "proto/lun_place.h"
#include "resource/brain.h"
#include "tests/sim/prng.h"

#define SAN_NAME "san"
#define SAN_HOSTS 3
#define SAN_VMS 3
#define SAN_VOLUMES 64 /* ever made, so that a set of them is one word */
#define SAN_EXTENTS 160
#define SAN_TEMPLATE 1 /* the volume that all guests read */
#define SAN_DISK 10    /* as a guest sees it */
#define SAN_IMAGE 13   /* what qcow2 may need for that */
#define SAN_AHEAD 2
#define SAN_LARGEST (SAN_IMAGE + 2 * SAN_AHEAD)
#define MODE(name) HV__LUN_MODE__LUN_##name
#define SAN_BIT(volume) ((volume) ? 1ULL << (volume) : 0)

enum san_entry { ENTRY_NONE, ENTRY_INTENDED, ENTRY_NAMED, ENTRY_UNLINKED };

/* LVM's metadata and the catalog. One write changes only one of them. */
struct san_group {
	unsigned serial, last_volume;
	uint8_t owner[SAN_EXTENTS], position[SAN_EXTENTS];
	struct {
		enum san_entry state;
		unsigned size;
		bool raw;
	} catalog[SAN_VOLUMES];
};

struct san_device {
	enum { DEVICE_STALE, DEVICE_LOOKED, DEVICE_HELD, DEVICE_FRESH } stage;
	Hv__LunMode held;
	bool refused, writable;
	bool is_settled;    /* its hold is shared with no writer, so nobody shrinks the volume */
	bool has_raised;    /* the log was told a size that was read since */
	unsigned next_size; /* LOOKED: the catalog's; HELD: the log's */
	unsigned size;	    /* 0: not mapped */
	uint8_t extents[SAN_LARGEST];
	unsigned threshold, needs;
	unsigned queued; /* a write that waits for a path: its position + 1 */
};

/* Work under the lock. */
struct san_change {
	enum {
		CHANGE_NONE,
		CHANGE_CREATE,
		CHANGE_GROW,
		CHANGE_REMOVE,
		CHANGE_SHRINK,
		CHANGE_UNMAP
	} kind;
	enum { AT_LOCK, AT_QUEUE, AT_READ, AT_FIRST, AT_SECOND, AT_THIRD, AT_FOURTH, AT_UNLOCK } at;
	unsigned volume, size;
	int vm; /* CREATE: an overlay for this one; -1: a raw file */
	/* SHRINK, which stays at AT_FIRST: */
	enum { CUT_HOLD, CUT_DEVICE, CUT_LOG, CUT_CATALOG, CUT_LVM } cut;
	uint64_t write_holds; /* when the image was checked */
	bool holds;
	/* UNMAP, from `size` on. It stays at AT_FIRST with the lock, and at AT_FOURTH without: */
	enum { UNMAP_UNLINK, UNMAP_HOLD, UNMAP_LOOK, UNMAP_DISCARD, UNMAP_END } step;
	bool is_unmapped;
};

/* The log's answer. */
struct san_told {
	bool answered, granted, held, shares_writing;
	unsigned size;
	uint64_t write_holds;
};

struct san_qemu {
	enum { QEMU_NONE, QEMU_OPENS, QEMU_ARRIVED, QEMU_RUNS } state;
	hv_op_id op; /* for which it opens */
	bool arrives, merges;
	unsigned waited; /* ticks without a reason */
};

/* What a power cut ends. */
struct san_memory {
	struct san_device devices[SAN_VOLUMES];
	struct san_qemu qemus[SAN_VMS];
	unsigned file; /* a raw one that a program writes */
	struct san_change change;
	struct san_group group; /* as read under the lock, and changed since */
	bool writes;		/* a program is writing `group`; nothing can stop it */
	uint64_t hangs_us, server_back_us, lingers_us;
	uint64_t number;
	bool must_sync;
	uint64_t pathless_us; /* since when; 0: it has paths */
};

struct san_host {
	hv_node_id id;
	uint64_t boot, member_boot, seq; /* member_boot 0: it is no member */
	char boot_id[24];
	bool off;
	uint64_t back_us; /* off or cut off until then */
	uint64_t paths_back_us;
	uint64_t faulty_us;   /* until then it has given a reason to fence it */
	Hv__LunRequest *late; /* on its way to the log */
	struct san_memory m;
};

struct san_vm {
	char name[8], uuid[HV_UUID_LEN + 1];
	unsigned base, top, next_top; /* volumes; 0: none */
};

struct san_counts {
	unsigned long long creates, removals, growths, merges, migrations, fences, blockers,
	    outages, late_writes, late_requests, stale_sizes, shrinks, unmaps;
};

struct san {
	struct prng prng;
	uint64_t now_us;
	bool trace, faults;
	char *failure;
	struct cluster *c;
	struct action reply; /* the latest, without its texts */
	struct san_host hosts[SAN_HOSTS];
	struct san_vm vms[SAN_VMS];
	struct san_group group;
	uint8_t data[SAN_EXTENTS]; /* the volume for which it was written; 0: zeros */
	unsigned used[SAN_VOLUMES];
	struct san_counts *counts;
};

#define SAN_EVENT(w, h, BODY, member, message)                                                     \
	san_step(w, h, (Hv__Event){.body_case = HV__EVENT__BODY_##BODY, .member = (message)})

static inline bool san_has_paths(const struct san *w, const struct san_host *h)
{
	return w->now_us >= h->paths_back_us;
}

static inline bool san_is_member(const struct san *w, const struct san_host *h)
{
	return !h->off && w->now_us >= h->back_us && h->member_boot == h->boot;
}

/* lun.c */
int san_run(uint64_t first, uint64_t last, bool trace);
void san_fail(struct san *w, const char *fmt, ...) _printf_(2, 3);
void san_trace(const struct san *w, const char *fmt, ...) _printf_(2, 3);
/* `h` NULL: any member proposes it. */
void san_step(struct san *w, struct san_host *h, Hv__Event ev);

/* lun_array.c: the extents, and the checks of what happens to them. */
/* False: the group is full. */
bool san_extend(struct san_group *g, unsigned volume, unsigned size);
void san_write_group(struct san *w, struct san_host *h);
void san_map(struct san *w, struct san_host *h, unsigned volume, unsigned size);
void san_write(struct san *w, struct san_host *h, unsigned volume, unsigned position);
/* The extents from this position on, as the host has read them. */
void san_unmap(struct san *w, const struct san_host *h, unsigned volume, unsigned from);
void san_check_open(struct san *w, const struct san_host *h, unsigned volume);

/* lun_server.c */
void san_server_work(struct san *w, struct san_host *h);
void san_server_crash(struct san *w, struct san_host *h);
void san_deliver_late(struct san *w, struct san_host *h);
Hv__LunAnswer *san_look(const struct san *w, const struct san_host *h, uint64_t volume);
struct san_told san_ask(struct san *w, struct san_host *h, Hv__LunRequest req);
#define ASK(w, h, name, ...)                                                                       \
	san_ask(w, h, (Hv__LunRequest){.verb = HV__LUN_REQUEST__VERB__##name, __VA_ARGS__})

/* lun_shrink.c */
/* Checks the image, and begins the change if it may shrink. */
void san_shrink_begin(struct san *w, struct san_host *h, unsigned volume);
/* One step under the lock. True: it has something to write. */
bool san_shrink(struct san *w, struct san_host *h);

/* lun_unmap.c. As san_shrink(). */
bool san_unmap_step(struct san *w, struct san_host *h);

/* lun_guests.c */
uint64_t san_wanted(const struct san *w, const struct san_host *h);
Hv__LunMode san_wanted_mode(const struct san *w, const struct san_host *h, unsigned volume);
bool san_is_disk(const struct san *w, unsigned volume);
void san_guests_work(struct san *w, struct san_host *h);
Hv__Observed san_observed(const struct san_qemu *q);
/* False: it is not over yet. */
bool san_vm_job(struct san *w, struct san_host *h, const struct operation *op, Hv__OpResult *res);

/* lun_hosts.c */
void san_power_off(struct san *w, struct san_host *h, unsigned seconds);
void san_send_view(struct san *w);
void san_host_work(struct san *w, struct san_host *h);

#endif
