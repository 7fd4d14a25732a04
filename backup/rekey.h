/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rekey.h - gives a target's key files the new password of an open change.
 *
 * First every repository gets a key file with the new password, then the marker, and only then the
 * former files go. So the marker's password opens every repository that is older than the change,
 * wherever a kill comes. The master keys stay, and no data is written again.
 */
#ifndef HV_BACKUP_REKEY_H
#define HV_BACKUP_REKEY_H

#include "backup/repo/store.h"

/* May be repeated, and may run beside any other work. */
Hv__BackupRekeyed *rekey_target(struct store *s);

#endif
