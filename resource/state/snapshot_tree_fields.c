/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored fields of a VM's snapshots. Backups hold the same encoding. */
#include "resource/state/field_rows.h"
#include "resource/state/snapshot_tree.h"
#include "resource/state/state_fields.h"

/* clang-format off */
#define OF struct snapshot_file
static const struct field snapshot_file_fields[] = {
	UPTO(1, id, INT32_MAX),
	NUMBER(2, backing),
	NAME(3, path),
	TEXT(4, format),
	NUMBER(5, created),
	NUMBER(6, top),
	NUMBER(7, attached),
	NUMBER(8, loose),
	NUMBER(3470, measured),
	NUMBER(3471, mib),
};
TABLE(snapshot_file, "a file of a VM's snapshots is damaged");
#undef OF

#define OF struct snapshot_disk
static const struct field snapshot_disk_fields[] = {
	NAME(1, target),
	NUMBER(2, file),
};
TABLE(snapshot_disk, "a disk of a VM's snapshot is damaged");
#undef OF

#define OF struct vm_snapshot
static const struct field vm_snapshot_fields[] = {
	NAME(1, name),
	TEXT(2, parent),
	SENTENCE(3, description),
	NUMBER(4, wall_ms),
	NUMBER(5, running),
	NUMBER(6, frozen),
	OWNED(7, disks, snapshot_disk, SNAPSHOT_DISKS_MAX),
	NUMBER(8, memory),
	NUMBER(9, definition),
	NAME(10, definition_hash),
	NAME(11, vm_name),
	NUMBER(730, mem_mib),
	NUMBER(731, vcpus),
	NUMBER(2800, disk_mib),
	NUMBER(2801, differs),
	TEXT(3300, cpu_vendor),
	TEXT(5100, cpu),
};
TABLE(vm_snapshot, "a VM's snapshot is damaged");
#undef OF

#define OF struct snapshot_tree
static const struct field snapshot_tree_fields[] = {
	OWNED(1, items, vm_snapshot, VM_SNAPSHOTS_MAX + 1),
	OWNED(2, files, snapshot_file, SNAPSHOT_FILES_MAX),
	TEXT(3, current),
	NUMBER(1630, half_reverted),
};
TABLE(snapshot_tree, "a VM's snapshot tree is damaged");
#undef OF
/* clang-format on */
