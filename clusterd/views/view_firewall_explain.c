/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firewall explain: judges each pair of NICs and addresses by the message that the hosts get. */
#include "clusterd/firewall/message.h"
#include "clusterd/firewall/prepare.h"
#include "clusterd/network/nic_facts.h"
#include "clusterd/views/view_items.h"
#include "proto/firewall_judge.h"
#include "proto/message.h"
#include "resource/state/firewall.h"
#include "resource/state/network.h"

#include <netinet/in.h>

#define HELP "hvcluster help firewall explain"
#define PATHS_MAX 64
#define PORTS 65536

/* A VM, or a machine outside, which counts as one NIC without a bridge. */
struct party {
	const char *name;
	const struct vm *vm;
	const struct vm_nics *nics;
};

/* One NIC of a party. */
struct end {
	const struct party *party;
	const struct vm_nic *nic;
	Hv__FilterPort *port;
	struct name_list addresses; /* of the question's family; "" if none is known */
};

#define PORT_LOOKS_MAX 256 /* in one request; each judges all rules */

struct inquiry {
	const struct cluster *c;
	const Hv__HvFirewall *firewall;
	struct party client, server;
	struct firewall_question q;
	struct view_budget budget;
	struct ip_address multicast; /* that the request names */
	bool cut;
	unsigned port_looks;
	Hv__FirewallExplainResponse *out;
};

/* ---- the ends */

static void add_addresses(struct end *e, int family, char *const *texts, size_t count)
{
	struct ip_address one;

	for (size_t i = 0; i < count; i++)
		if (ip_read(texts[i], &one) && one.family == family)
			name_list_add(&e->addresses, texts[i]);
}

/* The addresses of cloud-init count if no others are known. */
static struct end end_of(const struct inquiry *in, const struct party *p, size_t nic)
{
	_cleanup_vm_facts_ struct vm_facts facts = {0};
	_cleanup_nic_facts_ struct nic_facts n = {0};
	struct end e = {.party = p, .nic = &p->nics->at[nic]};

	if (!p->vm) {
		add_addresses(&e, in->q.family, (char *const *)&p->name, 1);
		return e;
	}
	for (size_t i = 0; !e.port && i < in->firewall->n_vms; i++)
		if (strcmp(in->firewall->vms[i]->uuid, p->vm->uuid) == 0)
			e.port = firewall_port_of(in->firewall->policy, in->firewall->vms[i],
						  e.nic->mac, e.nic->bridge);
	vm_facts_read(in->c, NULL, p->vm, &facts);
	n = nic_facts_of(&facts, e.nic->mac, e.nic->bridge);
	add_addresses(&e, in->q.family, n.given.at, n.given.count);
	add_addresses(&e, in->q.family, n.listed->addresses.at, n.listed->addresses.count);
	if (!e.addresses.count)
		add_addresses(&e, in->q.family, e.nic->given.at, e.nic->given.count);
	if (!e.addresses.count)
		name_list_add(&e.addresses, "");
	return e;
}

static void end_done(struct end *e)
{
	message_freep(&e->port);
	name_list_done(&e->addresses);
}

/* ---- one path */

static char *step_text(const struct firewall_step *s, const char *vm)
{
	const char *packet = s->of_answer ? "the answer" : "it";
	const char *way = s->at_server != s->of_answer ? "in" : "out";

	switch (s->cause) {
	case FIREWALL_ALLOWED:
		return hv_xasprintf("%s lets %s %s: group %s allows %s", vm, packet, way, s->group,
				    s->rule);
	case FIREWALL_DENIED:
		return hv_xasprintf("%s does not let %s %s: group %s denies %s", vm, packet, way,
				    s->group, s->rule);
	case FIREWALL_NO_RULE:
		return hv_xasprintf("%s does not let %s %s: no rule of %s groups allows it", vm,
				    packet, way,
				    s->of_project ? "the project's" : "the administrators'");
	case FIREWALL_CLOSED:
		return hv_xasprintf("%s passes no packet, because it lacks one of its groups", vm);
	case FIREWALL_BLOCKED:
		return hv_xasprintf("%s does not let %s %s: group %s blocks %s", vm, packet, way,
				    s->group, s->rule);
	case FIREWALL_EXCEPTED:
		return hv_xasprintf("%s does not block %s on its way %s: group %s excepts %s", vm,
				    packet, way, s->group, s->rule);
	case FIREWALL_GUARDED:
		return hv_xasprintf(
		    "%s does not let %s out: its guard dhcp drops a DHCP server's packets", vm,
		    packet);
	case FIREWALL_FOREIGN_ADDRESS:
	case FIREWALL_CAUSES:
		break;
	}
	return hv_xasprintf("%s does not let %s out: its guard allows no such address", vm, packet);
}

