/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The task "replace": a restore in place. PURE.
 *
 * The point's files are made in new folders, while the VM may run and fail over. One step, the
 * switch, commits the definition that names them. Until then nothing outside those folders changes,
 * and a failure removes them. Only afterwards are the old files deleted, one in each step.
 *
 * No step reads the present disks, so they may be missing, in doubt, or on a host that is gone.
 *
 * For the copy of another site's VM the task begins with the failover (`replica failover --point`).
 * The switch moves a template's disks to their former paths, if the point fits its thin clones.
 *
 * The new state may also be an entry of the trash: swap.h.
 */
#include "proto/message.h"
#include "proto/new_files.h"
#include "resource/controller/backup/backup.h"
#include "resource/controller/backup/salvage.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/task/fill.h"
#include "resource/controller/task/restore.h"
#include "resource/controller/task/swap.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/storage.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/overlay_list.h"

#define TAKE_OVER "take-over"
#define SWITCH "replace-switch"
#define DROP "files-drop"
#define START "start"
#define UNDO "files-undo"
#define BASE "template-snapshot"
#define MORE "; and more: see 'hvcluster events'"
#define PREPARES (STEP_CANCELLABLE | STEP_YIELDS)

/* clang-format off */
static const struct task_step steps[] = {
	{"replace-check", PREPARES, .next = "files-begin"},
	{"files-begin", PREPARES, .next = "files-check-shared", .on_error = UNDO},
	{"files-check-shared", PREPARES | STEP_ON_EVERY_HOST, .next = "backup-restore", .on_error = UNDO},
	{"backup-restore", PREPARES, .next = "stop", .on_error = UNDO, .timeout_s = STEP_LONG_S},
	{"stop", STEP_SHUT_DOWN, .next = SWITCH},
	{SWITCH, 0, .next = DROP, .on_error = UNDO},
	/* Where the local disks are, else on the host of the switch: elsewhere the name may be another disk's. */
	{DROP, STEP_ON_NAMED_HOST | STEP_DISPENSABLE, .timeout_s = 600, .optional = true},
	{START, .flags = STEP_START},
	{UNDO, STEP_YIELDS, .timeout_s = STEP_LONG_S},
	{TAKE_OVER, STEP_TAKE_OVER | STEP_CANCELLABLE, .next = "replace-check"},
	{.name = BASE},
	{UNTRASH_TAKE, STEP_ON_NAMED_HOST | STEP_CANCELLABLE, .next = SWAP_KEEP, .on_error = UNTRASH_UNDO, .timeout_s = STEP_LONG_S},
	{SWAP_KEEP, STEP_ON_NAMED_HOST | STEP_CANCELLABLE, .next = SWITCH, .on_error = UNTRASH_UNDO, .timeout_s = STEP_LONG_S},
	{SWAP_INSTALL, STEP_ON_NAMED_HOST, .next = UNTRASH_END, .on_error = SWAP_INSTALL, .timeout_s = STEP_LONG_S},
	{UNTRASH_END, STEP_ON_NAMED_HOST, .on_error = UNTRASH_END, .timeout_s = STEP_LONG_S},
	{UNTRASH_UNDO, STEP_ON_NAMED_HOST, .on_error = UNTRASH_UNDO, .timeout_s = STEP_LONG_S},
};
/* clang-format on */

static bool names_snapshots(const struct snapshot_tree *t, const Hv__Replacement *r)
{
	size_t images = 0;

	for (size_t i = 0; i < t->n_files; i++)
		images += t->files[i].format && snapshot_of_file(t, t->files[i].id);
	return images == r->n_snapshot_images;
}

static bool disks_are_local(const struct cluster *c, const Hv__VmFiles *files)
{
	for (size_t i = 0; i < files->n_files; i++) {
		const Hv__NewFile *f = files->files[i];

		if (f->kind == HV__NEW_FILE__KIND__DISK &&
		    (*f->image || !local_path(c, new_file_folder(files, f))))
			return false;
	}
	return restore_makes_local_files(c, files);
}

/* A VM that leaves local storage loses its copy, even a paused one. Malloc'ed; NULL: no objection. */
static char *copy_objection(const struct cluster *c, const struct vm *vm, const Hv__VmFiles *files)
{
	const char *why = copy_why_last_after_stop(c, vm);

	if (!why || disks_are_local(c, files))
		return NULL;
	return hv_xasprintf(
	    "a restore to shared storage would delete the replica on %s, which may be "
	    "all that is left of VM '%s', because %s",
	    node_name(c, vm->copy->host), vm->name, why);
}

