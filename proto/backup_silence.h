/* SPDX-License-Identifier: GPL-2.0-or-later */
/* backup_silence.h - how the progress text of a backup's step begins while the step does not get on. */
#ifndef HV_PROTO_BACKUP_SILENCE_H
#define HV_PROTO_BACKUP_SILENCE_H

#define BACKUP_SILENCE "waiting for an answer from"

#endif
