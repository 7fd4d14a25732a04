/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `storage add --lun`: formats a LUN, takes it over, or only records it. */
#include "cli/lun/lun.h"

#include "base/text.h"
#include "cli/confirm.h"
#include "cli/lun/change.h"
#include "cli/output/notice.h"
#include "proto/message.h"
#include "storage/lvm/wwid.h"

#include <jansson.h>

bool lun_is_kind(const char *kind)
{
	return storage_kind_find(kind) == STORAGE_KIND_LVM;
}

char *lun_place_of(const char *storage)
{
	return hv_xasprintf(LUN_PLACES "%s", storage);
}

static void set_kind_and_place(Hv__StorageAdd *add)
{
	add->kind = hv_xstrdup(storage_kind_name(STORAGE_KIND_LVM));
	add->place = lun_place_of(add->name);
}

Hv__StorageAdd *lun_storage_on(const char *name, const char *wwids)
{
	Hv__StorageAdd *add = MESSAGE_NEW(storage_add);

	message_set(&add->name, name);
	set_kind_and_place(add);
	message_set(&add->source, wwids);
	return add;
}

void lun_tell_of_volumes(struct cli *cli, const Hv__StorageAdd *add)
{
	if (add->full_size)
		cli_notice(cli, NOTICE_UNDERSTOOD,
			   "with full-size volumes, each snapshot and each clone takes the whole "
			   "size of its disk, too");
	else
		cli_notice(cli, NOTICE_THIN_VOLUMES,
			   "thin volumes do not grow without quorum, and a guest that needs room "
			   "is paused until it returns; " QUOTED_CMD(
			       "hvcluster storage set %s --full-size") " avoids that",
			   add->name);
}

/* ---- checks */

static enum hv_rc check_hosts(const struct lun_change *c, const Hv__StorageAdd *add)
{
	for (size_t i = 0; i < add->n_hosts; i++)
		if (!cluster_node_by_name(c->now.c, add->hosts[i]))
			return cli_fail(c->cli, HV_NOT_FOUND, "hvcluster host list",
					"there is no host " SUBJECT, add->hosts[i]);
	return HV_OK;
}

/* The command is repeated to finish or take over a storage, which then keeps what is not named. */
static enum hv_rc keep_stored(const struct lun_change *c, Hv__StorageAdd *add)
{
	const Hv__StorageAdd *old = c->stored;

	if (old && !add->n_hosts)
		texts_set(&add->hosts, &add->n_hosts, old->hosts, old->n_hosts);
	if (old && !c->cli->options.zone)
		message_set(&add->zone, old->zone);
	add->full_size = c->cli->options.full_size || (old && old->full_size);
	add->unmaps = c->cli->options.unmap || (old && old->unmaps);
	return check_hosts(c, add);
}

static enum hv_rc set_source(const struct lun_change *c, Hv__StorageAdd *add, const char *wwids)
{
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster storage grow %s --lun WWID", add->name);
	const char *rest = c->stored ? text_after(c->stored->source, wwids) : "";

	if (c->stored && (!rest || (*rest && *rest != ',')))
		return cli_fail(c->cli, HV_EXISTS, hint,
				"there is a storage " SUBJECT " already, on %s", add->name,
				c->stored->source);
	message_set(&add->source, c->stored ? c->stored->source : wwids);
	return HV_OK;
}

static enum hv_rc check_take_over(struct cli *cli, const Hv__ListedLun *lun)
{
	struct loss loss = {.word = "off"};

	if (!*lun->storage || lun->hosts[0]->unfinished)
		return cli_fail(cli, HV_REFUSED, ALL_LUNS,
				"LUN " SUBJECT " has no storage to take over: %s", lun->wwid,
				lun->text);
	if (lun_is(lun, "used"))
		return lun_check_free(cli, lun);
	if (strcmp(lun->storage, cli->args[0]) != 0)
		return cli_fail(cli, HV_REFUSED, SAME_COMMAND " with that name",
				"the storage on this LUN is named %s, not " SUBJECT
				", and its disks refer to that name",
				lun->storage, cli->args[0]);
	if (lun->hosts[0]->index)
		return cli_fail(cli, HV_REFUSED, ALL_LUNS,
				"LUN " SUBJECT
				" is a further LUN of storage %s: name its first one",
				lun->wwid, lun->storage);
	if (cli->options.dry_run)
		return HV_OK;
	loss_add(
	    &loss,
	    "Each host of the cluster that had storage %s must be off, or cut off from its LUNs.",
	    lun->storage);
	loss_add(&loss, "If one still writes there, the disks of all its VMs can be destroyed.");
	return confirm_or_refuse(cli, &loss);
}

