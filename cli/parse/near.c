/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names of VMs and nodes that are near to one that does not exist. */
#include "cli/parse/commands.h"
#include "cli/output/format.h"

#include <string.h>

#define ANSWER_MS 2000

struct names {
	char **items;
	size_t n;
};

static void names_done(struct names *names)
{
	for (size_t i = 0; i < names->n; i++)
		free(names->items[i]);
	free(names->items);
}

static void add(struct names *names, const char *name)
{
	names->items = hv_xrealloc(names->items, names->n + 1, sizeof(*names->items));
	names->items[names->n++] = hv_xstrdup(name);
}

/* An error was reported already, so no other is. */
static Hv__ControlResponse *ask(struct cli *cli, Hv__ControlRequest *request)
{
	Hv__ControlResponse *response = NULL;

	request->version = HV_IPC_VERSION;
	if (client_ask(&cli->client, cli->service, request, ANSWER_MS, &response) !=
	    CLIENT_ANSWERED)
		return NULL;
	if (response->rc == HV_OK && (int)response->body_case == (int)request->body_case)
		return response;
	response_freep(&response);
	return NULL;
}

static void add_nodes(struct cli *cli, struct names *names)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__StatusRequest status = HV__STATUS_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *response = NULL;

	request.body_case = HV__CONTROL_REQUEST__BODY_STATUS;
	request.status = &status;
	response = ask(cli, &request);
	for (size_t i = 0; response && i < response->status->n_nodes; i++)
		add(names, response->status->nodes[i]->name);
}

static void add_vms(struct cli *cli, struct names *names)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__VmListRequest query = HV__VM_LIST_REQUEST__INIT;
	bool more = true;

	request.body_case = HV__CONTROL_REQUEST__BODY_VM_LIST;
	request.vm_list = &query;
	while (more) {
		_cleanup_response_ Hv__ControlResponse *response = ask(cli, &request);
		const Hv__VmListResponse *page = response ? response->vm_list : NULL;

		for (size_t i = 0; page && i < page->n_vms; i++)
			add(names, page->vms[i]->name);
		more = page && page->more && page->n_vms;
		query.after = more ? names->items[names->n - 1] : query.after;
	}
}

static bool is_in(const struct names *names, const char *name)
{
	for (size_t i = 0; i < names->n; i++)
		if (strcmp(names->items[i], name) == 0)
			return true;
	return false;
}

/* The nearest name. If two are equally near, as "web1" and "web2" to "web3", none is meant. */
static const char *nearest(const struct names *names, const char *typed)
{
	const char *found = NULL;
	unsigned least = 3;

	for (size_t i = 0; i < names->n; i++) {
		unsigned d = format_distance(typed, names->items[i]);

		if (strcasecmp(typed, names->items[i]) == 0)
			return names->items[i];
		if (2 * d > strlen(typed) || d > least)
			continue;
		found = d < least ? names->items[i] : NULL;
		least = d;
	}
	return found;
}

/* The hint for `typed`, which was given as a VM (else as a node). */
static char *hint_for(struct cli *cli, const char *typed, bool vm, const struct names *vms,
		      const struct names *nodes)
{
	const struct names *own = vm ? vms : nodes, *others = vm ? nodes : vms;
	const char *name = nearest(own, typed);
	_cleanup_free_ char *title = command_title(cli->command);

	if (is_in(own, typed))
		return NULL;
	if (is_in(others, typed))
		return hv_xasprintf("hvcluster %s show %s", vm ? "host" : "vm", typed);
	if (!name)
		return NULL;
	if (cli->n_args == 1 && command_is_harmless(cli->command))
		return hv_xasprintf("hvcluster %s %s", title, name);
	return hv_xasprintf("hvcluster %s show %s", vm ? "vm" : "host", name);
}

char *near_hint(struct cli *cli)
{
	const char *options[] = {cli->options.on, cli->options.to, cli->options.node};
	_cleanup_(names_done) struct names vms = {0}, nodes = {0};
	char *hint = NULL;

	add_vms(cli, &vms);
	add_nodes(cli, &nodes);
	for (size_t i = 0; i < cli->n_args && !hint; i++) {
		_cleanup_free_ char *word = command_word(cli->command, i);
		_cleanup_free_ char *name = word ? command_word_name(word) : NULL;
		bool vm = name && strcmp(name, "VM") == 0;

		if (vm || (name && strcmp(name, "HOST") == 0))
			hint = hint_for(cli, cli->args[i], vm, &vms, &nodes);
	}
	for (size_t i = 0; i < ARRAY_SIZE(options) && !hint; i++)
		if (options[i])
			hint = hint_for(cli, options[i], false, &vms, &nodes);
	return hint;
}
