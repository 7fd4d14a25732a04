/* SPDX-License-Identifier: GPL-2.0-or-later */
/* trash.h - between the cluster and the trash on its hosts (storage/trash.h). */
#ifndef HV_CLUSTERD_MIRRORS_TRASH_H
#define HV_CLUSTERD_MIRRORS_TRASH_H

#include "clusterd/mirrors/intake.h"
#include "proto/hypervisor.pb-c.h"

/* ---- trash_order.c. Each is a packed TrashOrder for that host, or empty. The caller frees `data`. */
ProtobufCBinaryData trash_order_of_task(const struct cluster *c, const struct vm *vm,
					hv_node_id host);
ProtobufCBinaryData trash_order_of_chores(const struct cluster *c, const struct vm *vm,
					  hv_node_id host, uint32_t chores);
/* Without the date. The caller frees. */
Hv__HvTrash *trash_places(const struct cluster *c, hv_node_id host);

/* ---- trash_link.c. Begins as {0}. */
struct trash_link {
	uint64_t index, stamp;
	uint64_t told_us; /* 0: hypervisord knows nothing yet */
	uint64_t read_us, mark;
	char news[64]; /* the file whose event has that mark */
};
/* The message that is due to hypervisord, or NULL. The caller frees. */
Hv__HvTrash *trash_link_told(struct trash_link *l, const struct cluster *c, hv_node_id self,
			     uint64_t cluster_us, uint64_t now_us);
/* Logs the events that this host's helpers have left. Returns when to call both again. */
uint64_t trash_link_log(struct trash_link *l, const struct cluster *c, const char *state_dir,
			const struct intake_ops *ops, void *user, uint64_t now_us);

#endif
