/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Storages: added, removed, shown. */
#include "cli/storage/storages.h"

#include "base/size.h"
#include "base/text.h"
#include "cli/output/format.h"
#include "cli/lun/lun.h"
#include "cli/output/notice.h"
#include "cli/parse/path_word.h"
#include "cli/storage/storage_rbd.h"
#include "cli/storage/usage.h"
#include "cli/stored.h"
#include "cli/host/zones.h"
#include "proto/message.h"
#include "proto/storage_kind.h"

#include <sys/stat.h>

static enum hv_rc storage_command(struct cli *cli, Hv__Command *command, const char *done)
{
	_cleanup_free_ char *subject = hv_xasprintf("storage %s", cli->args[0]);

	return cli_command(
	    cli, command,
	    &(struct request_words){subject, done, "hvcluster storage list", NULL, NULL});
}

/* Sends a storage_add, with the zone of the command line if that has one. */
static enum hv_rc send_storage(struct cli *cli, Hv__Command *command, const char *done)
{
	char *zone;
	enum hv_rc rc = zones_read_label(cli, cli->options.zone, &zone);

	if (cli->options.zone)
		message_set(&command->storage_add->zone, zone);
	if (rc == HV_OK)
		rc = cli->options.lun ? lun_storage_add(cli, command->storage_add)
				      : storage_command(cli, command, done);
	if (rc == HV_OK)
		zones_warn(cli, zone);
	return rc;
}

static enum hv_rc take_hosts(struct cli *cli, Hv__StorageAdd *add)
{
	_cleanup_free_ char *list =
	    cli->options.only_hosts ? hv_xstrdup(cli->options.only_hosts) : NULL;
	enum hv_rc rc = HV_OK;

	for (char *rest = list; rest && rc == HV_OK;) {
		const char *name = strsep(&rest, ",");

		rc = cli_check_name(cli, "host", name);
		MESSAGE_APPEND(add, hosts, hv_xstrdup(name));
	}
	return rc;
}

static enum hv_rc read_place(struct cli *cli, Hv__StorageAdd *add)
{
	const char *source = cli->options.nfs;
	struct stat st;

	path_words_resolve(cli, 1);
	/* An export that is mounted already may hang. */
	if (!source && stat(cli->args[1], &st) == 0 && S_ISREG(st.st_mode))
		return cli_fail(cli, HV_BAD_INPUT, SAME_COMMAND " with the file's folder",
				TYPED("%s") " is a file, and a storage is a folder or a device",
				cli->args[1]);
	add->place = hv_xstrdup(cli->args[1]);
	storage_place_tidy(add->place);
	add->kind =
	    hv_xstrdup(storage_kind_name(source ? STORAGE_KIND_NFS : storage_kind_at(add->place)));
	if (cli->options.local)
		message_set(&add->kind, storage_kind_name(STORAGE_KIND_LOCAL));
	add->source = hv_xstrdup(source ? source : "");
	return HV_OK;
}

/* NULL: the words and options fit together. */
static const char *misfit(const struct cli *cli)
{
	const struct options *o = &cli->options;

	if (!o->lun && !cli->args[1])
		return "'storage add' needs a PATH, or " OPT("--lun");
	if (!o->lun && o->unmap)
		return OPT("--unmap") " needs " OPT("--lun");
	if (!o->lun)
		return o->full_size || o->take_over || o->no_format
			   ? OPT("--full-size") ", " OPT("--take-over") " and " OPT(
				 "--no-format") " need " OPT("--lun")
			   : NULL;
	if (cli->args[1] || o->nfs || o->local || o->monitors || o->pool || o->user ||
	    o->key_file || o->blocklist || o->skip_host_check)
		return OPT("--lun") " takes no PATH, and no option of another kind of storage";
	return o->no_format && (o->take_over || o->dry_run)
		   ? OPT("--no-format") " excludes " OPT("--take-over") " and " OPT("--dry-run")
		   : NULL;
}

enum hv_rc cmd_storage_add(struct cli *cli)
{
	_cleanup_message_ Hv__StorageAdd *add = MESSAGE_NEW(storage_add);
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = cli_check_name(cli, "storage", cli->args[0]);

