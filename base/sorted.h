/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sorted.h - binary search in a sorted array of any type. Pure. */
#ifndef HV_BASE_SORTED_H
#define HV_BASE_SORTED_H

#include <stddef.h>

/* The first index `i` at which the expression `is_below_key` is false; `count` if there is none. */
#define LOWER_BOUND(i, count, is_below_key)                                                        \
	({                                                                                         \
		size_t low_ = 0, high_ = (count);                                                  \
		while (low_ < high_) {                                                             \
			size_t i = low_ + (high_ - low_) / 2;                                      \
			if (is_below_key)                                                          \
				low_ = i + 1;                                                      \
			else                                                                       \
				high_ = i;                                                         \
		}                                                                                  \
		low_;                                                                              \
	})

#endif
