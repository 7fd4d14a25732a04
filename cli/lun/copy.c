/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `storage browse` and `storage fetch`: the VMs on an array's snapshot or clone of a storage. */
#include "base/text.h"
#include "cli/inventory/found_records.h"
#include "cli/lun/lun.h"
#include "cli/lun/survey.h"
#include "cli/output/notice.h"
#include "cli/vm/new_vm.h"
#include "proto/lun_place.h"
#include "proto/message.h"
#include "proto/record_kind.h"

struct copy {
	struct snapshot now;
	struct lun_survey survey;
	const char *storage, *host; /* that sees all its LUNs */
	struct buffer wwids;	    /* in the storage's order */
	struct found_records records;
};

static void copy_done(struct copy *c)
{
	found_records_done(&c->records);
	buffer_done(&c->wwids);
	lun_survey_done(&c->survey);
	snapshot_done(&c->now);
}

/* ---- finding it */

/* NULL: the host cannot read it. */
static const Hv__SeenLun *seen_on(const Hv__ListedLun *lun, const char *host)
{
	for (size_t i = 0; i < lun->n_hosts; i++)
		if (strcmp(lun->hosts[i]->node, host) == 0 && !*lun->hosts[i]->error)
			return lun->hosts[i];
	return NULL;
}

/* By preference the one that was asked. */
static const char *host_with_all(const struct lun_survey *s)
{
	const char *host = NULL;

	for (const struct host_reply *r = s->replies.at; r < s->replies.at + s->replies.count;
	     r++) {
		bool has_all = true;

		for (size_t i = 0; i < s->list->n_luns; i++)
			has_all &= seen_on(s->list->luns[i], r->node) != NULL;
		if (has_all && (!host || strcmp(r->node, s->replies.response->node) == 0))
			host = r->node;
	}
	return host;
}

static enum hv_rc put_in_order(struct cli *cli, struct copy *c)
{
	const Hv__LunList *list = c->survey.list;
	const Hv__SeenLun *first = seen_on(list->luns[0], c->host), *ordered[MAX_LUNS] = {0};

	for (size_t i = 0; i < list->n_luns; i++) {
		const Hv__ListedLun *lun = list->luns[i];
		const Hv__SeenLun *seen = seen_on(lun, c->host);

		if (!*seen->storage || lun_is(lun, "storage") || seen->unfinished)
			return cli_fail(cli, HV_REFUSED, ALL_LUNS,
					"LUN %s is no copy of a storage: %s", lun->wwid, lun->text);
		if (strcmp(seen->group, first->group) != 0 || seen->index >= list->n_luns ||
		    seen->index >= MAX_LUNS || ordered[seen->index])
			return cli_fail(
			    cli, HV_BAD_INPUT, ALL_LUNS,
			    "name one copy of each LUN of storage %s, all from the same "
			    "moment, between commas",
			    first->storage);
		ordered[seen->index] = seen;
	}
	for (size_t i = 0; i < list->n_luns; i++)
		buffer_join(&c->wwids, ",", "%s", ordered[i]->wwid);
	c->storage = first->storage;
	return HV_OK;
}

static enum hv_rc read_records(struct cli *cli, struct copy *c)
{
	_cleanup_message_ Hv__StorageAdd *add = lun_storage_on(c->storage, c->wwids.data);
	const struct record_search search = {.storages = &add, .n_storages = 1, .only_those = true};
	enum hv_rc rc;

	MESSAGE_APPEND(add, hosts, hv_xstrdup(c->host));
	rc = found_records_ask(cli, &search, &c->records);
	if (rc != HV_OK)
		return cli_fail(cli, rc, "hvcluster status", "%s", hv_rc_text(rc));
	if (c->records.n_silent && !c->records.count)
		return cli_fail(cli, HV_IO, ALL_LUNS, "the copy cannot be read: %s",
				c->records.silent[0].why);
	if (c->records.n_silent)
		cli_notice(cli, NOTICE_INCOMPLETE, "%s", c->records.silent[0].why);
	return HV_OK;
}

static enum hv_rc find_copy(struct cli *cli, struct copy *c)
{
	enum hv_rc rc = snapshot_fetch(cli, &c->now);
	size_t named = 1;

