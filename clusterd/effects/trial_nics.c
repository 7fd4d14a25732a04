/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/effects/trial_nics.h"

#include "clusterd/firewall/prepare.h"
#include "clusterd/requests/vm_xml.h"
#include "proto/effect_list.h"
#include "proto/message.h"
#include "resource/state/firewall.h"
#include "base/sorted.h"

static int by_uuid(const void *a, const void *b)
{
	return strcmp((*(Hv__DefinedNics *const *)a)->uuid, (*(Hv__DefinedNics *const *)b)->uuid);
}

static bool may_change_ports(const struct cluster *c, const Hv__ForecastTrial *q)
{
	for (size_t i = 0; i < q->n_commands; i++) {
		const Hv__Command__BodyCase body = q->commands[i]->command->body_case;

		if ((effect_row_of(body).topics & q->topics & TOPIC(FIREWALL)) &&
		    (cluster_firewall(c)->n_groups || body == HV__COMMAND__BODY_FIREWALL_SET ||
		     body == HV__COMMAND__BODY_NETWORK_ADD ||
		     body == HV__COMMAND__BODY_NETWORK_REMOVE))
			return true;
	}
	return false;
}

void trial_nics_add(const struct cluster *c, const struct excerpt *e, Hv__ForecastTrial *q)
{
	const size_t count = e ? e->vms.count : cluster_vm_count(c);

	if (!may_change_ports(c, q))
		return;
	q->nics = hv_xcalloc(count + 1, sizeof(void *));
	for (size_t i = 0; i < count; i++) {
		const struct vm *vm = e ? e->vms.items[i] : cluster_vm_at(c, i);
		const struct vm_nics *nics = firewall_nics_of(c, vm);
		Hv__DefinedNics *item = q->nics[q->n_nics++] = MESSAGE_NEW(defined_nics);

		item->uuid = hv_xstrdup(vm->uuid);
		for (size_t k = 0; k < nics->count; k++) {
			MESSAGE_APPEND(item, macs, hv_xstrdup(nics->at[k].mac));
			MESSAGE_APPEND(item, bridges, hv_xstrdup(nics->at[k].bridge));
		}
	}
	qsort(q->nics, q->n_nics, sizeof(void *), by_uuid);
}

static struct vm_nics nics_in_definition(const struct vm *vm)
{
	_cleanup_free_ char *xml = NULL, *why = NULL;
	size_t len;
	_cleanup_doc_ xmlDocPtr doc = vm_xml(vm, &xml, &len, &why) ? tree_read(xml) : NULL;

	return vm_nics_of(doc);
}

struct vm_nics trial_nics_of(const Hv__ForecastTrial *q, const struct vm *vm)
{
	const size_t at = LOWER_BOUND(i, q->n_nics, strcmp(q->nics[i]->uuid, vm->uuid) < 0);
	struct vm_nics nics = {0};

	if (!vm->xml->missing &&
	    !(vm->changes && vm->changes->missing)) /* a tried command has brought it */
		return nics_in_definition(vm);
	if (at == q->n_nics || strcmp(q->nics[at]->uuid, vm->uuid) != 0)
		return nics;
	nics.at = hv_xcalloc(q->nics[at]->n_macs + 1, sizeof(*nics.at));
	for (; nics.count < q->nics[at]->n_macs; nics.count++)
		nics.at[nics.count] =
		    (struct vm_nic){.mac = hv_xstrdup(q->nics[at]->macs[nics.count]),
				    .bridge = hv_xstrdup(q->nics[at]->bridges[nics.count])};
	return nics;
}
