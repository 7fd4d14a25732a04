/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What it costs to give the disks of a storage their full size. */
#include "cli/lun/lun.h"

#include "base/size.h"
#include "cli/output/notice.h"
#include "cli/storage/room_left.h"
#include "cli/storage/usage.h"

#define TABLES_PART 32 /* a full-size volume is up to so much larger than its disk */

/* A storage that cannot be measured may be down for good. Its server never takes the reserve for this anyway. */
enum hv_rc lun_check_full_size(struct cli *cli, const Hv__StorageAdd *add)
{
	_cleanup_usage_ struct usage u = {.error = ""};
	_cleanup_free_ char *grow =
	    hv_xasprintf("enlarge the LUN and run " CMD("hvcluster storage grow %s"), add->name);
	const Hv__StorageUsage *s;
	struct space space;
	uint64_t bytes;

	usage_ask(cli, NULL, add->name, &u);
	s = usage_of_storage(u.figures, add->name);
	space = room_of_target(cli, add->name);
	if (!s || !space.bytes) {
		cli_notice(cli, NOTICE_NOT_CHECKED,
			   "the disks of storage %s cannot be measured: those that do not fit at "
			   "full size stay thin",
			   add->name);
		return HV_OK;
	}
	bytes = s->growth_bytes + s->growth_bytes / TABLES_PART;
	if (bytes && !room_fits(space, bytes, ROOM_ORDINARY))
		return cli_fail(cli, HV_NO_CAPACITY, grow,
				"the disks of storage " SUBJECT " do not fit at full size: they "
				"would take %s more, and it has room for %s",
				add->name, HV_SIZE_TEXT(bytes), HV_SIZE_TEXT(room_left(space)));
	if (bytes)
		cli_notice(cli, NOTICE_EFFECT,
			   "its disks take up to %s more, of the %s that there is room for: those "
			   "of running VMs within a minute, the others at their next start",
			   HV_SIZE_TEXT(bytes), HV_SIZE_TEXT(room_left(space)));
	return HV_OK;
}
