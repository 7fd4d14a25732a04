/* SPDX-License-Identifier: GPL-2.0-or-later */
/* call.h - asks this host's lun-server of a storage (proto/luncall.proto). Any thread that may block. */
#ifndef HV_STORAGE_LVM_CALL_H
#define HV_STORAGE_LVM_CALL_H

#include "base/base.h"
#include "proto/lun_place.h"
#include "proto/luncall.pb-c.h"

#include <sys/types.h>

#define LUN_CALL(NAME) HV__LUN_CALL__VERB__##NAME
#define LUN_PURPOSE(NAME) HV__LUN_CALL__PURPOSE__##NAME

/* The name of the storage that has this file or device. Malloc'ed. NULL: it is on no LUN. */
char *lun_storage_of(const char *path);
/* Malloc'ed. */
char *lun_socket(const char *storage);
/* The file that the server keeps while this host's kernel takes a LUN for read-only. Malloc'ed. */
char *lun_protection_note(const char *storage);
/* By that file, so it never hangs. False also if the path is on no LUN. */
bool lun_is_write_protected(const char *path);
/*
 * Never NULL; the caller frees. HV_NO_DAEMON: no server runs. HV_TIMEOUT: there was no progress for
 * `patience_ms`, and the call may still take effect. `advanced` may be NULL.
 */
Hv__LunReply *lun_call(const char *storage, const Hv__LunCall *call, unsigned patience_ms,
		       void (*advanced)(void *user), void *user);
/* The same, but HV_TIMEOUT also after `limit_ms` of progress. */
Hv__LunReply *lun_call_within(const char *storage, const Hv__LunCall *call, unsigned limit_ms);
/* Also of one that hangs. 0: none runs. */
pid_t lun_server_pid(const char *storage);

#endif
