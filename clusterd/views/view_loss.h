/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * view_loss.h - what the loss of hosts would do to those that are left, before the brain has a say.
 *
 * Hosts without a quorum live by the direct lease (fence/lease.h). One that lacks it resets itself,
 * and its grant may be the one that another host needs.
 */
#ifndef HV_CLUSTERD_VIEWS_VIEW_LOSS_H
#define HV_CLUSTERD_VIEWS_VIEW_LOSS_H

#include "clusterd/views/views.h"

struct aftermath {
	bool quorate;
	struct node_set resets; /* of the hosts that are left: these reset themselves, */
	struct node_set stops;	/* these shut their VMs down, */
	struct node_set runs;	/* and these keep them */
	hv_node_id refused,
	    refuser;	      /* an apart host denies this one a grant that it needs; 0: none */
	bool by_disk_witness; /* a host is reset because that does not work */
};

/* `zone` may be NULL; its witness fails, too. */
struct aftermath view_aftermath(const struct view *v, const char *zone, const hv_node_id *lost,
				size_t count);
/* The sentence for an aftermath without quorum. The caller frees. */
char *view_aftermath_text(const struct view *v, const struct aftermath *a);
/* The same for a loss of the quorum device that ends the quorum. */
char *view_device_loss_text(const struct view *v);
/* The warning of a drain or a planned shutdown whose host the quorum needs; or NULL. The caller frees. */
char *view_leaving_warning(const struct view *v, const Hv__Command *cmd);
/* The same of a fence that ends the quorum. No trial knows the votes, so its effects would be wrong. */
char *view_fence_warning(const struct view *v, const Hv__Command *cmd);
/* The same of a planned shutdown whose host runs VMs that are not managed. */
char *view_unmanaged_warning(const struct view *v, const Hv__Command *cmd);
/* quorum_loss as it is in force: a disarmed cluster touches no VM. */
bool view_ignores_quorum(const struct view *v);

#endif
