/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The audit entry of `image add` and `image remove`. Images are plain files, and no part of the state. */
#include "resource/controller/admin.h"
#include "resource/state/journal.h"

struct answer admin_image_change(struct cluster *c, const char *actor, const Hv__ImageChange *cmd)
{
	_cleanup_free_ char *cause =
	    hv_xasprintf("%s requested to %s %s", actor, cmd->remove ? "remove" : "add", cmd->name);

	journal(c, SEV_INFO, "storage", cmd->storage, "", "image change", cause);
	return answer_ok(0);
}