	c->survey = (struct lun_survey){.c = c->now.c, .names = cli->args[0]};
	if (rc == HV_OK)
		rc = lun_survey(cli, &c->survey);
	if (rc != HV_OK)
		return rc;
	for (const char *at = cli->args[0]; (at = strchr(at, ',')); at++)
		named++;
	c->host = c->survey.list->n_luns == named ? host_with_all(&c->survey) : NULL;
	if (!c->host)
		return cli_fail(cli, HV_NOT_FOUND, ALL_LUNS,
				"no host can read LUN " SUBJECT_CUT(200), cli->args[0]);
	rc = put_in_order(cli, c);
	return rc == HV_OK ? read_records(cli, c) : rc;
}

/* Why the record's VM cannot be fetched; NULL: it can. */
static const char *obstacle_of(const Hv__FoundRecord *f)
{
	if (!f->record)
		return f->text;
	if (f->displaced)
		return "its folder is a copy of another one";
	if (f->record->unfinished || f->record->fill)
		return "its disks were still being made";
	return f->n_missing ? "some of its files are missing" : NULL;
}

/* ---- storage browse */

static Hv__CopiedVm *item_of(const Hv__FoundRecord *f)
{
	Hv__CopiedVm *vm = MESSAGE_NEW(copied_vm);

	message_set(&vm->uuid, f->uuid);
	message_set(&vm->text, obstacle_of(f) ? obstacle_of(f) : "");
	if (!f->record)
		return vm;
	message_set(&vm->name, f->record->vm->name);
	vm->changed_ms = f->record->wall_ms;
	texts_set(&vm->disks, &vm->n_disks, f->record->beside, f->record->n_beside);
	if (!*vm->text && f->record->role != RECORD_ROLE(VM))
		message_set(&vm->text, "disks that the VM had left behind");
	return vm;
}

static void show(struct cli *cli, const Hv__CopiedVms *list)
{
	_cleanup_(table_done) struct table t = {0};

	out_printf(&cli->out, PLAIN, "A copy of storage %s, as %s reads it:\n\n", list->storage,
		   list->node);
	table_init(&t, 0, "VM|UUID|>DISKS|REMARK");
	for (size_t i = 0; i < list->n_vms; i++) {
		table_cell(&t, BOLD, "%s", list->vms[i]->name);
		table_cell(&t, PLAIN, "%s", list->vms[i]->uuid);
		table_cell(&t, PLAIN, "%zu", list->vms[i]->n_disks);
		table_cell(&t, YELLOW, "%s", list->vms[i]->text);
	}
	table_print(&t, &cli->out);
	if (!list->n_vms)
		out_printf(&cli->out, PLAIN,
			   "It has no record of a VM. Before release 0.20.0 there were none: the "
			   "reference shows how to get a disk out by hand.\n");
}

enum hv_rc cmd_storage_browse(struct cli *cli)
{
	_cleanup_message_ Hv__CopiedVms *list = MESSAGE_NEW(copied_vms);
	_cleanup_(copy_done) struct copy c = {0};
	enum hv_rc rc = find_copy(cli, &c);

	if (rc != HV_OK)
		return rc;
	message_set(&list->storage, c.storage);
	message_set(&list->node, c.host);
	for (size_t i = 0; i < c.records.count; i++)
		MESSAGE_APPEND(list, vms, item_of(c.records.at[i].found));
	if (cli->options.json)
		json_show(cli, c.survey.replies.response, json_of(&list->base), false);
	else
		show(cli, list);
	return HV_OK;
}

/* ---- storage fetch */

static bool is_better(const Hv__FoundRecord *f, const Hv__FoundRecord *than)
{
	if (!f->record || !than->record)
		return f->record != NULL;
	if ((f->record->role == RECORD_ROLE(VM)) != (than->record->role == RECORD_ROLE(VM)))
		return f->record->role == RECORD_ROLE(VM);
	return f->displaced != than->displaced ? than->displaced
					       : f->record->index > than->record->index;
}

static enum hv_rc choose(struct cli *cli, const struct copy *c, const Hv__FoundRecord **ret)
{
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster storage browse %s", c->wwids.data);
	const char *word = cli->args[1];