static struct answer admit_point(const struct cluster *c, const struct vm *vm,
				 const Hv__VmFiles *files)
{
	if (!files->backup || strcmp(files->backup->uuid, vm->uuid) != 0)
		return answer_no(HV_BAD_INPUT, NULL, "the request to restore a VM is malformed");
	if (!cluster_backup_target(c, files->backup->target))
		return answer_no_backup_target(c, files->backup->target);
	return answer_ok(0);
}

/* Below the gate an entry beside a restore point is ignored, as the hosts of earlier releases do. */
static bool swaps(const struct cluster *c, const Hv__VmFiles *files)
{
	return files_swap(files) && gate_open(c, GATE_WHOLE_UNDO);
}

static struct answer admit(const struct cluster *c, const struct vm *vm, const Hv__VmTask *cmd,
			   const void *data)
{
	const Hv__VmFiles *files = data;
	_cleanup_free_ char *objection = copy_objection(c, vm, files);
	struct answer a;

	if (!gate_open(c, GATE_REPLACE))
		return answer_closed(gate_level(GATE_REPLACE), gate_what(GATE_REPLACE));
	if (!files->replacement || !*files->replacement->xml || *cmd->other)
		return answer_no(HV_BAD_INPUT, NULL, "the request to restore a VM is malformed");
	a = swaps(c, files) ? swap_admit(c, vm, cmd, files) : admit_point(c, vm, files);
	if (a.rc != HV_OK)
		return a;
	if (vm->is_template && (files->start || files->instant))
		return answer_no(HV_REFUSED, SAME_WITHOUT("--start") " and " OPT("--instant"),
				 "VM " SUBJECT " is a template, so it cannot be started", vm->name);
	/* Its host would object only after the failover, which stops the VM at the other site. */
	if (vm_is_replica_copy(vm) && vm->snapshots.n_items &&
	    !files->replacement->deletes_snapshots && gate_open(c, GATE_CONSEQUENCES))
		return answer_no(HV_REFUSED, ADD_OPT("--delete-snapshots"),
				 "VM " SUBJECT " has snapshots here, which need its present disks",
				 vm->name);
	/* For a VM that does not run, the first step looks whether their files are still there. */
	if (vm->node && vm->snapshots.n_items && !files->replacement->deletes_snapshots)
		return answer_no(
		    HV_REFUSED,
		    ADD_OPT("--delete-snapshots") OR_ELSE OPT("--as NAME") ", for a new VM",
		    "VM " SUBJECT " has snapshots, which need its present disks", vm->name);
	if (!names_snapshots(&vm->snapshots, files->replacement))
		return answer_no(HV_TRY_AGAIN, "repeat the command",
				 "the snapshots of VM " SUBJECT " have changed meanwhile",
				 vm->name);
	if ((vm->node || vm->state == VM_FROZEN) && !files->stop_first)
		return answer_no(HV_REFUSED, SAME_WITH("--stop"),
				 "VM " SUBJECT " is %s, not stopped", vm->name,
				 vm_state_name(vm->state));
	if (objection)
		return answer_no(HV_REFUSED, "restore to local storage, or with " OPT("--as NAME"),
				 "%s", objection);
	a = fill_admit(vm, files);
	return a.rc == HV_OK ? task_need_memory(c, vm, files->replacement->mem_mib) : a;
}

/* 0: no disk of the VM is in a folder that is one host's own. */
static hv_node_id host_of_local_disks(const struct cluster *c, const struct vm *vm)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (fitness_lacks_disk(c, vm, c->nodes[i]))
			return fitness_disk_host(vm);
	return 0;
}

/* A VM's folder counts as part of its parent, here also before GATE_VM_FOLDERS. */
static const struct storage *storage_of_file(const struct cluster *c, const char *file)
{
	_cleanup_free_ char *folder = hv_xstrdup(file);
	char *end = strstr(folder, VM_FOLDER_SUFFIX "/");

	if (end && !strchr(end + strlen(VM_FOLDER_SUFFIX "/"), '/'))
		*end = '\0';
	return storage_of_path(c, folder);
}

/* The cluster forgets a folder that no VM uses, as after the switch. */
static bool are_shared(const struct cluster *c, const Hv__Replacement *r)
{
	for (size_t i = 0; i < r->n_old_files; i++) {
		const struct storage *s = storage_of_file(c, r->old_files[i]);

		if (!s || !s->marker)
			return false;
	}
	return true;
}

