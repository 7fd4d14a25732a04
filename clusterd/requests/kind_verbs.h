/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kind_verbs.h - what a kind of storage adds to clusterd's plans and views. */
#ifndef HV_CLUSTERD_REQUESTS_KIND_VERBS_H
#define HV_CLUSTERD_REQUESTS_KIND_VERBS_H

#include "clusterd/requests/command.h"
#include "hypervisor/definition/kept.h"
#include "proto/control.pb-c.h"
#include "proto/usage.pb-c.h"
#include "resource/state/level.h"

struct kind_verbs {
	/* Of a clone from or to such a storage; NULL: only its options have one. */
	const enum gate *clone_gate;
	/* Answers why the storage takes no images. */
	enum hv_rc (*refuse_images)(const struct storage *s, Hv__ControlResponse *r);
	/* Before an image is removed: takes a VM's file into the list that the host compares it with. */
	void (*add_image_user)(Hv__ImageQuestion *q, Hv__KeptFile *file);

	/* NULL: there is nothing to do. */
	enum hv_rc (*prepare_add)(const struct cluster *c, const Hv__StorageAdd *add,
				  struct command_plan *plan);

	/* Lists a file that a restore in place is about to delete, if its task cannot claim it. */
	void (*keep_replaced)(const char *name, struct kept_list *list);
	/* For a task that is accepted although the host lacks the storage. Malloc'ed. */
	char *(*wait_warning)(const struct storage *s, const struct node *n);
	/* What a snapshot's new layers take before the guest writes to them. */
	const char *(*layer_room)(const struct storage *s);
	/* For `status`; borrowed, or NULL. */
	const char *(*health_warning)(const struct cluster *c, const struct storage *s);
};

/* Never NULL, also for a kind that this release does not know. */
const struct kind_verbs *kind_verbs_of(enum storage_kind kind);
const struct kind_verbs *kind_verbs_at(const char *name);

#endif
