/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/state_fields.h"

#include "fence/fence_plan.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/field_rows.h"

/* clang-format off */

/* ---- what the others are made of */

#define OF struct reason
static const struct field reason_fields[] = {
	NUMBER(1, code),
	TEXT(2, subject),
	SENTENCE(3, text),
	NUMBER(4, number),
	NUMBER(5, since_us),
};
static bool reason_valid(const void *item)
{
	return reason_known(((const struct reason *)item)->code);
}
TABLE(reason, "a reason is not known", .valid = reason_valid);
#undef OF

#define OF struct option
static const struct field option_fields[] = {
	NAME(1, key),
	NAME(2, value),
};
static const struct field secret_fields[] = {
	NAME(1, key),
	SIZED(2, value, TEXT, .flags = FIELD_FILLED | FIELD_SECRET),
};
TABLE(option, "an option is damaged");
TABLE(secret, "an option is damaged");
#undef OF

/* ---- nodes */

#define OF struct fence_path
static const struct field fence_path_fields[] = {
	NUMBER(1, node),
	NUMBER(2, rc),
	NUMBER(3, wall_ms),
};
TABLE(fence_path, "a path to a fence device is damaged");
#undef OF

#define OF struct fence_device
static const struct field fence_device_fields[] = {
	NAME(1, name),
	UPTO(2, level, HV_MAX_FENCE_LEVELS),
	NAME(3, agent),
	HERE(4, options, option),
	HERE(5, secrets, secret),
	NUMBER(6, timeout_s),
	NUMBER(7, test_rc),
	NUMBER(8, test_wall_ms),
	SENTENCE(9, test_text),
	NUMBER(10, tested),
	NUMBER(70, delay_s),
	NUMBER(71, delay_random_s),
	NUMBER(72, waited),
	NUMBER(73, unfence),
	NUMBER(74, unfenced),
	NUMBER(75, test_us),
	NUMBER(76, test_round),
	HERE(77, paths, fence_path),
	NUMBER(78, shared),
	WORD(230, said, fence_said_name),
	NUMBER(231, off_heard),
	NUMBER(232, doubt),
	NUMBER(233, said_us),
	NUMBER(234, unsure),
	NUMBER(340, other),
};
static bool device_valid(const void *item)
{
	const struct fence_device *d = item;

	for (size_t i = 1; i < d->n_paths; i++)
		if (d->paths[i].node <= d->paths[i - 1].node)
			return false;
	return hv_name_valid(d->name) && d->level;
}
TABLE(fence_device, "a fence device is damaged", .valid = device_valid);
#undef OF

