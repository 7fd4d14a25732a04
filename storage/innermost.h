/* SPDX-License-Identifier: GPL-2.0-or-later */
/* innermost.h - a storage may be mounted within another, so a path belongs to the innermost that has it. */
#ifndef HV_STORAGE_INNERMOST_H
#define HV_STORAGE_INNERMOST_H

#include "proto/storage_kind.h"

/* NULL: none of the places has the path, or none lies deeper than `outer`, which may be NULL. */
static inline const char *innermost_place(const char *path, char *const *places, size_t count,
					  const char *outer)
{
	const char *found = NULL;

	for (size_t i = 0; i < count; i++)
		if (storage_lies_in(path, places[i]) &&
		    (!outer || strlen(places[i]) > strlen(outer)))
			outer = found = places[i];
	return found;
}

/* The message of a list whose `member` is the innermost place of the path, or NULL. */
#define INNERMOST_ITEM(path, items, count, member)                                                 \
	({                                                                                         \
		__typeof__(*(items)[0]) *found_ = NULL;                                            \
		for (size_t i_ = 0; i_ < (count); i_++)                                            \
			if (innermost_place(path, &(items)[i_]->member, 1,                         \
					    found_ ? found_->member : NULL))                       \
				found_ = (items)[i_];                                              \
		found_;                                                                            \
	})

#endif
