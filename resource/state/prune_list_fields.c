/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored fields of a prune of many repositories. */
#include "resource/state/prune_list.h"

#include "resource/state/field_rows.h"
#include "resource/state/state_fields.h"

/* clang-format off */
#define OF struct prune_item
static const struct field prune_item_fields[] = {
	NAME(1, name),
	NAME(2, uuid),
	NUMBER(3, expire_before_s),
};
TABLE(prune_item, "a repository of a prune is damaged");
#undef OF

#define OF struct prune_list
static const struct field prune_list_fields[] = {
	NAME(1, target),
	OWNED(2, items, prune_item, PRUNE_ITEMS_MAX),
};
TABLE(prune_list, "a prune is damaged");
#undef OF
/* clang-format on */
