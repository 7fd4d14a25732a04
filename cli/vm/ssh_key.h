/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ssh_key.h - reads public SSH keys: lines of authorized_keys, and blocks of RFC 4716. */
#ifndef HV_CLI_VM_SSH_KEY_H
#define HV_CLI_VM_SSH_KEY_H

#include "base/base.h"

#include <jansson.h>

/*
 * Appends each key of `text`, which went through text_normalize(), to the array `keys` as a line of
 * authorized_keys. Returns NULL, or what is wrong ("line 2 is not ..."), malloc'ed. That never quotes
 * the text, which may be a private key.
 */
char *ssh_keys_read(const char *text, json_t *keys);
/* Is this value of an option a key itself, and not the name of a file? */
bool ssh_key_is_inline(const char *value);

#endif
