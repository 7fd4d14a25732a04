/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any bytes as a rule of the firewall and as guards, which owners write. */
#include "proto/firewall_rule.h"

#include "tests/fuzz/fuzz.h"

#include <string.h>

static void check_rule(const struct firewall_rule *r)
{
	hv_assert(r->protocol && r->protocol <= PROTOCOL_TCP_AND_UDP &&
		  r->n_ports <= FIREWALL_RANGES_MAX);
	for (size_t i = 0; i < r->n_ports; i++)
		hv_assert(r->ports[i].first && r->ports[i].first <= r->ports[i].last);
	hv_assert(r->peer != PEER_ADDRESSES || ip_compare(&r->first, &r->last) <= 0);
	hv_assert((r->peer > PEER_ADDRESSES) == (*r->name != '\0') && !strpbrk(r->name, "/, \n"));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *text = hv_xcalloc(1, size + 1), *fault = NULL, *written = NULL;
	struct firewall_rule rule;
	uint32_t guards, again;

	if (size)
		memcpy(text, data, size);
	fault = firewall_rule_read(text, &rule);
	if (fault)
		hv_assert(!strpbrk(fault, "\033\r\n"));
	else
		check_rule(&rule);
	if (firewall_guards_read(text, &guards)) {
		written = firewall_guards_text(guards);
		hv_assert(firewall_guards_read(written, &again) && again == guards);
	}
	return 0;
}
