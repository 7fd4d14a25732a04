/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * kept_records.h - what all VMs keep, as KeptRecords in a memory file that only grows.
 *
 * Only a host can tell two names of one file apart, so the check of a new VM needs all VMs' files.
 * query-relay takes them from here (setup/query/kept_file.h), and clusterd writes only the changes.
 */
#ifndef HV_CLUSTERD_REQUESTS_KEPT_RECORDS_H
#define HV_CLUSTERD_REQUESTS_KEPT_RECORDS_H

#include "proto/message.h"

struct kept_records *kept_records_new(void);
void kept_records_free(struct kept_records *r);
/* True: there is a new, empty file, and the caller adds all records. */
bool kept_records_begin(struct kept_records *r);
/* `outdated_bytes` of the file count no longer. A file that is mostly outdated is given up. */
void kept_records_add(struct kept_records *r, ProtobufCBinaryData record, size_t outdated_bytes);
/* Malloc'ed. NULL: the file could not be written. */
char *kept_records_path(const struct kept_records *r, uint64_t *ret_bytes);

#endif
