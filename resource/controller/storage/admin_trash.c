/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The events of the trash. Its entries are on the storages, and no part of the state. */
#include "resource/controller/admin.h"
#include "resource/state/journal.h"

/* The VM may be gone, and have a namesake. */
struct answer admin_trash_note(struct cluster *c, const char *actor, const Hv__TrashNote *cmd)
{
	_cleanup_free_ char *object = hv_xasprintf("vm %s", cmd->vm);
	_cleanup_free_ char *cause = strcmp(cmd->what, "requested") == 0
					 ? hv_xasprintf("%s requested to %s", actor, cmd->text)
					 : hv_xstrdup(cmd->text);

	journal_add(c, (struct journal_line){.severity = cmd->early ? SEV_WARNING : SEV_NOTICE,
					     .object = object,
					     .uuid = cmd->uuid,
					     .from = (char *)"trash",
					     .to = cmd->what,
					     .cause = cause});
	return answer_ok(0);
}
