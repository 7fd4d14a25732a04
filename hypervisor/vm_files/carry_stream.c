/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/carry_stream.h"

#include "base/clock.h"
#include "base/frame_io.h"
#include "base/size.h"
#include "hypervisor/vm_files/carry.h"
#include "hypervisor/vm_files/layers.h"
#include "proto/query.pb-c.h"
#include "storage/copy.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#define LINE_FD 3
#define PIECE_BYTES (4 << 20)
#define PATIENCE_MS 600000 /* for the other host's disk; the line itself notices a dead host */
#define LINE_ENDED "the other host has stopped answering"
/* QEMU locks these bytes of an image. */
#define LOCK_WRITES 101
#define LOCK_BARS_WRITERS 201

static void *hear(const ProtobufCMessageDescriptor *type)
{
	void *message = NULL;

	if (frame_receive(LINE_FD, type, PATIENCE_MS, &message) != HV_OK)
		fail(HV_IO, LINE_ENDED);
	return message;
}

static void say(const Hv__CarriedPiece *piece)
{
	if (!frame_send(LINE_FD, &piece->base, PATIENCE_MS))
		fail(HV_IO, LINE_ENDED);
}

int carry_stream_open(const char *path)
{
	struct flock own = {.l_type = F_RDLCK, .l_start = LOCK_BARS_WRITERS, .l_len = 1};
	struct flock other = {.l_type = F_WRLCK, .l_start = LOCK_WRITES, .l_len = 1};
	int fd = file_open(path);

	if (fcntl(fd, F_OFD_SETLK, &own) != 0 || fcntl(fd, F_OFD_GETLK, &other) != 0)
		fail_errno("lock", path);
	if (other.l_type != F_UNLCK)
		fail(HV_BUSY, "another process writes to %s: end it first", path);
	return fd;
}

/* ---- the source */

/* Not every program heeds QEMU's locks. */
static void check_unchanged(const Hv__CarriedFile *file)
{
	struct stat st;

	if (stat(file->path, &st) != 0)
		fail_errno("read", file->path);
	if (st.st_ino != file->inode ||
	    (uint64_t)st.st_mtim.tv_sec * 1000000000 + (uint64_t)st.st_mtim.tv_nsec !=
		file->written_ns)
		fail(HV_BUSY, "%s was changed during the copy: repeat the command", file->path);
}

/* Waits until the former pieces have had their time. A slow stretch earns no burst. */
static void keep_rate(size_t bytes, uint32_t mib_per_s)
{
	static uint64_t due_us;
	uint64_t now_us = mono_us();

	if (due_us > now_us)
		usleep((useconds_t)(due_us - now_us));
	due_us = MAX(due_us, now_us) + bytes * HV_US_PER_S / (mib_per_s * HV_MIB);
}

static void send_piece(const Hv__CarriedFile *file, int fd, uint64_t from, uint32_t mib_per_s)
{
	static uint8_t data[PIECE_BYTES];
	Hv__CarriedPiece piece = HV__CARRIED_PIECE__INIT;
	off_t at = from < file->size ? lseek(fd, (off_t)from, SEEK_DATA) : -1;

	if (at < 0 && from < file->size && errno != ENXIO)
		fail_errno("read", file->path);
	if (at >= 0) {
		off_t len = lseek(fd, at, SEEK_HOLE) - at;
		ssize_t got =
		    len > 0 ? pread(fd, data, len < PIECE_BYTES ? (size_t)len : PIECE_BYTES, at)
			    : -1;

		if (got <= 0)
			fail_errno("read", file->path);
		piece.offset = (uint64_t)at;
		piece.data = (ProtobufCBinaryData){(size_t)got, data};
	}
	if (mib_per_s)
		keep_rate(piece.data.len, mib_per_s);
	say(&piece);
}

static void send_sum(const Hv__CarriedFile *file, int fd, uint64_t from)
{
	_cleanup_free_ char *sum = layer_sum(fd, file->path, from);
	Hv__CarriedPiece piece = HV__CARRIED_PIECE__INIT;

	piece.sum = sum;
	say(&piece);
}

