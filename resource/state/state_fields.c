/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/state_fields.h"

#include "resource/state/boot_certificate.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/device.h"
#include "resource/state/disk_array.h"
#include "resource/state/field_rows.h"
#include "resource/state/lun.h"
#include "resource/state/prune_list.h"
#include "resource/state/restore_list.h"
#include "resource/state/storage_drain.h"
#include "resource/state/network.h"
#include "resource/state/record_priv.h"

/* clang-format off */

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

bool rule_counts_right(Hv__RuleKind kind, size_t vms, size_t nodes)
{
	switch (kind) {
	case HV__RULE_KIND__RULE_NODES:
	case HV__RULE_KIND__RULE_BAN:
		return vms >= 1 && nodes >= 1;
	case HV__RULE_KIND__RULE_TOGETHER:
	case HV__RULE_KIND__RULE_APART:
		return vms >= 2 && nodes == 0;
	case HV__RULE_KIND__RULE_FOLLOW:
	case HV__RULE_KIND__RULE_AFTER:
		return vms == 2 && nodes == 0;
	case HV__RULE_KIND__RULE_NONE:
	case _HV__RULE_KIND_IS_INT_SIZE:
		break;
	}
	return false;
}

bool rule_is_complete(const struct rule *r)
{
	if (r->tags && (r->kind == HV__RULE_KIND__RULE_FOLLOW || r->kind == HV__RULE_KIND__RULE_AFTER))
		return false;
	return rule_counts_right(r->kind, r->tags ? 2 : r->n_vms, r->n_nodes);
}

#define OF struct rule_node
static const struct field rule_node_fields[] = {
	NUMBER(1, node),
	SIGNED(2, priority),
};
TABLE(rule_node, "a rule's host is damaged");
#undef OF

#define OF struct rule
static const struct field rule_fields[] = {
	NAME(1, name),
	WORD(2, kind, rule_kind_name),
	TEXTS(3, vms, HV_MAX_RULE_VMS),
	HERE(4, nodes, rule_node),
	NUMBER(5, hard),
	NUMBER(6, mandatory),
	NUMBER(770, agent),
	NUMBER(771, delay_s),
	NUMBER(772, limit_s),
	NUMBER(773, first_boot_us),
	NUMBER(1100, followed),
	TEXT(1420, tags),
};
static bool rule_valid(const void *item)
{
	const struct rule *r = item;

	return hv_name_valid(r->name) && rule_is_complete(r) &&
	       (r->kind == HV__RULE_KIND__RULE_AFTER || (!r->agent && !r->limit_s));
}
TABLE(rule, "a rule has no name, is of unknown kind, or has too few VMs or hosts", .valid = rule_valid);
#define former_rule_fields rule_fields /* it is judged when it returns */
TABLE(former_rule, "a former rule is damaged");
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
	NUMBER(1880, switched_off),
	TEXT(1881, switched_off_vms),
	TEXT(1940, nfs_client),
	OWNED(2030, drain, storage_drain, 1),
	OWNED(2031, restore, restore_list, 1),
	OWNED(2032, prune, prune_list, 1),
	NUMBER(4200, codes),
};
static bool operation_valid(const void *item)
{
	const struct operation *op = item;

	return (op->kind == OP_STORAGE_DRAIN) == (op->n_drain != 0) &&
	       (op->kind == OP_RESTORE) == (op->n_restore != 0) &&
	       (op->kind == OP_PRUNE) == (op->n_prune != 0);
}
TABLE(operation, "an operation is damaged or of unknown kind", .valid = operation_valid);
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
	NAME(770, source),
	NAME(771, target),
	NAME(2800, uuid),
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
	NUMBER(636, unacknowledged),
	NUMBER(4200, codes),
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
	NUMBER(1880, switched_off),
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
	NUMBER(21, in_incident),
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
	SIZED(2, outages, CONTENT, .flags = FIELD_PUBLIC),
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
	TEXT(10, only),
	UPTO(11, part, ALERT_INCIDENT),
	NUMBER(12, incident),
	NUMBER(13, first_id),
	SENTENCE(14, details),
};
TABLE(alert, "an alert is damaged");
#undef OF

