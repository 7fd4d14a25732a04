/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What commands and tasks do to a VM, by their rows and their arguments. */
#include "base/text.h"
#include "proto/change.pb-c.h"
#include "proto/message.h"
#include "proto/secure_boot.h"
#include "proto/seed.h"
#include "resource/controller/conflicts.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/task/clone.h"
#include "resource/controller/task/swap.h"
#include "resource/state/command_list.h"
#include "resource/state/level.h"

/* ---- tasks */

static uint64_t of_template(const Hv__VmTemplate *d)
{
	hv_assert(d);
	return d->undo ? DOES(UNTEMPLATE) : DOES(TEMPLATE);
}

static uint64_t of_replace(const Hv__VmFiles *d)
{
	_cleanup_message_ Hv__TrashReturn *back = NULL;

	hv_assert(d);
	back = files_swap(d) && !d->backup ? untrash_way(d) : NULL;
	if (back && strcmp(back->kind, TRASH_REVERTED) == 0)
		return DOES(REVERT);
	return (!d->replacement || d->replacement->keeps_disks ? DOES(RESTORE_PART)
							       : DOES(RESTORE)) |
	       (back ? DOES(REDEFINE) : 0);
}

static uint64_t of_change(const Hv__VmChange *d)
{
	bool leaves_disks;

	hv_assert(d);
	leaves_disks = text_starts(d->verb, "vm set") || text_starts(d->verb, "nic ") ||
		       text_starts(d->verb, "media ") || strcmp(d->verb, ENROL_VERB) == 0 ||
		       strcmp(d->verb, SEED_VERB) == 0;
	return (leaves_disks ? DOES(REDEFINE) : DOES(CHANGE_DISKS)) |
	       (*d->old_file ? DOES(DELETE_FILE) : 0);
}

static uint64_t of_snapshot(const Hv__SnapshotTask *d)
{
	hv_assert(d);
	if (d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE)
		return DOES(SNAPSHOT);
	return d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT ? DOES(REVERT) : DOES(MERGE);
}

uint64_t effects_of_task(const Hv__VmTask *task)
{
	const struct task_kind *kind = task_kind_find(task->kind);
	_cleanup_message_ void *data =
	    kind && kind->data ? message_unpack(kind->data, task->data) : NULL;

	if (!kind || (kind->data && !data))
		return 0; /* refused as malformed */
#define X(name, effects)                                                                           \
	if (kind == &task_##name)                                                                  \
		return effects;
	TASK_KINDS(X)
#undef X
	return 0;
}

uint64_t effects_on_original(const struct cluster *c, const Hv__VmTask *task)
{
	if (!clone_shares(c, task))
		return DOES(CLONE);
	return cluster_vm_by_name(c, task->other)->is_template ? DOES(CLONE_TEMPLATE)
							       : DOES(CLONE_SHARED);
}

static struct answer check_task(const struct cluster *c, const Hv__VmTask *task)
{
	struct answer a = conflicts_check_vm(c, cluster_vm_by_name(c, task->other),
					     effects_on_original(c, task), CONFLICTS_ROLE);

	if (a.rc != HV_OK)
		return a;
	if (task->tests_replica && gate_open(c, GATE_REPLICA))
		return replica_check_test(c, task);
	return conflicts_check_vm(c, cluster_vm_by_name(c, task->name), effects_of_task(task),
				  CONFLICTS_ROLE);
}

/* ---- commands */

static uint64_t of_start(const struct cluster *c, const Hv__VmStart *cmd)
{
	return cluster_node_by_name(c, cmd->node) ? DOES(START_ON) : DOES(START);
}

static uint64_t of_lock(const struct cluster *c, const Hv__VmLock *cmd)
{
	return *cmd->reason ? DOES(LOCK) : 0;
}

/*
 * Each site has its own backups, and so its own backup_skip.
 * managed=off is refused wherever another attribute is, so those behind it decide nothing.
 */
static uint64_t of_set(const struct cluster *c, const Hv__VmSet *cmd)
{
	uint64_t effects = 0;

	for (size_t i = 0; i < cmd->n_attributes && !(effects & DOES(UNMANAGE)); i++) {
		const Hv__KeyValue *kv = cmd->attributes[i];

		if (strcmp(kv->key, "managed") == 0)
			effects |= strcmp(kv->value, "on") == 0 ? DOES(MANAGE) : DOES(UNMANAGE);
		else if (strcmp(kv->key, "backup_skip") != 0 &&
			 !(strcmp(kv->key, "devices") == 0 && gate_open(c, GATE_STOCK)))
			effects |= DOES(SET);
	}
	return effects;
}

/* A name that is no site's counts as a host's. admin_replica_add_check() refuses an unknown one. */
static uint64_t of_replica_add(const struct cluster *c, const Hv__ReplicaAdd *cmd)
{
	bool to_host = gate_open(c, GATE_HOST_COPY) && copy_host_named(c, cmd);

	return to_host || !cluster_peer_site(c, cmd->site) ? DOES(COPY) : DOES(REPLICATE);
}

#define CHECK(field, effects)                                                                      \
	conflicts_check_vm(c, cluster_vm_by_name(c, body->field), effects, groups)
#define ON(field, effect) CHECK(field, DOES(effect))
#define BY(field, function) CHECK(field, function(c, body))
#define AS_TASK (groups & CONFLICTS_ROLE ? check_task(c, body) : answer_ok(0))
#define PER_VM answer_ok(0)
#define NO_VM answer_ok(0)

struct answer conflicts_check(const struct cluster *c, const Hv__Command *cmd, unsigned groups)
{
	switch (cmd->body_case) {
#define X(BODY, member, Type, valid, prepare, gate, acts, helps, effects)                          \
	case HV__COMMAND__BODY_##BODY: {                                                           \
		const Hv__##Type *body _unused_ = cmd->member;                                     \
		return effects;                                                                    \
	}
		COMMAND_LIST(X)
#undef X
	case HV__COMMAND__BODY__NOT_SET:
	case _HV__COMMAND__BODY__CASE_IS_INT_SIZE:
		break;
	}
	return answer_ok(0);
}