#define OF struct storage_fault
static const struct field storage_fault_fields[] = {
	NAME(1, path),
	SIZED(2, text, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
	NUMBER(3, hangs),
	NUMBER(4, lasts),
};
TABLE(storage_fault, "a storage's fault is damaged");
#undef OF

#define OF struct host_setup
static const struct field host_setup_fields[] = {
	SIZED(120, hook, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
	SIZED(121, certificate, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
	NAME(122, disk_lock),
	SIZED(123, disk_lock_text, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
	NAME(300, tls_address),
	NAME(301, tcp_address),
	NAME(302, memory_address),
	NAME(303, host_uuid),
	NAME(304, unknown_names),
	SIZED(305, listener, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
	SIZED(600, cpu_models, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
	SIZED(601, cpu_features, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
	SIZED(740, machines, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
	SIZED(741, uncopied_vms, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
	SIZED(742, uncopied_text, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
};
TABLE(host_setup, "what a host said of its configuration is damaged");
#undef OF

#define OF struct node
static const struct field node_fields[] = {
	NUMBER(1, id),
	NAME(2, name),
	NUMBER(3, votes),
	WORD(4, state, node_state_name),
	WORD(5, admin, node_admin_name),
	NUMBER(6, configured),
	TEXT(7, boot_id),
	NUMBER(8, mem_mib),
	NUMBER(9, cpus),
	NUMBER(10, incarnation),
	NUMBER(11, feature),
	NUMBER(12, seen_incarnation),
	NUMBER(13, seen_seq),
	NUMBER(14, hypervisor_ok),
	SENTENCE(15, health_text),
	NUMBER(16, deadline_us),
	NUMBER(17, since_us),
	POINTERS(18, devices, fence_device),
	NUMBERS(19, fences_us, n_fences),
	NUMBER(20, fence_attempt),
	NUMBER(21, fence_level),
	NUMBER(22, barrier),
	RECORD(23, reason, reason),
	NUMBER(24, inventory_known),
	NUMBER(25, fence_op),
	NUMBER(26, drain_op),
	NUMBER(27, fence_device),
	WORD(28, leaving, node_leaving_name),
	NUMBER(29, leaving_op),
	NUMBER(30, fence_wanted),
	NUMBER(31, frozen),
	NUMBER(60, watch.watchdog_ms),
	NUMBER(61, watch.lease_ms),
	NUMBER(62, watch.device_ms),
	NUMBER(63, both_go_on),
	NUMBER(64, away_index),
	NUMBER(65, away_us),
	NUMBER(70, quarantined),
	NUMBER(71, quarantine_us),
	NUMBER(72, braked),
	NUMBER(73, fence_forced),
	NUMBER(74, fence_delayed),
	NUMBER(75, unfence_op),
	NUMBER(76, unfence_us),
	NUMBER(77, unfence_tries),
	NUMBER(78, waited_only),
	OWNED(90, bad_storage, storage_fault, HV_MAX_BAD_STORAGE),
	UPTO(120, seen_levels, (2U << FENCE_PLAN_WATCHDOG_LEVEL) - 1),
	SIZED(121, setup, RECORD, .record = &record_host_setup, .flags = FIELD_OPTIONAL),
	NUMBER(160, log_lost_us),
	TEXT(190, version),
	NUMBER(235, found_off),
	NUMBER(330, huge_mib),
	NUMBER(340, listed),
	NUMBER(341, list_votes),
	NUMBER(342, list_version),
	TEXTS(343, addresses, LIST_LINKS),
	NUMBER(344, list_op),
	NUMBER(345, in_transit),
	NUMBER(346, never_online),
	NUMBER(347, in_ring),
	NUMBER(348, said_goodbye),
	NUMBER(440, unobserved_ms),
	TEXTS(441, alert_programs, HV_MAX_ALERT_PROGRAMS),
	NUMBER(460, link_checked),
	TEXT(461, replaces),
	TEXT(700, storage_boot),
};
static bool node_valid(const void *item)
{
	const struct node *n = item;

	return n->id && hv_name_valid(n->name) &&
	       TIMING_FIGURES_MS(n->watch.watchdog_ms, n->watch.lease_ms, n->watch.device_ms) <=
		   TIMING_LONGEST_MS;
}
TABLE(node, "a node's field is damaged or out of range", .valid = node_valid);
#undef OF

/* ---- VMs */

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

#define OF struct vm
static const struct field vm_fields[] = {
	NAME(1, uuid),
	NAME(2, name),
	SIZED(3, xml, CONTENT, ),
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
	SIZED(210, changes, CONTENT, ),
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
	NUMBER(800, lock_wait_us),
	NUMBER(801, freeze_timeout_s),
};
static bool vm_valid(const void *item)
{
	const struct vm *vm = item;

	return hv_name_valid(vm->name) && hv_uuid_valid(vm->uuid) && vm->xml &&
	       vm->xml->len <= HV_XML_MAX && snapshot_tree_valid(&vm->snapshots) &&
	       (!vm->changes || (vm->changes->len && vm->changes->len <= HV_XML_MAX));
}
TABLE(vm, "a VM's field is damaged or out of range", .valid = vm_valid);
#undef OF

#define OF struct rule_node
static const struct field rule_node_fields[] = {
	NUMBER(1, node),
	SIGNED(2, priority),
};
TABLE(rule_node, "a rule's node is damaged");
#undef OF

#define OF struct rule
static const struct field rule_fields[] = {
	NAME(1, name),
	WORD(2, kind, rule_kind_name),
	TEXTS(3, vms, HV_MAX_RULE_VMS),
	HERE(4, nodes, rule_node),
	NUMBER(5, hard),
	NUMBER(6, mandatory),
};
static bool rule_valid(const void *item)
{
	const struct rule *r = item;

	return hv_name_valid(r->name) && rule_counts_right(r->kind, r->n_vms, r->n_nodes);
}
TABLE(rule, "a rule has no name, is of unknown kind, or has too few VMs or nodes", .valid = rule_valid);
#undef OF

/* ---- what was begun, and what happened */

#define OF struct operation
static const struct field operation_fields[] = {
	NUMBER(1, id),
	WORD(2, kind, op_kind_name),
	WORD(3, state, op_state_name),
	TEXT(4, vm),
	NUMBER(5, node),
	NUMBER(6, target),
	NUMBER(7, attempt),
	NUMBER(8, began_us),
	NUMBER(9, deadline_us),
	NUMBER(10, rc),
	SENTENCE(11, text),
	NUMBER(12, ended_us),
	TEXT(13, device),
	NUMBER(14, parent),
	NUMBER(15, done),
	NUMBER(16, total),
	NUMBER(17, cancel),
	NUMBER(18, flags),
	NUMBER(19, timeout_s),
	NUMBER(20, victim),
	NUMBER(21, wall_ms),
	NUMBER(60, wait_us),
};
TABLE(operation, "an operation is damaged or of unknown kind");
#undef OF

#define OF struct journal_line
static const struct field journal_line_fields[] = {
	NUMBER(1, id),
	NUMBER(2, index),
	NUMBER(3, at_us),
	NUMBER(4, wall_ms),
	NAME(5, object),
	NAME(6, from),
	NAME(7, to),
	NAME(8, cause),
	WORD(9, severity, severity_name),
};
TABLE(journal_line, "a line of the journal is damaged");
#undef OF

#define OF struct failover_vm
static const struct field failover_vm_fields[] = {
	NAME(1, name),
	NUMBER(2, node),
	NUMBER(3, decided_us),
	NUMBER(4, began_us),
	NUMBER(5, ended_us),
	NUMBER(6, running_us),
	NUMBER(7, result),
};
TABLE(failover_vm, "a VM of a fail-over is damaged");
#undef OF

#define OF struct failover
static const struct field failover_fields[] = {
	NUMBER(1, id),
	NUMBER(2, victim),
	NUMBER(3, wall_ms),
	NUMBER(4, detected_us),
	NUMBER(5, view_us),
	NUMBER(6, fence_began_us),
	NUMBER(7, fence_ended_us),
	NUMBER(8, fenced_us),
	OWNED(9, vms, failover_vm, HV_MAX_FAILOVER_VMS, .flags = FIELD_HASHED),
	SENTENCE(10, proof),
	NUMBER(11, done),
	SENTENCE(620, victim_name),
};
TABLE(failover, "a fail-over is damaged");
#undef OF

#define OF struct outage
static const struct field outage_fields[] = {
	NUMBER(1, began_wall_ms),
	NUMBER(2, planned),
	RECORD(3, reason, reason),
	TEXT(4, node),
	NUMBER(5, unobserved_ms),
	WORD(6, phase, outage_phase_name),
	NUMBER(7, phase_began_ms),
#define X(phase, text) NUMBER(100 + OUTAGE_##phase, phase_ms[OUTAGE_##phase]),
	OUTAGE_PHASE_LIST(X)
#undef X
};
TABLE(outage, "an outage is damaged");
#undef OF

#define OF struct vm_downtime
static const struct field vm_downtime_fields[] = {
	NUMBER(1, number),
	NUMBER(2, since_wall_ms),
	NUMBER(3, finished),
	NUMBER(4, node),
	OWNED(5, ongoing, outage, 1),
};
TABLE(vm_downtime, "a VM's downtime is damaged");
#undef OF

#define OF struct downtime
static const struct field downtime_fields[] = {
	NUMBER(1, last_number),
	NUMBER(2, wall_ms),
	NUMBER(3, standstill_ms),
};
TABLE(downtime, "the downtime ledger is damaged");
#undef OF

#define OF struct downtime_page
static const struct field downtime_page_fields[] = {
	UPTO(1, place, DOWNTIME_PAGES - 1),
	SIZED(2, outages, CONTENT, ),
};
TABLE(downtime_page, "a page of the downtime ledger is damaged");
#undef OF

#define OF struct alert
static const struct field alert_fields[] = {
	NUMBER(1, id),
	NUMBER(2, index),
	NUMBER(3, wall_ms),
	WORD(4, severity, severity_name),
	NAME(5, node),
	NAME(6, object),
	NAME(7, from),
	NAME(8, to),
	NAME(9, cause),
};
TABLE(alert, "an alert is damaged");
#undef OF

#define OF struct alert_program
static const struct field alert_program_fields[] = {
	NAME(1, name),
	NUMBER(2, sender),
	NUMBER(3, done_id),
	NUMBER(4, tries),
	NUMBER(5, retry_us),
	NUMBER(6, delivered),
	NUMBER(7, errors),
	NUMBER(8, dropped),
	SENTENCE(9, problem),
};
static bool alert_program_valid(const void *item)
{
	return hv_name_valid(((const struct alert_program *)item)->name);
}
TABLE(alert_program, "an alert program is damaged", .valid = alert_program_valid);
#undef OF

#define OF struct alerts
static const struct field alerts_fields[] = {
	NUMBER(1, last_id),
	HERE(2, programs, alert_program),
};
TABLE(alerts, "the list of alert programs is damaged");
#undef OF

#define OF struct join_token
static const struct field join_token_fields[] = {
	NAME(1, id),
	SIZED(2, secret, TEXT, .flags = FIELD_FILLED | FIELD_SECRET),
	NUMBER(3, until_us),
	TEXT(4, host),
	TEXT(5, key),
};
TABLE(join_token, "a token for joining is damaged");
#undef OF

#define OF struct host_list
static const struct field host_list_fields[] = {
	SIZED(1, base, TEXT, .flags = FIELD_SECRET), /* has many lines: not dumped */
	NUMBER(2, device),
	NUMBER(3, version),
	NUMBER(4, loaded),
	NUMBER(5, last_id),
	WORD(6, change, list_change_name),
	WORD(7, phase, list_phase_name),
	NUMBER(8, node),
	TEXT(9, name),
	NUMBER(10, votes),
	NUMBER(11, deadline_us),
	NUMBER(12, retry_us),
	NUMBER(13, op),
	NUMBER(14, request),
	SENTENCE(15, problem),
	HERE(16, tokens, join_token),
	UPTO(460, link, LIST_LINKS - 1),
	TEXT(461, old_address),
	TEXT(462, new_address),
	SIZED(480, other_base, TEXT, .flags = FIELD_SECRET),
	NUMBER(481, device_source),
	NUMBER(482, device_done),
	NUMBER(483, device_undoing),
	SENTENCE(484, device_failure),
};
TABLE(host_list, "the node list is damaged");
#undef OF

/* The cluster's own; its lists are in snapshot.c. Numbers 1, 6, 10 to 17, 440, 441, 700 are used there. */
#define OF struct cluster
static const struct field cluster_fields[] = {
	NUMBER(2, index),
	NUMBER(3, now_us),
	NUMBER(4, wall_ms),
	NUMBER(5, feature),
	NUMBER(7, minority),
	WORD(18, arm, arm_state_name),
	NUMBER(19, balance_us),
	NUMBER(60, watchdog_generation),
	NUMBER(70, test_us),
	NUMBER(71, test_op),
	NUMBER(72, duel),
	NUMBER(180, restless_us),
	NUMBER(190, trial_us),
	RECORD(200, downtime, downtime),
	RECORD(201, alerts, alerts),
	SIZED(330, list, RECORD, .record = &record_host_list, .flags = FIELD_OPTIONAL),
};
TABLE(cluster, "a field of the cluster is damaged or out of range");
#undef OF
