/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * needs.h - what a definition needs of a host, and whether this host has it.
 *
 * Reading and probing are apart, so that the background check parses a definition once, and probes a
 * bridge once for all of its VMs (fitness_watch.h). Only a definite answer is an obstacle. No probe
 * takes a lock or writes; that of a Ceph key gives it to libvirt, and that of a volume may refresh its
 * pool. Any thread but the main loop's.
 */
#ifndef HV_HYPERVISOR_COMPAT_NEEDS_H
#define HV_HYPERVISOR_COMPAT_NEEDS_H

#include "hypervisor/conn.h"
#include "hypervisor/definition/kept.h"
#include "proto/ceph.pb-c.h"
#include "proto/compat.pb-c.h"

/* `topic`: Obstacle.kind. Paths come first; a process probes them, because storage may hang. */
/* clang-format off */
#define NEED_KINDS(X) \
	/*NAME        topic         noun                    value */ \
	X(FILE,       "file",       "file") \
	X(MEDIUM,     "file",       "file") \
	X(SPARE,      "medium",     "file")              /* a medium that a new VM can do without */ \
	X(FOLDER,     "file",       "folder") \
	X(FIRMWARE,   "firmware",   "firmware") \
	X(DEVICE,     "device",     "device") \
	X(NUMA_NODE,  "device",     "NUMA node")         /* its folder in /sys */ \
	X(VOLUME,     "file",       "volume")            /* "POOL/VOLUME" */ \
	X(POOL,       "file",       "storage pool") \
	X(LISTED,     "file",       "volume")            /* the same, as libvirt knows it */ \
	X(DRIVER,     "file",       "")                  /* of QEMU, for a network disk: "rbd" */ \
	X(SERVERS,    "file",       "")                  /* "HOST:PORT HOST:PORT"; one is enough */ \
	X(BRIDGE,     "network",    "bridge") \
	X(INTERFACE,  "network",    "network interface") \
	X(NETWORK,    "network",    "network") \
	X(FILTER,     "network",    "network filter") \
	X(FIREWALL,   "network",    "")                  /* firewall/need.h */ \
	X(ADDRESS,    "network",    "address")           /* on which the display listens */ \
	X(SECRET,     "file",       "secret")            /* its UUID, or with a `use` its usage */ \
	X(RBD_KEY,    "file",       "secret")            /* lines: pool, user, UUID, usage */ \
	X(PCI,        "device",     "PCI device")        /* "0000:03:00.0" */ \
	X(USB,        "device",     "USB device")        /* "046d:c52b" */ \
	X(PASSED,     "device",     "")                  /* see host_devices_need() */ \
	X(CGROUP,     "machine",    "cgroup controller") \
	X(HUGETLBFS,  "machine",    "")                  /* the mount's pagesize, as "2M"; "": any */ \
	X(HUGE_MEMFD, "machine",    "")                  /* "" */ \
	X(IO_URING,   "machine",    "")                  /* "" */ \
	X(PROGRAM,    "machine",    "program")           /* that libvirt runs at the start */ \
	X(SECURITY,   "machine",    "security driver")   /* "apparmor" */ \
	X(WATCHDOGS,  "machine",    "")                  /* "" */ \
	X(MACHINE,    "machine",    "")                  /* lines: emulator, arch, machine, type */ \
	X(UEFI,       "firmware",   "")                  /* the same */ \
	X(CPU,        "cpu",        "")                  /* the same, and then the <cpu> element */ \
	X(DEFINITION, "definition", "")                  /* the XML, which libvirt must accept */
/* clang-format on */

enum need_kind {
#define X(NAME, ...) NEED_##NAME,
	NEED_KINDS(X)
#undef X
};

/* The `use` of a definition for which a former verdict will do (accepted.h). No check before a start has it. */
#define NEED_MAY_RECALL "recall"

struct need {
	enum need_kind kind;
	char *value;
	char *use;	   /* of a path: file_use.h; of a secret: its type; else "" */
	uint64_t original; /* of a file that is one: its unmet_original() */
	bool recalls;	   /* only the background check may rely on `seen` */
	/* Of the latest probe: */
	uint64_t seen;	 /* of a path: USE_SEEN */
	bool answered;	 /* false: libvirt or the storage did not */
	char *obstacle;	 /* NULL: the host has it */
	uint32_t codes;	 /* of the obstacle (proto/code_list.h), without CODE_KNOWN */
	uint64_t detail; /* need_hash() of what a CPU lacks; else 0 */
	char *models;	 /* of NEED_PASSED: HvVerdict.models */
};
struct need_list {
	struct need *at;
	size_t count;
};

static inline bool need_is_path(enum need_kind kind)
{
	return kind <= NEED_VOLUME;
}

/* FNV-1a. Hosts compare the result, so it must not change. */
static inline uint64_t need_hash(uint64_t h, const char *text)
{
	for (; *text; text++)
		h = (h ^ (uint8_t)*text) * UINT64_C(0x100000001b3);
	return h;
}

/* ---- needs_read.c */
void needs_add(struct need_list *list, enum need_kind kind, const char *value);
void needs_add_used(struct need_list *list, enum need_kind kind, const char *value,
		    const char *use);
void needs_done(struct need_list *list);
#define _cleanup_needs_ _cleanup_(needs_done)
/* `doc` is the query's XML as libvirt would get it. */
void needs_read(const Hv__CanRunQuery *q, xmlDocPtr doc, struct need_list *list);
/* For a start in the future: without media that it would eject; with rights, chains and servers. */
void needs_read_next(xmlDocPtr doc, const struct kept_list *kept, struct need_list *list);
/* The same without the VM's own files, which its replica on this host brings. */
void needs_read_next_on_copy(xmlDocPtr doc, const struct kept_list *kept, struct need_list *list);
/* Sets `original` of the needs that were read from this definition. */
void needs_mark_originals(xmlDocPtr doc, struct need_list *list);

/* ---- needs_remote.c */
/* Adds the needs of network disks. `next`: as for needs_read_next(). */
void needs_read_remote(xmlDocPtr doc, bool next, struct need_list *list);
/* Adds the need of HvDefinition.repository, which may be empty. */
void needs_read_repository(const char *repository, struct need_list *list);
/* An obstacle, or NULL. The second may block for REACH_MS a server, and as long as DNS does. */
char *need_lack_driver(const char *name);
char *need_lack_server(const struct need *n);
/* The image's way in the value of NEED_RBD_KEY, or the use of NEED_SERVERS. The caller frees. */
Hv__RbdImage *need_way(const char *text);

/* ---- needs_probe.c */
const char *need_topic(enum need_kind kind);
/* Obstacle.subject */
const char *need_subject(const struct need *n);
/*
 * `v` may be NULL: then only paths and servers are answered. A path that hangs leaves the later ones
 * unanswered.
 */
void needs_probe(virConnectPtr v, struct need_list *list);

#endif
