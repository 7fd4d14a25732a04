/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The format is in docs/interop/qcow2.txt of QEMU. */
#include "hypervisor/vm_files/qcow2_reach.h"

#include "base/clock.h"
#include "hypervisor/vm_files/image_checks.h"
#include "storage/progress.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>
#include <unistd.h>

#define QCOW2_OFFSET 0x00fffffffffffe00ULL
#define QCOW2_COMPRESSED (1ULL << 62)
#define HEADER_BYTES 80

struct search {
	int fd;
	uint64_t start, size, tables_left, table_bytes, beat_ms;
	struct qcow2_reach found;
};

static void reach_to(struct search *s, uint64_t offset, uint64_t len)
{
	s->found.end = MAX(s->found.end, offset > UINT64_MAX - len ? UINT64_MAX : offset + len);
}

/* Malloc'ed. NULL: it lies beyond the end, or the search has failed. */
static uint8_t *read_table(struct search *s, uint64_t offset, uint64_t len)
{
	_cleanup_free_ uint8_t *table = NULL;

	reach_to(s, offset, len);
	if (len > s->size || offset > s->size - len || s->found.fault || s->found.error)
		return NULL;
	s->table_bytes += len;
	/* Tables that overlap could keep the search busy for days. */
	if (len > IMAGE_TABLE_MAX || s->table_bytes > s->size) {
		s->found.fault = "its tables are too large";
		return NULL;
	}
	if (mono_ms() - s->beat_ms >= PROGRESS_BEAT_MS) {
		s->beat_ms = mono_ms();
		progress_beat();
	}
	table = hv_xcalloc(len + 1, 1);
	/* The cache may have what another host has overwritten since. Only whole pages are dropped. */
	posix_fadvise(s->fd, (off_t)(s->start + offset), (off_t)len + getpagesize() - 1,
		      POSIX_FADV_DONTNEED);
	if (pread(s->fd, table, len, (off_t)(s->start + offset)) >= 0)
		return steal_ptr(table);
	s->found.error = errno;
	return NULL;
}

/* `left`: of the guest's disk, from this cluster on. Only subclusters with data must be in the file. */
static void reach_cluster(struct search *s, const uint8_t *entry, unsigned bits, bool extended,
			  uint64_t left)
{
	uint64_t word = big_endian(entry, 8), len = 1ULL << bits;
	unsigned shift = 62 - (bits - 8);

	if (word & QCOW2_COMPRESSED) { /* the last sector may be short */
		reach_to(s, word & ((1ULL << shift) - 1) & ~(SECTOR - 1ULL),
			 (word >> shift & ((1ULL << (bits - 8)) - 1)) * SECTOR + 1);
		return;
	}
	if (extended) {
		uint32_t present = (uint32_t)big_endian(entry + 12, 4);

		len = present ? len / 32 * (32 - (unsigned)__builtin_clz(present)) : 0;
	}
	if (word & QCOW2_OFFSET && len && !(word & 1))
		reach_to(s, word & QCOW2_OFFSET, MIN(len, left));
}

static void reach_clusters(struct search *s, const uint8_t *h)
{
	bool extended = h[7] >= 3 && h[79] & 16;
	unsigned bits = (unsigned)big_endian(h + 20, 4), width = extended ? 16 : 8;
	uint64_t disk = big_endian(h + 24, 8), tables = big_endian(h + 36, 4), entries;
	_cleanup_free_ uint8_t *l1 = NULL;

	if (bits < 9 || bits > 21) {
		s->found.fault = "its cluster size is impossible";
		return;
	}
	s->found.cluster_bytes = 1ULL << bits;
	entries = s->found.cluster_bytes / width;
	l1 = read_table(s, big_endian(h + 40, 8), tables * 8);
	for (uint64_t i = 0; l1 && i < tables && s->tables_left; i++) {
		uint64_t offset = big_endian(l1 + i * 8, 8) & QCOW2_OFFSET;
		_cleanup_free_ uint8_t *l2 = offset ? read_table(s, offset, 1ULL << bits) : NULL;

		s->tables_left -= offset != 0;
		for (uint64_t k = 0; l2 && k < entries && (i * entries + k) << bits < disk; k++)
			reach_cluster(s, l2 + k * width, bits, extended,
				      disk - ((i * entries + k) << bits));
	}
}

struct qcow2_reach qcow2_reach(int fd, uint64_t start, uint64_t size, uint64_t tables)
{
	struct search s = {
	    .fd = fd, .start = start, .size = size, .tables_left = tables, .beat_ms = mono_ms()};
	_cleanup_free_ uint8_t *header = read_table(&s, 0, HEADER_BYTES);

	if (header)
		reach_clusters(&s, header);
	return s.found;
}
