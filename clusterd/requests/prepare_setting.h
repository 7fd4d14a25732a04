/* SPDX-License-Identifier: GPL-2.0-or-later */
/* prepare_setting.h - `set` before it is proposed (command.h). */
#ifndef HV_CLUSTERD_REQUESTS_PREPARE_SETTING_H
#define HV_CLUSTERD_REQUESTS_PREPARE_SETTING_H

#include "clusterd/requests/command.h"

#define QUORUM_IGNORED_WARNING                                                                     \
	"with quorum_loss=ignore, a host that is cut off goes on as if it had a quorum: VMs may "  \
	"then run twice, and destroy their disks"

/* Refuses a value that a host cannot follow, and warns of a value's price. */
enum hv_rc prepare_setting_set(const struct cluster *c, const Hv__SettingSet *set,
			       struct command_plan *plan);

#endif
