/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * code_list.h - the table of codes: the facts that obstacles, verdicts and results carry beside their
 * sentence. Pure.
 *
 * A sentence is for people, and may be reworded or cut short. A program asks the field `codes`, a set
 * of these bits, through codes_among() (phrases.h). The sets are stored, so a bit keeps its meaning.
 * --json does not show the sets.
 */
#ifndef HV_PROTO_CODE_LIST_H
#define HV_PROTO_CODE_LIST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* clang-format off */
#define CODE_LIST(X) \
	X(0,  KNOWN)            /* the set is complete. Missing: the sentence is from before GATE_CODES */ \
	/* of an obstacle, and of a verdict */ \
	X(1,  MISSING)          /* a file, an interface or a device does not exist */ \
	X(2,  CHANGED)          /* an original has changed since the import */ \
	X(3,  UNUSABLE)         /* a file, or one in its chain, cannot be opened as the VM needs it */ \
	X(4,  CPU)              /* the host cannot give the VM its CPU */ \
	X(5,  BAD_DEFINITION)   /* libvirt refuses the XML */ \
	X(25, NO_DISK)          /* a file with data of a disk that the guest writes to does not exist */ \
	/* of a host's setup */ \
	X(6,  HOOK_REFUSED)     /* AppArmor does not let libvirtd run the hook, so no VM starts */ \
	X(7,  NO_LOCK_MANAGER)  /* libvirt's lock manager does not run, so no VM starts */ \
	X(8,  EXPIRES)          /* the certificate is still valid, but not for long */ \
	/* of a result, an operation and its progress */ \
	X(9,  WARNS)            /* it has succeeded with a loss or a risk */ \
	X(10, UNCHANGED)        /* the VM was as requested already */ \
	X(11, IN_DOUBT)         /* a backup's disk is sound as an image, but has shrunk or become empty */ \
	X(12, LEFTOVER)         /* a move of disks has left a file that should be gone */ \
	X(13, SILENT)           /* a storage or a target does not answer */ \
	X(14, POWER_ON)         /* a fence device reports that its host is on */ \
	X(15, POWER_OFF)        /* or off */ \
	/* of the record of a VM's backups */ \
	X(16, VERIFICATION)     /* the outcome is a verification's */ \
	X(17, NOT_FROZEN)       /* the warning is only that the guest was not frozen */ \
	/* of a replica */ \
	X(18, NO_ROOM)          /* its storage is full */ \
	X(19, NO_FAILOVER)      /* nothing hinders a sync, but the VM would not fail over by itself */ \
	/* of views and notes */ \
	X(20, OFFLINE)          /* the host is not online */ \
	X(21, OF_CLUSTER)       /* the text is a predicate, whose subject is the cluster */ \
	X(22, RESTORES)         /* an entry of the trash is restored, and not deleted */ \
	/* of a failover's proof */ \
	X(23, BY_DEVICE)        /* a fence device has switched the host off */ \
	X(24, BY_WATCHDOG)      /* its watchdog's time has passed; it may never have fired, as without power */
/* clang-format on */

enum code {
#define X(bit, name) CODE_##name = 1 << bit,
	CODE_LIST(X)
#undef X
};

/* All obstacles of a host's verdict on a VM, also those for which its sentence has no room. */
struct unmet {
	uint32_t codes;
	uint64_t originals; /* unmet_original() of each that the host cannot read */
	uint64_t
	    subjects; /* a hash of what the obstacles are about: equal on hosts that lack the same */
};

/* The original of the VM's nth disk that has one. The last bit stands for all later ones. */
static inline uint64_t unmet_original(size_t nth)
{
	return UINT64_C(1) << (nth < 63 ? nth : 63);
}

static inline bool unmet_equal(struct unmet a, struct unmet b)
{
	return a.codes == b.codes && a.originals == b.originals && a.subjects == b.subjects;
}

/* Of an HvVerdict or a VmFitness. */
#define UNMET_OF(m) ((struct unmet){(m)->codes, (m)->originals, (m)->subjects})

#endif
