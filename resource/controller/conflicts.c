/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/conflicts.h"

#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/task/clone.h"
#include "resource/controller/task/snapshot_rollback.h"
#include "resource/state/level.h"

#define REMOVES (DOES(REMOVE) | DOES(DELETE) | DOES(ABANDON))
#define HAS_ROLE(name) (vm->replica && vm->replica->role == ROLE(name))

enum vm_condition {
#define X(name, ...) WHILE_##name,
	VM_CONDITION_LIST(X)
#undef X
};

struct conflict {
	const struct cluster *c;
	const struct vm *vm;
	enum vm_condition condition;
	uint64_t effects; /* that the condition refuses */
};

/* ---- conditions */

/* Does no keeper write to the copy, now or before an administrator's next command? */
static bool is_at_rest(const struct cluster *c, const struct vm_replica *r)
{
	return r->closed && !r->keeper && replica_has_ended(c, r);
}

/* A clone that shares the VM (clone.h), or NULL. */
static const struct vm *clone_of(const struct cluster *c, const struct vm *vm, bool at_snapshot)
{
	for (size_t i = 0; i < c->tasks.count; i++) {
		const struct vm *clone = c->tasks.items[i];

		if (clone->task->shares_other && strcmp(clone->task->other, vm->uuid) == 0 &&
		    clone_at_snapshot(clone) == at_snapshot)
			return clone;
	}
	return NULL;
}

static bool holds(const struct cluster *c, const struct vm *vm, enum vm_condition condition)
{
	switch (condition) {
#define X(name, group, refusal, words, test)                                                       \
	case WHILE_##name:                                                                         \
		return test;
		VM_CONDITION_LIST(X)
#undef X
	}
	return false;
}

/* ---- refusals */

static struct answer refuse_second_replica(const struct conflict *k)
{
	return answer_no(
	    HV_EXISTS, CMD("hvcluster replica set") COMMA_OR CMD("hvcluster replica remove"),
	    "VM " SUBJECT " has a replica already, and can have only one", k->vm->name);
}

static struct answer refuse_failover(const struct conflict *k)
{
	return (k->effects & DOES(COPY)) && vm_copy_host(k->vm) ? refuse_second_replica(k)
								: answer_copy_taken(k->vm);
}

static const char *consequence_of_copy(uint64_t effects)
{
	if (effects & REMOVES)
		return "it is not removed";
	if (effects & DOES(REPLICATE))
		return "it gets none at another site";
	if (effects & DOES(MOVE_DISKS))
		return "its disks stay on their storage until the cluster's upgrade is finished";
	if (effects & (DOES(TEMPLATE) | DOES(UNTEMPLATE)))
		return "it cannot be a template";
	return "it gets no snapshot until the cluster's upgrade is finished";
}

static struct answer refuse_host_copy(const struct conflict *k)
{
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster replica remove %s --wait", k->vm->name);

	if (k->effects & DOES(COPY))
		return refuse_second_replica(k);
	return answer_no(HV_REFUSED, hint, "VM " SUBJECT " has a replica on %s, so %s", k->vm->name,
			 node_name(k->c, k->vm->copy->host), consequence_of_copy(k->effects));
}

/* Old disks and copies are recorded only in the VM's state, so they must go first. */
static struct answer refuse_leftovers(const struct conflict *k)
{
	const struct copy_holder *h = k->vm->copy->holders;

	return answer_no(HV_REFUSED,
			 copy_has_old_disks(h) && node_is_member(cluster_node(k->c, h->node))
			     ? "hvcluster replica discard VM --wait"
			     : "wait for that host, or " QUOTED_CMD(
				   "hvcluster host remove") " if it is gone for good",
			 "%s still has old disks or a replica of VM " SUBJECT ", so %s",
			 node_name(k->c, h->node), k->vm->name, consequence_of_copy(k->effects));
}

/* A VM that is not managed could not be stopped when the other site takes it over. */
static struct answer refuse_role(const struct conflict *k)
{
	const struct vm *vm = k->vm;
	_cleanup_free_ char *remove = hv_xasprintf("hvcluster replica remove %s", vm->name);
	_cleanup_free_ char *set =
	    hv_xasprintf(CMD("hvcluster replica set %s") COMMA_OR CMD("%s"), vm->name, remove);

	if (k->effects & DOES(COPY))
		return refuse_second_replica(k);
	if ((k->effects & DOES(REPLICATE)) && !vm_is_replica_copy(vm))
		return answer_no(HV_EXISTS, set,
				 "VM " SUBJECT " is replicated with site %s already", vm->name,
				 vm->replica->site);
	if ((k->effects & REMOVES) || k->effects == DOES(UNMANAGE) ||
	    role_may_run(vm->replica->role))
		return answer_no(HV_REFUSED, remove, "VM " SUBJECT " is replicated with site %s",
				 vm->name, vm->replica->site);
	return answer_replica_role(k->c, vm);
}

static struct answer refuse_partial(const struct conflict *k)
{
	return answer_no(HV_REFUSED, "hvcluster replica list",
			 "the first sync of VM " SUBJECT " is not complete yet", k->vm->name);
}

static struct answer refuse_kept(const struct conflict *k)
{
	return answer_no(HV_TRY_AGAIN, SAME_COMMAND " again",
			 "%s has not closed the files of VM " SUBJECT " yet",
			 node_name(k->c, k->vm->replica->keeper), k->vm->name);
}

