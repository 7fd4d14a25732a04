/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/state_fields.h"

#include "fence/fence_plan.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/field_rows.h"
#include "resource/state/stock.h"

/* clang-format off */

#define OF struct option
static const struct field option_fields[] = {
	SIZED(1, key, TEXT, .flags = FIELD_FILLED | FIELD_PUBLIC),
	NAME(2, value),
};
static const struct field secret_fields[] = {
	SIZED(1, key, TEXT, .flags = FIELD_FILLED | FIELD_PUBLIC),
	SIZED(2, value, TEXT, .flags = FIELD_FILLED | FIELD_SECRET),
};
TABLE(option, "an option is damaged");
TABLE(secret, "an option is damaged");
#undef OF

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
	NUMBER(2000, same_uuid),
	NUMBER(2001, took_host),
	NUMBER(3400, named_victim),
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

#define OF struct condition
static const struct field condition_fields[] = {
	NAME(1, code),
	NAME(2, severity),
	NAME(3, unprotects),
	TEXTS(4, vms, HV_MAX_CONDITION_VMS),
	SIZED(5, text, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
	SIZED(6, remedy, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
};
TABLE(condition, "a host's condition is damaged");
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
	SIZED(1300, lacking_networks, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
	SIZED(1800, tls12_file, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
	SIZED(1801, addresses, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
	SIZED(1802, address_bits, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
	NAME(3300, cpu_vendor),
	SIZED(3301, cpu_flags, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
	SIZED(3302, cpu_offers, TEXT, .flags = FIELD_FILLED | FIELD_SENTENCE),
	NUMBER(4200, codes),
	SIZED(4201, lacking_at, NUMBER, .flags = FIELD_SENTENCE),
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
	NUMBER(702, fitness_bit),
	WORD(740, going, node_going_name),
	NUMBER(741, off_order),
	NUMBER(742, watchdog_closing),
	NUMBER(750, update_open),
	NUMBER(760, other_load_mib),
	NUMBER(761, memory_warned),
	NUMBER(770, origin_ms),
	NUMBER(771, clock_wrong),
	NUMBER(1800, link_bytes_per_s),
	NUMBER(1801, drain_deaths),
	TEXT(1802, drain_dead),
	OWNED(1880, conditions, condition, HV_MAX_CONDITIONS),
	NUMBER(1881, boot_expected),
	NUMBER(1900, watch.outage_ms),
	NUMBER(1920, drill_wall_ms),
	NUMBER(1921, drill_by_watchdog),
	NUMBER(1922, drill_failed),
	NUMBER(1923, drill_failures),
	NUMBER(1924, drill_disproved),
	TEXT(1940, nfs_client),
	NUMBER(1941, nfs_uncertain),
	NUMBER(1942, nfs_held),
	NUMBER(1943, nfs_doubt_us),
	NUMBER(1960, fence_began_us),
	NUMBER(1961, fence_took_us),
	NUMBER(3010, spared_us),
	NUMBER(3011, storage_grace_us),
	OWNED(3100, stock, stock, STOCK_KINDS_MAX),
	UPTO(3101, default_page_kib, HV_PAGE_KIB_MAX),
	NUMBER(3200, apart.leased),
	NUMBER(3201, apart.spared),
	NUMBER(3202, apart.turn),
	NUMBER(3203, apart.hearing),
	NUMBER(3204, apart.silent),
	NUMBER(3205, apart.off_links),
	NUMBER(3206, apart.idle_us),
	NUMBER(3207, apart.given_up_us),
	NUMBER(3208, bad_link),
	TEXT(3220, zone),
	NUMBER(3600, blocks_growth),
	NUMBER(3900, witness),
	NUMBER(4050, disowned_index),
};
static bool node_valid(const void *item)
{
	const struct node *n = item;

	return n->id && hv_name_valid(n->name) &&
	       timing_in_range(&n->watch);
}
TABLE(node, "a host's field is damaged or out of range", .valid = node_valid);
#undef OF