static const char *begin(struct cluster *c, struct vm *vm, const char *next)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);

	if (files->backup)
		message_set(&files->backup->target,
			    cluster_backup_target(c, files->backup->target)->name);
	files->stop_first |= vm->state != VM_STOPPED; /* a VM that has failed is meant to run */
	files->replacement->shared = are_shared(c, files->replacement);
	task_set_data(vm, &files->base);
	if (files->backup)
		vm->task->named = host_of_local_disks(c, vm);
	return vm_is_replica_copy(vm) ? TAKE_OVER : next;
}

/* The definition decides which files may go, because the brain also takes one from a failed step. */
static bool is_switched(const struct vm *vm, const Hv__Replacement *r)
{
	struct content *xml = content_new(r->xml, strlen(r->xml));
	bool same = memcmp(vm->xml->name, xml->name, CONTENT_NAME_LEN) == 0;

	content_unref(xml);
	return same;
}

/* A template whose files all return to their paths may have had the same definition before. */
static bool only_moves_files(const struct cluster *c, const Hv__VmFiles *files)
{
	for (size_t i = 0; i < files->n_files; i++)
		if (!*files->files[i]->base_path &&
		    files->files[i]->kind != HV__NEW_FILE__KIND__TPM)
			return false;
	return files->n_files && gate_open(c, GATE_RECOVERY);
}

/* Overlays that were chosen for the next start may lie on replaced disks. */
static void forget_old_disks(struct cluster *c, struct vm *vm, const Hv__Replacement *r)
{
	bool in_doubt = r->keeps_disks && (vm->find_overlays || vm->n_overlays);
	bool restored = vm->restored;

	for (size_t i = 0; i < vm->snapshots.n_items; i++)
		journal(c, SEV_NOTICE, "vm", vm->name, "snapshot", "deleted",
			vm->snapshots.items[i].name);
	snapshot_tree_done(&vm->snapshots);
	overlay_settled(vm);
	vm->find_overlays = in_doubt;
	vm->restored = in_doubt && restored;
}

static bool keeps_bases(const Hv__VmFiles *files)
{
	for (size_t i = 0; i < files->n_files; i++)
		if (files->files[i]->kind == HV__NEW_FILE__KIND__DISK &&
		    !*files->files[i]->base_path)
			return false;
	return true;
}

static void settle_intent(struct cluster *c, struct vm *vm, const Hv__VmFiles *files)
{
	/* A stopped VM would lose its room. The task holds the start until its last step. */
	if (files->start && vm->reserved && !vm->task->rc && gate_open(c, GATE_STOCK))
		return;
	if (files->stop_first && !(vm->task->flags & TASK_OVERRULED))
		task_set_intent(c, vm, INTENT_STOPPED);
}

static void switched(struct cluster *c, struct vm *vm, const Hv__VmFiles *files)
{
	journal(c, SEV_NOTICE, "vm", vm->name, "disks", "restored", files->backup->point);
	forget_old_disks(c, vm, files->replacement);
	if (vm->is_template && !keeps_bases(files))
		template_renew_id(c, vm);
	fill_give_up(c, vm);
	restore_note_run(c, vm, files);
	salvage_record(c, vm, files);
	if (!vm->task->named)
		vm->task->named = vm->task->node;
	/* A new folder may be this host's own. */
	if (files->force || restore_makes_local_files(c, files))
		vm->fitness.disk_host = vm->task->node;
	settle_intent(c, vm, files);
}

/* The restore was refused if a failover could reach the copy. But its host may be away, too. */
static void spare_copy(struct cluster *c, struct vm *vm, Hv__VmFiles *files)
{
	Hv__Replacement *r = files->replacement;
	_cleanup_free_ char *all = NULL;

	if (!local_place(c, vm) || !copy_pause_if_last(c, vm))
		return;
	all = hv_xasprintf("the replica is paused, because it may have newer data: "
			   "'hvcluster replica resume' overwrites it%s%s",
			   *r->remarks ? "; " : "", r->remarks);
	message_set(&r->remarks, all);
	task_set_data(vm, &files->base);
}

