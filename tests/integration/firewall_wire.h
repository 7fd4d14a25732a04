/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firewall_wire.h - taps on a bridge in a namespace of this process, and hand-made frames between them. */
#ifndef HV_TESTS_INTEGRATION_FIREWALL_WIRE_H
#define HV_TESTS_INTEGRATION_FIREWALL_WIRE_H

#include "hypervisor/firewall/keeper/tables.h"
#include "proto/firewall_judge.h"
#include "proto/message.h"

#include <netinet/in.h>

enum { GUESTS = 3, OUTSIDE = GUESTS, STATIONS };
enum { SYN = 0x02, ACK = 0x10 };

struct station {
	char *tap, *mac;
	struct ip_address v4, v6;
	int fd;
};
extern struct station stations[STATIONS];

struct frame {
	uint8_t at[256];
	size_t len;
};

/* Runs the words of a command, which must succeed. */
void command(const char *fmt, ...) _printf_(1, 2);
/* Enters a new network namespace with the bridge br0. Ends with 77 where that is not allowed. */
void wire_enter(void);
/* With `vlans` the guests are in VLAN 20, which reaches the outside tagged. */
void wire_add_taps(bool vlans);
void load(const Hv__FilterPlan *plan);
Hv__FilterPlan *new_plan(void);
Hv__FilterPort *add_port(Hv__FilterPlan *plan, const char *tap, const char *mac, uint32_t guards);
Hv__FilterGroup *add_group(Hv__FilterPlan *plan, const char *name);
Hv__FilterPeer *add_peer(Hv__FilterPlan *plan, const char *name);
void join(Hv__FilterPort *port, uint32_t group);

/* `first` and `second` are ports; for ICMP `first` has type and code. */
struct frame packet(const struct station *from, const struct station *to, int family,
		    unsigned protocol, unsigned first, unsigned second, uint8_t tcp_flags);
struct frame tagged(struct frame f, uint8_t vlan);
bool arrives(const struct station *from, const struct station *to, struct frame f);

/* firewall_cases.c */
void try_cases(bool vlans);

#endif
