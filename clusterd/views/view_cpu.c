/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The cluster's CPU, and that of each host. */
#include "clusterd/views/view_items.h"

#include "resource/state/cluster_cpu.h"
#include "proto/message.h"

static void split(const char *list, char ***names, size_t *count)
{
	char name[HV_NAME_MAX + 1];

	while (list && cpu_next_name(&list, name)) {
		*names = hv_xrealloc(*names, *count + 1, sizeof(**names));
		(*names)[(*count)++] = hv_xstrdup(name);
	}
}

enum hv_rc view_cpu(const struct view *v, const Hv__CpuRequest *req _unused_,
		    Hv__ControlResponse *r)
{
	struct cluster_cpu cpu;

	r->body_case = HV__CONTROL_RESPONSE__BODY_CPU;
	r->cpu = MESSAGE_NEW(cpu_response);
	if (cluster_cpu(v->c, &cpu)) {
		r->cpu->model = view_str(cpu.model);
		r->cpu->address_bits = cpu.address_bits;
		r->cpu->xml = cluster_cpu_xml(v->c);
		split(cpu.required, &r->cpu->features, &r->cpu->n_features);
		split(cpu.disabled, &r->cpu->disabled, &r->cpu->n_disabled);
	}
	for (size_t i = 0; i < cluster_node_count(v->c); i++) {
		const struct node *n = cluster_node_at(v->c, i);
		Hv__HostCpu *host;

		if (!n->configured)
			continue;
		host = MESSAGE_NEW(host_cpu);
		host->node = view_str(n->name);
		host->known = node_cpu_known(n);
		split(n->setup.cpu_models, &host->models, &host->n_models);
		split(n->setup.cpu_features, &host->features, &host->n_features);
		MESSAGE_APPEND(r->cpu, hosts, host);
	}
	return HV_OK;
}
