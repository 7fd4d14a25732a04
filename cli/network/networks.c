/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/network/networks.h"

#include "base/clock.h"
#include "cli/query.h"
#include "proto/message.h"
#include "proto/network_name.h"

#include <string.h>

#define HOSTS_MS 5000 /* a silent host must not hold up the list */
#define READING_MS 20000

static const struct host_query all_hosts = {
    .kind = HV_QUERY_NETWORKS, .all = true, .quiet = true, .timeout_ms = HOSTS_MS};

/* clusterd reads only a few definitions for each request. */
static void await_definitions(struct cli *cli, Hv__NetworkListRequest *query)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	uint64_t end_ms = mono_ms() + READING_MS;
	bool reads = true;

	request.version = HV_IPC_VERSION;
	request.body_case = HV__CONTROL_REQUEST__BODY_NETWORK_LIST;
	request.network_list = query;
	while (reads && mono_ms() < end_ms) {
		_cleanup_response_ Hv__ControlResponse *r = NULL;

		reads = client_ask(&cli->client, cli->service, &request, HOSTS_MS, &r) ==
			    CLIENT_ANSWERED &&
			r->rc == HV_TRY_AGAIN;
	}
}

enum hv_rc networks_fetch(struct cli *cli, const char *name, Hv__ControlResponse **ret)
{
	Hv__NetworkListRequest query = HV__NETWORK_LIST_REQUEST__INIT;

	query.network = (char *)(name ? name : "");
	await_definitions(cli, &query);
	return cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_NETWORK_LIST, &query.base, ret);
}

static void take_sight(Hv__NetworkItem *net, const struct host_reply *from)
{
	const Hv__HostNetworks *seen = from->body;
	Hv__NetworkHost *host = NULL;

	for (size_t i = 0; i < net->n_hosts; i++)
		if (strcmp(net->hosts[i]->node, from->node) == 0)
			host = net->hosts[i];
	if (!host || strcmp(host->state, "excluded") == 0)
		return;
	if (!seen)
		message_set(&host->text, from->text);
	for (size_t i = 0; seen && i < seen->n_sights; i++) {
		if (strcmp(seen->sights[i]->name, net->name) != 0)
			continue;
		host->mtu = seen->sights[i]->mtu;
		host->usable = !*seen->sights[i]->problem;
		message_set(&host->state, host->usable ? "ready" : "lacking");
		message_set(&host->text, seen->sights[i]->problem);
		if (*seen->sights[i]->warning && !*net->warning) {
			_cleanup_free_ char *text =
			    hv_xasprintf("on %s: %s", from->node, seen->sights[i]->warning);

			message_set(&net->warning, text);
		}
	}
}

static void compare_mtus(Hv__NetworkItem *net)
{
	const Hv__NetworkHost *low = NULL, *high = NULL;
	_cleanup_free_ char *text = NULL;

	for (size_t i = 0; i < net->n_hosts; i++) {
		const Hv__NetworkHost *h = net->hosts[i];

		if (!h->usable || !h->mtu)
			continue;
		low = !low || h->mtu < low->mtu ? h : low;
		high = !high || h->mtu > high->mtu ? h : high;
	}
	if (low != high)
		text = hv_xasprintf(
		    "the MTU is %u on %s and %u on %s, where guests lose larger packets", high->mtu,
		    high->node, low->mtu, low->node);
	message_set(&net->warning, text ? text : "");
}

static Hv__HostInterface *listed(Hv__NetworkListResponse *list, const Hv__HostInterface *like)
{
	Hv__HostInterface *item;

	for (size_t i = 0; i < list->n_interfaces; i++)
		if (strcmp(list->interfaces[i]->name, like->name) == 0 &&
		    strcmp(list->interfaces[i]->kind, like->kind) == 0)
			return list->interfaces[i];
	item = MESSAGE_NEW(host_interface);
	item->name = hv_xstrdup(like->name);
	item->kind = hv_xstrdup(like->kind);
	for (size_t i = 0; i < list->n_networks; i++)
		if (strcmp(list->networks[i]->bridge, like->name) == 0)
			message_set(&item->network, list->networks[i]->name);
	MESSAGE_APPEND(list, interfaces, item);
	return item;
}

void networks_ask_hosts(struct cli *cli, Hv__NetworkListResponse *list)
{
	_cleanup_replies_ struct host_replies replies = {0};

	if (cli_query(cli, &all_hosts, &replies) != HV_OK)
		return;
	for (const struct host_reply *r = replies.at; r < replies.at + replies.count; r++) {
		const Hv__HostNetworks *seen = r->body;

		for (size_t i = 0; i < list->n_networks; i++)
			take_sight(list->networks[i], r);
		for (size_t i = 0; seen && i < seen->n_interfaces; i++) {
			Hv__HostInterface *item = listed(list, seen->interfaces[i]);

			MESSAGE_APPEND(item, nodes, hv_xstrdup(r->node));
		}
	}
	for (size_t i = 0; i < list->n_networks; i++)
		if (!list->networks[i]->mtu)
			compare_mtus(list->networks[i]);
}

/* The default stays at 1500 also with jumbo frames, because only virtio can tell a guest of more. */
uint32_t networks_default_mtu(struct cli *cli, const char *name)
{
	_cleanup_replies_ struct host_replies replies = {0};
	uint32_t mtu = 0;

	if (cli_query(cli, &all_hosts, &replies) != HV_OK)
		return 0;
	for (size_t i = 0; i < replies.count; i++) {
		const Hv__HostNetworks *seen = replies.at[i].body;

		for (size_t k = 0; seen && k < seen->n_sights; k++)
			if (strcmp(seen->sights[k]->name, name) == 0)
				return 0;
		if (seen && seen->private_mtu && (!mtu || seen->private_mtu < mtu))
			mtu = seen->private_mtu;
	}
	if (mtu && mtu < PRIVATE_MTU_MIN)
		return PRIVATE_MTU_MIN;
	return mtu < ETHERNET_MTU ? mtu : ETHERNET_MTU;
}
