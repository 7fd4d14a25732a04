/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The record of a migration with local disks, by which vm-files deletes the unused copy. */
#include "tests/unit/vm_files_box.h"

#include "proto/compat.pb-c.h"

#include <fcntl.h>
#include <sys/stat.h>

#define UUID "0b7c1c2e-1e38-45ad-9a3c-0413e4fae211"
#define MIGRATION 7
#define VARINT_BYTES 10

static void put_number(FILE *record, int field, uint64_t value)
{
	fputc(field << 3, record);
	for (int left = VARINT_BYTES; left--; value >>= 7)
		fputc((int)(value & 0x7f) | (left ? 0x80 : 0), record);
}

/* The stored format, byte by byte. Only the disk's inode and birth time vary. */
static void enter(void)
{
	struct statx st;
	FILE *record;

	box_enter("mkdir carried own; echo copy >own/vda");
	cr_assert_eq(statx(AT_FDCWD, "own/vda", 0, STATX_INO | STATX_BTIME, &st), 0);
	record = fopen("carried/" UUID, "we");
	cr_assert(record);
	fputs("\012\044" UUID "\020\007\032\063\012\026/proc/self/cwd/own/vda\022\003vda", record);
	put_number(record, 11, st.stx_ino);
	put_number(record, 12,
		   st.stx_mask & STATX_BTIME
		       ? (uint64_t)st.stx_btime.tv_sec * 1000000000 + st.stx_btime.tv_nsec
		       : 0);
	fclose(record);
}

TestSuite(carry, .init = enter, .fini = box_leave);

static int drop(uint64_t migration)
{
	Hv__Carry carry = HV__CARRY__INIT;

	carry.uuid = (char *)UUID;
	carry.migration = migration;
	carry.state_dir = folder;
	return vm_files("carry-drop", &carry);
}

static bool drop_deletes(uint64_t migration)
{
	cr_assert_eq(drop(migration), HV_OK, "%s", said);
	return access("own/vda", F_OK) != 0;
}

Test(carry, the_recorded_file_is_deleted)
{
	cr_assert(drop_deletes(MIGRATION));
}

Test(carry, the_file_of_another_migration_stays)
{
	cr_assert_not(drop_deletes(MIGRATION + 1));
}

Test(carry, another_file_of_the_same_name_stays)
{
	shell("echo other >own/new; mv own/new own/vda");
	cr_assert_not(drop_deletes(MIGRATION));
}

Test(carry, the_base_of_an_overlay_stays)
{
	shell("mkdir own/tests; qemu-img create -q -f qcow2 -F raw -b ../vda own/tests/overlay");
	cr_assert_eq(drop(MIGRATION), HV_REFUSED, "%s", said);
	cr_assert_eq(access("own/vda", F_OK), 0);
	shell("rm own/tests/overlay");
	cr_assert(drop_deletes(MIGRATION));
}
