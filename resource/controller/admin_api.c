/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command about the remote API's settings. */
#include "base/text.h"
#include "resource/controller/admin.h"

struct answer admin_api_set(struct cluster *c, const char *actor, const Hv__ApiSet *cmd)
{
	if (cmd->settings && texts_have(cmd->fields, cmd->n_fields, "enabled"))
		c->api.enabled = cmd->settings->enabled;
	return answer_ok(0);
}