	/* Only a LUN has a plan of its own. */
	cli->options.given[OPT_TRIAL] = cli->options.dry_run && !cli->options.lun;
	if (rc == HV_OK && misfit(cli))
		return cli_fail(cli, HV_USAGE, "hvcluster help storage add", AS_WORDED,
				misfit(cli));
	if (rc == HV_OK && cli->options.local && (cli->options.nfs || storage_rbd_is_meant(cli)))
		return cli_fail(cli, HV_USAGE, SAME_WITHOUT("--local"),
				"NFS and RBD are shared, not local");
	if (rc == HV_OK)
		rc = take_hosts(cli, add);
	if (rc == HV_OK && !cli->options.lun)
		rc = storage_rbd_is_meant(cli) ? storage_rbd_read(cli, add) : read_place(cli, add);
	if (rc != HV_OK)
		return rc;
	add->name = hv_xstrdup(cli->args[0]);
	command.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	command.storage_add = add;
	rc = send_storage(cli, &command, "added");
	if (rc == HV_OK && cli->options.local)
		cli_notice(cli, NOTICE_NO_FAILOVER,
			   "VMs on a local storage cannot fail over without a replica: " QUOTED_CMD(
			       "hvcluster help replica add"));
	else if (rc == HV_OK && add->n_hosts == 1)
		cli_notice(cli, NOTICE_NO_FAILOVER,
			   "only %s has this storage, so its VMs cannot fail over", add->hosts[0]);
	if (rc == HV_OK && !cli->options.json && !cli->options.lun)
		out_printf(&cli->out, PLAIN,
			   "The hosts are looking at it now: hvcluster storage show %s\n",
			   add->name);
	return rc;
}

static enum hv_rc change_source(struct cli *cli, Hv__StorageAdd *add)
{
	const struct options *o = &cli->options;
	enum storage_kind kind = storage_kind_find(add->kind);
	bool for_ceph = o->monitors || o->user || o->key_file || o->blocklist || o->no_blocklist;

	if ((o->nfs && kind != STORAGE_KIND_NFS) ||
	    ((o->full_size || o->thin || o->unmap || o->no_unmap) && !lun_is_kind(add->kind)) ||
	    (for_ceph && !storage_kind_has(kind, NEEDS_KEY)))
		return cli_fail(cli, HV_USAGE, "hvcluster help storage set",
				"storage %s is of kind %s, and an option is for another kind",
				add->name, add->kind);
	if (o->full_size && o->thin)
		return cli_fail(cli, HV_USAGE, "hvcluster help storage set",
				OPT("--full-size") " and " OPT("--thin") " exclude each other");
	if (o->unmap && o->no_unmap)
		return cli_fail(cli, HV_USAGE, "hvcluster help storage set",
				OPT("--unmap") " and " OPT("--no-unmap") " exclude each other");
	if (o->unmap || o->no_unmap)
		add->unmaps = o->unmap;
	if (o->full_size && !add->full_size) {
		enum hv_rc rc = lun_check_full_size(cli, add);

		if (rc != HV_OK)
			return rc;
	}
	if (o->full_size || o->thin)
		add->full_size = o->full_size;
	if (o->nfs)
		message_set(&add->source, o->nfs);
	return storage_kind_has(kind, NEEDS_KEY) ? storage_rbd_change(cli, add) : HV_OK;
}

enum hv_rc cmd_storage_set(struct cli *cli)
{
	_cleanup_message_ Hv__Command *command = NULL;
	enum hv_rc rc = stored_fetch(cli, &command);
	Hv__StorageAdd *add;

	if (rc != HV_OK)
		return rc;
	add = command->storage_add;
	rc = stored_set_hosts(cli, &add->hosts, &add->n_hosts);
	if (rc == HV_OK)
		rc = change_source(cli, add);
	if (rc == HV_OK)
		rc = send_storage(cli, command, "changed");
	if (rc == HV_OK && (cli->options.thin || cli->options.full_size))
		lun_tell_of_volumes(cli, add);
	if (rc == HV_OK && add->n_hosts == 1)
		cli_notice(cli, NOTICE_NO_FAILOVER,
			   "only %s has this storage, so its VMs cannot fail over", add->hosts[0]);
	return rc;
}

/* The hosts go on watching a folder, but cannot reach the others. */
static void warn_of_trash(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const Hv__StorageItem *s;

	if (cli_storages(cli, cli->args[0], true, &r) != HV_OK || !r->storage_list->n_storages)
		return;
	s = r->storage_list->storages[0];
	if (s->trash_bytes && *s->source)
		cli_notice(
		    cli, NOTICE_LEFT_OVER,
		    "the trash has %s on this storage, which neither expires nor can be restored "
		    "until the storage is added again",
		    HV_SIZE_TEXT(s->trash_bytes));
}

enum hv_rc cmd_storage_remove(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__StorageRemove body = HV__STORAGE_REMOVE__INIT;
	enum hv_rc rc = cli_check_name(cli, "storage", cli->args[0]);

	if (rc != HV_OK)
		return rc;
	body.name = (char *)cli->args[0];
	body.force = cli->options.force;
	warn_of_trash(cli);
	command.body_case = HV__COMMAND__BODY_STORAGE_REMOVE;
	command.storage_remove = &body;
	return storage_command(cli, &command, "removed");
}

/* ---- showing */

