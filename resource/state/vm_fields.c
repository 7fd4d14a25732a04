/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/state_fields.h"

#include "proto/device_names.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/field_rows.h"
#include "resource/state/vm_load.h"

/* clang-format off */

#define OF struct guest
static const struct field guest_fields[] = {
	NUMBER(1, heartbeat_s),
	WAS(2, heartbeat_idle_s, GUEST_IDLE_S, 0),
	WAS(3, heartbeat_uptime_s, GUEST_UPTIME_S, 0),
	WAS(4, reset_limit, GUEST_RESET_LIMIT, 0),
	WAS(5, reset_window_s, GUEST_WINDOW_S, 0),
	NUMBER(6, panic_reset),
	NUMBER(7, watchdog_reset),
	NUMBER(8, io_resume),
	WORD(10, heartbeat, guest_heartbeat_word),
	NUMBER(11, idle),
	WORD(12, trouble, guest_trouble_word),
	NUMBER(13, storage_back),
	SENTENCE(14, text),
	NUMBER(15, own_resets),
	NUMBER(20, answered),
	NUMBER(21, asked),
	NUMBER(22, held),
	NUMBERS(23, resets_us, n_resets),
	NUMBER(24, again_us),
	NUMBER(25, resumed_us),
	NUMBER(26, resumes),
	NUMBER(27, reset_wall_ms),
	NUMBER(28, evidence_node),
	TEXT(29, evidence),
	NUMBER(30, reset_us),
	NUMBER(160, storage_us),
	NUMBER(770, booted_us),
	NUMBER(771, agent_us),
};
TABLE(guest, "the health of a guest is damaged");
#undef OF

