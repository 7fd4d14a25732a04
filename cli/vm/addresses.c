/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm addresses`. */
#include "cli/await.h"
#include "cli/output/notice.h"
#include "cli/query.h"
#include "cli/parse/values.h"

#include <jansson.h>

#define WAIT_S 300
#define PAUSE_MS 1000

static bool waits(const struct cli *cli)
{
	return cli->options.wait || cli->options.timeout_s;
}

/* Appends those that the VM's host knows of. */
static enum hv_rc ask_host(struct cli *cli, const Hv__VmInfo *vm, json_t *addresses)
{
	const struct host_query query = {HV_QUERY_ADDRESSES, .node = vm->node, .quiet = waits(cli)};
	_cleanup_replies_ struct host_replies r = {0};
	enum hv_rc rc = *vm->node ? cli_query_one(cli, &query, &r) : HV_OK;
	const Hv__HostAddresses *all = rc == HV_OK ? r.at[0].body : NULL;

	for (size_t i = 0; all && i < all->n_vms; i++)
		for (size_t k = 0;
		     value_is(all->vms[i]->uuid, vm->uuid) && k < all->vms[i]->n_addresses; k++)
			json_array_append_new(addresses, json_text(all->vms[i]->addresses[k]));
	return rc;
}

static enum hv_rc show(struct cli *cli, const Hv__ControlResponse *response, json_t *addresses)
{
	const Hv__VmInfo *vm = response->vm_show->vm;

	if (!json_array_size(addresses))
		cli_notice(cli, NOTICE_NOTHING_FOUND, "no address of VM %s is known: %s", vm->name,
			   *vm->node ? "its guest may still boot, or may lack qemu-guest-agent"
				     : "it does not run");
	if (cli->options.json)
		json_show(cli, response,
			  json_pack("{ss ss sO}", "vm", vm->name, "node", vm->node, "addresses",
				    addresses),
			  false);
	for (size_t i = 0; !cli->options.json && i < json_array_size(addresses); i++)
		out_printf(&cli->out, PLAIN, "%s\n",
			   json_string_value(json_array_get(addresses, i)));
	return HV_OK;
}

/* The VM may change hosts meanwhile, so a host that does not answer is no error. */
static enum hv_rc await_address(struct cli *cli, json_t *addresses)
{
	_cleanup_await_ struct await a = {
	    .cli = cli,
	    .what = "the VM",
	    .hint = "look at its console, and check that the guest runs qemu-guest-agent",
	    .limit_ms = 1000 * (cli->options.timeout_s ? cli->options.timeout_s : WAIT_S),
	    .pause_ms = PAUSE_MS};
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__VmShowRequest body = HV__VM_SHOW_REQUEST__INIT;

	body.name = (char *)cli->args[0];
	request.body_case = HV__CONTROL_REQUEST__BODY_VM_SHOW;
	request.vm_show = &body;
	while (cli_await(&a, &request)) {
		const Hv__VmInfo *vm = a.answer->vm_show->vm;
		_cleanup_free_ char *start = hv_xasprintf("hvcluster vm start %s", body.name);

		if (!vm || (!*vm->node && !value_is(vm->intent, "started")))
			return cli_fail(cli, HV_REFUSED, start,
					"VM %s does not run, so it gets no address", body.name);
		ask_host(cli, vm, addresses);
		if (json_array_size(addresses))
			return show(cli, a.answer, addresses);
	}
	return await_fail(&a, "no address of VM %s is known yet", body.name);
}

enum hv_rc cmd_vm_addresses(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	json_auto_t *addresses = json_array();
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	if (rc != HV_OK)
		return rc;
	if (waits(cli))
		return await_address(cli, addresses);
	rc = cli_ask_vm(cli, false, false, &response);
	if (rc == HV_OK)
		rc = ask_host(cli, response->vm_show->vm, addresses);
	return rc == HV_OK ? show(cli, response, addresses) : rc;
}
