/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster cpu: the CPU that every host can give its guests. */
#include "cli/cli.h"

#include "proto/cpu_offer.h"

static bool listed(char *const *names, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(names[i], name) == 0)
			return true;
	return false;
}

static void show_features(const struct out *o, const char *label, char *const *names, size_t count)
{
	char list[HV_CPU_LIST_MAX] = "";

	cpu_list_add(list, sizeof(list), label);
	for (size_t i = 0; i < count; i++)
		cpu_list_add(list, sizeof(list), names[i]);
	if (count)
		out_wrapped(o, 2, list);
}

static bool missing_somewhere(const Hv__CpuResponse *cpu, const char *feature)
{
	for (size_t i = 0; i < cpu->n_hosts; i++) {
		const Hv__HostCpu *host = cpu->hosts[i];

		if (host->known && !listed(host->features, host->n_features, feature))
			return true;
	}
	return false;
}

static void show_hosts(const struct out *o, const Hv__CpuResponse *cpu)
{
	struct table t;

	table_init(&t, 0, "HOST|BEST MODEL|FEATURES THAT ANOTHER HOST LACKS");
	for (size_t i = 0; i < cpu->n_hosts; i++) {
		const Hv__HostCpu *host = cpu->hosts[i];
		char unused[HV_CPU_LIST_MAX] = "";

		for (size_t k = 0; k < host->n_features; k++)
			if (missing_somewhere(cpu, host->features[k]))
				cpu_list_add(unused, sizeof(unused), host->features[k]);
		table_cell(&t, PLAIN, "%s", host->node);
		if (host->known)
			table_cell(&t, PLAIN, "%s", host->n_models ? host->models[0] : "none");
		else
			table_cell(&t, YELLOW, "not reported yet");
		table_cell(&t, PLAIN, "%s", unused);
	}
	table_print(&t, o);
	table_done(&t);
}

enum hv_rc cmd_cpu(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__CpuRequest body = HV__CPU_REQUEST__INIT;
	enum hv_rc rc;

	request.body_case = HV__CONTROL_REQUEST__BODY_CPU;
	request.cpu = &body;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_CPU, &r);
	if (rc != HV_OK)
		return rc;
	if (cli->options.json) {
		json_show(cli, r, json_of(&r->cpu->base), false);
		return HV_OK;
	}
	if (!*r->cpu->model)
		return cli_fail(cli, HV_TRY_AGAIN, "hvcluster host list",
				"no host's libvirt has reported an x86-64 CPU yet");
	if (cli->options.xml) {
		fprintf(cli->out.file, "%s\n", r->cpu->xml);
		return HV_OK;
	}
	show_stale(cli, r);
	out_printf(&cli->out, PLAIN, "The cluster's CPU is %s\n", r->cpu->model);
	show_features(&cli->out, "with", r->cpu->features, r->cpu->n_features);
	show_features(&cli->out, "without", r->cpu->disabled, r->cpu->n_disabled);
	if (r->cpu->address_bits)
		out_printf(&cli->out, PLAIN, "  and %u address bits\n", r->cpu->address_bits);
	if (r->cpu->n_vendors > 1)
		out_printf(&cli->out, YELLOW,
			   "VMs move between hosts of different vendors only by a restart.\n");
	fputc('\n', cli->out.file);
	show_hosts(&cli->out, r->cpu);
	return HV_OK;
}