/* Takes `text`. */
static void add_step(Hv__FirewallPath *path, const struct firewall_step *s, const char *cause,
		     char *text)
{
	Hv__FirewallStep *step = MESSAGE_NEW(firewall_step);

	step->side = view_str(s->at_server ? "server" : "client");
	step->cause = view_str(cause);
	step->group = view_str(s->group);
	step->rule = view_str(s->rule);
	step->text = text;
	MESSAGE_APPEND(path, steps, step);
}

/* Only a VM with a NIC on another network can route for a private one. */
static bool is_cut_off(const struct cluster *c, const struct end *e)
{
	const struct network *net = cluster_network_on(c, e->nic->bridge);

	for (size_t i = 0; net && net->vni && i < cluster_vm_count(c); i++) {
		const struct vm_nics *nics = firewall_nics_of(c, cluster_vm_at(c, i));
		size_t inside = 0;

		for (size_t k = 0; k < nics->count; k++)
			inside += strcmp(nics->at[k].bridge, net->bridge) == 0;
		if (inside && inside < nics->count)
			return false;
	}
	return net && net->vni;
}

static struct firewall_end judged_end(const struct end *e, const char *address, bool routed)
{
	struct firewall_end end = {.port = e->port,
				   .mac = routed || !*e->nic->mac ? NULL : e->nic->mac};

	if (*address)
		ip_read(address, &end.address);
	return end;
}

/* A deny of the other direction may have only some of the ports that clients choose. */
static void add_port_bounds(const Hv__FilterPolicy *policy, const Hv__FilterPort *port,
			    bool *begins)
{
	for (size_t i = 0; port && i < port->n_groups; i++) {
		const Hv__FilterGroup *g = policy->groups[port->groups[i]];

		for (size_t k = 0; k < g->n_deny; k++) {
			struct firewall_rule r;
			_cleanup_free_ char *fault = firewall_rule_read(g->deny[k], &r);

			for (size_t n = 0; n < r.n_ports; n++)
				begins[r.ports[n].first] = begins[r.ports[n].last + 1] = true;
		}
	}
}

/* "": all of them fare alike. The caller frees. */
static char *lost_client_ports(struct inquiry *in)
{
	_cleanup_free_ bool *begins = hv_xcalloc(PORTS + 1, sizeof(*begins));
	_cleanup_buffer_ struct buffer lost = {0};
	struct firewall_question q = in->q;
	unsigned from = 0;
	bool any_passes = false;

	add_port_bounds(in->firewall->policy, q.client.port, begins);
	add_port_bounds(in->firewall->policy, q.server.port, begins);
	begins[FIREWALL_CLIENT_PORTS_FROM] = begins[PORTS] = true;
	for (unsigned port = FIREWALL_CLIENT_PORTS_FROM; port <= PORTS; port++) {
		bool passes;

		if (!begins[port])
			continue;
		if (++in->port_looks > PORT_LOOKS_MAX)
			return hv_xstrdup("");
		q.client_port = (uint16_t)port;
		passes = port == PORTS || firewall_judge(in->firewall->policy, &q).reaches;
		any_passes |= passes && port < PORTS;
		if (passes && from && lost.len < FIREWALL_RULE_MAX)
			buffer_join(&lost, ",", "%u-%u", from, port - 1);
		from = passes ? 0 : from ? from : port;
	}
	return hv_xstrdup(any_passes && lost.len ? lost.data : "");
}

static void judge(struct inquiry *in, const struct end *client, const struct end *server,
		  Hv__FirewallPath *path)
{
	static const char *const causes[] = {"allowed",		"denied",  "no-rule", "closed",
					     "foreign-address", "blocked", "guarded", "excepted"};
	struct firewall_verdict verdict;

	in->q.client = judged_end(client, path->client_address, path->routed);
	in->q.server = judged_end(server, path->server_address, path->routed);
	in->q.multicast = (struct ip_address){0};
	if (*path->multicast)
		ip_read(path->multicast, &in->q.multicast);
	if (!in->q.client_port && in->q.port)
		path->lost_client_ports = lost_client_ports(in);
	verdict = firewall_judge(in->firewall->policy, &in->q);
	path->reaches = verdict.reaches;
	path->depends_on_address = verdict.depends_on_address;
	for (const struct firewall_step *s = verdict.steps; s < verdict.steps + verdict.n_steps;
	     s++)
		add_step(path, s, causes[s->cause],
			 step_text(s, (s->at_server ? server : client)->party->name));
}

