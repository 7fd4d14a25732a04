/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/access/grant_network.h"

#include "proto/granted.h"
#include "proto/network_name.h"
#include "proto/sieve.h"
#include "resource/controller/admin.h"
#include "resource/state/level.h"
#include "resource/state/network.h"

static struct answer check_owner(const struct rights *r, const char *project)
{
	if (!rights_know_project(r, cluster_project(r->c, project)))
		return answer_no_project(project);
	if (rights_on_project(r, project) < OWNER)
		return answer_no(HV_NOT_PERMITTED, GRANTED_HINT,
				 "this needs the role owner on project %s", project);
	return answer_ok(0);
}

/* A network's name comes before a bridge's in --net and in replicas' maps, so "br0" would catch others' VMs. */
static struct answer check_name(const Hv__NetworkAdd *add)
{
	const char *rest = text_after(add->name, add->project);

	if (rest && rest[0] == '.' && rest[1] && !strchr(rest + 1, '.'))
		return answer_ok(0);
	return answer_no(
	    HV_NOT_PERMITTED, "another name",
	    "an owner's network is called PROJECT.NAME, with no further dot, such as %s.lan",
	    hv_name_valid(add->project) ? add->project : "team");
}

static struct answer answer_not_own(const char *name)
{
	return answer_no(HV_NOT_FOUND, "hvcluster network list",
			 "your projects have no network " SUBJECT " of their own",
			 hv_name_valid(name) ? name : "?");
}

static struct answer check_own(const struct rights *r, const char *name)
{
	const struct network *net = cluster_network(r->c, name);

	if (!net || !net->project || !rights_know_project(r, cluster_project(r->c, net->project)))
		return answer_not_own(name);
	return check_owner(r, net->project);
}

static struct answer check_add(const struct rights *r, const Hv__NetworkAdd *add)
{
	const struct project *p = cluster_project(r->c, add->project);
	struct answer a;

	if (add->subnets && strcmp(add->subnets->forward_dns, "on") == 0)
		return answer_not_granted(
		    "forwarding names through the hosts, because that is a way out of the network");
	if (add->only_subnets && gate_open(r->c, GATE_SUBNETS))
		return check_own(r, add->name);
	if (!add->is_private || add->mtu > ETHERNET_MTU ||
	    sieve_unlisted(&add->base, "name,is_private,project,mtu,subnets"))
		return answer_not_granted("a network other than a project's private one");
	a = check_name(add);
	if (a.rc == HV_OK)
		a = check_owner(r, add->project);
	if (a.rc != HV_OK)
		return a;
	if (cluster_network(r->c, add->name))
		return answer_no(HV_EXISTS, "another name", "the name " SUBJECT " is taken",
				 add->name);
	if (project_network_count(r->c, p) >= p->max_networks)
		return answer_no(
		    HV_LIMIT, "remove one, or ask an administrator to raise " OPT("--max-networks"),
		    "project " SUBJECT
		    " would exceed its quota of networks: it has %zu, and the limit is %u",
		    p->name, project_network_count(r->c, p), p->max_networks);
	return a;
}

struct answer grant_check_network(const struct rights *r, const Hv__Command *cmd)
{
	if (!gate_open(r->c, GATE_PRIVATE_NETWORKS))
		return answer_not_granted("this command");
	return cmd->body_case == HV__COMMAND__BODY_NETWORK_ADD
		   ? check_add(r, cmd->network_add)
		   : check_own(r, cmd->network_remove->name);
}
