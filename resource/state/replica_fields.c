/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored fields of other sites and of replicas. */
#include "resource/state/cluster_priv.h"
#include "resource/state/field_rows.h"
#include "resource/state/state_fields.h"

const char *replica_role_name(uint32_t role)
{
	static const char *const words[] = {"none",	   "source",	 "handing-over", "copy",
					    "taking-over", "taken-over", "superseded"};

	return role < ARRAY_SIZE(words) ? words[role] : "?";
}

/* clang-format off */

#define OF struct site_host
static const struct field site_host_fields[] = {
	NAME(1, name),
	TEXTS(2, addresses, SITE_ADDRESSES_MAX),
};
TABLE(site_host, "a host of another site is damaged");
#undef OF

#define OF struct site_grant
static const struct field site_grant_fields[] = {
	TEXTS(1, storages, REPLICA_LIST_MAX),
	NUMBER(2, quota_bytes),
	TEXTS(3, bridges, REPLICA_LIST_MAX),
};
TABLE(site_grant, "the grant for another site is damaged");
#undef OF

#define OF struct site_token
static const struct field site_token_fields[] = {
	NAME(1, id),
	SIZED(2, secret, TEXT, .flags = FIELD_FILLED | FIELD_UNDUMPED | FIELD_PUBLIC), /* a hash */
	NAME(3, name),
	NUMBER(4, until_us),
	RECORD(5, grant, site_grant),
	TEXT(6, ca),
};
TABLE(site_token, "a token for another site is damaged");
#undef OF

#define OF struct site_note
static const struct field site_note_fields[] = {
	NAME(1, uuid),
	NAME(2, link),
	NAME(3, name),
	NUMBER(4, term),
	SENTENCE(5, refusal),
	NUMBER(6, retry_us),
	OWNED(7, former, vm_replica, 1),
};
TABLE(site_note, "a note for another site is damaged");
#undef OF

#define OF struct site_tag
static const struct field site_tag_fields[] = {
	NAME(1, tag),
	RECORD(2, settings, replica_settings),
};
TABLE(site_tag, "a replicated tag is damaged");
#undef OF

#define OF struct peer_site
static const struct field peer_site_fields[] = {
	NAME(1, name),
	NAME(2, ca),
	TEXT(3, cluster),
	TEXT(4, version),
	OWNED(5, hosts, site_host, HV_MAX_NODES),
	TEXTS(6, addresses, SITE_ADDRESSES_MAX),
	RECORD(7, grant, site_grant),
	NUMBER(8, used_bytes),
	NUMBER(9, heard_index),
	TEXT(10, problem),
	NUMBER(11, since_us),
	NUMBER(12, told),
	NUMBER(13, ended),
	NUMBER(14, forget_us),
	NUMBER(15, without_room),
	NUMBER(16, rules_hash),
	OWNED(17, notes, site_note, SITE_NOTES_MAX),
	NUMBER(18, paired_index),
	OWNED(1420, tags, site_tag, SITE_TAGS_MAX),
	NUMBER(4001, filters),
};
TABLE(peer_site, "another site is damaged");
#undef OF

#define OF struct peer_sites
static const struct field peer_sites_fields[] = {
	OWNED(1, peers, peer_site, SITES_MAX),
	OWNED(2, tokens, site_token, SITE_TOKENS_MAX),
};
TABLE(peer_sites, "the list of other sites is damaged");
#undef OF

#define OF struct replica_map
static const struct field replica_map_fields[] = {
	NAME(1, from),
	NAME(2, to),
	NUMBER(3, given),
};
TABLE(replica_map, "a map of a replica is damaged");
#undef OF

#define OF struct replica_settings
static const struct field replica_settings_fields[] = {
	UPTO(1, interval_s, REPLICA_INTERVAL_MAX_S),
	NUMBER(2, bytes_per_s),
	TEXTS(3, skipped_disks, REPLICA_LIST_MAX),
	OWNED(4, storages, replica_map, REPLICA_LIST_MAX),
	OWNED(5, bridges, replica_map, REPLICA_LIST_MAX),
	NUMBER(6, paused),
	NUMBER(7, starts_unasked),
};
TABLE(replica_settings, "a setting of a replica is damaged");
#undef OF

