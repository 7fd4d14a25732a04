/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * carry_stream.h - layers and stopped disks on their way to another host, byte by byte and without holes.
 *
 * Descriptor 3 leads to the other host. The target asks for a file's next data from an offset on, and
 * the source answers with one CarriedPiece, which is empty at the file's end. So nothing waits in the
 * line while a disk is slow.
 */
#ifndef HV_HYPERVISOR_VM_FILES_CARRY_STREAM_H
#define HV_HYPERVISOR_VM_FILES_CARRY_STREAM_H

#include "base/base.h"
#include "proto/compat.pb-c.h"

/* Opens an image for reading, and keeps QEMU from writing to it. Fails if one does. */
int carry_stream_open(const char *path);
/* Returns when the target has all files of the offer. */
void carry_stream_send(const Hv__Carry *carry);
/* Fails unless the source still listens. */
void carry_stream_greet(void);
/* Has this host's file of that name the same bytes? Both hosts read it, and only checksums are sent. */
bool carry_stream_compare(const Hv__Carry *carry, const Hv__CarriedFile *file);
/* Writes about `bytes` of the source's file to `fd`, from file->received on. Returns how far it got. */
uint64_t carry_stream_fetch(const Hv__Carry *carry, const Hv__CarriedFile *file, int fd,
			    uint64_t bytes);

#endif
