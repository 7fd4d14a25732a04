/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored fields of shared LUNs (record.h). */
#include "resource/state/field_rows.h"
#include "resource/state/lun.h"
#include "resource/state/state_fields.h"

/* clang-format off */

#define OF struct lun_hold
static const struct field lun_hold_fields[] = {
	NUMBER(1, node),
	NUMBER(2, writes),
};
TABLE(lun_hold, "a hold on a volume is damaged");
#undef OF

#define OF struct lun_volume
static const struct field lun_volume_fields[] = {
	NUMBER(1, number),
	NUMBER(2, bytes),
	OWNED(3, holds, lun_hold, HV_MAX_NODES),
	NUMBER(4, write_holds),
	NUMBER(5, is_cut_off),
};
TABLE(lun_volume, "a volume of a LUN is damaged");
#undef OF

#define OF struct lun_host
static const struct field lun_host_fields[] = {
	NUMBER(1, node),
	NAME(2, boot_id),
	NUMBER(3, number),
	NUMBER(4, queued_index),
	NUMBER(5, for_growth),
};
TABLE(lun_host, "a host of a LUN is damaged");
#undef OF

#define OF struct lun_paths
static const struct field lun_paths_fields[] = {
	NUMBER(1, node),
	NUMBER(2, count),
};
TABLE(lun_paths, "a host's number of paths is damaged");
#undef OF

#define OF struct lun
static const struct field lun_fields[] = {
	NAME(1, storage),
	NUMBER(2, serial),
	NUMBER(3, holder),
	NUMBER(4, locked_us),
	NUMBER(5, blocked_us),
	OWNED(6, hosts, lun_host, HV_MAX_NODES),
	OWNED(7, volumes, lun_volume, LUN_MAX_RECORDS),
	NUMBER(8, holder_resets),
	OWNED(9, paths, lun_paths, HV_MAX_NODES),
	NUMBER(10, paths_epoch),
};
TABLE(lun, "the lock of a LUN is damaged");
#undef OF
