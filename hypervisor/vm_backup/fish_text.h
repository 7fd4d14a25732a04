/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fish_text.h - a guest's names as text and as guestfish's arguments, and what guestfish prints.
 * A name is any bytes but the zero. Results are malloc'ed.
 */
#ifndef HV_HYPERVISOR_VM_BACKUP_FISH_TEXT_H
#define HV_HYPERVISOR_VM_BACKUP_FISH_TEXT_H

#include "base/base.h"
#include "proto/guestfiles.pb-c.h"

/*
 * One line of safe UTF-8 (hypervisor/guest/text.h), from which name_raw() gives the name again. Other
 * bytes become \xNN. Only such bytes and the backslash are read so: systemd's "\x2d" is itself.
 */
char *name_shown(const char *raw);
char *name_raw(const char *shown);

/* One argument in double quotes, within which all but letters, digits and "/._-" is escaped. */
char *fish_quote(const char *raw);
/* Can the name be in a list of guestfish, between single quotes? */
bool fish_fits_list(const char *name);

/* Takes the next "KEY: VALUE" off the lines in *rest, which are changed. False: there is none. */
bool fish_next_pair(char **rest, char **ret_key, char **ret_value);
/* Fills the files from the output of lstatns or lstatnslist. A file without facts is "unreadable". */
void fish_read_stats(char *output, Hv__GuestFile *const *files, size_t count);

#endif
