/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any bytes as a probe. As they are, they must not open. With the right HMAC they give a lease only
 * by granting and echoing the one probe that this host has sent.
 */
#include "fence/keeper/probe_wire.h"
#include "fence/lease.h"
#include "proto/message.h"

#include "tests/fuzz/fuzz.h"

#include <string.h>

#define SENT_US 1000
#define NONCE 5

static const struct lease_orders orders = {.self = 1,
					   .on = true,
					   .list = 7,
					   .n_hosts = 2,
					   .hosts = {{1, 1, true, false}, {2, 1, true, true}},
					   .heard_us = HV_US_PER_S};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct lease_guests guests = {0};
	static struct lease l;
	struct probe_key key = probe_key_derive("secret", 6, "lab");
	_cleanup_message_ Hv__Probe *p = probe_open(&key, data, size);
	Hv__Probe answer = HV__PROBE__INIT;
	uint8_t datagram[PROBE_BYTES_MAX];
	bool grants;

	hv_assert(!p);
	if (!size || size > sizeof(datagram) - PROBE_MAC_BYTES)
		return 0;
	memcpy(datagram, data, size);
	p = probe_open(&key, datagram, probe_sign(&key, datagram, size));
	if (!p)
		return 0;
	l = (struct lease){.nonce = NONCE};
	lease_tick(&l, &orders, SENT_US);
	lease_receive(&l, &orders, p, SENT_US + 1);
	lease_tick(&l, &orders, SENT_US + 2);
	grants = p->from == 2 && p->to == 1 && p->list == orders.list && p->grants &&
		 p->echo_nonce == NONCE && p->echo_number == 1 && p->n_guests <= LEASE_GUESTS;
	hv_assert(l.report.from_us == (grants ? SENT_US : 0));
	lease_probe(&l, &orders, 1, &guests, &answer);
	probe_seal(&key, &answer, datagram);
	return 0;
}
