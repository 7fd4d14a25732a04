/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * value.h - what a setting or an attribute of a VM may be: one of some words, or a number in a range.
 *
 * PURE. The tables of both (setting.c, vm_attribute.c) make the help text of the same row.
 */
#ifndef HV_RESOURCE_STATE_VALUE_H
#define HV_RESOURCE_STATE_VALUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct value_kind {
	const char *words; /* "off, on": stand for 0, 1 and so on; NULL: a number */
	int64_t min, max;
	bool group;	     /* neither: the name of a UNIX group or a storage, or "" */
	bool mib;	     /* a size with a unit, kept in MiB; "off" is 0 */
	int64_t least_but_0; /* a number is 0, or at least this */
	int64_t unlimited;   /* what that word stands for; 0: it is not taken */
	bool folder;	     /* an absolute path, or "" */
	bool subnet;	     /* as in base/subnet.h, or "" */
	uint32_t level;	     /* until the cluster has it (level.h), nobody may set it */
};
/* "0 to 32", for help texts. */
#define VALUE_RANGE(least, most) VALUE_STRING(least) " to " VALUE_STRING(most)
#define VALUE_STRING(x) #x

/* Can this be the name of a user or group? Names from a directory may have spaces, '@' and '\'. */
bool value_is_account(const char *text);
bool value_parse(const struct value_kind *k, const char *text, int64_t *ret);
/* Word n of `words`. NULL: there are no more. Caller frees. */
char *value_choice(const struct value_kind *k, size_t n);
/* The one way to write it. Caller frees. */
char *value_text(const struct value_kind *k, int64_t value);

#endif