#define OF struct alert_receiver
static const struct field alert_receiver_fields[] = {
	TEXT(1, kind),
	WORD(2, min_severity, severity_name),
	NAME(3, server),
	NAME(4, tls),
	SIZED(5, ca, TEXT, .flags = FIELD_FILLED | FIELD_UNDUMPED),
	TEXTS(6, to, ALERT_RECIPIENTS_MAX),
	NAME(7, from),
	NAME(8, user),
	SECRET(9, password),
	SECRET(10, url),
	SECRET(11, headers),
	TEXT(12, format),
	NUMBER(13, incidents),
};
TABLE(alert_receiver, "a receiver of alerts is damaged");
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
	SIZED(10, receiver, RECORD, .record = &record_alert_receiver, .flags = FIELD_OPTIONAL),
	NUMBER(11, skipped_id),
};
static bool alert_program_valid(const void *item)
{
	return hv_name_valid(((const struct alert_program *)item)->name);
}
TABLE(alert_program, "an alert program is damaged", .valid = alert_program_valid);
#undef OF

#define OF struct incident
static const struct field incident_fields[] = {
	NUMBER(1, number),
	NODES(2, hosts),
	NUMBER(3, first_id),
	NUMBER(4, due_us),
	NUMBER(5, calm_us),
	NUMBER(6, news),
	NUMBER(7, warned),
	NUMBER(8, lost_id),
	SENTENCE(9, steps),
};
TABLE(incident, "the incident is damaged");
#undef OF

#define OF struct alerts
static const struct field alerts_fields[] = {
	NUMBER(1, last_id),
	HERE(2, programs, alert_program),
	RECORD(3, incident, incident),
};
TABLE(alerts, "the list of alert programs is damaged");
#undef OF

#define OF struct join_token
static const struct field join_token_fields[] = {
	NAME(1, id),
	SIZED(2, secret, TEXT, .flags = FIELD_FILLED | FIELD_UNDUMPED | FIELD_PUBLIC), /* a hash */
	NUMBER(3, until_us),
	TEXT(4, host),
	SIZED(5, key, TEXT, .flags = FIELD_PUBLIC),
};
TABLE(join_token, "a token for joining is damaged");
#undef OF

#define OF struct host_list
static const struct field host_list_fields[] = {
	SIZED(1, base, TEXT, .flags = FIELD_PRIVATE), /* corosync.conf may have totem.key */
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
	SIZED(480, other_base, TEXT, .flags = FIELD_PRIVATE),
	NUMBER(481, device_source),
	NUMBER(482, device_done),
	NUMBER(483, device_undoing),
	SENTENCE(484, device_failure),
};
TABLE(host_list, "the node list is damaged");
#undef OF

#define OF struct site_state
static const struct field site_fields[] = {
	WORD(1, phase, site_phase_name),
	NUMBER(2, hold),
	NUMBER(3, quorum_ends),
	NUMBER(4, op),
	NUMBER(5, deadline_us),
};
static TABLE(site, "the site's shutdown is damaged");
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
	NUMBER(191, reserve_anew),
	NUMBER(192, round_us),
	RECORD(200, downtime, downtime),
	RECORD(201, alerts, alerts),
	SIZED(330, list, RECORD, .record = &record_host_list, .flags = FIELD_OPTIONAL),
	NUMBER(710, protection.unprotected),
	NUMBER(711, protection.mark),
	NUMBER(730, admitted_index),
	RECORD(740, site, site),
	RECORD(750, roll, roll),
	NUMBER(760, balance_op),
	NUMBER(770, origin_ms),
	RECORD(900, backups, backups),
	RECORD(1100, sites, peer_sites),
	OWNED(1300, networks, network, NETWORKS_MAX),
	NUMBER(1960, detect_ms),
	RECORD(1990, api, api),
	SIZED(2120, proxy, RECORD, .record = &record_http_proxy, .flags = FIELD_OPTIONAL),
	SIZED(2800, projects, RECORD, .record = &record_projects, .flags = FIELD_HASHED),
	OWNED(3100, devices, named_device, NAMED_DEVICES_MAX),
	TEXT(3200, list.device_zone), /* an adopted cluster has a witness, and stores no `list` */
	OWNED(3400, boot_certificates, boot_certificate, BOOT_CERTIFICATES_MAX),
	NUMBER(3416, failovers_unseen),
	NUMBER(3600, identity),
	OWNED(3601, luns, lun, HV_MAX_STORAGE, .flags = FIELD_HASHED),
	SIZED(4001, firewall, RECORD, .record = &record_firewall, .flags = FIELD_HASHED),
	SIZED(4400, former_ties, RECORD, .record = &record_former_ties, .flags = FIELD_HASHED),
	OWNED(4500, arrays, disk_array, ARRAYS_MAX),
	NUMBER(4501, arrays_index),
};
TABLE(cluster, "a field of the cluster is damaged or out of range");
#undef OF
