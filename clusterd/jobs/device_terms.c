/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/jobs/device_terms.h"

#include "resource/state/level.h"

Hv__DeviceTerms device_terms(const struct cluster *c, const struct vm *vm, hv_node_id host)
{
	Hv__DeviceTerms terms = HV__DEVICE_TERMS__INIT;
	hv_node_id last = vm->downtime.node;
	/* While the gate is closed, the state does not say whether a first start names its host. */
	bool named = gate_open(c, GATE_HOST_DEVICES) ? vm->fitness.named_host == host : !last;

	if (vm->fitness.devices)
		terms.models = vm->fitness.devices;
	if (vm->devices)
		terms.named = vm->devices;
	if (host == last || named || (!last && cluster_node_count(c) == 1))
		terms.unknown = HV__DEVICE_TERMS__UNKNOWN__TAKE;
	else if (!last)
		terms.unknown = HV__DEVICE_TERMS__UNKNOWN__IF_SET_ASIDE;
	return terms;
}
