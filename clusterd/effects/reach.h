/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reach.h - the new connections that a VM's groups let through, for a whole class of peers at once.
 *
 * firewall_judge() answers for one connection; tests/unit/test_effects_firewall.c compares the two. A
 * --deny of the other direction counts if it drops the answers to FIREWALL_CLIENT_PORT.
 */
#ifndef HV_CLUSTERD_EFFECTS_REACH_H
#define HV_CLUSTERD_EFFECTS_REACH_H

#include "resource/state/firewall.h"

/* A bit for each port of TCP and UDP, each other protocol, and ping. */
#define TRAFFIC_BITS (2 * 65536 + 256 + 64)
struct traffic {
	uint64_t bits[TRAFFIC_BITS / 64];
};

bool traffic_is_empty(const struct traffic *t);
/* Has it all or nearly all ports of TCP or of UDP? */
bool traffic_is_wide(const struct traffic *t);
void traffic_subtract(struct traffic *t, const struct traffic *other);
void traffic_add(struct traffic *t, const struct traffic *other);
void traffic_invert(struct traffic *t);
/* "tcp/22,80, ping", or "all traffic but udp/53". The caller frees. */
char *traffic_text(const struct traffic *t);

/* All rules of one VM. */
struct vm_rules {
	struct vm_rule {
		struct firewall_rule rule;
		const char *text;
		char *peer; /* as firewall_peer_name() makes it; NULL: none */
		enum firewall_action action;
		const struct firewall_group *group;
		bool of_project;
	} *at;
	size_t count;
	const struct cluster *c;
	bool closes[2][2]; /* by side (the administrators, its project) and direction (in, out) */
	bool closed;	   /* it lacks a group */
};
/* For its NICs on this network; NULL: on one that no group names. */
struct vm_rules vm_rules_of(const struct cluster *c, const struct vm *vm, const char *network);
bool vm_rules_equal(const struct vm_rules *a, const struct vm_rules *b);
/* May both have a connection of this direction, whoever its peer is? */
bool vm_rules_meet(const struct vm_rule *a, const struct vm_rule *b, bool outgoing);
/* Does it concern the connections of this direction? */
bool vm_rule_concerns(const struct vm_rule *r, bool outgoing);
/* Both rules name addresses. */
bool rule_has_addresses_of(const struct firewall_rule *wide, const struct firewall_rule *narrow);
void vm_rules_done(struct vm_rules *rules);
#define _cleanup_vm_rules_ _cleanup_(vm_rules_done)

/* Zeroed, it stands for peers that no rule names. */
struct peers {
	const struct firewall_rule *network; /* they are in this rule's network; may be NULL */
	struct name_list names;		     /* they are members of these */
	const char *matches; /* of one known peer, in place of those: 'y' or 'n' for each rule */
};

/*
 * All names of a VM that these rules name: its tags bring groups with them, and a project's rule that project.
 * False: no VM can be in all of them. Rules with addresses add nothing.
 */
bool names_of_class(const struct cluster *c, const struct vm_rule *const *rules, size_t count,
		    struct name_list *ret);

void reach_of(const struct vm_rules *rules, bool outgoing, const struct peers *peers,
	      struct traffic *ret);

#endif
