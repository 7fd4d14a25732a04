/* SPDX-License-Identifier: GPL-2.0-or-later */
/* step_list.h - the steps of all VM tasks: name and function (step.h). Kinds may share a step. */
#ifndef HV_HYPERVISOR_TASK_STEP_LIST_H
#define HV_HYPERVISOR_TASK_STEP_LIST_H

/* clang-format off */
#define STEP_LIST(X) \
	X("files-begin", files_step) \
	X("files-check-shared", files_step) \
	X("files-make", files_step) \
	X("files-export", files_step) \
	X("files-undo", files_step) \
	X("files-undo-own", files_step) \
	X("files-check-delete", files_step) \
	X("files-delete", files_step) \
	X("trash-take", untrash_step) \
	X("trash-undo", untrash_step) \
	X("trash-end", untrash_step) \
	X("trash-keep", untrash_step) \
	X("trash-install", untrash_step) \
	X("template-check", template_step) \
	X("template-snapshot", template_step) \
	X("template-unsnapshot", template_step) \
	X("backup-restore", backup_restore_step) \
	X("backup-fill", backup_fill_step) \
	X("replace-check", replace_check_step) \
	X("replace-switch", replace_switch_step) \
	X("files-drop", files_step) \
	X("firmware-delete", firmware_delete_step) \
	X("discard-memory", discard_step) \
	X("change-check", change_check) \
	X("change-hosts", change_hosts) \
	X("change-create", change_create) \
	X("change-apply", change_apply) \
	X("change-delete", change_delete) \
	X("change-undo", change_undo) \
	X("resize-measure", resize_measure) \
	X("resize-grow", resize_grow) \
	X("move-check", move_check_step) \
	X("move-begin", move_files_step) \
	X("move-hosts", move_files_step) \
	X("move-copy", move_copy_step) \
	X("move-switch", move_switch_step) \
	X("move-resume", snapshot_resume_step) \
	X("move-abort", move_abort_step) \
	X("move-drop", move_drop_step) \
	X("move-drop-own", move_drop_step) \
	X("move-undo", move_files_step) \
	X("move-undo-own", move_files_step) \
	X("carry-send", carry_send_step) \
	X("snapshot-inspect", snapshot_inspect_step) \
	X("snapshot-repoint", snapshot_repoint_step) \
	X("snapshot-check", snapshot_check_step) \
	X("snapshot-prepare", snapshot_prepare_step) \
	X("snapshot-take", snapshot_take_step) \
	X("snapshot-branch", snapshot_branch_step) \
	X("snapshot-claim", snapshot_claim_step) \
	X("snapshot-rollback", snapshot_rollback_step) \
	X("snapshot-switch", snapshot_switch_step) \
	X("snapshot-remove", snapshot_remove_step) \
	X("snapshot-commit", snapshot_commit_step) \
	X("snapshot-pivot", snapshot_pivot_step) \
	X("snapshot-resume", snapshot_resume_step) \
	X("snapshot-rebase", snapshot_rebase_step) \
	X("snapshot-separate", snapshot_separate_step) \
	X("snapshot-abort", snapshot_abort_step) \
	X("snapshot-review", snapshot_review_step) \
	/* end of the list */
/* clang-format on */

/* The steps that may leave the guest paused: STEP_PAUSES in their kind's table. */
#define PAUSING_STEPS                                                                              \
	"snapshot-take", "snapshot-pivot", "snapshot-resume", "snapshot-abort", "move-switch",     \
	    "move-resume", "move-abort"

#endif
