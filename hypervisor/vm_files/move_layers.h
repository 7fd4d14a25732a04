/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * move_layers.h - copies the files of a disk's snapshots (resource/controller/task/move_layers.h).
 *
 * The lowest image is converted like a disk without snapshots, and so takes in a template's data. The
 * others are copied byte for byte, and get the new name of their base. Errors end the program.
 */
#ifndef HV_HYPERVISOR_VM_FILES_MOVE_LAYERS_H
#define HV_HYPERVISOR_VM_FILES_MOVE_LAYERS_H

#include "proto/diskmove.pb-c.h"
#include "storage/copy.h"

/* Of a copy until it is whole and durable. */
#define LAYER_PART_SUFFIX ".part"

/* Fails unless the files lie on each other as listed. Returns the bytes that their copies take. */
uint64_t move_layers_measure(const Hv__MovedVolume *v);
/* Skips the layers that an earlier call has finished. With `mirrored`, v->from is left to QEMU. */
void move_layers_copy(const Hv__MovedVolume *v, bool mirrored, struct copy_options options);
void move_layers_undo(const Hv__MovedVolume *v);
/* Replaces an overlay with a copy that needs no base. */
void move_layers_separate(const char *path);

#endif
