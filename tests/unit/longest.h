/* SPDX-License-Identifier: GPL-2.0-or-later */
/* longest.h - paths and sentences that leave no room for the words that matter. */
#ifndef HV_TESTS_LONGEST_H
#define HV_TESTS_LONGEST_H

#include "proto/ids.h"

#include <string.h>

/* "xx...x", of at most HV_TEXT_MAX - 1 bytes. The text stays, and must not be changed. */
static inline char *filler(size_t len)
{
	static char text[HV_TEXT_MAX];

	memset(text, 'x', sizeof(text) - 1);
	return text + sizeof(text) - 1 - len;
}

static inline char *longest_text(void)
{
	return filler(HV_TEXT_MAX - 1);
}

/* A file in that folder, with a path of HV_PATH_MAX bytes. Malloc'ed. */
static inline char *longest_path(const char *parent)
{
	return hv_xasprintf("%s/%s", parent, filler(HV_PATH_MAX - strlen(parent) - 1));
}

#endif
