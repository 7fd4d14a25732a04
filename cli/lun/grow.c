/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `storage grow`: by what its LUNs have grown, or by a further LUN. */
#include "base/text.h"
#include "cli/lun/change.h"
#include "cli/storage/storages.h"
#include "proto/lun_place.h"
#include "proto/message.h"
#include "storage/lvm/wwid.h"

/* Appends the LUN to the source, unless an interrupted command has done so. */
static enum hv_rc add_further(struct cli *cli, Hv__StorageAdd *add, const Hv__ListedLun *lun)
{
	_cleanup_free_ char *source = hv_xasprintf("%s,%s", add->source, lun->wwid);
	size_t count = 1;

	if (wwid_listed(add->source, lun->wwid))
		return lun_is(lun, "storage") ? HV_OK : lun_check_free(cli, lun);
	for (const char *at = source; (at = strchr(at, ',')); at++)
		count++;
	if (count > MAX_LUNS || strlen(source) > HV_PATH_MAX)
		return cli_fail(
		    cli, HV_LIMIT, "enlarge one of its LUNs on the array, or add another storage",
		    "storage %s cannot have more than its %zu LUNs", add->name, count - 1);
	message_set(&add->source, source);
	return lun_check_free(cli, lun);
}

/* 0: not known. */
static uint64_t present_bytes(struct cli *cli, const char *name)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	if (cli_storages(cli, name, true, &r) != HV_OK || !r->storage_list->n_storages)
		return 0;
	return r->storage_list->storages[0]->size_bytes;
}

static enum hv_rc extend(struct lun_change *c, Hv__StorageAdd *add, const char *host,
			 const char *wwid)
{
	uint64_t former_bytes = present_bytes(c->cli, add->name);
	enum hv_rc rc = lun_change_commit(c, add, NULL);
	const Hv__LunStorage *grown;

	if (rc != HV_OK)
		return rc;
	if (*wwid)
		lun_change_step(c, "adding LUN %s", wwid);
	if (lun_change_call(c, host, LUN_CALL(EXTEND), wwid) != HV_OK)
		return *wwid ? lun_change_undo(c, add, wwid) : cli_query_report(c->cli, &c->reply);
	grown = c->reply.at[0].body;
	if (!*wwid && grown->size_bytes == former_bytes)
		lun_change_step(c, "not grown, because no LUN has new room: enlarge one on the "
				   "array, or add one with --lun");
	return lun_change_finish(c, add);
}

static enum hv_rc grow(struct lun_change *c)
{
	struct cli *cli = c->cli;
	_cleanup_message_ Hv__StorageAdd *add = message_copy(&c->stored->base);
	_cleanup_survey_ struct lun_survey further = {c->now.c, add, .names = cli->options.lun};
	_cleanup_survey_ struct lun_survey own = {c->now.c, add, c->stored->source,
						  .rescans = !cli->options.dry_run};
	enum hv_rc rc = further.names ? lun_survey_agreed(cli, &further) : HV_OK;

	if (rc == HV_OK && further.names)
		rc = add_further(cli, add, further.list->luns[0]);
	if (rc != HV_OK)
		return rc;
	/* A volume in the new room could not be opened on a host that still has the former size. */
	lun_change_step(c, "comparing the sizes that the hosts see");
	rc = lun_survey_agreed(cli, &own);
	if (rc != HV_OK)
		return rc;
	if (cli->options.dry_run)
		return lun_change_try(c, add, own.replies.response);
	return extend(c, add, lun_survey_host(&own),
		      further.names ? further.list->luns[0]->wwid : "");
}

enum hv_rc cmd_storage_grow(struct cli *cli)
{
	_cleanup_change_ struct lun_change c = {.cli = cli};
	enum hv_rc rc = lun_change_begin(&c, true);

	return rc == HV_OK ? grow(&c) : rc;
}
