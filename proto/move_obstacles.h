/* SPDX-License-Identifier: GPL-2.0-or-later */
/* move_obstacles.h - turns the answers about a VM's migration into input for a forecast. Pure. */
#ifndef HV_PROTO_MOVE_OBSTACLES_H
#define HV_PROTO_MOVE_OBSTACLES_H

#include "proto/control.pb-c.h"

#define MOVE_CHECKS_MS 20000	       /* for all VMs of a forecast */
#define MOVE_OBSTACLES_USER_BYTES 3584 /* fit into a request of a user other than root */

/* `node` is "" if the VM cannot leave at all. The list stops growing before a request would be too large. */
void move_obstacles_add(Hv__MoveObstacles *o, const char *vm, const char *node, const char *text);
/* Leaves out the cluster's own obstacles: the forecast knows what has moved by the VM's turn. */
void move_obstacles_add_target(Hv__MoveObstacles *o, const char *vm, const Hv__MoveTarget *t);
/* As many of the first items as pack into `bytes`. They are borrowed. `o` may be NULL. */
Hv__MoveObstacles move_obstacles_within(const Hv__MoveObstacles *o, size_t bytes);
/* NULL: none is known. `o` may be NULL. */
const char *move_obstacles_find(const Hv__MoveObstacles *o, const char *vm, const char *node);

#endif
