/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Named networks in the state: BEFORE / EVENT / AFTER. */
#include "resource/state/network.h"

#include "proto/message.h"
#include "proto/network_name.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

/* `interface` is the bridge, or with a VLAN the uplink; host3 may have an uplink of its own. */
static enum hv_rc add_with(struct world *w, const char *name, uint32_t vlan, const char *interface,
			   const char *of_host3)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__NetworkAdd m = HV__NETWORK_ADD__INIT;
	Hv__HostUplink own = HV__HOST_UPLINK__INIT, *list[] = {&own};

	m.name = (char *)name;
	m.vlan = vlan;
	*(vlan ? &m.uplink : &m.bridge) = (char *)interface;
	own.node = "host3";
	own.uplink = (char *)of_host3;
	m.host_uplinks = list;
	m.n_host_uplinks = of_host3 != NULL;
	cmd.body_case = HV__COMMAND__BODY_NETWORK_ADD;
	cmd.network_add = &m;
	command(w, &cmd);
	return w->rc;
}

static enum hv_rc add(struct world *w, const char *name, uint32_t vlan, const char *interface)
{
	return add_with(w, name, vlan, interface, NULL);
}

static enum hv_rc drop(struct world *w, const char *name)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__NetworkRemove m = HV__NETWORK_REMOVE__INIT;

	m.name = (char *)name;
	cmd.body_case = HV__COMMAND__BODY_NETWORK_REMOVE;
	cmd.network_remove = &m;
	command(w, &cmd);
	return w->rc;
}

Test(brain_networks, names_stand_for_bridges_until_they_are_removed)
{
	struct world *w = world_new(3);

	cr_assert_eq(add(w, "lan", 0, "br0"), HV_OK);
	cr_assert_eq(add(w, "dmz", 20, "eno1"), HV_OK);

	cr_expect_str_eq(cluster_network_at(w->c, 0)->name, "dmz");
	cr_expect_str_eq(network_resolve(w->c, "lan"), "br0");
	cr_expect_str_eq(network_resolve(w->c, "dmz"), "hv-dmz");
	cr_expect_str_eq(network_resolve(w->c, "br1"), "br1");
	cr_expect_eq(drop(w, "dmz"), HV_OK);
	cr_expect_eq(drop(w, "dmz"), HV_NOT_FOUND);
	cr_expect_str_eq(network_resolve(w->c, "dmz"), "dmz");
	world_free(w);
}

Test(brain_networks, a_word_a_bridge_and_a_vlan_each_have_one_meaning)
{
	struct world *w = world_new(3);

	add(w, "lan", 0, "br0");
	add_with(w, "dmz", 20, "eno1", "bond0");

	cr_expect_eq(add(w, "office", 0, "br0"), HV_EXISTS);
	cr_expect_eq(add(w, "office", 0, "hv-dmz"), HV_EXISTS);
	cr_expect_eq(add(w, "office", 0, "lan"), HV_EXISTS);
	cr_expect_eq(add(w, "br0", 30, "eno1"), HV_EXISTS);
	cr_expect_eq(add(w, "office", 20, "bond0"), HV_EXISTS);
	cr_expect_str_eq(w->text, "VLAN 20 on bond0 is network 'dmz' already");
	cr_expect_eq(add(w, "office", 20, "eno2"), HV_OK);
	world_free(w);
}

Test(brain_networks, adding_again_changes_uplinks_and_never_the_vlan)
{
	struct world *w = world_new(3);

	add(w, "dmz", 20, "eno1");

	cr_expect_eq(add(w, "dmz", 30, "eno1"), HV_EXISTS);
	cr_expect_eq(add(w, "dmz", 0, "hv-dmz"), HV_EXISTS);
	cr_expect_eq(add_with(w, "dmz", 20, "bond0", "eno2"), HV_OK);
	cr_assert_eq(cluster_network_count(w->c), 1);
	cr_expect_str_eq(cluster_network(w->c, "dmz")->uplink, "bond0");
	cr_expect_str_eq(cluster_network(w->c, "dmz")->host_uplinks[0].uplink, "eno2");
	world_free(w);
}

