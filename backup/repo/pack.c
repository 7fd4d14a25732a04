/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repo/pack.h"

#include <endian.h>
#include <string.h>
#include <zstd.h>

#define LEVEL 1	    /* level 3 takes twice the time, for 6 % less */
#define HASH_LOG 13 /* the table fits in the first cache: a tenth less time, for 2 % more */
/* With the blob that fills it, and the header. Huge pages would only cost memory here. */
#define PACK_ROOM (PACK_BYTES + (1U << 20))
#define PACK_BLOBS 10000
#define HEADER_MAX (16U << 20)
#define ENTRY_MAX (1 + 4 + 4 + sizeof(struct id))

enum { TYPE_TREE = 1, TYPE_COMPRESSED = 2 };

/* ---- writing */

static uint8_t *make_room(struct packer *p, size_t len)
{
	if (p->open.file.len + len > p->open.room) {
		_cleanup_free_ uint8_t *former = p->open.file.data;

		p->open.room =
		    p->open.file.len + len > PACK_ROOM ? p->open.file.len + len : PACK_ROOM;
		p->open.file.data = bytes_for_direct_io(p->open.room);
		if (former)
			memcpy(p->open.file.data, former, p->open.file.len);
	}
	return p->open.file.data + p->open.file.len;
}

static uint8_t *put_number(uint8_t *at, size_t number)
{
	uint32_t little = htole32((uint32_t)number);

	return mempcpy(at, &little, sizeof(little));
}

static void add_header(struct packer *p)
{
	uint8_t *box = make_room(p, p->open.count * ENTRY_MAX + SEAL_BYTES + 4),
		*at = box + SEAL_HEAD;
	size_t len;

	for (const struct entry *e = p->open.entries; e < p->open.entries + p->open.count; e++) {
		*at++ = (e->tree ? TYPE_TREE : 0) | (e->plain_length ? TYPE_COMPRESSED : 0);
		at = put_number(at, e->length);
		if (e->plain_length)
			at = put_number(at, e->plain_length);
		at = mempcpy(at, &e->id, sizeof(e->id));
	}
	len = (size_t)(at - box) + SEAL_BYTES - SEAL_HEAD;
	seal(&p->repo->keys, box, len);
	p->open.file.len = (size_t)(put_number(box + len, len) - p->open.file.data);
}

static void *send_pack(void *packer)
{
	struct packer *p = packer;
	_cleanup_free_ char *path = NULL;

	p->sent.id = id_of(p->sent.file.data, p->sent.file.len);
	path = repo_path(p->repo, "data", &p->sent.id);
	store_put(p->repo->store, path, p->sent.file);
	return NULL;
}

static void await_sent(struct packer *p)
{
	struct new_pack *sent = &p->sent;

	errand_await(&p->sender);
	if (sent->count)
		index_add_pack(p->repo, &sent->id, sent->file.len, sent->entries, sent->count);
	sent->file.len = sent->count = 0;
}

static void swap_packs(struct packer *p)
{
	struct new_pack open = p->open;

	p->open = p->sent;
	p->sent = open;
}

static void close_pack(struct packer *p, bool behind)
{
	await_sent(p);
	if (!p->open.count)
		return;
	add_header(p);
	swap_packs(p);
	if (behind) {
		errand_start(&p->sender, send_pack, p);
		return;
	}
	send_pack(p);
	await_sent(p);
	swap_packs(p);
}

/* The blob is at the end of the file already. */
static void add_entry(struct packer *p, struct entry e)
{
	uint64_t per_s = p->repo->store->config->bytes_per_s;

	if (!p->open.entries)
		p->open.entries = hv_xcalloc(PACK_BLOBS, sizeof(e));
	e.offset = (uint32_t)p->open.file.len;
	p->open.entries[p->open.count++] = e;
	p->open.file.len += e.length;
	/* Under a limit on bandwidth, smaller packs keep the bursts and the jobs short. */
	if (p->open.file.len >= PACK_BYTES || p->open.count == PACK_BLOBS ||
	    (per_s && p->open.file.len >= per_s && p->open.file.len >= 1U << 20))
		close_pack(p, !per_s && line_is_long(p->repo->store));
}

struct id packer_add(struct packer *p, const void *data, size_t len)
{
	struct entry e = {.id = id_of(data, len), .plain_length = (uint32_t)len, .tree = p->tree};
	size_t room = ZSTD_compressBound(len), size;
	uint8_t *box;

	hv_assert(room + SEAL_BYTES <= BLOB_MAX);
	if (!index_claim(p->repo->index, &e.id, p->tree))
		return e.id;
	if (!p->compressor) {
		p->compressor = ZSTD_createCCtx();
		ZSTD_CCtx_setParameter(p->compressor, ZSTD_c_compressionLevel, LEVEL);
		ZSTD_CCtx_setParameter(p->compressor, ZSTD_c_hashLog, HASH_LOG);
	}
	box = make_room(p, room + SEAL_BYTES);
	size = ZSTD_compress2(p->compressor, box + SEAL_HEAD, room, data, len);
	hv_assert(!ZSTD_isError(size));
	if (size >= len) {
		memcpy(box + SEAL_HEAD, data, size = len);
		e.plain_length = 0;
	}
	e.length = (uint32_t)(size + SEAL_BYTES);
	seal(&p->repo->keys, box, e.length);
	add_entry(p, e);
	return e.id;
}

