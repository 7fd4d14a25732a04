/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * notice_list.h - the table of notices (notice.h): code, level and meaning. The manual page follows
 * from it. Scripts match on a code, so it is never renamed or used again.
 */
#ifndef HV_CLI_OUTPUT_NOTICE_LIST_H
#define HV_CLI_OUTPUT_NOTICE_LIST_H

/* clang-format off */
#define NOTICE_LIST(X) \
	X(COMMAND_WARNING, "command-warning", warning, "the cluster has accepted the command, which may not be what was meant") \
	X(OPERATION_WARNING, "operation-warning", warning, "an operation has succeeded with a loss, such as a guest that was switched off") \
	X(PROTECTION_LOST, "protection-lost", warning, "VMs would no longer survive the loss of a host") \
	X(ZONE_AT_RISK, "zone-at-risk", warning, "the cluster would not outlive the loss of a zone") \
	X(REPLACED, "replaced", warning, "a replaced object has lost VMs, hosts or tags") \
	X(ABOVE_QUOTA, "above-quota", warning, "a project uses more than its quota") \
	X(NOT_LIMITED, "not-limited", warning, "some VMs do not have their project's limits") \
	X(NO_FAILOVER, "no-failover", warning, "only one host has a storage, network or file") \
	X(NOT_CHECKED, "not-checked", warning, "a host did not answer, or a check could not be made") \
	X(STALE, "stale", warning, "the answering host is in no active cluster") \
	X(INCOMPLETE, "incomplete", warning, "a part of the answer could not be read") \
	X(TRUNCATED, "truncated", note, "the answer is cut to its limit") \
	X(NOTHING_FOUND, "nothing-found", note, "there is nothing to show or save") \
	X(PARTLY_DONE, "partly-done", warning, "some of the command's steps are done, and others are not") \
	X(WAITING, "waiting", note, "the command has waited for something") \
	X(UNDERSTOOD, "understood", note, "the meaning that a word or option was given") \
	X(NAMESAKE, "namesake", warning, "several VMs have had a name, and the command takes one of them") \
	X(NOBODY_ALERTED, "nobody-alerted", warning, "no receiver or program would get an alert") \
	X(NOT_DELIVERED, "not-delivered", warning, "a further receiver or program has failed the test") \
	X(SECRET_EXPOSED, "secret-exposed", warning, "others may be able to read a secret") \
	X(UNKNOWN_GROUP, "unknown-group", note, "this host lacks a group of users") \
	X(HOST_SETUP, "host-setup", note, "a finding about this host's set-up") \
	X(FINDING, "finding", warning, "the check of a new host has found a fault") \
	X(NOT_LISTENING, "not-listening", warning, "this host does not answer on one of its ports") \
	X(NO_FENCING, "no-fencing", warning, "a host has no fence device or watchdog") \
	X(DRILL_RISK, "drill-risk", warning, "a drill has a risk") \
	X(VMS_AWAY, "vms-away", note, "VMs cannot return to their host yet") \
	X(NETWORK_FAULT, "network-fault", warning, "a host lacks a network, or the network is in doubt") \
	X(DEVICE_FAULT, "device-fault", warning, "a unit of a named device cannot be given to VMs") \
	X(OTHER_CEPH, "other-ceph", warning, "the new monitors may belong to another Ceph") \
	X(THIN_VOLUMES, "thin-volumes", note, "thin volumes on a LUN need a quorum to grow") \
	X(LUN_UNTOUCHED, "lun-untouched", warning, "a storage is recorded, and its LUN was neither formatted nor taken over") \
	X(IMAGE_DOUBT, "image-doubt", warning, "an added image or an exported file may not be usable as its name suggests") \
	X(BESIDE_BACKUPS, "beside-backups", warning, "a VM's disks go to a storage that holds a backup target") \
	X(VM_STATE, "vm-state", note, "the state in which a VM is left") \
	X(OBSTACLE, "obstacle", warning, "a dry run has found that the command would be refused") \
	X(LOSS, "loss", note, "a dry run tells what the command would destroy") \
	X(EFFECT, "effect", note, "the command changes something beyond what was asked, without harm") \
	X(NOT_COMPUTED, "not-computed", note, "some of the command's effects are not known") \
	X(VM_OBSTACLE, "vm-obstacle", warning, "a host may be unable to run the VM as it is defined") \
	X(VM_LEFT_OUT, "vm-left-out", warning, "a selected VM is left out") \
	X(NO_LOGIN, "no-login", warning, "a login may be impossible: in a guest, or for a user of the directory") \
	X(SECURE_BOOT, "secure-boot", warning, "certificates for Secure Boot are missing, or a guest may ask for its recovery key") \
	X(CLOUD_INIT, "cloud-init", warning, "cloud-init may ignore or miss a setting") \
	X(DROPPED, "dropped", warning, "a setting, tag or note of an imported or restored VM is dropped") \
	X(ORIGINAL_KEPT, "original-kept", note, "an imported VM runs on the files of its former product, which stay as the way back") \
	X(DISK_COPIED, "disk-copied", warning, "a disk of an instant import is copied before the VM starts") \
	X(TAGS_KEPT, "tags-kept", note, "a new VM has tags that join it to jobs and rules") \
	X(DEFINITION_KEPT, "definition-kept", note, "a VM's definition is kept in a file") \
	X(DEFINITION_LOST, "definition-lost", warning, "the definition of a removed VM could not be stored") \
	X(GUEST_REFUSES, "guest-refuses", note, "the guest's agent or console refuses something") \
	X(NOT_BACKED_UP, "not-backed-up", warning, "backups leave out a VM or a disk") \
	X(NO_BACKUP_JOB, "no-backup-job", warning, "no backup job covers a restored VM") \
	X(BACKUP_JOB, "backup-job", note, "the backup jobs that cover a restored VM") \
	X(JOB_WARNING, "job-warning", warning, "a backup job has lost VMs or options, or has another weakness") \
	X(BACKUP_TROUBLE, "backup-trouble", warning, "a VM's backup or test boot has failed, or has a remark") \
	X(RETENTION, "retention", note, "how long restore points stay on their target") \
	X(TARGET_WARNING, "target-warning", warning, "a backup target or its password has a weakness") \
	X(TARGET_NOTE, "target-note", note, "a remark on a backup target") \
	X(LEFT_OVER, "left-over", warning, "something could not be deleted") \
	X(POINT, "point", note, "the date and contents of a restore point") \
	X(POINT_DAMAGED, "point-damaged", warning, "a restore point is damaged") \
	X(RESTORE_PLAN, "restore-plan", note, "where restored disks go, and what the restore needs") \
	X(RESTORE_WARNING, "restore-warning", warning, "a restore differs from the VM that was backed up") \
	X(NEWER_STATE, "newer-state", warning, "a VM has a newer state than the one that the command takes") \
	X(SALVAGE_LOSS, "salvage-loss", warning, "a salvage could not read all of its restore point") \
	X(NOT_EXPORTED, "not-exported", warning, "the exported configuration or VM lacks something") \
	X(NOT_APPLIED, "not-applied", warning, "a part of the applied file has no effect") \
	X(NOT_IN_FILE, "not-in-file", note, "something that the applied file leaves out stays") \
	X(NOT_DEFAULT, "not-default", note, "a key that the applied file leaves out is not at its default") \
	X(NOT_STARTED, "not-started", warning, "a VM is left stopped, because another machine may use its disks") \
	X(RUNS_TWICE, "runs-twice", warning, "a VM may run at both sites") \
	X(COPY_MOVES, "copy-moves", note, "a replica changes its storage in the background")
/* clang-format on */

#endif
