/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored fields of storages (record.h). */
#include "resource/state/field_rows.h"
#include "resource/state/state_fields.h"
#include "resource/state/storage.h"

/* clang-format off */

#define OF struct storage_sight
static const struct field storage_sight_fields[] = {
	NUMBER(1, node),
	NUMBER(2, current),
	NUMBER(3, works),
	SENTENCE(4, text),
	NUMBER(5, marker),
	NUMBER(6, remote),
	NUMBER(7, empty),
	NUMBER(8, inherited),
	NUMBER(9, had),
	NUMBER(10, differs),
	NUMBER(40, full_percent),
	TEXT(1695, address),
	UPTO(1880, redundancy, REDUNDANCY_DEGRADED),
	UPTO(1940, nfs_state, NFS_UNCERTAIN),
	TEXT(1941, nfs_server),
	UPTO(1942, nfs_lease_s, NFS_LONGEST_LEASE_S),
};
TABLE(storage_sight, "what a host has seen of a storage is damaged");
#undef OF

#define OF struct storage
static const struct field storage_fields[] = {
	NAME(1, name),
	NAME(2, place),
	WORD(3, kind, storage_kind_name),
	TEXT(4, source),
	TEXTS(5, hosts, HV_MAX_NODES),
	NUMBER(6, automatic),
	NUMBER(7, marker),
	NUMBER(8, look_us),
	OWNED(9, sights, storage_sight, HV_MAX_NODES),
	NUMBER(40, nearly_full),
	SIZED(1500, key, TEXT, .flags = FIELD_SECRET),
	NUMBER(1695, blocklist),
	TEXTS(2040, former_sources, STORAGE_FORMER_MAX),
	TEXT(3200, zone),
	NUMBER(3600, full_size),
	NUMBER(4500, unmaps),
};
TABLE(storage, "a storage is damaged");
#undef OF
