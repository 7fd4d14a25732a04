/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Administrators set and remove the proxy, which must reach every host's state. */
#include "tests/sim/vms.h"

void vms_proxy_wish(struct sim *s, struct host *h)
{
	static char *const urls[] = {"http://one:3128", "https://two:3128", "no url"};
	Hv__ProxyRemove gone = HV__PROXY_REMOVE__INIT;
	Hv__ProxySet set = HV__PROXY_SET__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__Proxy proxy = HV__PROXY__INIT;
	struct prng *r = sim_stream(s, STREAM_API);

	if (!prng_chance(r, 200) || !sim_inject(s, "proxy"))
		return;
	proxy.url = urls[prng_range(r, 0, ARRAY_SIZE(urls) - 1)];
	proxy.exceptions = (char *[]){"example.org", "10.0.0.0/8"};
	proxy.n_exceptions = prng_range(r, 0, 2);
	proxy.user = prng_chance(r, 500) ? "hv" : "";
	proxy.password = "secret";
	set.proxy = &proxy;
	set.keeps_password = prng_chance(r, 300);
	if (prng_chance(r, 700)) {
		cmd.body_case = HV__COMMAND__BODY_PROXY_SET;
		cmd.proxy_set = &set;
	} else {
		cmd.body_case = HV__COMMAND__BODY_PROXY_REMOVE;
		cmd.proxy_remove = &gone;
	}
	admin_ask(s, h, &cmd, 0);
}