#define OF struct vm_replica
static const struct field vm_replica_fields[] = {
	NAME(1, site),
	NAME(2, ca),
	NAME(3, link),
	WORD(4, role, replica_role_name),
	NUMBER(5, term),
	NUMBER(6, role_us),
	NUMBER(7, since_index),
	NUMBER(8, origin),
	NUMBER(9, offered),
	NUMBER(10, removed),
	RECORD(11, settings, replica_settings),
	NUMBER(12, resyncs),
	NUMBER(13, heard),
	NUMBER(14, absent),
	WORD(15, their_role, replica_role_name),
	NUMBER(16, their_term),
	NUMBER(17, their_round),
	NUMBER(18, their_started),
	TEXT(19, their_problem),
	NUMBER(20, op),
	NUMBER(21, round),
	SENTENCE(22, refusal),
	NUMBER(23, started),
	NUMBER(24, stay_stopped),
	NUMBER(25, start_due),
	NUMBER(26, arrived),
	NUMBER(27, waits),
	NUMBER(28, waits_us),
	NUMBER(29, waits_told),
	NUMBER(30, sender),
	NUMBER(31, keeper),
	NUMBER(32, releasing),
	NUMBER(33, serial),
	NUMBER(34, situation),
	NUMBER(35, keeper_serial),
	NUMBER(36, confirmed),
	NUMBER(37, last_whole),
	NUMBER(38, closed),
	NUMBER(39, closed_round),
	NUMBER(40, hold),
	NUMBER(41, want_frozen),
	NUMBER(42, held),
	NUMBER(43, held_frozen),
	NUMBER(44, held_wall_ms),
	NUMBER(45, frozen_us),
	NUMBER(46, whole),
	NUMBER(47, age_ms),
	NUMBER(48, age_us),
	NUMBER(49, age_wall_ms),
	NUMBER(50, whole_s),
	UPTO(51, permille, 1000),
	NUMBER(52, comparing),
	NUMBER(53, progress_us),
	NUMBER(54, sent_bytes),
	NUMBER(55, disk_bytes),
	NUMBER(56, counted_bytes),
	SENTENCE(57, problem),
	NUMBER(58, late),
	NUMBER(59, tested_s),
	TEXT(60, test_vm),
	NUMBER(61, test_counted),
	NUMBER(62, former_round),
	NUMBER(63, problem_us),
	SENTENCE(1840, damage),
	NUMBER(1960, in_doubt),
	NUMBER(1961, forced),
	NUMBER(1962, test_named),
	TEXT(1963, copied_disks),
	TEXT(1964, lacking_disks),
	NUMBER(1965, has_all_writes),
	NUMBER(1966, awaited_us),
	NUMBER(3000, source_damaged),
};
TABLE(vm_replica, "a VM's replica is damaged");
#undef OF

#define OF struct copy_holder
static const struct field copy_holder_fields[] = {
	NUMBER(1, node),
	NUMBER(2, chores),
	NUMBER(3, serial),
	NUMBER(4, term),
	NUMBER(5, has_old_disks),
	SENTENCE(6, problem),
	SIZED(7, xml, CONTENT, .flags = FIELD_XML),
	SIZED(8, changes, CONTENT, .flags = FIELD_XML),
	TEXTS(9, snapshot_files, SNAPSHOT_FILES_MAX),
	NUMBER(10, no_room),
};
TABLE(copy_holder, "a host's part in a replica is damaged");
#undef OF

#define OF struct host_copy
static const struct field host_copy_fields[] = {
	RECORD(1, rounds, vm_replica),
	NUMBER(2, source),
	NUMBER(3, host),
	NUMBER(4, max_loss_s),
	UPTO(5, phase, COPY_INSTALLING),
	NUMBER(6, asked),
	NUMBER(7, covered),
	NUMBER(8, waits),
	NUMBER(9, definition),
	NUMBER(10, changed_index),
	NUMBER(11, round_serial),
	NUMBER(12, round_id),
	NUMBER(13, rests_us),
	NUMBER(14, loss_ms),
	OWNED(15, holders, copy_holder, HV_MAX_NODES),
	NUMBER(1840, rests_serial),
	NUMBER(1841, shutdown_us),
	NUMBER(1960, away_us),
	UPTO(1961, new_copy, NEW_COPY_SENT),
	NUMBER(1962, former.host),
	NUMBER(1963, former.term),
	NUMBER(1964, former.round_serial),
	NUMBER(1965, former.whole_s),
	NUMBER(1966, former.whole),
	NUMBER(1967, rescuer),
};
TABLE(host_copy, "a VM's replica on another host is damaged");
#undef OF

/* clang-format on */
