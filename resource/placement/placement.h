/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * placement.h - may this VM run there, and where is it best: filter, class, score, tie-break, with
 * reasons.
 *
 * PURE. Filter: an online, active node whose hypervisor layer answers, that no hard rule forbids,
 * with memory (and vCPUs, if vcpus_per_cpu says so) for all that runs, starts or arrives there.
 * Class: what the VM's soft rules and the priorities of its node rules say; a better class is worth
 * waiting for when its nodes are only busy. Score, lower is better: what the setting `placement`
 * goes by. Ties: the number of VMs, then the node id.
 *
 * VMs that hard together rules tie to each other are placed as one: a node is fit when it can take
 * all of them that are not there yet.
 */
#ifndef HV_RESOURCE_PLACEMENT_PLACEMENT_H
#define HV_RESOURCE_PLACEMENT_PLACEMENT_H

#include "resource/state/stock.h"

enum fit {
	FIT_OK,
	FIT_BUSY,	 /* fits, but the node starts or migrates as many as it may, or has yet to
			    show a storage */
	FIT_AVOIDED,	 /* would fit; its start failed there, or its migration just now */
	FIT_HERE,	 /* its own node (migration) */
	FIT_OFFLINE,	 /* not an online member */
	FIT_DRAINED,	 /* draining or in maintenance */
	FIT_QUARANTINED, /* fenced too often */
	FIT_NO_LOG,	 /* its disk does not take the log */
	FIT_BAD_LINK,	 /* it loses packets (migration) */
	FIT_UNFENCED,	 /* a fence device must be told `on` first */
	FIT_HYPERVISOR,	 /* its hypervisor layer does not answer */
	FIT_STORAGE,	 /* a storage that it needs cannot be used there */
	FIT_UNFIT,	 /* it cannot start the VM's next definition (fitness.h) */
	FIT_RULE,	 /* a hard rule forbids it: placement_rule() */
	FIT_PINNED,	 /* a live migration cannot take its named devices along */
	FIT_STOCK,	 /* too few units of a device, or huge pages */
	FIT_MEMORY,
	FIT_CPU,
	FIT_NEEDS, /* placement_pick() only: another VM must run first */
	FIT_TURN,  /* placement_pick() only: another VM starts first */
};
#define FIT_NODE_LAST FIT_CPU /* the last one that speaks of a node */

static inline bool fit_lacks_room(enum fit fit)
{
	return fit == FIT_STOCK || fit == FIT_MEMORY || fit == FIT_CPU;
}

/* `migrate`: to come live from its node, else to be started. */
enum fit placement_fit(const struct cluster *c, const struct vm *vm, const struct node *n,
		       bool migrate);
/* The rule behind FIT_RULE. */
const struct rule *placement_rule(const struct cluster *c, const struct vm *vm,
				  const struct node *n, bool migrate);
/* A copy that is still being destroyed holds its memory. */
uint64_t placement_free_mib(const struct node *n);
/* What is to come to a node, less what leaves it for that. */
struct load {
	int64_t mem_mib, vcpus;
	int64_t pages_mib[PAGES_COUNT]; /* mem_mib, by kind */
	struct stock_load stock;	/* last: see load_clear() */
};
void load_add(struct load *l, const struct vm *vm, int sign); /* sign: +1, or -1 to take it out */
/* Adds the VMs that move to this node by a restart, and to which `vm` must leave their room. */
void placement_add_expected(const struct cluster *c, const struct vm *vm, const struct node *n,
			    struct load *load);
/* FIT_OK, FIT_STOCK, FIT_MEMORY or FIT_CPU: is there room for it? */
enum fit placement_room(const struct cluster *c, const struct node *n, const struct load *l);
/* What VMs with such memory may still take there: huge pages that are reserved are no room for
 * others, and VMs that need them get no other memory. */
int64_t placement_pages_free(const struct node *n, enum vm_pages pages);
/* A device cannot move live, and with live_migration=on the administrator has allowed no restart. */
bool placement_pinned(const struct vm *vm);
/* Could it start here if there were room? */
bool placement_but_for_room(const struct cluster *c, const struct vm *vm, const struct node *n);
/* The same, once the VMs have left that it must be apart from. They have begun to. */
bool placement_but_for_rivals(const struct cluster *c, const struct vm *vm, const struct node *n);
/* Has it crashed on this host, which is being drained, and kept its room to start there again? */
bool placement_keeps_drained(const struct cluster *c, const struct vm *vm, const struct node *n);
/* Would a storage, a hard rule or unfitness keep it away, even if the node were active and had room? */
bool placement_barred(const struct cluster *c, const struct vm *vm, const struct node *n,
		      bool migrate);
/* May a start that has begun here go on? Its result says more than the host's verdict. */
bool placement_stays(const struct cluster *c, const struct vm *vm, const struct node *n);
/* Is the blocked VM kept from this node by verdicts alone, with no fit node to wait for? */
bool placement_but_for_verdict(const struct cluster *c, const struct vm *vm, const struct node *n);
/* By the setting `placement`, as if the VM were there already. */
int64_t placement_score(const struct cluster *c, const struct vm *vm, const struct node *n);
/*
 * The best node. FIT_OK: *ret_node. FIT_BUSY: there is one, later, likely *ret_node. FIT_AVOIDED:
 * only such as it failed on. FIT_NEEDS, FIT_TURN: not now, wherever. Else FIT_MEMORY: none.
 */
enum fit placement_pick(const struct cluster *c, const struct vm *vm, bool migrate,
			hv_node_id *ret_node);
/* The node on which a VM is to wait for its start, by the same merits; 0: none. */
hv_node_id placement_pick_queue(const struct cluster *c, const struct vm *vm);
/* Where a group belongs as it is now, its present node included; 0: nowhere can it be as a whole.
 */
hv_node_id placement_group_home(const struct cluster *c, const struct vm *vm);
/* Stopped to be started elsewhere, it would be started where it is: with the others of its group,
 * which are there, or may come back, or are just coming. */
bool placement_called_back(const struct cluster *c, const struct vm *vm);
/* Could all of its group be here, those included that are, if who follows them made room? */
bool placement_fits_group(const struct cluster *c, const struct vm *vm, const struct node *n);
/* It is or goes where it can be found: whoever must be with it has no choice. */
bool placement_settled(const struct vm *vm);
/* Is it of those of its group that run or are meant to? */
bool placement_counts(const struct vm *vm);

/* The VM is about to go back to the node that it left for maintenance: nothing else is to move it. */
bool home_calls(const struct cluster *c, const struct vm *vm);

/* ---- placement_text.c */
/* "offline: host3; not enough memory for 4096 MiB: host1, host2"; HV_TEXT_MAX at most. Caller
 * frees. */
char *placement_why_none(const struct cluster *c, const struct vm *vm, bool migrate);
/* The name of a device of the VM that the cluster lacks, or NULL. The caller frees. */
char *placement_unknown_device(const struct cluster *c, const struct vm *vm);
/* One node's line: "2048 of 4096 MiB free", "is being drained". */
void placement_describe(const struct cluster *c, const struct vm *vm, const struct node *n,
			enum fit fit, char *buf, size_t len);

/* ---- placement_settle.c */
/* All VMs that wait: place what can be placed. */
void placement_settle(struct cluster *c);

#endif