static enum hv_rc check_lun(struct cli *cli, const Hv__ListedLun *lun)
{
	if (cli->options.take_over)
		return check_take_over(cli, lun);
	if (lun_is(lun, "storage") && strcmp(lun->storage, cli->args[0]) == 0)
		return HV_OK;
	return lun_check_free(cli, lun);
}

/* ---- steps */

/* Only the catalog knows all LUNs of a storage that is taken over. */
static enum hv_rc record_luns(const struct lun_change *c, Hv__StorageAdd *add)
{
	const Hv__LunStorage *found = c->reply.at[0].body;
	_cleanup_buffer_ struct buffer source = {0};

	for (size_t i = 0; i < found->n_luns; i++)
		buffer_join(&source, ",", "%s", found->luns[i]);
	if (!source.len || strcmp(source.data, add->source) == 0)
		return HV_OK;
	message_set(&add->source, source.data);
	return lun_change_commit(c, add, NULL);
}

static enum hv_rc attach(struct lun_change *c, Hv__StorageAdd *add, const struct lun_survey *s)
{
	const Hv__ListedLun *lun = s->list->luns[0];
	bool takes = c->cli->options.take_over;
	enum hv_rc rc = lun_change_commit(c, add, "added");

	if (rc != HV_OK)
		return rc;
	if (takes || lun_is(lun, "free"))
		lun_change_step(c, "%s LUN %s", takes ? "taking over" : "formatting", lun->wwid);
	if (lun_change_call(c, lun_survey_host(s), takes ? LUN_CALL(TAKE_OVER) : LUN_CALL(FORMAT),
			    lun->wwid) != HV_OK)
		return lun_change_undo(c, add, lun->wwid);
	rc = record_luns(c, add);
	if (rc == HV_OK)
		rc = lun_change_await(c, add);
	if (rc != HV_OK)
		return rc;
	lun_change_tell(c);
	lun_tell_of_volumes(c->cli, add);
	return HV_OK;
}

static enum hv_rc record_only(const struct lun_change *c, Hv__StorageAdd *add)
{
	_cleanup_free_ char *names = hv_xstrdup(c->cli->options.lun);
	_cleanup_buffer_ struct buffer source = {0};
	enum hv_rc rc;

	for (char *rest = names, *name; (name = strsep(&rest, ","));) {
		_cleanup_free_ char *wwid = wwid_normalize(name);

		if (!wwid)
			return cli_fail(c->cli, HV_BAD_INPUT, ALL_LUNS,
					SUBJECT_CUT(200) " is no WWID", name);
		buffer_join(&source, ",", "%s", wwid);
	}
	rc = set_source(c, add, source.data);
	if (rc == HV_OK)
		rc = lun_change_commit(c, add, "added");
	if (rc == HV_OK && !c->stored)
		lun_tell_of_untouched(c->cli, add);
	return rc;
}

void lun_tell_of_untouched(struct cli *cli, const Hv__StorageAdd *add)
{
	cli_notice(cli, NOTICE_LUN_UNTOUCHED,
		   "storage %s works only if its LUN is this cluster's. " QUOTED_CMD(
		       "hvcluster storage add %s --lun %.*s") " formats a blank one, and with "
							      "--take-over takes another cluster's",
		   add->name, add->name, (int)strcspn(add->source, ","), add->source);
}

enum hv_rc lun_storage_add(struct cli *cli, Hv__StorageAdd *add)
{
	_cleanup_change_ struct lun_change c = {.cli = cli};
	enum hv_rc rc = lun_change_begin(&c, false);
	_cleanup_survey_ struct lun_survey s = {c.now.c, add, .names = cli->options.lun};

	set_kind_and_place(add);
	if (rc == HV_OK)
		rc = keep_stored(&c, add);
	if (rc == HV_OK && c.stored && add->full_size && !c.stored->full_size)
		rc = lun_check_full_size(cli, add);
	if (rc == HV_OK && cli->options.no_format)
		return record_only(&c, add);
	if (rc == HV_OK)
		rc = lun_survey_agreed(cli, &s);
	if (rc == HV_OK && s.list->luns[0]->copy)
		rc = lun_check_free(cli, s.list->luns[0]);
	if (rc == HV_OK)
		rc = set_source(&c, add, s.list->luns[0]->wwid);
	if (rc == HV_OK)
		rc = check_lun(cli, s.list->luns[0]);
	if (rc != HV_OK)
		return rc;
	if (cli->options.dry_run)
		return lun_change_try(&c, add, s.replies.response);
	cli->json_held = json_array();
	return json_release(cli, attach(&c, add, &s));
}
