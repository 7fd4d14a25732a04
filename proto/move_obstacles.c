/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/move_obstacles.h"

#include "proto/ids.h"
#include "proto/ipc.h"
#include "proto/message.h"

#include <string.h>

#define ITEM_HEADER 4 /* its tag and length, at most */

void move_obstacles_add(Hv__MoveObstacles *o, const char *vm, const char *node, const char *text)
{
	Hv__MoveObstacle *item;

	if (protobuf_c_message_get_packed_size(&o->base) > HV_IPC_MAX / 2)
		return;
	item = MESSAGE_NEW(move_obstacle);
	message_set(&item->vm, vm);
	message_set(&item->node, node);
	message_set(&item->text, text);
	MESSAGE_APPEND(o, items, item);
}

void move_obstacles_add_target(Hv__MoveObstacles *o, const char *vm, const Hv__MoveTarget *t)
{
	for (size_t i = 0; i < t->n_obstacles; i++) {
		if (strcmp(t->obstacles[i]->kind, "cluster") != 0) {
			move_obstacles_add(o, vm, t->node, t->obstacles[i]->text);
			return;
		}
	}
}

Hv__MoveObstacles move_obstacles_within(const Hv__MoveObstacles *o, size_t bytes)
{
	Hv__MoveObstacles first = HV__MOVE_OBSTACLES__INIT;

	first.items = o ? o->items : NULL;
	for (size_t used = 0; o && first.n_items < o->n_items; first.n_items++) {
		used += ITEM_HEADER + hv__move_obstacle__get_packed_size(o->items[first.n_items]);
		if (used > bytes)
			break;
	}
	return first;
}

const char *move_obstacles_find(const Hv__MoveObstacles *o, const char *vm, const char *node)
{
	for (size_t i = 0; o && i < o->n_items; i++) {
		const Hv__MoveObstacle *item = o->items[i];

		if (strcmp(item->vm, vm) == 0 && (!*item->node || strcmp(item->node, node) == 0))
			return item->text;
	}
	return NULL;
}
