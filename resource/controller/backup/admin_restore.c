/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests about a restore of many VMs. */
#include "resource/controller/admin.h"

struct answer admin_backup_restore(struct cluster *c, const char *actor,
				   const Hv__BackupRestore *cmd)
{
	return answer_no(HV_REFUSED, NULL, "this is not available yet");
}

struct answer admin_restore_step(struct cluster *c, const char *actor, const Hv__RestoreStep *cmd)
{
	return answer_no(HV_REFUSED, NULL, "this is not available yet");
}

struct answer admin_restore_cancel(struct cluster *c, const char *actor, struct operation *op)
{
	return answer_no(HV_REFUSED, NULL, "this is not available yet");
}

struct answer admin_prune_cancel(struct cluster *c, const char *actor, struct operation *op)
{
	return answer_no(HV_REFUSED, NULL, "this is not available yet");
}
