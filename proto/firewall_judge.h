/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firewall_judge.h - whether one end reaches another, as the kernel decides it. Pure. */
#ifndef HV_PROTO_FIREWALL_JUDGE_H
#define HV_PROTO_FIREWALL_JUDGE_H

#include "proto/firewall_policy.h"

#define FIREWALL_CLIENT_PORT 50000	 /* Linux and Windows both choose ports around it */
#define FIREWALL_CLIENT_PORTS_FROM 32768 /* the lowest that they choose */
#define FIREWALL_STEPS_MAX 20

struct firewall_end {
	const Hv__FilterPort *port; /* NULL: it is not filtered */
	const char *mac;	    /* NULL: the other end does not see it, as behind a router */
	struct ip_address address;  /* family 0: not known, so that no network of a rule has it */
};

struct firewall_question {
	struct firewall_end client, server;
	int family;
	unsigned protocol; /* a number of IP, or PROTOCOL_PING */
	uint16_t port;
	uint16_t client_port; /* 0: FIREWALL_CLIENT_PORT */
	struct ip_address
	    multicast; /* to which the client sends, and nobody answers; family 0: none */
};

/* Only after FIREWALL_ALLOWED and FIREWALL_EXCEPTED the packet goes on. */
enum firewall_cause {
	FIREWALL_ALLOWED,
	FIREWALL_DENIED,
	FIREWALL_NO_RULE,
	FIREWALL_CLOSED,
	FIREWALL_FOREIGN_ADDRESS,
	FIREWALL_BLOCKED,
	FIREWALL_GUARDED,
	FIREWALL_EXCEPTED,
	FIREWALL_CAUSES,
};

struct firewall_step {
	enum firewall_cause cause;
	bool at_server, of_answer;
	bool of_project;	  /* the project's groups have decided, not the administrators' */
	const char *group, *rule; /* in the policy; NULL: no rule has decided */
};

struct firewall_verdict {
	bool reaches;
	bool depends_on_address; /* a rule with a network was skipped for an unknown address */
	struct firewall_step
	    steps[FIREWALL_STEPS_MAX]; /* only the last may drop; none: all is open */
	size_t n_steps;
};

/* Does a NIC on this bridge take `end` for one of the peer's NICs? `bans`: for a deny or a block. */
bool firewall_peer_has(const Hv__FilterPolicy *policy, const Hv__FilterPeer *peer,
		       const char *bridge, const struct firewall_end *end, bool bans);

/* Follows the first packet of a connection, and its answer. */
struct firewall_verdict firewall_judge(const Hv__FilterPolicy *policy,
				       const struct firewall_question *q);

#endif