/* ---- all paths */

/* `multicast` may be NULL. */
static void add_paths(struct inquiry *in, size_t client_nic, size_t server_nic, bool routed,
		      const char *multicast)
{
	_cleanup_(end_done) struct end client = end_of(in, &in->client, client_nic);
	_cleanup_(end_done) struct end server = end_of(in, &in->server, server_nic);
	const struct end *alone = !routed		       ? NULL
				  : is_cut_off(in->c, &client) ? &client
				  : is_cut_off(in->c, &server) ? &server
							       : NULL;

	for (size_t i = 0; i < client.addresses.count * server.addresses.count && !in->cut; i++) {
		Hv__FirewallPath *path = MESSAGE_NEW(firewall_path);

		path->family = view_str(in->q.family == AF_INET ? "IPv4" : "IPv6");
		path->client_mac = view_str(client.nic->mac);
		path->server_mac = view_str(server.nic->mac);
		path->client_address = view_str(client.addresses.at[i / server.addresses.count]);
		path->server_address = view_str(server.addresses.at[i % server.addresses.count]);
		path->routed = routed;
		path->multicast = view_str(multicast);
		if (alone)
			add_step(
			    path, &(struct firewall_step){.at_server = alone == &server},
			    "no-router",
			    hv_xasprintf(
				"%s is on a private network that no VM connects with another one",
				alone->party->name));
		else
			judge(in, &client, &server, path);
		in->out->reaches |= path->reaches;
		in->cut = !view_add(&in->budget, &in->out->paths, &in->out->n_paths, path) ||
			  in->out->n_paths == PATHS_MAX;
	}
}

/* VRRP and OSPF usually go by multicast, so they get a second path. */
static void add_family(struct inquiry *in, size_t client_nic, size_t server_nic, bool routed,
		       int family)
{
	const char *usual = routed ? NULL : firewall_multicast_of(in->q.protocol, family);

	in->q.family = family;
	if (in->multicast.family == family)
		add_paths(in, client_nic, server_nic, routed, ip_text(&in->multicast).text);
	if (!in->multicast.family)
		add_paths(in, client_nic, server_nic, routed, NULL);
	if (!in->multicast.family && usual)
		add_paths(in, client_nic, server_nic, routed, usual);
}

static void add_pairs(struct inquiry *in, bool routed)
{
	const struct vm_nics *from = in->client.nics, *to = in->server.nics;

	for (size_t i = 0; i < from->count * to->count && !in->cut; i++) {
		const size_t a = i / to->count, b = i % to->count;

		if (routed != (in->client.vm && in->server.vm &&
			       strcmp(from->at[a].bridge, to->at[b].bridge) != 0))
			continue;
		add_family(in, a, b, routed, AF_INET);
		add_family(in, a, b, routed, AF_INET6);
	}
}

/* Notes the two cases in which a real packet passes although the verdict is no. */
static void note_exceptions(const struct inquiry *in)
{
	const unsigned port = in->q.protocol == IPPROTO_UDP ? in->q.port : 0;

	if (!in->q.client_port && (port == 67 || port == 68 || port == 546 || port == 547))
		MESSAGE_APPEND(
		    in->out, notes,
		    view_str("A DHCP client's own packets need no rule. This judges "
			     "those of another program, unless --client-port is given."));
	if ((!in->client.vm || !in->server.vm) && firewall_needs_nics(in->c))
		MESSAGE_APPEND(in->out, notes,
			       view_str("If the address is a VM's, ask with its name: tag:, "
					"project: and group: also know a VM by its MAC address."));
}

static void note_stale_rules(const struct inquiry *in, const struct party *party)
{
	const struct node *host = party->vm ? firewall_stale_host(in->c, party->vm) : NULL;

	if (host)
		MESSAGE_APPEND(in->out, notes,
			       hv_xasprintf("THIS MAY NOT HOLD YET: %s runs on %s, which is out of "
					    "reach and keeps the rules that it had when it left.",
					    party->name, host->name));
}

