/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Requests to change a backup target's password. One command opens the change: from then on hosts
 * get both passwords. A host rewrites the key files (backup/rekey.h), and a second command ends it.
 * A history has no secrets and must replay alike, so nothing here compares them.
 */
#include "resource/controller/admin.h"
#include "resource/controller/backup/copy.h"
#include "resource/state/journal.h"

static struct answer begin(struct cluster *c, const char *actor, struct backup_target *t,
			   const Hv__BackupPassword *cmd)
{
	struct answer a;

	if (t->password_change == cmd->change)
		return answer_ok(0);
	if (t->password_change)
		return answer_no(
		    HV_BUSY, CMD("hvcluster backups target password TARGET") ", to finish it",
		    "another change of the password of target " SUBJECT " is open", t->name);
	/* Work that is under way knows only the present password, and might make a key file with it. */
	a = backup_check_idle(c, t);
	if (a.rc != HV_OK)
		return a;
	t->password_change = cmd->change;
	t->former_password = *t->password ? hv_xstrdup(t->password) : NULL;
	text_set(&t->password, cmd->password);
	journal_why(c, SEV_NOTICE, "backup target", t->name, "password", "changing",
		    WHY(ADMIN, .subject = actor));
	return a;
}

static struct answer end(struct cluster *c, const char *actor, struct backup_target *t,
			 const Hv__BackupPassword *cmd)
{
	if (!t->password_change)
		return answer_ok(0);
	if (t->password_change != cmd->change)
		return answer_no(
		    HV_BUSY, CMD("hvcluster backups target password TARGET") ", to finish it",
		    "the password of target " SUBJECT " is being changed again", t->name);
	t->password_change = 0;
	free(steal_ptr(t->former_password));
	/* Each stored configuration has the passwords of all targets. */
	for (size_t i = 0; i < c->backups.n_jobs; i++)
		backup_configuration_owe(c, &c->backups.jobs[i]);
	journal_why(c, SEV_NOTICE, "backup target", t->name, "password", "changed",
		    WHY(ADMIN, .subject = actor));
	return answer_ok(0);
}

struct answer admin_backup_password(struct cluster *c, const char *actor,
				    const Hv__BackupPassword *cmd)
{
	struct backup_target *t = (struct backup_target *)cluster_backup_target(c, cmd->target);

	if (!*cmd->target || !cmd->change || !backup_text_valid(cmd->password, HV_OPTION_MAX))
		return answer_no(HV_BAD_INPUT, NULL, "the request is malformed");
	if (!t)
		return answer_no_backup_target(c, cmd->target);
	if (t->as_of_s)
		return backup_check_writable(t);
	return (cmd->ends ? end : begin)(c, actor, t, cmd);
}