/* Gives up the files on the local storage of a host that is away, with one remark for all. */
static void leave_local_files(struct cluster *c, struct vm *vm, Hv__VmFiles *files)
{
	const struct node *n = cluster_node(c, vm->task->named);
	Hv__Replacement *r = files->replacement;
	_cleanup_free_ char *all = NULL;
	size_t others = 0;
	bool set_aside;

	if (!n || node_reachable(n) || !gate_open(c, GATE_RESTORE_PLACES))
		return;
	set_aside = copy_restored(c, vm, r->old_files, r->n_old_files);
	for (size_t i = 0; i < r->n_old_files; i++) {
		_cleanup_free_ char *file = r->old_files[i];
		_cleanup_free_ char *cause = hv_xasprintf("on %s: %s", n->name, file);

		if (local_path(c, file))
			journal(c, SEV_NOTICE, "vm", vm->name, "replaced file", "kept", cause);
		else
			r->old_files[others++] = steal_ptr(file);
	}
	if (others == r->n_old_files)
		return;
	r->n_old_files = others;
	all = hv_xasprintf(
	    "%s does not answer, and keeps the replaced files. When it is back, %s%s%s", n->name,
	    set_aside ? "'hvcluster replica discard' deletes them"
		      : "delete them there: 'hvcluster events' names them",
	    *r->remarks ? "; " : "", r->remarks);
	message_set(&r->remarks, all);
	task_set_data(vm, &files->base);
}

static void dropped(struct cluster *c, struct vm *vm, Hv__Replacement *r, enum hv_rc rc)
{
	_cleanup_free_ char *file = r->n_old_files ? r->old_files[--r->n_old_files] : NULL;
	_cleanup_free_ char *all = NULL;

	if (!file || rc == HV_OK)
		return;
	journal(c, SEV_NOTICE, "vm", vm->name, "replaced file", "kept", file);
	all = hv_xasprintf("%s%s%s is kept (%s)", r->remarks, *r->remarks ? "; " : "", file,
			   rc == HV_REFUSED ? "something else needs it"
					    : "it could not be checked or deleted");
	if (strlen(r->remarks) < HV_TEXT_MAX)
		message_set(&r->remarks, all);
}

/* Cuts between two remarks, because a part of a path may name another file. */
static char *shortened(const char *text)
{
	size_t len = HV_TEXT_MAX - sizeof(MORE);

	if (strlen(text) < HV_TEXT_MAX)
		return hv_xstrdup(text);
	while (len && strncmp(text + len, "; ", 2) != 0)
		len--;
	return len ? hv_xasprintf("%.*s" MORE, (int)len, text) : hv_xstrndup(text, HV_TEXT_MAX);
}

/* Returns the next step after the switch. */
static const char *go_on(struct vm *vm, const Hv__VmFiles *files)
{
	const Hv__Replacement *r = files->replacement;
	struct vm_task *t = vm->task;
	_cleanup_free_ char *why = NULL, *text = NULL;

	if (!t->rc && r->n_old_files)
		return DROP;
	if (!t->rc && files->start && !task_at(vm, START))
		return START;
	if (!t->rc && vm->is_template && !task_at(vm, BASE) && !keeps_bases(files))
		return BASE;
	why = steal_ptr(t->text);
	t->codes = 0;
	if (t->rc)
		text = hv_xasprintf("the VM is restored, but %s: %.300s%s%s",
				    vm->is_template ? "needs 'hvcluster vm template' again"
						    : "does not run",
				    why, *r->remarks ? "; " : "", r->remarks);
	if (text || *r->remarks)
		t->text = shortened(text ? text : r->remarks);
	return TASK_END;
}

/* A restore may take hours, in which hosts fail. */
static bool would_lose_copy(const struct cluster *c, struct vm *vm, const Hv__VmFiles *files)
{
	_cleanup_free_ char *objection = copy_objection(c, vm, files);

	if (objection)
		task_fail(vm, HV_REFUSED, objection);
	return objection;
}

static void end_drop(struct cluster *c, struct vm *vm, Hv__VmFiles *files, enum hv_rc rc)
{
	/* Storage that hangs would delay the start once for each file. */
	bool gives_up = rc != HV_OK && rc != HV_REFUSED && !vm->node &&
			(files->start || vm->intent == INTENT_STARTED);

	do
		dropped(c, vm, files->replacement, rc);
	while (gives_up && files->replacement->n_old_files);
	task_set_data(vm, &files->base);
}

/* ---- a swap */

