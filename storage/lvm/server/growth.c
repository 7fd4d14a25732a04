/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The format is in docs/interop/qcow2.txt of QEMU. */
#include "storage/lvm/server/growth.h"

#include "base/size.h"
#include "storage/lvm/label.h"

#include <endian.h>
#include <string.h>
#include <sys/param.h>

/* Growth begins with 3 GiB left, and takes under 2 s: enough for a guest that writes 1.5 GB/s. */
#define AHEAD_MAX (4 * HV_GIB)
#define AHEAD_MIN (32 * HV_MIB)
#define AHEAD_PART 32 /* of a small storage */
/* Steps rise with the image, so that 16 TiB need about 300 segments. */
#define STEP_PART 8
#define STEP_MAX (64 * HV_GIB)
/* Bitmaps and freed clusters let an image outgrow its disk. */
#define SLACK_PART 32
#define SLACK_MIN (4 * HV_MIB)
#define DUE_PART 4		   /* of its room, as with AHEAD_MAX */
#define RESERVE_STEP (16 * HV_MIB) /* an urgent writer must not wait for LVM at each extent */

#define DISK_MAX (1ULL << 60)
#define REFCOUNT_TABLE_MAX (8 * HV_MIB) /* QEMU's own limit */
#define EMPTY_BLOCKS_MAX 8
#define TABLE_BYTES_PER_CLUSTER 32
#define FIXED_CLUSTERS 16

struct header {
	char magic[4];
	uint32_t version, base[3], cluster_bits;
	uint64_t size, l1[2], refcount_table;
	uint32_t refcount_clusters, snapshots_and_features[9], refcount_order;
};

static bool find_end(image_reader *reader, void *user, const struct header *h, struct image_use *u)
{
	const uint32_t order = be32toh(h->version) >= 3 ? MIN(be32toh(h->refcount_order), 6) : 4;
	const uint64_t cluster = u->cluster_bytes;
	const uint64_t len = MIN(be32toh(h->refcount_clusters) * cluster, REFCOUNT_TABLE_MAX);
	_cleanup_free_ uint64_t *table = hv_xcalloc(len / 8 + 1, 8);
	_cleanup_free_ uint8_t *block = hv_xcalloc(cluster, 1);
	uint64_t filled = 0;

	if (!reader(user, table, len, be64toh(h->refcount_table)))
		return false;
	for (uint64_t i = len / 8, blocks = 0; i-- && !filled && blocks < EMPTY_BLOCKS_MAX;) {
		uint64_t clusters;

		if (!table[i])
			continue;
		blocks++;
		if (!reader(user, block, cluster, be64toh(table[i])))
			return false;
		for (filled = cluster; filled && !block[filled - 1];)
			filled--;
		clusters = howmany((i * cluster + filled) * 8, 1ULL << order);
		u->used_bytes = MIN(clusters, DISK_MAX / cluster) * cluster;
	}
	return true;
}

bool growth_measure(image_reader *reader, void *user, struct image_use *ret)
{
	struct header h;

	*ret = (struct image_use){0};
	if (!reader(user, &h, sizeof(h), 0))
		return false;
	if (memcmp(h.magic, QCOW2_MAGIC, sizeof(h.magic)) != 0 || be32toh(h.cluster_bits) < 9 ||
	    be32toh(h.cluster_bits) > 21 || be64toh(h.size) > DISK_MAX)
		return true;
	ret->disk_bytes = be64toh(h.size);
	ret->cluster_bytes = 1ULL << be32toh(h.cluster_bits);
	return find_end(reader, user, &h, ret);
}

uint64_t growth_ahead(uint64_t storage_bytes)
{
	return MAX(MIN(storage_bytes / AHEAD_PART, AHEAD_MAX), AHEAD_MIN);
}

/* With each cluster written. */
static uint64_t full(const struct growth *g)
{
	const struct image_use *u = &g->image;

	return u->disk_bytes + u->disk_bytes / u->cluster_bytes * TABLE_BYTES_PER_CLUSTER +
	       FIXED_CLUSTERS * u->cluster_bytes;
}

static uint64_t slack(const struct growth *g)
{
	return MIN(MAX(full(g) / SLACK_PART, SLACK_MIN), growth_ahead(g->storage_bytes));
}

static uint64_t used(const struct growth *g)
{
	uint64_t now = g->image.used_bytes;

	return MAX(now, MIN(now + MIN(g->more_bytes, DISK_MAX), full(g)));
}

uint64_t growth_threshold(const struct growth *g)
{
	uint64_t margin = g->capacity > full(g) + slack(g) / 2
			      ? slack(g) / 2
			      : growth_ahead(g->storage_bytes) / 4 * 3;

	return g->capacity > margin ? g->capacity - margin : 1;
}

uint64_t growth_least(const struct growth *g)
{
	return MAX(g->capacity, g->full_size ? full(g) : used(g));
}

uint64_t growth_wanted(const struct growth *g)
{
	const uint64_t ahead = growth_ahead(g->storage_bytes), now = used(g);
	const uint64_t most = MAX(full(g), now) + slack(g);
	const uint64_t step = MAX(MIN(now / STEP_PART, STEP_MAX), MIN(now, ahead / 2));

	if (now < growth_threshold(g) && growth_least(g) == g->capacity)
		return g->capacity;
	return MAX(g->capacity, g->full_size ? most : MIN(now + ahead + step, most));
}

static uint64_t room_of(const struct growth *g)
{
	return g->capacity - MIN(g->image.used_bytes, g->capacity);
}

uint64_t growth_due(const struct growth *g)
{
	if (g->image.used_bytes < growth_threshold(g))
		return growth_threshold(g);
	return g->capacity - room_of(g) + howmany(room_of(g), DUE_PART);
}

bool growth_is_short(const struct growth *g)
{
	return growth_wanted(g) - g->capacity > (DUE_PART - 1) * room_of(g);
}

/* What is only wanted gets half of what is left, so that the last room is shared. */
uint64_t growth_grant(struct space s, uint64_t capacity, struct need n)
{
	const uint64_t least = MAX(roundup(n.least, LUN_EXTENT_BYTES), capacity);
	const uint64_t wanted = MAX(roundup(n.wanted, LUN_EXTENT_BYTES), least);
	const uint64_t lacks = least - capacity;
	uint64_t room, more;

	s.trash_bytes = 0;
	room = n.purpose == FOR_GROWTH ? s.free_bytes : room_left(s);
	if (lacks <= room)
		more = (room - lacks) / 2;
	else if (n.purpose == FOR_WRITER && lacks <= s.free_bytes)
		more = MIN((s.free_bytes - lacks) / 2, RESERVE_STEP);
	else
		return capacity;
	return MIN(wanted, least + more - more % LUN_EXTENT_BYTES);
}
