/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host_copy.h - constants of a replica on another host of the cluster (doc/internals/host-replica.md). */
#ifndef HV_PROTO_HOST_COPY_H
#define HV_PROTO_HOST_COPY_H

#define HOST_COPIES_MAX 100   /* that a host sends or keeps; each takes a call of a join-server */
#define HOST_COPY_CA "member" /* in place of a site's CA, which has another length */
/* The beginnings of folders' names in a local storage. "UUID-TERM-LINK.hvm" follows. */
#define HOST_COPY_FOLDER "replica-"
#define OLD_DISKS_FOLDER "before-failover-"

/* A *chore* is work on a VM's files that one host owes. They are done in this order. */
enum chore {
	CHORE_INSTALL = 1 << 0,	  /* the copy becomes the VM's files */
	CHORE_TURN = 1 << 1,	  /* the VM's files become the copy */
	CHORE_SET_ASIDE = 1 << 2, /* the VM's files become old disks */
	CHORE_PRUNE = 1 << 3,	  /* copies of other terms are deleted */
	CHORE_INHERIT = 1 << 4,	  /* the copy begins as a duplicate of those old disks */
	CHORE_DROP = 1 << 5,	  /* all copies are deleted */
	CHORE_DISCARD = 1 << 6,	  /* all old disks are deleted */
	CHORE_PURGE = 1 << 7,	  /* with the last two: nothing goes to the trash */
};

#endif