Test(brain_networks, bad_requests_and_too_many_are_refused)
{
	struct world *w = world_new(1);
	char name[16];

	cr_expect_eq(add(w, "a b", 0, "br0"), HV_BAD_INPUT);
	cr_expect_eq(add(w, "none", 0, "br0"), HV_BAD_INPUT);
	cr_expect_eq(add(w, "lan", 0, ""), HV_BAD_INPUT);
	cr_expect_eq(add(w, "lan", 0, "sixteen-letters0"), HV_BAD_INPUT);
	cr_expect_eq(add(w, "dmz", 4095, "eno1"), HV_BAD_INPUT);
	cr_expect_eq(add(w, "dmz", 20, ""), HV_BAD_INPUT);
	cr_expect_eq(add(w, "dmz", 20, "-help"), HV_BAD_INPUT);
	cr_expect_eq(add_with(w, "lan", 0, "br0", "eno1"), HV_BAD_INPUT);
	for (uint32_t id = 1; id <= NETWORKS_MAX + 1; id++) {
		snprintf(name, sizeof(name), "v%u", id);
		cr_assert_eq(add(w, name, id, "eno1"), id <= NETWORKS_MAX ? HV_OK : HV_LIMIT);
	}
	world_free(w);
}

Test(brain_networks, a_cluster_of_level_12_has_none)
{
	struct world *w = world_of_level(3, 12);

	cr_expect_neq(add(w, "lan", 0, "br0"), HV_OK);
	cr_expect_eq(cluster_network_count(w->c), 0);
	world_free(w);
}

/* ---- private networks */

static enum hv_rc add_private(struct world *w, char *name, char *project, char *bridge)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__NetworkAdd m = HV__NETWORK_ADD__INIT;

	m.name = name;
	m.is_private = true;
	m.project = project;
	m.bridge = bridge;
	cmd.body_case = HV__COMMAND__BODY_NETWORK_ADD;
	cmd.network_add = &m;
	command(w, &cmd);
	return w->rc;
}

/* `field` is "max_networks", or "networks", which then lists lan. */
static enum hv_rc add_project_with(struct world *w, char *name, char *field)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__ProjectSet m = HV__PROJECT_SET__INIT;

	m.name = name;
	m.adds = true;
	m.given = &field;
	m.n_given = m.max_networks = 1;
	m.networks = (char *[]){"lan"};
	m.n_networks = strcmp(field, "networks") == 0;
	cmd.body_case = HV__COMMAND__BODY_PROJECT_SET;
	cmd.project_set = &m;
	command(w, &cmd);
	return w->rc;
}

Test(brain_networks, a_namesake_gets_neither_the_bridge_nor_the_id_of_a_private_network)
{
	struct world *w = world_new(3);
	_cleanup_free_ char *bridge = NULL;
	uint32_t vni;

	cr_assert_eq(add_private(w, "lan", "", ""), HV_OK);
	bridge = hv_xstrdup(network_resolve(w->c, "lan"));
	vni = cluster_network(w->c, "lan")->vni;
	cr_expect(network_bridge_is_private(bridge));
	cr_expect_eq(add_private(w, "lan", "", ""), HV_OK);
	cr_expect_eq(cluster_network_on(w->c, bridge)->vni, vni);
	cr_expect_eq(add_private(w, "twin", "", bridge), HV_EXISTS);
	cr_expect_eq(add(w, "lan", 0, bridge), HV_EXISTS);

	drop(w, "lan");
	add_private(w, "lan", "", "");

	cr_expect_null(cluster_network_on(w->c, bridge));
	cr_expect_neq(cluster_network(w->c, "lan")->vni, vni);
	cr_expect_eq(add_private(w, "back", "", "br0"), HV_BAD_INPUT);
	cr_expect_eq(add_private(w, "back", "", bridge), HV_OK);
	cr_expect_str_eq(network_resolve(w->c, "back"), bridge);
	world_free(w);
}

Test(brain_networks, a_projects_own_network_is_no_other_projects)
{
	struct world *w = world_new(3);

	cr_expect_eq(add_private(w, "lan", "red", ""), HV_NOT_FOUND);
	cr_assert_eq(add_project_with(w, "red", "max_networks"), HV_OK);
	cr_assert_eq(add_private(w, "lan", "red", ""), HV_OK);

	cr_expect_eq(add_project_with(w, "blue", "networks"), HV_REFUSED);
	cr_assert_eq(add_project_with(w, "blue", "max_networks"), HV_OK);
	cr_expect_eq(add_private(w, "lan", "blue", ""), HV_EXISTS);
	cr_expect(project_may_use(cluster_project(w->c, "red"), cluster_network(w->c, "lan")));
	cr_expect_not(project_may_use(cluster_project(w->c, "blue"), cluster_network(w->c, "lan")));
	world_free(w);
}

Test(brain_networks, a_cluster_of_level_18_has_no_private_ones)
{
	struct world *w = world_of_level(3, 18);

	cr_expect_eq(add_private(w, "lan", "", ""), HV_BAD_INPUT);
	cr_expect_eq(add_project_with(w, "red", "max_networks"), HV_BAD_INPUT);
	cr_expect_eq(cluster_network_count(w->c), 0);
	world_free(w);
}
