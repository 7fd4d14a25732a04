/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_restore_list.h - a restore of many VMs in the other views. */
#ifndef HV_CLUSTERD_VIEWS_VIEW_RESTORE_LIST_H
#define HV_CLUSTERD_VIEWS_VIEW_RESTORE_LIST_H

#include "clusterd/views/views.h"

/* Large VMs weigh more. */
uint32_t view_restore_permille(const struct view *v, const struct operation *op);
void view_restore_op(const struct view *v, const struct operation *op, Hv__OpInfo *info);
/* Adds a line while a recovery keeps the backups at rest. */
void view_restore_warnings(const struct view *v, Hv__StatusResponse *s);

#endif
