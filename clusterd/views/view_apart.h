/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_apart.h - what waits for a spared host (resource/controller/fence/apart.h), and the way out. */
#ifndef HV_CLUSTERD_VIEWS_VIEW_APART_H
#define HV_CLUSTERD_VIEWS_VIEW_APART_H

#include "clusterd/views/views.h"

/* Each returns a sentence, which the caller frees, or NULL if no spared host is the cause. */
char *view_apart_barrier(const struct cluster *c);
char *view_apart_migration(const struct view *v, const struct vm *vm); /* also on a stalled host */
char *view_apart_copy(const struct cluster *c, const struct vm *vm, hv_node_id copy_on);
char *view_apart_deadline(const struct node *n, uint64_t now_us);
/* The warning of a command that a host cannot follow while it is apart. */
char *view_apart_unreached(const struct cluster *c, const Hv__Command *cmd);

#endif