void packer_copy(struct packer *p, const struct entry *e, const uint8_t *box)
{
	hv_assert(e->tree == p->tree);
	seal(&p->repo->keys, memcpy(make_room(p, e->length), box, e->length), e->length);
	add_entry(p, *e);
}

void packer_done(struct packer *p)
{
	close_pack(p, false);
	ZSTD_freeCCtx(p->compressor);
	free(p->open.file.data);
	free(p->open.entries);
	free(p->sent.file.data);
	free(p->sent.entries);
	*p = (struct packer){.repo = p->repo, .tree = p->tree};
}

static struct bytes finish_one(void *packers, size_t i)
{
	packer_done((struct packer *)packers + i);
	return (struct bytes){0};
}

void packers_done(struct packer *packers, size_t count)
{
	line_run(packers->repo->store,
		 &(struct line_job){.count = count, .ask = finish_one, .user = packers});
}

/* ---- reading */

struct bytes pack_get(struct repo *r, const struct id *pack, uint64_t offset, size_t len)
{
	_cleanup_free_ char *path = repo_path(r, "data", pack);

	return store_get(r->store, path, offset, len);
}

static uint32_t get_number(const uint8_t *at)
{
	uint32_t little;

	memcpy(&little, at, sizeof(little));
	return le32toh(little);
}

struct entry *pack_parse_header(const uint8_t *header, size_t len, size_t *ret_count)
{
	_cleanup_free_ struct entry *entries =
	    hv_xcalloc(len / (ENTRY_MAX - 4) + 1, sizeof(*entries));
	uint64_t offset = 0;
	size_t count = 0;

	for (const uint8_t *at = header, *end = header + len; at < end;) {
		size_t size = *at & TYPE_COMPRESSED ? ENTRY_MAX : ENTRY_MAX - 4;
		struct entry *e = &entries[count++];

		if (*at > (TYPE_TREE | TYPE_COMPRESSED) || (size_t)(end - at) < size)
			return NULL;
		*e = (struct entry){.offset = (uint32_t)offset,
				    .length = get_number(at + 1),
				    .plain_length = *at & TYPE_COMPRESSED ? get_number(at + 5) : 0,
				    .tree = *at & TYPE_TREE};
		at += size;
		memcpy(&e->id, at - sizeof(e->id), sizeof(e->id));
		offset += e->length;
		if (e->length < SEAL_BYTES || e->length > BLOB_MAX || offset > UINT32_MAX)
			return NULL;
	}
	*ret_count = count;
	return count ? steal_ptr(entries) : NULL;
}

/* `end` is the end of a pack of `size`. 0: no header can be so long. */
static uint32_t header_length(struct bytes end, uint64_t size)
{
	uint32_t len = end.len >= 4 ? get_number(end.data + end.len - 4) : 0;

	return len <= SEAL_BYTES || len > HEADER_MAX || len > size - 4 ? 0 : len;
}

static struct entry *open_header(const struct repo *r, struct bytes box, uint64_t size,
				 size_t *ret_count)
{
	_cleanup_free_ struct entry *entries = NULL;
	const struct entry *last;

	if (!unseal(&r->keys, box.data, box.len))
		return NULL;
	entries = pack_parse_header(box.data + SEAL_HEAD, box.len - SEAL_BYTES, ret_count);
	last = entries ? &entries[*ret_count - 1] : NULL;
	return last && last->offset + last->length == size - 4 - box.len ? steal_ptr(entries)
									 : NULL;
}

struct entry *pack_open_header(const struct repo *r, struct bytes file, size_t *ret_count)
{
	uint32_t len = header_length(file, file.len);

	if (!len)
		return NULL;
	return open_header(r, (struct bytes){file.data + file.len - 4 - len, len}, file.len,
			   ret_count);
}

struct entry *pack_read_header(struct repo *r, const struct pack *p, size_t *ret_count)
{
	_cleanup_bytes_ struct bytes end = {0}, box = {0};
	uint32_t len;

	if (p->size > 4)
		end = pack_get(r, &p->id, p->size - 4, 4);
	len = header_length(end, p->size);
	if (!len)
		return NULL;
	box = pack_get(r, &p->id, p->size - 4 - len, len);
	return box.len == len ? open_header(r, box, p->size, ret_count) : NULL;
}

struct bytes blob_open(const struct repo *r, const struct blob *b, uint8_t *box, struct id *ret_id)
{
	size_t len = b->length - SEAL_BYTES;
	struct bytes plain = {0};

	if (!unseal(&r->keys, box, b->length))
		return plain;
	if (b->compressed) {
		plain = repo_decompress(box + SEAL_HEAD, len);
	} else {
		plain = (struct bytes){hv_xrealloc(NULL, len + 1, 1), len};
		memcpy(plain.data, box + SEAL_HEAD, len);
	}
	if (plain.data)
		*ret_id = id_of(plain.data, plain.len);
	if (plain.data && memcmp(ret_id->bytes, b->key, sizeof(b->key)) != 0)
		bytes_done(&plain);
	return plain;
}
