/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Administrators switch the remote API on and off, and the cluster's address finds a holder. */
#include "tests/sim/vms.h"

#include "resource/state/api.h"

void vms_api_wish(struct sim *s, struct host *h)
{
	static char *const addresses[] = {"10.0.0.100/24", "10.0.0.101/24", "fd00::100/64", "",
					  "bad"};
	static char *fields[] = {"enabled", "address", "ca_key"};
	struct prng *r = sim_stream(s, STREAM_API);
	Hv__ApiSettings settings = HV__API_SETTINGS__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__ApiSet set = HV__API_SET__INIT;

	if (!prng_chance(r, 300) || !sim_inject(s, "api set"))
		return;
	settings.enabled = prng_chance(r, 800);
	settings.address = addresses[prng_range(r, 0, ARRAY_SIZE(addresses) - 1)];
	settings.ca_certificate = settings.ca_key = prng_chance(r, 500) ? "one" : "other";
	set.settings = &settings;
	set.fields = fields;
	set.n_fields = prng_range(r, 2, ARRAY_SIZE(fields));
	cmd.body_case = HV__COMMAND__BODY_API_SET;
	cmd.api_set = &set;
	admin_ask(s, h, &cmd, 0);
}

const char *vms_api_wrong(const struct cluster *c, char *buf, size_t size)
{
	const struct api *api = cluster_api(c);
	const struct node *holder = cluster_node(c, api->holder);

	if (api->enabled && api->address ? holder && holder->state == NODE_ONLINE : !api->holder)
		return NULL;
	snprintf(buf, size, "the cluster's address has the wrong holder %u", api->holder);
	return buf;
}
