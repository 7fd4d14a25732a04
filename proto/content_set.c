/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/content_set.h"

#include "base/base.h"

#include <string.h>

#define FIRST_CAP 64

static size_t home_of(const struct content_set *s, const uint8_t *name)
{
	uint64_t hash;

	memcpy(&hash, name, sizeof(hash));
	return (size_t)hash & (s->cap - 1);
}

/* Where it is, or where it would stand. */
static struct content_slot *place(const struct content_set *s, const uint8_t *name)
{
	size_t i = home_of(s, name);

	while (s->slots[i].used && memcmp(s->slots[i].name, name, CONTENT_NAME_LEN) != 0)
		i = (i + 1) & (s->cap - 1);
	return &s->slots[i];
}

struct content_slot *content_set_find(const struct content_set *s,
				      const uint8_t name[CONTENT_NAME_LEN])
{
	struct content_slot *slot = s->cap ? place(s, name) : NULL;

	return slot && slot->used ? slot : NULL;
}

static void grow(struct content_set *s, size_t cap)
{
	struct content_set bigger = {.n = s->n, .cap = cap};

	bigger.slots = hv_xcalloc_large(bigger.cap, sizeof(*bigger.slots));
	for (size_t i = 0; i < s->cap; i++)
		if (s->slots[i].used)
			*place(&bigger, s->slots[i].name) = s->slots[i];
	free(s->slots);
	*s = bigger;
}

void content_set_reserve(struct content_set *s, size_t n)
{
	size_t cap = s->cap ? s->cap : FIRST_CAP;

	/* Three quarters full at most: to touch new memory costs more than to look at a few slots. */
	while (cap / 4 * 3 < s->n + n)
		cap *= 2;
	if (cap > s->cap)
		grow(s, cap);
}

struct content_slot *content_set_add(struct content_set *s, const uint8_t name[CONTENT_NAME_LEN])
{
	struct content_slot *slot;

	content_set_reserve(s, 1);
	slot = place(s, name);
	if (!slot->used) {
		*slot = (struct content_slot){.used = true};
		memcpy(slot->name, name, CONTENT_NAME_LEN);
		s->n++;
	}
	return slot;
}

void content_set_keep(struct content_set *s, struct content *c)
{
	struct content_slot *slot = content_set_add(s, c->name);

	if (!slot->content)
		slot->content = content_ref(c);
}

/* Those behind it that would not be found across the gap move up. */
void content_set_remove(struct content_set *s, struct content_slot *slot)
{
	size_t gap = (size_t)(slot - s->slots), mask = s->cap - 1;

	hv_assert(slot->used);
	content_unref(slot->content);
	for (size_t i = (gap + 1) & mask; s->slots[i].used; i = (i + 1) & mask) {
		size_t home = home_of(s, s->slots[i].name);

		if (((i - home) & mask) < ((i - gap) & mask))
			continue;
		s->slots[gap] = s->slots[i];
		gap = i;
	}
	s->slots[gap] = (struct content_slot){0};
	s->n--;
}

void content_set_clear(struct content_set *s)
{
	for (size_t i = 0; i < s->cap; i++)
		content_unref(s->slots[i].content);
	free(s->slots);
	*s = (struct content_set){0};
}

uint8_t *image_names(const struct image *i)
{
	uint8_t *names = hv_xcalloc(i->n_contents, CONTENT_NAME_LEN);

	for (size_t k = 0; k < i->n_contents; k++) {
		content_fetch(i->contents, i->n_contents, k);
		memcpy(names + k * CONTENT_NAME_LEN, i->contents[k]->name, CONTENT_NAME_LEN);
	}
	return names;
}

struct image *image_join(uint8_t *head, size_t len, size_t names, const struct content_set *held)
{
	struct content **contents;
	const uint8_t *name;

	if (names > len / CONTENT_NAME_LEN)
		return NULL;
	name = head + len - names * CONTENT_NAME_LEN;
	contents = hv_xcalloc(names, sizeof(*contents));
	for (size_t i = 0; i < names; i++, name += CONTENT_NAME_LEN) {
		struct content_slot *slot = held ? content_set_find(held, name) : NULL;

		if (held && (!slot || !slot->content)) {
			while (i)
				content_unref(contents[--i]);
			free(contents);
			return NULL;
		}
		contents[i] = held ? content_ref(slot->content) : content_named(name);
	}
	return image_new(head, len - names * CONTENT_NAME_LEN, contents, names);
}
