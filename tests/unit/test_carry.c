/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The record of a migration with local disks, by which vm-files deletes the unused copy. */
#include "tests/unit/vm_files_box.h"

#include "base/frame_io.h"
#include "proto/compat.pb-c.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/socket.h>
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

static void put_identity(FILE *record, const struct statx *st)
{
	put_number(record, 11, st->stx_ino);
	put_number(record, 12,
		   st->stx_mask & STATX_BTIME
		       ? (uint64_t)st->stx_btime.tv_sec * 1000000000 + st->stx_btime.tv_nsec
		       : 0);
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
	put_identity(record, &st);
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

/* ---- the stream */

#define MIB (1U << 20)
#define FRAME_MS 120000

/* Plays a source that dies at `until`. Returns the number of MiB that the target has fetched. */
static unsigned serve_layer(uint64_t until, uint64_t written_ns, int status)
{
	static uint8_t data[MIB];
	Hv__CarriedFile file = HV__CARRIED_FILE__INIT, *files = &file;
	Hv__CarriedPiece piece = HV__CARRIED_PIECE__INIT, *asked;
	Hv__Carry carry = HV__CARRY__INIT;
	ProtobufCBinaryData packed;
	struct program *target;
	unsigned sent = 0;
	int ends[2];

	file.path = "/proc/self/cwd/own/layer";
	file.layer = carry.streams = true;
	file.size = 260 * MIB;
	file.written_ns = written_ns;
	file.uid = getuid();
	file.gid = getgid();
	file.mode = 0600;
	carry.uuid = (char *)UUID;
	carry.migration = MIGRATION + 1;
	carry.state_dir = folder;
	carry.files = &files;
	carry.n_files = 1;
	packed = message_pack(&carry.base);
	cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
	target = program_start_with((const char *const[]){VM_FILES, "carry-receive", NULL},
				    packed.data, packed.len, ends[1]);
	close(ends[1]);
	memset(data, 'x', sizeof(data));
	while (!program_wait(target, 0)) {
		if (poll(&(struct pollfd){.fd = ends[0], .events = POLLIN}, 1, 10) <= 0 ||
		    frame_receive(ends[0], piece.base.descriptor, FRAME_MS, &asked) != HV_OK)
			continue;
		piece.offset = asked->offset;
		message_freep(&asked);
		if (piece.offset == until)
			break;
		piece.data = (ProtobufCBinaryData){piece.offset < file.size ? MIB : 0, data};
		sent += piece.data.len != 0;
		cr_assert(frame_send(ends[0], &piece.base, FRAME_MS));
	}
	close(ends[0]);
	cr_assert_eq(finish(target), status, "%s", said);
	free(packed.data);
	return sent;
}

Test(carry, a_repeated_request_goes_on_at_the_checkpoint_unless_the_layer_has_changed)
{
	cr_assert_eq(serve_layer(258 * MIB, 1, HV_IO), 258);
	cr_assert_eq(serve_layer(260 * MIB, 1, HV_OK), 4);
	cr_assert_eq(serve_layer(260 * MIB, 1, HV_OK), 0);
	shell("test $(tr -cd x <own/layer | wc -c) = $((260 << 20))");
	cr_assert_eq(serve_layer(2 * MIB, 2, HV_IO), 2);
	cr_assert_eq(drop(MIGRATION + 1), HV_OK, "%s", said);
	shell("test \"$(ls own)\" = vda");
}

/* ---- copies of bases */

#define BASE "/proc/self/cwd/own/vda"

/* The stored format, byte by byte. */
static void enter_with_copy(void)
{
	struct statx st;
	FILE *entry;

	box_enter("mkdir base-copies own; echo copy >own/vda; touch -d @0.000000005 own/vda");
	cr_assert_eq(statx(AT_FDCWD, BASE, 0, STATX_INO | STATX_BTIME, &st), 0);
	entry = fopen("entry", "we");
	cr_assert(entry);
	fputs("\012\026" BASE "\340\154\005", entry);
	put_identity(entry, &st);
	fclose(entry);
	shell("mv entry base-copies/$(printf " BASE " | sha256sum | cut -c-32)");
}

TestSuite(base_copies, .init = enter_with_copy, .fini = box_leave);

/* `path`: what a VM keeps, or NULL. */
static bool sweep_deletes(const char *path, bool own)
{
	Hv__KeptFile kept = HV__KEPT_FILE__INIT, *list = &kept;
	Hv__BaseSweep sweep = HV__BASE_SWEEP__INIT;

	kept.path = (char *)path;
	kept.sole = own;
	sweep.kept = &list;
	sweep.n_kept = path != NULL;
	sweep.places = (char *[]){"/proc/self/cwd/own"};
	sweep.n_places = 1;
	sweep.state_dir = folder;
	cr_assert_eq(vm_files("sweep-bases", &sweep), HV_OK, "%s", said);
	return access(BASE, F_OK) != 0;
}

Test(base_copies, a_copy_goes_after_its_last_user)
{
	cr_assert_not(sweep_deletes(BASE, false));
	shell("qemu-img create -q -f qcow2 -F raw -b " BASE " elsewhere");
	cr_assert_not(sweep_deletes("/proc/self/cwd/elsewhere", true));
	shell("mv elsewhere own/of-no-vm");
	cr_assert_not(sweep_deletes(NULL, false));
	shell("rm own/of-no-vm");
	cr_assert(sweep_deletes(NULL, false));
	cr_assert_neq(access("base-copies", F_OK), 0);
}

Test(base_copies, a_copy_that_was_written_to_stays)
{
	shell("echo more >>own/vda");
	cr_assert_not(sweep_deletes(NULL, false));
}

Test(base_copies, a_copy_that_has_been_a_vms_disk_stays)
{
	cr_assert_not(sweep_deletes(BASE, true));
	cr_assert_not(sweep_deletes(NULL, false));
}

Test(base_copies, nothing_goes_while_a_clone_arrives)
{
	cr_assert_eq(flock(creat("base-copies.lock", 0600), LOCK_SH), 0);
	cr_assert_not(sweep_deletes(NULL, false));
}
