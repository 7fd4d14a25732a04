/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/host/host_facts.h"

#include "base/file.h"
#include "base/plural.h"
#include "base/text.h"
#include "cli/output/format.h"
#include "cli/query.h"
#include "cli/stats/section.h"
#include "proto/message.h"
#include "setup/corosync_conf.h"

#include <inttypes.h>
#include <jansson.h>

static void read_address(hv_node_id id, char **field)
{
	_cleanup_free_ char *text = file_load(COROSYNC_CONF, RING_CONF_MAX, NULL), *why = NULL;
	struct ring_conf conf = {0};

	if (!text || ring_conf_read(text, &conf, &why) != HV_OK)
		return;
	for (size_t i = 0; i < conf.n_nodes; i++)
		if (conf.nodes[i].id == id && conf.nodes[i].address[0])
			message_set(field, conf.nodes[i].address[0]);
	ring_conf_done(&conf);
}

/* NULL: the host has not answered. */
static const Hv__MachineFacts *ask(struct cli *cli, const Hv__NodeInfo *host,
				   struct host_replies *replies)
{
	const struct host_query query = {.kind = HV_QUERY_FACTS,
					 .node = host->name,
					 .quiet = true,
					 .timeout_ms = STATS_SECTION_WAIT_MS};
	Hv__MachineFacts *facts =
	    cli_query(cli, &query, replies) == HV_OK ? replies->at[0].body : NULL;

	if (facts)
		read_address(host->id, &facts->address);
	return facts;
}

json_t *host_facts_json(struct cli *cli, const Hv__NodeInfo *host)
{
	_cleanup_replies_ struct host_replies replies = {0};
	const Hv__MachineFacts *facts = ask(cli, host, &replies);

	return facts ? json_of(&facts->base) : json_null();
}

static void add_known(struct buffer *line, const char *title, const char *value)
{
	if (*value)
		buffer_join(line, ", ", "%s%s", title, value);
}

void host_facts_show(struct cli *cli, const Hv__NodeInfo *host)
{
	_cleanup_replies_ struct host_replies replies = {0};
	_cleanup_buffer_ struct buffer machine = {0}, software = {0};
	const Hv__MachineFacts *f = ask(cli, host, &replies);
	char up[FORMAT_LEN];

	if (!f)
		return;
	add_known(&machine, "address ", f->address);
	add_known(&machine, "", f->cpu_model);
	add_known(&machine, "up for ", format_duration(up, f->uptime_s * 1000));
	add_known(&software, "", f->system);
	add_known(&software, "kernel ", f->kernel);
	add_known(&software, "QEMU ", f->qemu);
	add_known(&software, "libvirt ", f->libvirt);
	out_printf(&cli->out, PLAIN, "%s\n%s\n", machine.data, software.len ? software.data : "");
	if (!f->updates)
		out_printf(&cli->out, PLAIN, "updates: none\n");
	else if (f->updates != FORMAT_NEVER)
		out_printf(&cli->out, YELLOW,
			   "updates: %" PRIu64 " package%s; see 'hvcluster help roll'\n",
			   f->updates, plural(f->updates));
	if (f->reboot_needed)
		out_printf(&cli->out, YELLOW, "an update needs a reboot of the host\n");
}