/* The definition stays the same if all disks are overwritten, so only the result tells then. */
static const char *end_swap_switch(struct cluster *c, struct vm *vm, Hv__VmFiles *files,
				   enum hv_rc rc)
{
	if (!is_switched(vm, files->replacement) || (rc != HV_OK && !files->n_files)) {
		task_fail(vm, HV_INTERNAL, "the host has not given the new definition");
		return UNTRASH_UNDO;
	}
	swap_switched(c, vm, files);
	salvage_record(c, vm, files);
	settle_intent(c, vm, files);
	spare_copy(c, vm, files);
	return SWAP_INSTALL;
}

/* An entry that somebody has deleted or damaged by hand does not come back by waiting. */
static const char *end_install(struct vm *vm, enum hv_rc rc, const char *next)
{
	if (rc == HV_OK)
		vm->snapshots.half_reverted = false;
	if (rc != HV_NOT_FOUND && rc != HV_CORRUPT)
		return next;
	task_note(vm,
		  HV_WARNING "the entry was damaged meanwhile, so a part of its state is missing");
	return UNTRASH_END;
}

static const char *take_swap_result(struct cluster *c, struct vm *vm, Hv__VmFiles *files,
				    enum hv_rc rc, const char *next)
{
	if ((rc == HV_NODE_LOST || rc == HV_HYPERVISOR_DOWN) &&
	    (vm->task->flags & STEP_ON_NAMED_HOST)) {
		if (untrash_outlast_host(c, vm, files))
			return task_step_find(&task_replace, vm->task->step)->name;
		task_fail(vm, rc, "the only host with the VM's files has left the cluster");
		return TASK_END;
	}
	if (task_at(vm, "replace-check"))
		return rc == HV_OK ? "stop" : TASK_END;
	if (task_at(vm, "stop"))
		return rc != HV_OK || would_lose_copy(c, vm, files) ? TASK_END : UNTRASH_TAKE;
	if (task_at(vm, SWITCH))
		return end_swap_switch(c, vm, files, rc);
	if (task_at(vm, SWAP_INSTALL))
		return end_install(vm, rc, next);
	if (task_at(vm, DROP))
		end_drop(c, vm, files, rc);
	if (task_at(vm, DROP) || task_at(vm, START) || (task_at(vm, UNTRASH_END) && rc == HV_OK))
		return go_on(vm, files);
	return next;
}

/* ---- both */

static const char *take_result(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *next)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);

	if (swaps(c, files) && !files->backup)
		return take_swap_result(c, vm, files, rc, next);
	restore_note_result(c, vm, files, rc);
	if (task_at(vm, "files-begin") && rc == HV_OK && restore_makes_local_files(c, files))
		return "backup-restore";
	if (next && strcmp(next, SWITCH) == 0 && !task_at(vm, SWITCH) &&
	    would_lose_copy(c, vm, files))
		return UNDO;
	if (!files->replacement || !files->backup ||
	    !(task_at(vm, SWITCH) || task_at(vm, DROP) || task_at(vm, START) || task_at(vm, BASE)))
		return next;
	if (task_at(vm, SWITCH) && rc != HV_OK && only_moves_files(c, files))
		return next;
	if (task_at(vm, SWITCH) && !is_switched(vm, files->replacement)) {
		task_fail(vm, HV_INTERNAL, "the host has not given the new definition");
		return UNDO;
	}
	if (task_at(vm, SWITCH)) {
		switched(c, vm, files);
		spare_copy(c, vm, files);
		leave_local_files(c, vm, files);
	}
	if (task_at(vm, SWITCH) && files->instant)
		return fill_begin(c, vm, files);
	if (task_at(vm, DROP))
		end_drop(c, vm, files, rc);
	return go_on(vm, files);
}

static char *wrong_host(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);
	const struct rule *r = restore_rule_against(c, vm, n);

	if (!files->backup && swaps(c, files)) /* its steps with files are on the named host */
		return NULL;
	if (r)
		return hv_xasprintf("its local disks would go to %s, where rule %s forbids it: "
				    "wait for a host of that rule, change the rule, or add --force",
				    n->name, r->name);
	return files->replacement && files->replacement->keeps_disks ? task_lacks_disk(c, vm, n)
								     : NULL;
}

const struct task_kind task_replace = {
    .name = "replace",
    .data = &hv__vm_files__descriptor,
    .steps = steps,
    .n_steps = ARRAY_SIZE(steps),
    .asks_need = true,
    .supersedes_fill = true,
    .admit = admit,
    .begin = begin,
    .result = take_result,
    .wrong_host = wrong_host,
};
