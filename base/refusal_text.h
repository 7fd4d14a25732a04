/* SPDX-License-Identifier: GPL-2.0-or-later */
/* refusal_text.h - the reason that another server gives for a refusal, made fit to show. Pure. */
#ifndef HV_BASE_REFUSAL_TEXT_H
#define HV_BASE_REFUSAL_TEXT_H

#include "base/base.h"

/*
 * One line of valid UTF-8, with at most `max` bytes. `secrets` has one on each line, and may be NULL.
 * A word of `said` becomes "***" if it overlaps eight bytes of a secret, all of a shorter one, or
 * a secret's last part, such as the token that ends a URL or a header. The caller frees.
 */
char *refusal_text(const char *said, const char *secrets, size_t max);

#endif
