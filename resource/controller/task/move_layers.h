/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * move_layers.h - the files of a VM's snapshots in the task "move". PURE.
 *
 * A disk moves together with all images of the same root, and with the memory and definition of each
 * snapshot whose first disk file it is. These are its *layers*. The tree gets their new names in the
 * log entry that switches the definition, so both name only old or only new files.
 */
#ifndef HV_RESOURCE_CONTROLLER_TASK_MOVE_LAYERS_H
#define HV_RESOURCE_CONTROLLER_TASK_MOVE_LAYERS_H

#include "proto/diskmove.pb-c.h"
#include "resource/controller/task/task_kind.h"

/*
 * Lists the layers of `v`, if the tree has its file. The root gets the name v->to, and v->to becomes
 * the new name of v->from. `token` makes the other names unique.
 */
void move_layers_plan(const struct vm *vm, Hv__MovedVolume *v, uint32_t token);
/* Refuses a move that would leave a part of a disk's snapshots behind. */
struct answer move_layers_check(const struct cluster *c, const struct vm *vm,
				const Hv__DiskMove *d);
/* Gives the tree the new names. False: the list does not fit it, and nothing is changed. */
bool move_layers_record(struct cluster *c, struct vm *vm, const Hv__MovedVolume *v);
/* Must the VM's copy on a host be made again? It has no layers, and its names depend only on the storage. */
bool move_outdates_copy(const struct cluster *c, const Hv__MovedVolume *v);

#endif
