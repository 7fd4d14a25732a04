/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * brain.h - the one door to the cluster's mind.
 *
 * PURE: same state and same event give the same state and the same actions on every machine. A step
 * cannot fail: a refused request is a reply. After each event the brain settles: it looks at what
 * the event may have changed and decides all that follows (fences, starts, migrations, retries).
 */
#ifndef HV_RESOURCE_BRAIN_H
#define HV_RESOURCE_BRAIN_H

#include "proto/image.h"
#include "resource/state/action.h"
#include "resource/state/cluster.h"
#include "resource/state/name_list.h"
#include "resource/state/set.h"

/*
 * Is the event well-formed (ranges, names, lengths, exactly one body)? Run by the proposer before
 * proposing and by brain_step() itself (a malformed one is skipped, with a journal line).
 */
bool event_valid(const Hv__Event *ev, const char **ret_why);

/* Apply committed entry `index`. Indices strictly increase. `out` is appended to. */
void brain_step(struct cluster *c, uint64_t index, const Hv__Event *ev, struct action_list *out);

/*
 * The next moment (cluster time) at which a Tick would change something; 0: none, propose no ticks.
 * Behind a barrier it speaks of fencing only: the tick must then be proposed as an entry that
 * passes.
 */
uint64_t brain_next_deadline_us(const struct cluster *c);

/* Would `name` be placed, and where; one line a node. For explain. Returns count (<= max). */
struct placement_line {
	hv_node_id node;
	bool fits, chosen;
	int64_t score; /* lower is better */
	char why[160];
};
size_t brain_explain_placement(const struct cluster *c, const struct vm *vm,
			       struct placement_line *ret_lines, size_t max);
/* Sentences that answer "why is it as it is", most telling first; caller frees each and the array.
 */
char **brain_explain_vm(const struct cluster *c, const struct vm *vm, size_t *ret_count);
/* Is this hard rule broken by where the VM, one of its own, is? */
bool brain_rule_broken(const struct rule *r, const struct vm *vm);
/* What an unfinished drain waits for: "vm db1: no node can hold it: ..."; same ownership. */
char **brain_drain_held_by(const struct cluster *c, const struct node *n, size_t *ret_count);

/* Snapshot. encode: one reference, the caller's. decode: NULL when damaged, *ret_why says why. */
struct image *brain_encode(const struct cluster *c);
/* Some VMs and firewall groups of a state (resource/effects/excerpt.h). */
struct excerpt {
	struct set vms; /* borrowed, by name */
	struct name_list groups;
};
/* The state without the other VMs and groups, and without rules, journal and ended operations. Only for brain_copy(). */
struct image *brain_encode_excerpt(const struct cluster *c, const struct excerpt *e);
struct cluster *brain_decode(const struct image *image, const char **ret_why);
/* Decodes what this process has encoded, and spares the check of the invariants. */
struct cluster *brain_copy(const struct image *image);
/* The cluster's level (level.h), also of a state that only a later release can decode. */
uint32_t brain_image_level(const struct image *image);
/* For looking at, never for a replica: contents may be missing, and the digest need not come out.
 */
struct cluster *brain_decode_to_show(const struct image *image, const char **ret_why);

/* Invariants of the state itself: NULL, or what is broken. O(n): simulator and debug builds after
 * each step. */
const char *brain_check(const struct cluster *c);
/* The same without the digest, which costs as much as all the rest. */
const char *brain_check_quick(const struct cluster *c);

/* Empties the secrets of a state that was just decoded, and adds them to `found`. Contents keep theirs. */
struct secrets;
void brain_redact(struct cluster *c, struct secrets *found);
/* Canonical text of the state for golden files and traces (no secrets). Caller frees. */
char *brain_dump(const struct cluster *c);

#endif