static struct answer refuse_test(const struct conflict *k)
{
	return answer_no(HV_REFUSED,
			 k->effects & DOES(TEMPLATE) ? "make a clone of it the template"
						     : "hvcluster replica list",
			 "VM " SUBJECT " is a test failover, and is thrown away", k->vm->name);
}

static struct answer refuse_held(const struct conflict *k)
{
	return answer_held(k->vm);
}

static struct answer refuse_saved(const struct conflict *k)
{
	_cleanup_free_ char *hint =
	    hv_xasprintf(CMD("hvcluster vm start %s") COMMA_OR CMD("hvcluster vm discard %s"),
			 k->vm->name, k->vm->name);

	return answer_no(HV_REFUSED, hint,
			 "VM " SUBJECT
			 " is saved: its memory fits only its present hardware and disks",
			 k->vm->name);
}

static struct answer refuse_doubt(const struct conflict *k)
{
	return answer_disks_in_doubt(k->vm);
}

static struct answer refuse_template(const struct conflict *k)
{
	_cleanup_free_ char *hint = hv_xasprintf(CMD("hvcluster vm clone %s NAME")
						     COMMA_OR CMD("hvcluster vm untemplate %s"),
						 k->vm->name, k->vm->name);
	const char *so = k->effects & (DOES(START) | DOES(START_ON))   ? "it cannot be started"
			 : k->effects & (DOES(REPLICATE) | DOES(COPY)) ? "it is not replicated"
			 : k->effects & DOES(UNMANAGE)		       ? "it stays managed"
								       : "its disks cannot change";

	return answer_no(HV_REFUSED, hint, "VM " SUBJECT " is a template, so %s", k->vm->name, so);
}

/* Also a second clone: the merge of a live clone would change the files that the other one reads. */
static struct answer refuse_cloned(const struct conflict *k)
{
	const struct vm *clone = clone_of(k->c, k->vm, k->condition == WHILE_CLONE_SNAPSHOT);
	_cleanup_free_ char *hint = NULL;

	hv_assert(clone);
	hint = hv_xasprintf("hvcluster op show %llu --wait", (unsigned long long)clone->task->op);
	return answer_no(HV_BUSY, hint, "VM " SUBJECT " is busy: it is being cloned to " SUBJECT,
			 k->vm->name, clone->name);
}

static struct answer refuse_half_reverted(const struct conflict *k)
{
	_cleanup_free_ char *remedy = rollback_remedy(k->vm);

	return answer_no(HV_REFUSED, remedy, "VM " SUBJECT ": " HALF_REVERTED_TEXT, k->vm->name);
}

/* A removed VM's original XML would name a base, which lacks all writes since the first snapshot. */
static struct answer refuse_snapshots(const struct conflict *k)
{
	_cleanup_free_ char *hint =
	    hv_xasprintf("hvcluster vm snapshot remove %s --all --wait", k->vm->name);

	return answer_no(HV_REFUSED, hint, "VM " SUBJECT " has snapshots%s", k->vm->name,
			 k->effects & DOES(COPY) ? ", which a replica on a host would lack" : "");
}

static struct answer refuse_last_copy(const struct conflict *k)
{
	return answer_last_copy(k->c, k->vm);
}

/* ---- the table */

static const struct {
	unsigned group;
	struct answer (*refuse)(const struct conflict *k);
} conditions[] = {
#define X(name, group, refusal, ...) {CONFLICTS_##group, refuse_##refusal},
    VM_CONDITION_LIST(X)
#undef X
};

static const char *const rows[] = {
#define X(name, cells, words) cells,
    EFFECT_LIST(X)
#undef X
};

#define X(name, cells, words)                                                                      \
	_Static_assert(sizeof(cells) - 1 == ARRAY_SIZE(conditions) + CONFLICT_BLANKS,              \
		       #name " needs a cell for each condition");
EFFECT_LIST(X)
#undef X

static bool refuses(const struct cluster *c, char cell, bool early, bool late)
{
	switch (cell) {
	case 'x':
		return early;
	case 'l':
		return late;
	case 'g':
		return early && gate_open(c, GATE_CONFLICTS);
	case 'o':
		return early && !gate_open(c, GATE_COPY_LAYERS);
	case 'r':
		return early && !gate_open(c, GATE_RECOVERY);
	case 'p':
		return late && !gate_open(c, GATE_COPY_LAYERS);
	case 'q':
		return early && !gate_open(c, GATE_WHOLE_REMOVAL);
	case 'w':
		return late && !gate_open(c, GATE_WHOLE_REMOVAL);
	default:
		return false;
	}
}

static uint64_t refused_in(const struct cluster *c, size_t column, bool early, bool late)
{
	uint64_t effects = 0;

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if (refuses(c, rows[i][column], early, late))
			effects |= UINT64_C(1) << i;
	return effects;
}

struct answer conflicts_check_vm(const struct cluster *c, const struct vm *vm, uint64_t effects,
				 unsigned groups)
{
	for (size_t i = 0, column = 0; vm && i < ARRAY_SIZE(conditions); i++, column++) {
		struct conflict k = {c, vm, (enum vm_condition)i, 0};
		bool early = groups & conditions[i].group;
		bool late = groups & CONFLICTS_LATE_OF(conditions[i].group);

		column += rows[0][column] == ' ';
		if ((early || late) && holds(c, vm, k.condition))
			k.effects = effects & refused_in(c, column, early, late);
		if (k.effects)
			/* cppcheck-suppress returnDanglingLifetime ; the answer has its own text */
			return conditions[i].refuse(&k);
	}
	return answer_ok(0);
}