/* The target takes the layers first. */
static void show_progress(const Hv__Carry *carry, const Hv__CarriedPiece *asked)
{
	const Hv__CarriedFile *present = carry->files[asked->file];
	uint64_t done = asked->offset, total = 0;

	if (asked->compares || asked->offset >= present->size) {
		progress_advance();
		return;
	}
	for (size_t i = 0; i < carry->n_files; i++) {
		const Hv__CarriedFile *file = carry->files[i];

		if (!carried_is_streamed(carry, file))
			continue;
		total += file->size;
		if (file->layer == present->layer ? i < asked->file : file->layer)
			done += file->size;
	}
	progress(done, total);
}

void carry_stream_send(const Hv__Carry *carry)
{
	_cleanup_message_ Hv__QueryReply *reply = hear(&hv__query_reply__descriptor);
	int fds[CARRIED_MAX] = {0};

	if (reply->rc != HV_OK)
		fail(HV_REFUSED, "%s cannot take the VM: %s", reply->node, reply->text);
	for (size_t i = 0; i < carry->n_files; i++)
		fds[i] = carried_is_streamed(carry, carry->files[i])
			     ? carry_stream_open(carry->files[i]->path)
			     : -1;
	for (;;) {
		_cleanup_message_ Hv__CarriedPiece *asked = hear(&hv__carried_piece__descriptor);

		if (*asked->error)
			fail(asked->refuses ? HV_REFUSED : HV_IO, "on %s: %s", reply->node,
			     asked->error);
		if (asked->end)
			break;
		if (asked->file >= carry->n_files)
			fail(HV_PROTOCOL, "%s asks for a file that was not offered", reply->node);
		show_progress(carry, asked);
		if (asked->compares)
			send_sum(carry->files[asked->file], fds[asked->file], asked->offset);
		else
			send_piece(carry->files[asked->file], fds[asked->file], asked->offset,
				   carry->mib_per_s);
	}
	for (size_t i = 0; i < carry->n_files; i++)
		if (fds[i] >= 0)
			check_unchanged(carry->files[i]);
}

/* ---- the target */

static uint32_t index_of(const Hv__Carry *carry, const Hv__CarriedFile *file)
{
	uint32_t index = 0;

	while (carry->files[index] != file)
		index++;
	return index;
}

static Hv__CarriedPiece *ask(uint32_t file, uint64_t offset, bool compares)
{
	Hv__CarriedPiece request = HV__CARRIED_PIECE__INIT;

	request.file = file;
	request.offset = offset;
	request.compares = compares;
	say(&request);
	return hear(&hv__carried_piece__descriptor);
}

void carry_stream_greet(void)
{
	hv__carried_piece__free_unpacked(ask(0, UINT64_MAX, false), NULL);
}

bool carry_stream_compare(const Hv__Carry *carry, const Hv__CarriedFile *file)
{
	int fd = carry_stream_open(file->path);
	bool same = true;

	for (uint64_t at = 0; same && at < file->size; at += LAYER_SUM_BYTES) {
		_cleanup_message_ Hv__CarriedPiece *piece = ask(index_of(carry, file), at, true);
		_cleanup_free_ char *sum = layer_sum(fd, file->path, at);

		same = strcmp(sum, piece->sum) == 0;
	}
	close(fd);
	return same;
}

uint64_t carry_stream_fetch(const Hv__Carry *carry, const Hv__CarriedFile *file, int fd,
			    uint64_t bytes)
{
	uint64_t credit = 0, at = file->received;

	while (bytes && at < file->size) {
		_cleanup_message_ Hv__CarriedPiece *piece = ask(index_of(carry, file), at, false);

		if (!piece->data.len)
			return file->size;
		if (piece->offset < at || piece->offset > file->size ||
		    piece->data.len > file->size - piece->offset)
			fail(HV_PROTOCOL, "%s was changed during the copy: repeat the command",
			     file->path);
		if (lseek(fd, (off_t)piece->offset, SEEK_SET) < 0)
			fail_errno("write", file->path);
		room_take(file->path, piece->data.len, &credit);
		file_write(fd, file->path, piece->data.data, piece->data.len);
		/* Else the last sync could take longer than the source waits. */
		if (sync_file_range(fd, 0, 0,
				    SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE) != 0)
			fail_errno("write", file->path);
		at = piece->offset + piece->data.len;
		bytes -= MIN(bytes, piece->data.len);
	}
	return at;
}
