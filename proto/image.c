/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/image.h"

#include "base/base.h"

#include <nettle/sha2.h>
#include <string.h>

static struct content *make(size_t len)
{
	struct content *c = hv_xcalloc(1, sizeof(*c) + len + 1);

	atomic_init(&c->refs, 1);
	c->len = len;
	return c;
}

struct content *content_new(const void *data, size_t len)
{
	struct content *c = make(len);
	struct sha256_ctx sha;

	if (len)
		memcpy(c->data, data, len);
	sha256_init(&sha);
	sha256_update(&sha, len, c->data);
	sha256_digest(&sha, sizeof(c->name), c->name);
	return c;
}

struct content *content_named(const uint8_t name[CONTENT_NAME_LEN])
{
	struct content *c = make(0);

	memcpy(c->name, name, sizeof(c->name));
	c->missing = true;
	return c;
}

struct content *content_ref(struct content *c)
{
	atomic_fetch_add_explicit(&c->refs, 1, memory_order_relaxed);
	return c;
}

void content_unref(struct content *c)
{
	if (c && atomic_fetch_sub_explicit(&c->refs, 1, memory_order_acq_rel) == 1)
		free(c);
}

#define FETCH_AHEAD 16

void content_fetch(struct content *const *list, size_t n, size_t i)
{
	if (i + FETCH_AHEAD < n)
		__builtin_prefetch(list[i + FETCH_AHEAD], 1);
}

void contents_ref(struct content *const *list, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		content_fetch(list, n, i);
		content_ref(list[i]);
	}
}

void contents_unref(struct content *const *list, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		content_fetch(list, n, i);
		content_unref(list[i]);
	}
}

struct image *image_new(uint8_t *record, size_t record_len, struct content **contents,
			size_t n_contents)
{
	struct image *i = hv_xcalloc(1, sizeof(*i));

	atomic_init(&i->refs, 1);
	i->record = record;
	i->record_len = record_len;
	i->contents = contents;
	i->n_contents = n_contents;
	return i;
}

struct image *image_ref(struct image *i)
{
	atomic_fetch_add_explicit(&i->refs, 1, memory_order_relaxed);
	return i;
}

void image_unref(struct image *i)
{
	if (!i || atomic_fetch_sub_explicit(&i->refs, 1, memory_order_acq_rel) != 1)
		return;
	contents_unref(i->contents, i->n_contents);
	free(i->contents);
	free(i->record);
	free(i);
}

uint8_t *image_copy_record(struct image *i, size_t *ret_len)
{
	uint8_t *record = hv_xmemdup(i->record, i->record_len);

	*ret_len = i->record_len;
	image_unref(i);
	return record;
}