/* VMs that share a network are taken to talk on that one. */
static void explain(struct inquiry *in)
{
	Hv__FirewallExplainResponse *out = in->out;

	out->client = view_str(in->client.name);
	out->server = view_str(in->server.name);
	note_stale_rules(in, &in->client);
	note_stale_rules(in, &in->server);
	add_pairs(in, false);
	if (!out->n_paths)
		add_pairs(in, true);
	if (!out->n_paths)
		MESSAGE_APPEND(out, notes,
			       hv_xasprintf("%s has no network interface.",
					    in->client.nics->count ? out->server : out->client));
	else if (out->paths[0]->routed)
		MESSAGE_APPEND(out, notes,
			       view_str("The VMs share no network, so they need a router, which is "
					"not judged here. Behind it, tag:, project: and group: "
					"match only NICs whose addresses are known."));
	if (!out->reaches)
		note_exceptions(in);
	if (in->port_looks > PORT_LOOKS_MAX)
		MESSAGE_APPEND(out, notes,
			       view_str("Rules deny too many ports to judge each that a client may "
					"choose. Ask for one."));
	if (in->cut)
		MESSAGE_APPEND(out, notes,
			       view_str("There are more paths, which were not judged."));
}

static char *read_service(const char *text, struct firewall_question *q)
{
	struct firewall_rule r;
	char *fault = firewall_rule_read(text, &r);
	const bool has_ports = r.protocol == IPPROTO_TCP || r.protocol == IPPROTO_UDP;

	if (fault)
		return fault;
	if (r.protocol == PROTOCOL_TCP_AND_UDP && r.n_ports)
		return hv_xasprintf("'%s' has two protocols: ask for tcp/%u or udp/%u", text,
				    r.ports[0].first, r.ports[0].first);
	if (strchr(text, ',') || r.protocol == PROTOCOL_ANY || r.protocol == PROTOCOL_TCP_AND_UDP ||
	    r.n_ports != has_ports || r.ports[0].first != r.ports[0].last)
		return hv_xasprintf("'%s' is not one service, such as tcp/5432, udp/53 or ping",
				    text);
	q->protocol = r.protocol == PROTOCOL_ICMP || r.protocol == IPPROTO_ICMP ||
			      r.protocol == IPPROTO_ICMPV6
			  ? PROTOCOL_PING
			  : r.protocol;
	q->port = r.ports[0].first;
	return NULL;
}

/* A multicast address may also stand for the server, which is then not judged. */
static char *read_more(const Hv__FirewallExplainRequest *req, struct inquiry *in)
{
	const char *group = *req->multicast ? req->multicast : in->server.vm ? "" : in->server.name;

	if (req->client_port > UINT16_MAX || (req->client_port && !in->q.port))
		return hv_xstrdup("only tcp and udp have a client's port, from 1 to 65535");
	in->q.client_port = (uint16_t)req->client_port;
	if (ip_read(group, &in->multicast) && ip_is_multicast(&in->multicast))
		return NULL;
	in->multicast = (struct ip_address){0};
	return *req->multicast ? hv_xasprintf("'%.64s' is no multicast address", group) : NULL;
}

static struct party party_of(const struct cluster *c, const char *word, bool may_be_address)
{
	static struct vm_nic nowhere = {.mac = "", .bridge = ""};
	static const struct vm_nics outside = {.at = &nowhere, .count = 1};
	const struct vm *vm = cluster_vm_by_name(c, word);
	struct ip_address address;

	if (may_be_address && ip_read(word, &address))
		return (struct party){word, NULL, &outside};
	return (struct party){word, vm, vm ? firewall_nics_of(c, vm) : NULL};
}

enum hv_rc view_firewall_explain(const struct view *v, const Hv__FirewallExplainRequest *req,
				 Hv__ControlResponse *r)
{
	const struct party own = party_of(v->c, req->vm, false),
			   other = party_of(v->c, req->other, true);
	struct inquiry in = {.c = v->c,
			     .client = req->outgoing ? own : other,
			     .server = req->outgoing ? other : own,
			     .budget = {.left = VIEW_BYTES}};
	_cleanup_free_ char *fault = read_service(req->service, &in.q);
	_cleanup_message_ Hv__HvFirewall *firewall = NULL;

	if (!own.nics || !other.nics)
		return view_fail(r, HV_NOT_FOUND, "hvcluster vm list",
				 "there is no VM " SUBJECT_CUT(64),
				 own.nics ? other.name : own.name);
	fault = fault ? fault : read_more(req, &in);
	if (fault || own.vm == other.vm)
		return view_fail(r, HV_BAD_INPUT, HELP, "%s",
				 fault ? fault : "a guest's packets to itself meet no firewall");
	in.firewall = firewall = firewall_message(v->c, kept_cache_main());
	firewall_message_fit(v->c, firewall, FIREWALL_MESSAGE_MAX);
	r->body_case = HV__CONTROL_RESPONSE__BODY_FIREWALL_EXPLAIN;
	r->firewall_explain = in.out = MESSAGE_NEW(firewall_explain_response);
	in.out->service = view_str(req->service);
	explain(&in);
	return HV_OK;
}
