/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * carry_stream.h - the disks of a stopped VM on their way to another host, byte by byte and without holes.
 *
 * Descriptor 3 leads to the other host. The target asks for a file's next data from an offset on, and
 * the source answers with one CarriedPiece, which is empty at the file's end. So nothing waits in the
 * line while a disk is slow.
 */
#ifndef HV_HYPERVISOR_VM_FILES_CARRY_STREAM_H
#define HV_HYPERVISOR_VM_FILES_CARRY_STREAM_H

#include "proto/compat.pb-c.h"

/* Returns when the target has all files of the offer. */
void carry_stream_send(const Hv__Carry *carry);
/* Fails unless the source still listens. */
void carry_stream_greet(void);
/* Writes the source's `file` to `fd`. */
void carry_stream_fetch(const Hv__Carry *carry, const Hv__CarriedFile *file, int fd);

#endif