#define OF struct obstacle
static const struct field obstacle_fields[] = {
	NUMBER(1, node),
	SIZED(2, text, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
};
TABLE(obstacle, "an obstacle to a VM's move is damaged");
#undef OF

#define OF struct unfit_hosts
static const struct field unfit_hosts_fields[] = {
	NUMBER(1, hosts),
	NAME(2, obstacle),
	NUMBER(4200, unmet.codes),
	NUMBER(4201, unmet.originals),
	NUMBER(4202, unmet.subjects),
};
TABLE(unfit_hosts, "a host's verdict on a VM is damaged");
#undef OF

#define OF struct vm
static const struct field vm_fields[] = {
	NAME(1, uuid),
	NAME(2, name),
	SIZED(3, xml, CONTENT, .flags = FIELD_XML),
	UPTO(4, mem_mib, UINT32_MAX),
	UPTO(5, vcpus, HV_MAX_CPUS),
	SIGNED(6, priority),
	NUMBER(7, stop_timeout_s),
	WORD(8, intent, vm_intent_name),
	WORD(9, state, vm_state_name),
	NUMBER(10, node),
	NUMBER(11, target),
	NUMBER(12, epoch),
	NUMBER(13, op),
	NUMBER(14, attempts),
	NUMBER(15, retry_us),
	RECORD(16, reason, reason),
	NUMBER(17, since_us),
	NUMBER(18, prefer),
	NUMBER(19, removing),
	NODES(20, avoid),
	NUMBER(21, recover_from),
	NUMBER(22, want_paused),
	NUMBER(23, migrate_attempts),
	NUMBER(24, arriving),
	NUMBER(25, seen_on),
	NUMBER(26, restarts),
	NUMBER(27, tries),
	DEFAULT(28, failback, true),
	NUMBER(29, start_retries),
	DEFAULT(30, max_relocate, VM_RELOCATE_UNLIMITED),
	DEFAULT(31, live_migration, true),
	DEFAULT(32, managed, true),
	TEXT(33, lock),
	NUMBER(34, local_tries),
	NUMBER(35, relocations),
	NUMBER(36, home),
	NUMBER(37, given_up),
	NUMBER(38, relocating),
	TEXTS(90, storage, HV_MAX_VM_STORAGE),
	RECORD(100, guest, guest),
	WAS(101, restart_limit, VM_RESTART_LIMIT, UINT32_MAX),
	NUMBER(102, crashes_here),
	NUMBER(103, crash_moves),
	NUMBER(180, own_moves),
	NUMBER(181, own_moves_us),
	UPTO(182, own_moves_spent, MOVES_SPENT_MAX),
	NUMBER(183, stays_off),
	NODES(195, refused),
	NUMBER(196, refused_us),
	SIZED(210, changes, CONTENT, .flags = FIELD_XML),
	NUMBER(211, find_overlays),
	TEXTS(212, overlays, HV_MAX_OVERLAYS),
	NODES(230, sought),
	NUMBER(231, sought_index),
	NUMBER(232, sought_us),
	UPTO(233, sought_wish, SOUGHT_STOPPED),
	UPTO(330, pages, PAGES_HUGE),
	NUMBER(400, restored),
	RECORD(440, downtime, vm_downtime),
	OWNED(500, task, vm_task, 1),
	NUMBER(501, held_by_task),
	NUMBER(502, defined_epoch),
	RECORD(503, next_size, vm_size),
	RECORD(520, snapshots, snapshot_tree),
	NUMBER(521, compare_snapshots),
	NUMBER(580, memory_floor_mib),
	NUMBER(581, memory_ceiling_mib),
	SIGNED(582, memory_priority),
	TEXT(600, saved.file),
	UPTO(601, saved.kind, SAVED_SNAPSHOT),
	TEXT(602, saved.leftover),
	NUMBER(603, saved.set_clock),
	NUMBER(604, saved.for_moves),
	NUMBER(605, saved.failed),
	UPTO(606, departure, DEPART_SAVE),
	OWNED(607, obstacles, obstacle, HV_MAX_NODES),
	TEXT(620, stopped_by),
	TEXT(621, stop_reason),
	NUMBER(622, stopped_wall_ms),
	NUMBER(700, media_places),
	NUMBER(702, fitness.definition),
	NUMBER(703, fitness.checked),
	ROW(704, fitness.unfit, RECORDS, .items = ITEMS_OWNED, .size = sizeof(struct unfit_hosts),
	    .most = HV_MAX_NODES, .record = &record_unfit_hosts, .count_at = offsetof(OF, fitness.n_unfit)),
	NUMBER(705, fitness.disk_places),
	NUMBER(760, load_known),
	UPTO(761, load_cpu, LOAD_CPU_MAX),
	NUMBER(762, load_mib),
	NUMBER(763, balance_from),
	NUMBER(764, balance_rest_us),
	NUMBER(770, route_source),
	NUMBER(771, route_target),
	NUMBER(785, fitness.disk_host),
	NUMBER(790, roll_host),
	NUMBER(800, lock_wait_us),
	NUMBER(801, freeze_timeout_s),
	NUMBER(802, reserved),
	RECORD(900, backup, vm_backup),
	NUMBER(1080, never_frozen),
	OWNED(1100, replica, vm_replica, 1),
	NUMBER(1101, tests_replica),
	TEXT(1420, tags),
	SIZED(1421, notes, TEXT, .flags = FIELD_UNDUMPED),
	NUMBER(1422, replica_declined),
	NUMBER(1520, carry),
	NUMBER(1560, is_template),
	OWNED(1600, copy, host_copy, 1),
	NUMBER(1700, via_copy),
	NUMBER(1740, fitness.guessed_host),
	NUMBER(1800, max_pause_ms),
	NUMBER(1801, too_busy),
	TEXT(1840, uplink.fault),
	NUMBER(1841, uplink.moves),
	NUMBER(1842, uplink.rest_us),
	NUMBER(1880, awaits_start),
	TEXT(2220, restore_run),
	NUMBER(2221, restored_index),
	TEXT(2320, nvram_move.from),
	TEXT(2321, nvram_move.to),
	TEXT(2322, nvram_move.place),
	TEXT(2323, nvram_move.former_firmware),
	TEXT(2324, nvram_move.new_firmware),
	NUMBER(2325, nvram_move.from_shared),
	NUMBER(2326, nvram_move.shared),
	NUMBER(2327, nvram_move.asks_hosts),
	NUMBER(2328, nvram_move.keep_old),
	NUMBER(2510, ran_since_us),
	TEXT(2800, project),
	NUMBER(2801, disk_mib),
	NUMBER(2802, disks_measured),
	NUMBER(2803, had_backups),
	TEXT(3100, fitness.devices),
	NUMBER(3101, fitness.named_host),
	TEXT(3102, devices),
	UPTO(3103, page_kib, HV_PAGE_KIB_MAX),
	NUMBER(3300, was_replicated),
	TEXT(3301, saved.cpu_vendor),
	NUMBER(3560, template_id),
	RECORD(4001, firewall, vm_firewall),
	NUMBER(4050, overlays_named),
	TEXT(4600, nic_addresses),
};
static bool vm_valid(const void *item)
{
	const struct vm *vm = item;

	return hv_name_valid(vm->name) && hv_uuid_valid(vm->uuid) && vm->xml &&
	       vm->xml->len <= HV_XML_MAX && snapshot_tree_valid(&vm->snapshots) &&
	       (!vm->devices || device_wishes_valid(vm->devices)) &&
	       (!vm->changes || vm->changes->missing ||
		(vm->changes->len && vm->changes->len <= HV_XML_MAX));
}
TABLE(vm, "a VM's field is damaged or out of range", .valid = vm_valid);
#undef OF