	*ret = NULL;
	for (size_t i = 0; i < c->records.count; i++) {
		const Hv__FoundRecord *f = c->records.at[i].found;

		if (strcasecmp(f->uuid, word) != 0 &&
		    !(f->record && strcmp(f->record->vm->name, word) == 0))
			continue;
		if (*ret && strcmp((*ret)->uuid, f->uuid) != 0)
			return cli_fail(cli, HV_BAD_INPUT, hint,
					"several VMs on the copy have had the name " SUBJECT
					": give the UUID, %s or %s",
					word, (*ret)->uuid, f->uuid);
		if (!*ret || is_better(f, *ret))
			*ret = f;
	}
	if (!*ret)
		return cli_fail(cli, HV_NOT_FOUND, hint, "the copy has no VM " SUBJECT_CUT(64),
				word);
	if (obstacle_of(*ret))
		return cli_fail(cli, HV_REFUSED, hint, "VM " SUBJECT " cannot be fetched: %s", word,
				obstacle_of(*ret));
	return HV_OK;
}

static const char *attribute_of(const Hv__VmAdd *vm, const char *key, const char *none)
{
	for (size_t i = 0; i < vm->n_attributes; i++)
		if (strcmp(vm->attributes[i]->key, key) == 0 &&
		    strcmp(vm->attributes[i]->value, none) != 0)
			return vm->attributes[i]->value;
	return "";
}

/* As for an import, the VM is as filtered as it was. */
static void keep_firewall(const Hv__VmRecord *r, Hv__VmFiles *files)
{
	_cleanup_message_ Hv__ExportedFirewall *f = MESSAGE_NEW(exported_firewall);
	_cleanup_buffer_ struct buffer groups = {0};

	for (size_t i = 0; r->ties && i < r->ties->n_groups; i++)
		buffer_join(&groups, ",", "%s", r->ties->groups[i]);
	message_set(&f->groups, groups.len ? groups.data : attribute_of(r->vm, "firewall", "none"));
	message_set(&f->guard, attribute_of(r->vm, "guard", "off"));
	message_set(&f->nics, attribute_of(r->vm, "nic_guards", "none"));
	if (*f->groups || *f->guard || *f->nics)
		files->firewall = steal_ptr(f);
}

static void warn_of_gaps(struct cli *cli, const Hv__VmRecord *r, const Hv__VmPlan *plan)
{
	for (size_t i = 0; i < plan->n_left_out; i++)
		cli_notice(cli, NOTICE_DROPPED, "disk %s lies outside the storage, and is left out",
			   plan->left_out[i]);
	for (size_t i = 0; i < r->n_left_out; i++)
		cli_notice(cli, NOTICE_DROPPED, "its definition lacks %s", r->left_out[i]);
	if (*r->task)
		cli_notice(cli, NOTICE_IMAGE_DOUBT,
			   "the task '%s' was working on its disks when the copy was made",
			   r->task);
}

static enum hv_rc fetch(struct cli *cli, const struct copy *c, const Hv__VmRecord *record)
{
	_cleanup_message_ Hv__VmSpec *spec = MESSAGE_NEW(vm_spec);
	const struct host_query query = {HV_QUERY_VM_PLAN, &spec->base, .node = c->host};
	_cleanup_replies_ struct host_replies planned = {0};
	enum hv_rc rc = new_vm_name(cli, cli->args[2], spec);
	const Hv__VmPlan *plan;

	spec->lun_copy = MESSAGE_NEW(lun_copy);
	message_set(&spec->lun_copy->storage, c->storage);
	message_set(&spec->lun_copy->wwids, c->wwids.data);
	message_set(&spec->source_xml, record->vm->xml);
	spec->trust = cli->options.trust;
	if (rc == HV_OK)
		rc = new_vm_storage(cli, spec);
	if (rc == HV_OK)
		rc = new_vm_complete(cli, spec);
	if (rc == HV_OK)
		rc = cli_query_one(cli, &query, &planned);
	if (rc != HV_OK)
		return rc;
	plan = planned.at[0].body;
	if (!plan->files->lun_copy) /* it has planned a clone of the original */
		return cli_fail(cli, HV_REFUSED, "hvcluster upgrade status",
				"%s has a release that cannot read a copy", c->host);
	keep_firewall(record, plan->files);
	warn_of_gaps(cli, record, plan);
	return new_vm_carry_out(cli, &(struct new_vm){"import", .done = "fetched"}, c->wwids.data,
				plan, &planned);
}

enum hv_rc cmd_storage_fetch(struct cli *cli)
{
	_cleanup_(copy_done) struct copy c = {0};
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[2]);
	const Hv__FoundRecord *found = NULL;

	if (rc == HV_OK)
		rc = find_copy(cli, &c);
	if (rc == HV_OK)
		rc = choose(cli, &c, &found);
	return rc == HV_OK && found ? fetch(cli, &c, found->record) : rc;
}
