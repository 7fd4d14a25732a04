/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/ledger.h"

#include "base/base.h"

#include <string.h>

void ledger_init(struct ledger *l)
{
	*l = (struct ledger){.base = 1};
}

void ledger_done(struct ledger *l)
{
	content_set_clear(&l->held);
	ledger_init(l);
}

void ledger_found(struct ledger *l, const uint8_t name[CONTENT_NAME_LEN])
{
	content_set_add(&l->held, name);
}

void ledger_next_base(struct ledger *l)
{
	l->base++;
	l->wanted = 0;
}

bool ledger_want(struct ledger *l, const uint8_t name[CONTENT_NAME_LEN])
{
	size_t before = l->held.n;
	struct content_slot *slot = content_set_add(&l->held, name);

	if (slot->mark != l->base)
		l->wanted++;
	slot->mark = l->base;
	return l->held.n > before;
}

size_t ledger_garbage(const struct ledger *l)
{
	return l->held.n - l->wanted;
}

bool ledger_take_garbage(struct ledger *l, uint8_t ret_name[CONTENT_NAME_LEN])
{
	struct content_slot *slot;

	if (!ledger_garbage(l))
		return false;
	do {
		l->next = (l->next + 1) % l->held.cap;
		slot = &l->held.slots[l->next];
	} while (!slot->used || slot->mark == l->base);
	memcpy(ret_name, slot->name, CONTENT_NAME_LEN);
	content_set_remove(&l->held, slot);
	/* Another content may have moved there. */
	l->next = l->next ? l->next - 1 : l->held.cap - 1;
	return true;
}