static void list_row(struct table *t, const Hv__StorageItem *s, const Hv__StorageUsage *disks)
{
	_cleanup_buffer_ struct buffer with = {0}, without = {0};
	bool has_space = s->size_bytes && storage_kind_find(s->kind) != STORAGE_KIND_DEVICE;
	char buf[FORMAT_LEN];

	for (size_t i = 0; i < s->n_hosts; i++) {
		const Hv__StorageHost *h = s->hosts[i];

		if (strcmp(h->state, "shown") == 0)
			buffer_join(h->usable ? &with : &without, ", ", "%s", h->node);
		else if (strcmp(h->state, "excluded") != 0)
			buffer_join(h->usable ? &with : &without, ", ", "%s (%s)", h->node,
				    h->state);
	}
	table_cell(t, BOLD, "%s", s->name);
	table_cell(t, PLAIN, "%s", s->kind);
	table_cell(t, PLAIN, "%s", s->place);
	table_cell(t, PLAIN, "%s", s->source);
	table_cell(t, PLAIN, "%s", s->size_bytes ? format_mib(buf, s->size_bytes >> 20) : "-");
	table_cell(t, PLAIN, "%s", has_space ? format_mib(buf, s->free_bytes >> 20) : "-");
	if (has_space)
		table_cell(t, s->nearly_full ? RED : PLAIN, "%u%%", s->used_percent);
	else
		table_cell(t, PLAIN, "-");
	usage_cell(t, PLAIN, disks ? disks->provisioned_bytes : FORMAT_NEVER);
	usage_cell(t, YELLOW,
		   disks && disks->overcommit_bytes ? disks->overcommit_bytes : FORMAT_NEVER);
	table_cell(t, PLAIN, "%u", s->vms);
	table_cell(t, PLAIN, "%s", with.len ? with.data : "");
	table_cell(t, RED, "%s", without.len ? without.data : "");
}

static void show_list(struct cli *cli, const Hv__StorageListResponse *list, const struct usage *u)
{
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, 0,
		   "STORAGE|KIND|PLACE|SOURCE|>SIZE|>FREE|>USE|>PROVISIONED|>OVERCOMMIT|>VMS|HOSTS|"
		   "NOT ON");
	for (size_t i = 0; i < list->n_storages; i++)
		list_row(&t, list->storages[i],
			 usage_of_storage(u->figures, list->storages[i]->name));
	table_print(&t, &cli->out);
	usage_show_error(&cli->out, 0, u);
	for (size_t i = 0; i < list->n_storages; i++)
		if (list->storages[i]->trash_bytes)
			out_printf(&cli->out, DIM,
				   "The trash has %s of %s, and gives way when room is needed.\n",
				   HV_SIZE_TEXT(list->storages[i]->trash_bytes),
				   list->storages[i]->name);
	if (list->upgrading)
		out_printf(&cli->out, PLAIN,
			   "Storages get names when the upgrade is finished. Until then: hvcluster "
			   "storage\n");
	else if (!list->n_storages)
		out_printf(&cli->out, PLAIN, "No storages. Add one: hvcluster help storage add\n");
}

static void show_details(struct cli *cli, const Hv__StorageItem *s)
{
	_cleanup_(table_done) struct table t = {0};
	_cleanup_free_ char *names = names_joined(s->names, s->n_names);

	fputc('\n', cli->out.file);
	table_init(&t, 0, "HOST|STATE|WHY");
	for (size_t i = 0; i < s->n_hosts; i++) {
		table_cell(&t, PLAIN, "%s", s->hosts[i]->node);
		table_cell(&t, s->hosts[i]->usable ? GREEN : RED, "%s", s->hosts[i]->state);
		table_cell(&t, PLAIN, "%s", s->hosts[i]->text);
	}
	table_print(&t, &cli->out);
	if (*s->zone)
		out_printf(&cli->out, PLAIN, "\nZone: %s\n", s->zone);
	if (lun_is_kind(s->kind))
		out_printf(&cli->out, PLAIN,
			   "\nNew volumes are %s%s. The paths: hvcluster storage luns\n",
			   s->full_size ? "of full size" : "thin",
			   s->unmap ? ", and freed room is unmapped" : "");
	if (s->blocklist)
		out_printf(&cli->out, PLAIN, "\nFenced hosts are put on Ceph's blocklist.\n");
	if (s->n_names)
		out_printf(&cli->out, PLAIN, "\nNeeded by %s%s\n", names,
			   s->vms > s->n_names ? " and more: 'hvcluster storage PLACE' lists all"
					       : "");
}

enum hv_rc cmd_storage_list(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	_cleanup_usage_ struct usage u = {.error = ""};
	const char *name = cli->args[0];
	enum hv_rc rc = name ? cli_check_name(cli, "storage", name) : HV_OK;

	if (rc == HV_OK)
		rc = cli_storages(cli, name, false, &response);
	if (rc != HV_OK)
		return rc;
	if (response->storage_list->n_storages)
		usage_ask(cli, NULL, name, &u);
	if (cli->options.json) {
		json_show(cli, response,
			  usage_storages_json(response->storage_list, &u, name != NULL), false);
		return HV_OK;
	}
	show_stale(cli, response);
	show_list(cli, response->storage_list, &u);
	if (name && response->storage_list->n_storages) {
		show_details(cli, response->storage_list->storages[0]);
		usage_show_storage(&cli->out, &u, name);
	}
	return HV_OK;
}
