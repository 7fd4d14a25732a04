/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `array list` */
#include "cli/lun/array.h"

#include "base/text.h"
#include "cli/output/notice.h"
#include "proto/message.h"

Hv__ArrayItem *array_item(const Hv__ArrayList *list, const char *name)
{
	for (size_t i = 0; i < list->n_arrays; i++)
		if (strcmp(list->arrays[i]->name, name) == 0)
			return list->arrays[i];
	return NULL;
}

bool portal_is(const Hv__PortalState *state, const char *word)
{
	return strcmp(state->state, word) == 0;
}

static void add_host(struct cli *cli, Hv__ArrayList *list, const struct host_reply *r)
{
	const Hv__HostPortals *host = r->body;
	Hv__Initiator *initiator = MESSAGE_NEW(initiator);

	message_set(&initiator->node, r->node);
	message_set(&initiator->name, host->initiator);
	MESSAGE_APPEND(list, initiators, initiator);
	for (size_t i = 0; i < host->n_portals; i++) {
		Hv__PortalState *state = host->portals[i];
		Hv__ArrayItem *item = array_item(list, state->array);

		message_set(&state->node, r->node);
		if (item)
			MESSAGE_APPEND(item, states, message_copy(&state->base));
		else
			cli_notice(cli, NOTICE_LEFT_OVER, "%s has not left portal %s yet%s%s",
				   r->node, state->portal, *state->text ? ": " : "", state->text);
	}
}

static int by_portal(const void *left, const void *right)
{
	const Hv__PortalState *a = *(Hv__PortalState *const *)left;
	const Hv__PortalState *b = *(Hv__PortalState *const *)right;
	const int order = strcmp(a->portal, b->portal);

	return order ? order : strcmp(a->node, b->node);
}

enum hv_rc array_states(struct cli *cli, bool waits, Hv__ControlResponse **ret)
{
	Hv__ArrayListRequest all = HV__ARRAY_LIST_REQUEST__INIT;
	Hv__PortalQuery request = HV__PORTAL_QUERY__INIT;
	const struct host_query query = {HV_QUERY_PORTALS, &request.base, .all = true};
	_cleanup_replies_ struct host_replies hosts = {0};
	enum hv_rc rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_ARRAY_LIST, &all.base, ret);
	Hv__ArrayList *list;

	if (rc != HV_OK)
		return rc;
	list = (*ret)->array_list;
	request.index = waits ? list->index : 0;
	rc = cli_query(cli, &query, &hosts);
	for (const struct host_reply *r = hosts.at; r < hosts.at + hosts.count; r++)
		if (r->body)
			add_host(cli, list, r);
		else
			cli_notice(cli, NOTICE_NOT_CHECKED, "%s: %s", r->node, r->text);
	for (size_t i = 0; i < list->n_arrays; i++)
		if (list->arrays[i]->n_states)
			qsort(list->arrays[i]->states, list->arrays[i]->n_states, sizeof(void *),
			      by_portal);
	return rc;
}

void array_warn_of_initiators(struct cli *cli, const Hv__ArrayList *list)
{
	for (size_t i = 0; i < list->n_initiators; i++) {
		const Hv__Initiator *a = list->initiators[i];
		size_t k = 0;

		while (k < i && strcmp(list->initiators[k]->name, a->name) != 0)
			k++;
		if (k < i && *a->name)
			cli_notice(
			    cli, NOTICE_FINDING,
			    "%s and %s have the same name in /etc/iscsi/initiatorname.iscsi, "
			    "so an array may end the sessions of one for the other",
			    list->initiators[k]->node, a->node);
	}
}

static void add_rows(struct table *t, const Hv__ArrayItem *item)
{
	for (size_t i = 0; i < item->n_states; i++) {
		const Hv__PortalState *s = item->states[i];
		_cleanup_free_ char *targets = names_joined(s->targets, s->n_targets);

		table_cell(t, BOLD, "%s", item->name);
		table_cell(t, PLAIN, "%s", s->portal);
		table_cell(t, PLAIN, "%s", s->node);
		table_cell(t, portal_is(s, "connected") ? GREEN : RED, "%s", s->state);
		table_cell(t, PLAIN, "%s", *s->text ? s->text : targets);
	}
}

static void show(struct cli *cli, const Hv__ArrayList *list)
{
	_cleanup_(table_done) struct table arrays = {0}, hosts = {0};

	table_init(&arrays, 0, "ARRAY|PORTAL|HOST|STATE|TARGETS OR REASON");
	for (size_t i = 0; i < list->n_arrays; i++)
		add_rows(&arrays, list->arrays[i]);
	table_print(&arrays, &cli->out);
	out_printf(&cli->out, PLAIN, "%s\n",
		   list->n_arrays ? "" : "There is no array: hvcluster help array add\n");
	table_init(&hosts, 0, "HOST|INITIATOR");
	for (size_t i = 0; i < list->n_initiators; i++) {
		const char *name = list->initiators[i]->name;

		table_cell(&hosts, BOLD, "%s", list->initiators[i]->node);
		table_cell(&hosts, PLAIN, "%s", *name ? name : "none yet: start iscsid.service");
	}
	table_print(&hosts, &cli->out);
}

enum hv_rc cmd_array_list(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = array_states(cli, false, &r);

	if (rc != HV_OK)
		return rc;
	array_warn_of_initiators(cli, r->array_list);
	if (cli->options.json)
		json_show(cli, r, json_of(&r->array_list->base), false);
	else
		show(cli, r->array_list);
	return HV_OK;
}
