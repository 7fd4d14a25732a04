/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `host adapters` and `host disks`. */
#include "base/size.h"
#include "base/text.h"
#include "cli/output/notice.h"
#include "cli/query.h"

#include <inttypes.h>
#include <jansson.h>
#include <sys/param.h>

/* With --json it shows the reply, too. */
static enum hv_rc ask(struct cli *cli, enum query_number kind, struct host_replies *ret)
{
	enum hv_rc rc = cli_check_name(cli, "host", cli->args[0]);

	if (rc == HV_OK)
		rc = cli_query_one(cli, &(struct host_query){.kind = kind, .node = cli->args[0]},
				   ret);
	if (rc == HV_OK && cli->options.json) {
		json_t *object = json_of(ret->at[0].body);

		json_object_set_new(object, "node", json_text(ret->at[0].node));
		json_show(cli, ret->response, object, false);
	}
	return rc;
}

static void add_adapter(struct table *t, const Hv__HostAdapter *a)
{
	_cleanup_free_ char *addresses = names_joined(a->addresses, a->n_addresses);
	bool lost = strcmp(a->state, "no-link") == 0;

	table_cell(t, BOLD, "%s", a->name);
	if (a->vlan)
		table_cell(t, PLAIN, "vlan %" PRIu32 " on %s", a->vlan, a->parent);
	else
		table_cell(t, PLAIN, "%s", a->kind);
	table_cell(t, lost ? YELLOW : strcmp(a->state, "up") == 0 ? GREEN : DIM, "%s", a->state);
	if (!a->speed_mbit)
		table_cell(t, PLAIN, "%s", "");
	else
		table_cell(t, PLAIN, "%g Gbit/s", a->speed_mbit / 1000.0);
	table_cell(t, PLAIN, "%" PRIu32, a->mtu);
	table_cell(t, PLAIN, "%s", a->master);
	table_cell(t, PLAIN, "%.0" PRIu32, a->guests);
	table_cell(t, YELLOW, "%.0" PRIu64, a->errors);
	table_cell(t, PLAIN, "%s", a->mac);
	table_cell(t, PLAIN, "%s", a->driver);
	table_cell(t, PLAIN, "%s", addresses);
}

enum hv_rc cmd_host_adapters(struct cli *cli)
{
	_cleanup_replies_ struct host_replies replies = {0};
	enum hv_rc rc = ask(cli, HV_QUERY_ADAPTERS, &replies);
	const Hv__HostAdapters *all = replies.at[0].body;
	struct table t;

	if (rc != HV_OK || cli->options.json)
		return rc;
	table_init(&t, 0,
		   "NAME|KIND|STATE|>SPEED|>MTU|PART OF|>GUESTS|>ERRORS|MAC|DRIVER|ADDRESSES");
	for (size_t i = 0; i < all->n_adapters; i++)
		add_adapter(&t, all->adapters[i]);
	table_print(&t, &cli->out);
	table_done(&t);
	return HV_OK;
}

static void add_disk(struct table *t, const Hv__HostDisk *d)
{
	_cleanup_free_ char *mounts = names_joined(d->mounts, d->n_mounts);

	table_cell(t, d->depth ? PLAIN : BOLD, "%*s%s", 2 * (int)MIN(d->depth, 8), "", d->name);
	table_cell(t, PLAIN, "%s%s", d->kind, d->read_only ? ", read-only" : "");
	table_cell(t, PLAIN, "%s", HV_SIZE_TEXT(d->bytes));
	table_cell(t, PLAIN, "%s", d->used_bytes ? HV_SIZE_TEXT(d->used_bytes) : "");
	table_cell(t, PLAIN, "%s", d->state);
	table_cell(t, PLAIN, "%s", d->transport);
	table_cell(t, PLAIN, "%s", d->model);
	table_cell(t, PLAIN, "%s", d->serial);
	table_cell(t, PLAIN, "%s", d->content);
	table_cell(t, PLAIN, "%s", mounts);
}

enum hv_rc cmd_host_disks(struct cli *cli)
{
	_cleanup_replies_ struct host_replies replies = {0};
	enum hv_rc rc = ask(cli, HV_QUERY_DISKS, &replies);
	const Hv__HostDisks *all = replies.at[0].body;
	struct table t;

	if (rc != HV_OK || cli->options.json)
		return rc;
	table_init(&t, 0, "NAME|KIND|>SIZE|>USED|STATE|BUS|MODEL|SERIAL|CONTENT|MOUNTED AT");
	for (size_t i = 0; i < all->n_disks; i++)
		add_disk(&t, all->disks[i]);
	table_print(&t, &cli->out);
	table_done(&t);
	if (all->more)
		cli_notice(cli, NOTICE_TRUNCATED,
			   "the host has more devices; lsblk there shows all");
	return HV_OK;
}
