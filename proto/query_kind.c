/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/query_kind.h"

static const struct query_kind kinds[] = {
#define X(number, NAME, name, Request, request, Reply, reply, role, seconds, flags)                \
	{&hv__##request##__descriptor, &hv__##reply##__descriptor, number, 1000 * (seconds), flags},
    QUERY_KINDS(X)
#undef X
};

const struct query_kind *query_kind_find(uint32_t number)
{
	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
		if (kinds[i].number == number)
			return &kinds[i];
	return NULL;
}

bool query_kind_has(uint32_t number, enum query_flag flag)
{
	const struct query_kind *kind = query_kind_find(number);

	return kind && (kind->flags & flag);
}
