/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Pairing, offers, duties and copies. test_brain_replica_switch.c has the failovers. */
#include "tests/unit/replica_world.h"
#include "clusterd/requests/command.h"
#include "clusterd/requests/vm_xml.h"

#include <stdio.h>

TestSuite(replica, .fini = free_sites);

static Hv__KeepDuty keep_of(const char *name)
{
	_cleanup_message_ Hv__ReplicaDuty *duty = duty_of(west, name);

	cr_assert(duty && duty->keep);
	return *duty->keep; /* for its numbers */
}

/* ---- pairing */

static void show_token(uint8_t secret, uint8_t ca_byte)
{
	uint8_t hash[32] = {secret}, ca[32] = {ca_byte};
	Hv__SiteAdd add = site_to_add(west);

	add.token = "t1";
	add.secret_hash = (ProtobufCBinaryData){32, hash};
	add.ca.data = ca;
	SEND(SITE_ADD, site_add, add);
}

static void with_token(void)
{
	Hv__SiteTokenAdd add = HV__SITE_TOKEN_ADD__INIT;
	Hv__SiteGrant grant = grant_of(GIB);
	uint8_t hash[32] = {7};

	west = world_new(1);
	east = site_with_storage();
	cr_assert(!sites_listen(w->c));
	add.id = "t1";
	add.secret_hash = (ProtobufCBinaryData){32, hash};
	add.valid_s = 60;
	add.grant = &grant;
	SEND(SITE_TOKEN_ADD, site_token_add, add);
	cr_assert(w->rc == HV_OK && sites_listen(w->c));
}

Test(replica, a_token_pairs_one_site, .init = with_token)
{
	uint8_t ca[32] = {1};

	show_token(8, 1);
	assert_refused(HV_NOT_FOUND, "not known");
	show_token(7, 1);
	assert_ok();
	cr_assert_eq(cluster_peer_site(w->c, "west")->grant.quota_bytes, GIB);
	cr_assert_str_eq(site_of_caller(w->c, ca, 32, "host1"), "west");
	cr_assert_null(site_of_caller(w->c, ca, 32, "removed-host"));
	show_token(7, 1);
	assert_ok();
	show_token(7, 2);
	assert_refused(HV_REFUSED, "used already");
	cr_assert_eq(site_peer_count(w->c), 1);
}

Test(replica, a_token_expires_and_the_port_closes, .init = with_token)
{
	tick(w, 60000);
	show_token(7, 1);
	assert_refused(HV_NOT_FOUND, "expired");
	cr_assert(!sites_listen(w->c));
}

Test(replica, nothing_is_decided_while_the_gate_is_closed)
{
	Hv__SiteHeard *heard = MESSAGE_NEW(site_heard);
	Hv__SiteAdd add;

	west = world_new(1);
	east = AT(world_of_level(3, 10));
	running_vm(w, "web1", 2);
	add = site_to_add(west);
	SEND(SITE_ADD, site_add, add);
	assert_refused(HV_REFUSED, "needs level 11");
	replica_add("web1", NULL);
	assert_refused(HV_REFUSED, "needs level 11");
	message_set(&heard->site, "west");
	propose_news(east, heard);
	power_cut(east);
	cr_assert(!sites_listen(w->c) && !vm(w, "web1")->replica);
	cr_assert_eq(vm(w, "web1")->state, VM_STARTING);
	vm_add(w, "db", 512, 0, false);
	send_task("clone", "db", "db2", true);
	cr_assert(w->rc == HV_OK && !vm(w, "db2")->tests_replica);
}

Test(replica, the_other_site_learns_that_the_pairing_has_ended, .init = with_web1)
{
	AT(east);
	site_remove(false);
	assert_refused(HV_REFUSED, "still replicated");
	site_remove(true);
	sites_talk();
	cr_assert(cluster_peer_site(west->c, "east")->ended && !vm_replica(vm(east, "web1")));
	cr_assert(keep_of("web1").close);
	assert_role(west, "web1", COPY);
	tick(east, 8 * 86400 * 1000ULL);
	cr_assert(!sites_listen(east->c));
}

/* ---- offers */

Test(replica, an_accepted_offer_makes_a_copy_a_keeper_and_a_sender, .init = with_sites)
{
	_cleanup_message_ Hv__ReplicaDuty *duty = NULL;
	hv_op_id id;

	running_vm(AT(east), "web1", 2);
	vm_set(w, "web1", "priority", "7");
	id = replica_add("web1", NULL);
	cr_assert(op(east, id)->state == OP_RUNNING && !duty_of(east, "web1"));
	sites_talk();
	cr_assert_eq(op(east, id)->state, OP_DONE);
	cr_assert_str_eq(vm_state_shown(vm(west, "web1")), "copy");
	cr_assert_eq(vm(west, "web1")->priority, 7);
	duty = replica_duty(east->c, vm(east, "web1"), 2);
	cr_assert(duty->send->live && duty->send->interval_s == 30);
	cr_assert_arr_eq(duty->send->peer->ca.data, ca_of(west).data, 32);
	cr_assert(!keep_of("web1").whole && !keep_of("web1").close);
}

Test(replica, a_refused_offer_is_told_and_tried_again, .init = with_sites)
{
	Hv__VmAdd own =
	    definition_of(&(Hv__ReplicaWord){.name = "web1", .uuid = (char *)uuid_of("x")});
	uint64_t lines;
	hv_op_id id;

	AT(west);
	west->silent = true;
	SEND(VM_ADD, vm_add, own);
	running_vm(AT(east), "web1", 2);
	id = replica_add("web1", NULL);
	sites_talk();
	cr_assert(op(east, id)->rc == HV_REFUSED && strstr(op(east, id)->text, "this name"));
	lines = cluster_journal_next(west->c);
	tick(west, 61000);
	cr_assert(asks(west) && cluster_journal_next(west->c) == lines);
	vm_remove(west, "web1", false);
	tick(west, 61000);
	sites_talk();
	assert_role(west, "web1", COPY);
	cr_assert(!replica(east, "web1")->offered);
}

Test(replica, the_quota_counts_all_copies_of_a_site, .init = with_web1)
{
	Hv__SiteGrant grant = grant_of(15 * GIB);
	Hv__SiteSet set = HV__SITE_SET__INIT;

	set.name = "east";
	set.grant = &grant;
	AT(west);
	SEND(SITE_SET, site_set, set);
	replicated("web2"); /* of 10 GiB, too */
	cr_assert_eq(keep_of("web2").max_bytes, 5 * GIB);
	cr_assert_eq(keep_of("web1").max_bytes, 15 * GIB, "one that does not fit takes nothing");
	SAYS(west, "web2", .disk_bytes = 5 * GIB);
	running_vm(AT(east), "web3", 1);
	replica_add("web3", NULL);
	sites_talk();
	cr_assert_str_eq(replica(east, "web3")->their_problem, "the quota is used up");
}

Test(replica, an_offer_beyond_the_quota_is_refused_at_once, .init = with_web1)
{
	Hv__SiteGrant grant = grant_of(15 * GIB);
	Hv__ReplicaSettings settings = HV__REPLICA_SETTINGS__INIT;
	Hv__ReplicaSet change = HV__REPLICA_SET__INIT;
	Hv__ReplicaAdd add = HV__REPLICA_ADD__INIT;
	Hv__SiteSet set = HV__SITE_SET__INIT;

	change.vm = "second";
	change.settings = &settings;
	set.name = "east";
	set.grant = &grant;
	AT(west);
	SEND(SITE_SET, site_set, set);
	add.site = "west";
	add.link = "ab";
	add.disk_bytes = 3 * GIB;
	for (int i = 0; i < 2; i++) {
		running_vm(AT(east), add.vm = i ? "second" : "first", 1);
		SEND(REPLICA_ADD, replica_add, add);
		sites_talk();
	}
	cr_assert(!replica(east, "first")->offered);
	cr_assert(strstr(replica(east, "second")->their_problem, "leaves 2048 MiB"));
	/* A change of the settings needs no minute to be heard. */
	AT(east);
	SEND(REPLICA_SET, replica_set, change);
	sites_talk();
	cr_assert(!replica(east, "second")->offered);
}

static void add_again(void)
{
	AT(east);
	replica_remove("web1");
	replica_add("web1", NULL);
	sites_talk();
	cr_assert(replica(east, "web1")->offered && !replica(east, "web1")->their_problem);
	keeper_closes(west, "web1", 0);
	sites_talk();
}

Test(replica, a_new_replication_begins_with_the_former_copy, .init = with_web1)
{
	tick(west, 50000);
	add_again();
	cr_assert_str_eq(replica(west, "web1")->link, replica(east, "web1")->link);
	cr_assert(replica(east, "web1")->sender && keep_of("web1").whole && !keep_of("web1").close);
	cr_assert_eq(cluster_peer_site(west->c, "east")->used_bytes, 10 * GIB);
}

Test(replica, a_copy_that_its_own_site_has_ended_is_not_used_again, .init = with_web1)
{
	AT(west);
	replica_remove("web1");
	keeper_closes(west, "web1", 0);
	AT(east);
	replica_remove("web1");
	replica_add("web1", NULL);
	sites_talk();
	cr_assert(strstr(replica(east, "web1")->their_problem, "earlier replication"));
}

Test(replica, a_site_that_has_paired_again_does_not_overwrite_a_former_copy, .init = with_web1)
{
	Hv__SiteGrant grant = grant_of(0);
	Hv__SiteAdd add = site_to_add(east);

	add.grant = &grant;
	AT(west);
	SEND(SITE_ADD, site_add, add);
	AT(east);
	replica_remove("web1");
	replica_add("web1", NULL);
	sites_talk();
	cr_assert(strstr(replica(east, "web1")->their_problem, "earlier replication"));
}

Test(replica, the_source_learns_that_the_copy_is_lost, .init = with_web1)
{
	sites_talk();
	SAYS(west, "web1", .whole = false);
	sites_talk();
	cr_assert(!replica(east, "web1")->whole);
}

Test(replica, both_sites_learn_that_the_copy_is_damaged, .init = with_web1)
{
	sites_talk();
	SAYS(west, "web1", .problem = "the keeper has failed", .damage = "vda.qcow2 is missing");
	cr_assert(journal_has(west, "vm web1", "replica", "damaged"));
	sites_talk();
	SAYS(east, "web1", .whole = true, .problem = "the line was cut");
	cr_assert(!replica(east, "web1")->whole &&
		  journal_has(east, "vm web1", "replica", "not whole"));
	replica_switch(west, HV__REPLICA_SWITCH__HOW__UNPLANNED, "web1");
	cr_assert_neq(west->rc, HV_OK);
}

static void force_failover_of_site(void)
{
	Hv__ReplicaSwitch request = HV__REPLICA_SWITCH__INIT;

	AT(west);
	request.how = HV__REPLICA_SWITCH__HOW__UNPLANNED;
	request.site = "east";
	request.force = true;
	SEND(REPLICA_SWITCH, replica_switch, request);
	assert_ok();
}

static uint32_t role_after_closing(bool in_doubt)
{
	SAYS(west, "web1", .closed = true, .age_ms = 5000, .in_doubt = in_doubt,
	     .damage = "vda has changed");
	if (replica(west, "web1")->releasing)
		SAYS(west, "web1", .released = true);
	return replica(west, "web1")->role;
}

Test(replica, a_copy_in_doubt_is_taken_only_by_a_decision_that_knows_of_it, .init = with_web1)
{
	replica_switch(west, HV__REPLICA_SWITCH__HOW__UNPLANNED, "web1");
	assert_ok();
	cr_assert_eq(role_after_closing(true), ROLE(COPY));
	replica_switch(west, HV__REPLICA_SWITCH__HOW__UNPLANNED, "web1");
	cr_assert_eq(west->rc, HV_REFUSED);
	replica_switch(west, HV__REPLICA_SWITCH__HOW__UNPLANNED, NULL);
	cr_assert_eq(west->rc, HV_NOT_FOUND);
	force_failover_of_site();
	cr_assert_eq(role_after_closing(true), ROLE(TAKEN));
}

Test(replica, force_takes_no_damaged_copy, .init = with_web1)
{
	force_failover_of_site();
	cr_assert_eq(role_after_closing(false), ROLE(COPY));
	cr_assert(!replica(west, "web1")->forced);
}

Test(replica, a_definition_outside_the_grant_is_not_taken, .init = with_web1)
{
	Hv__VmAdd add =
	    definition_of(&(Hv__ReplicaWord){.name = "web1", .uuid = vm(west, "web1")->uuid});
	char *place = "/srv/vms-of-others";

	add.mem_mib = 2048;
	add.storage = &place;
	add.n_storage = 1;
	report_with(west, "web1", (Hv__ReplicaSeen){.whole = true}, &add);
	cr_assert(vm(west, "web1")->mem_mib == 512 && replica(west, "web1")->problem);
	place = "/srv/vms";
	report_with(west, "web1", (Hv__ReplicaSeen){.whole = true}, &add);
	cr_assert_eq(vm(west, "web1")->mem_mib, 2048);
}

Test(replica, a_strangers_word_is_cleaned_and_cannot_touch_other_vms, .init = with_web1)
{
	_cleanup_message_ Hv__SiteWord *word = site_word(east->c, "west", "");
	Hv__ReplicaWord *web1 = word->vms[0], *own = MESSAGE_NEW(replica_word);

	running_vm(west, "own", 1);
	message_set(&own->uuid, uuid_of("own"));
	message_set(&own->link, web1->link);
	message_set(&own->name, "own");
	own->role = ROLE(TAKEN);
	own->term = 9;
	MESSAGE_APPEND(word, vms, own);
	message_set(&word->cluster, "a\033[2J\xff\nb");
	MESSAGE_APPEND(web1, attribute_keys, hv_xstrdup("managed"));
	MESSAGE_APPEND(web1, attribute_values, hv_xstrdup("off"));
	MESSAGE_APPEND(web1, attribute_keys, hv_xstrdup("priority"));
	web1->settings->interval_s = 1;
	propose_news(west, site_news(west->c, "east", west->index, word, NULL));
	cr_assert_str_eq(cluster_peer_site(west->c, "east")->cluster, "a [2J? b");
	cr_assert(vm(west, "web1")->managed && replica_interval_s(replica(west, "web1")) == 30);
	assert_vm(west, "own", VM_RUNNING, 1);
	cr_assert_null(site_news(west->c, "east", west->index, word, NULL));
}

Test(replica, rules_follow_to_the_copies_and_go_again, .init = with_web1)
{
	replicated("db");
	rule_add(east, "order", HV__RULE_KIND__RULE_AFTER, "web1 db", "", false);
	rule_add(east, "home", HV__RULE_KIND__RULE_NODES, "web1", "host2", false);
	sites_talk();
	cr_assert_eq(cluster_rule_count(west->c), 1);
	cr_assert_str_eq(cluster_rule_by_name(west->c, "order")->members[1]->name, "db");
	rule_add(west, "mine", HV__RULE_KIND__RULE_APART, "web1 db", "", false);
	rule_remove(east, "order");
	sites_talk();
	cr_assert(cluster_rule_count(west->c) == 1 && cluster_rule_by_name(west->c, "mine"));
}

Test(replica, a_new_name_follows, .init = with_web1)
{
	_cleanup_message_ Hv__SiteWord *word = site_word(east->c, "west", "");

	message_set(&word->vms[0]->name, "shop");
	propose_news(west, site_news(west->c, "east", west->index, word, NULL));
	assert_role(west, "shop", COPY);
}

Test(replica, a_leftover_replica_gives_its_name_up, .init = with_web1)
{
	_cleanup_free_ char *former = hv_xasprintf("web1-%.8s", uuid_of("web1"));
	_cleanup_message_ Hv__SiteWord *word = NULL;

	replicated("web2");
	AT(east);
	replica_remove("web1");
	SAYS(east, "web1", .released = true);
	sites_talk();
	word = site_word(east->c, "west", "");
	for (size_t i = 0; i < word->n_vms; i++)
		if (strcmp(word->vms[i]->name, "web2") == 0)
			message_set(&word->vms[i]->name, "web1");
	propose_news(west, site_news(west->c, "east", west->index, word, NULL));
	cr_assert_str_eq(vm(west, "web1")->uuid, vm(east, "web2")->uuid);
	cr_assert_str_eq(vm(west, former)->uuid, vm(east, "web1")->uuid);
}

Test(replica_name, the_definition_has_the_new_one_before_the_next_sync)
{
	static const char given[] = "<domain type='kvm'><name>web1</name><memory>65536</memory>"
				    "<os><type>hvm</type></os></domain>";
	struct vm copy = {.name = "shop", .xml = content_new(given, strlen(given))};
	_cleanup_free_ char *xml = NULL, *why = NULL;
	size_t len;

	cr_assert(vm_xml(&copy, &xml, &len, &why));
	cr_expect(strstr(xml, "<name>shop</name>") && len == strlen(xml), "%s", xml);
	content_unref(copy.xml);
}

Test(replica_name, a_name_in_the_metadata_is_not_the_vms)
{
	static const char given[] =
	    "<domain type='kvm'><name>web1</name><memory>65536</memory>"
	    "<metadata><app xmlns='urn:example'><name>shop</name></app></metadata>"
	    "<os><type>hvm</type></os></domain>";
	struct vm copy = {.name = "shop", .xml = content_new(given, strlen(given))};
	_cleanup_free_ char *xml = NULL, *why = NULL;
	size_t len;

	cr_assert(vm_xml(&copy, &xml, &len, &why));
	cr_expect(!strstr(xml, "web1"), "%s", xml);
	content_unref(copy.xml);
}

Test(replica, two_vms_exchange_their_names, .init = with_web1)
{
	_cleanup_message_ Hv__SiteWord *word = NULL;
	char *name;

	replicated("web2");
	word = site_word(east->c, "west", "");
	name = word->vms[0]->name;
	word->vms[0]->name = word->vms[1]->name;
	word->vms[1]->name = name;
	propose_news(west, site_news(west->c, "east", west->index, word, NULL));
	cr_assert_str_eq(vm(west, "web1")->uuid, vm(east, "web2")->uuid);
	cr_assert_str_eq(vm(west, "web2")->uuid, vm(east, "web1")->uuid);
}

Test(replica, a_failover_without_a_keeper_is_said_to_wait, .init = with_web1)
{
	Hv__ReplicaSwitch failover = HV__REPLICA_SWITCH__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	failover.how = HOW(UNPLANNED);
	failover.vms = (char *[]){"web1"};
	failover.n_vms = 1;
	cmd.body_case = HV__COMMAND__BODY_REPLICA_SWITCH;
	cmd.replica_switch = &failover;
	for (int is_kept = 1; is_kept >= 0; is_kept--) {
		_cleanup_(command_plan_done) struct command_plan plan = {0};
		struct vm_replica *r = vm(west, "web1")->replica;
		const hv_node_id keeper = r->keeper;

		r->keeper = is_kept ? keeper : 0;
		cr_assert_eq(command_prepare(west->c, &cmd, &plan), HV_OK);
		r->keeper = keeper;
		cr_assert_eq(!plan.warning || !strstr(plan.warning, "WAITS"), is_kept);
	}
}

Test(replica, a_long_word_comes_in_pages_and_its_news_in_several_events, .init = with_sites)
{
	_cleanup_message_ Hv__SiteWord *first = NULL, *second = NULL;
	char name[HV_NAME_MAX + 1];
	int events = 0;

	east->twin = west->twin = false;
	AT(east)->silent = true;
	for (int i = 0; i < 80; i++) {
		char disks[REPLICA_LIST_MAX][40], *list[REPLICA_LIST_MAX];
		Hv__ReplicaSettings settings = {.base.descriptor =
						    &hv__replica_settings__descriptor,
						.n_skipped_disks = REPLICA_LIST_MAX,
						.skipped_disks = list};

		for (int k = 0; k < REPLICA_LIST_MAX; k++)
			snprintf(list[k] = disks[k], sizeof(disks[k]), "d%035d", k);
		snprintf(name, sizeof(name), "vm%d", i);
		vm_add(east, name, 1, 0, false);
		replica_add(name, &settings);
	}
	first = site_word(east->c, "west", "");
	second = site_word(east->c, "west", first->vms[first->n_vms - 1]->uuid);
	cr_assert(first->more && !second->more && first->n_vms + second->n_vms == 80);
	while (second->n_vms)
		MESSAGE_APPEND(first, vms, second->vms[--second->n_vms]);
	first->more = false;
	answers_offers(west, first);
	for (size_t i = 0; i < first->n_vms; i++)
		first->vms[i]->settings->paused = true;
	for (Hv__SiteHeard *news; (news = site_news(west->c, "east", west->index, first, NULL));
	     events++)
		propose_news(west, news);
	cr_assert(events == 2 && replica_vm_count(west->c) == 80);
	for (size_t i = 0; i < 80; i++)
		cr_assert(replica_vm_at(west->c, i)->replica->settings.paused);
}

/* ---- a copy */

Test(replica, a_copy_refuses_what_would_start_or_change_it, .init = with_web1)
{
	vm_start(AT(west), "web1", "");
	assert_refused(HV_REFUSED, "is the replica");
	cr_assert(strstr(w->hint, "at site east"));
	vm_set(w, "web1", "priority", "1");
	assert_refused(HV_REFUSED, "is the replica");
	send_task("snapshot", "web1", NULL, false);
	assert_refused(HV_REFUSED, "is the replica");
	send_task("delete", "web1", NULL, false);
	assert_refused(HV_REFUSED, "is replicated");
	vm_set(AT(east), "web1", "managed", "off");
	assert_refused(HV_REFUSED, "is replicated");
}

Test(replica, a_copy_that_was_started_by_hand_is_stopped, .init = with_web1)
{
	observed(west, 3, "web1", RUNNING, HV__CAUSE__CAUSE_NONE);
	cr_assert(vm(west, "web1")->state == VM_STOPPING && replica(west, "web1")->releasing);
}

Test(replica, a_removal_with_disks_ends_the_replication_and_leaves_the_copy, .init = with_web1)
{
	vm_stop(AT(east), "web1", true);
	all_succeed(w);
	send_task("delete", "web1", NULL, false);
	steps_succeed();
	cr_assert(!vm(east, "web1") && !replica_vm_count(east->c));
	sites_talk();
	cr_assert(keep_of("web1").close && keep_of("web1").whole);
}

Test(replica, an_ended_copy_stays_and_is_deleted_once_it_is_released, .init = with_web1)
{
	_cleanup_message_ Hv__ReplicaDuty *last = NULL;

	AT(east);
	replica_remove("web1");
	last = duty_of(east, "web1");
	cr_assert(last->ended && !last->send);
	SAYS(east, "web1", .released = true);
	cr_assert_null(vm(east, "web1")->replica);
	sites_talk();
	cr_assert(keep_of("web1").close && keep_of("web1").whole);
	AT(west);
	send_task("delete", "web1", NULL, false);
	assert_refused(HV_TRY_AGAIN, "not closed");
	keeper_closes(west, "web1", 0);
	send_task("delete", "web1", NULL, false);
	steps_succeed();
	cr_assert(!vm(west, "web1") && !replica_vm_count(west->c));
}

Test(replica, a_lost_keeper_is_fenced_before_another_one_is_named, .init = with_web1)
{
	cr_assert_eq(replica(west, "web1")->keeper, 1);
	view(west, "23", "", false);
	assert_node(west, 1, NODE_FENCING);
	cr_assert_eq(replica(west, "web1")->keeper, 1);
	fence_result(west, 1, HV_OK);
	cr_assert_eq(replica(west, "web1")->keeper, 2);
}

Test(replica, a_keeper_is_told_since_when_the_copy_is_whole, .init = with_web1)
{
	_cleanup_message_ Hv__ReplicaDuty *whole = duty_of(west, "web1"), *lost = NULL;

	cr_assert(whole->keep->whole && whole->keep->whole_s);
	SAYS(west, "web1", .whole = false);
	lost = duty_of(west, "web1");
	cr_assert_not(lost->keep->whole);
}

Test(replica, a_drain_waits_for_the_keepers_release, .init = with_web1)
{
	uint64_t former = replica(west, "web1")->serial;

	node_drain(west, "host1");
	SAYS(west, "web1", .released = true, .serial = former);
	cr_assert_eq(node(west, 1)->admin, NODE_DRAINING);
	SAYS(west, "web1", .released = true);
	cr_assert(node(west, 1)->admin == NODE_MAINTENANCE && replica(west, "web1")->keeper == 2);
}

Test(replica, a_shutdown_of_the_site_waits_for_the_keepers_release, .init = with_web1)
{
	Hv__SiteShutdown down = HV__SITE_SHUTDOWN__INIT;
	hv_op_id id;

	AT(west);
	SEND(SITE_SHUTDOWN, site_shutdown, down);
	id = w->op;
	cr_assert(op(w, id)->state == OP_RUNNING && replica(west, "web1")->releasing);
	SAYS(west, "web1", .released = true);
	cr_assert(op(w, id)->state == OP_DONE && !replica(west, "web1")->keeper);
}

Test(replica, a_stopped_vm_is_confirmed_only_if_it_has_not_run_since, .init = with_web1)
{
	uint64_t former;

	vm_stop(east, "web1", false);
	cr_assert_null(duty_of(east, "web1"));
	all_succeed(east);
	former = replica(east, "web1")->serial;
	vm_start(east, "web1", "host2");
	assert_vm(east, "web1", VM_STARTING, 2);
	all_succeed(east);
	vm_stop(east, "web1", false);
	all_succeed(east);
	SAYS(east, "web1", .read = true, .serial = former);
	cr_assert(!replica(east, "web1")->confirmed);
	SAYS(east, "web1", .read = true);
	cr_assert(replica(east, "web1")->confirmed);
}

Test(replica, a_backup_of_a_copy_waits_for_the_hold_and_has_the_rounds_date, .init = with_web1)
{
	AT(west);
	target_add("nas", "/srv/backup", PASSWORD, 0);
	job_add("nightly", NULL, "daily", "", 0);
	job_run("nightly");
	cr_assert(!step_of("web1") && keep_of("web1").hold && keep_of("web1").want_frozen);
	SAYS(west, "web1", .whole = true, .held = true, .held_age_ms = 500000);
	step_succeeds("web1");
	cr_assert_str_eq(run_of("web1")->consistency, "crash");
	cr_assert(run_of("web1")->time_s + 499 <= now_s() &&
		  run_of("web1")->time_s + 502 > now_s());
	cr_assert(!keep_of("web1").hold, "the hold lasts only while the disks are read");
	step_succeeds("web1");
	backup("web1");
	cr_assert(keep_of("web1").hold && !keep_of("web1").want_frozen);
}

Test(replica, a_test_failover_is_a_clone_that_both_sites_remember, .init = with_web1)
{
	AT(west);
	send_task("clone", "web1", "web1-test", true);
	assert_ok();
	cr_assert(!running(w, OP_TASK_STEP, 0) && keep_of("web1").hold);
	SAYS(west, "web1", .whole = true, .held = true);
	steps_succeed();
	all_succeed(w);
	sites_talk();
	cr_assert(!keep_of("web1").hold && replica(east, "web1")->tested_s);
	send_task("clone", "web1", "second", true);
	assert_refused(HV_EXISTS, "web1-test");
	replica_add("web1-test", NULL);
	assert_refused(HV_REFUSED, "test failover");
	cr_assert(!backup_job_covers(&(struct backup_job){.all = true}, vm(w, "web1-test")));
	vm_remove(w, "web1-test", true);
	all_succeed(w);
	cr_assert_null(replica(west, "web1")->test_vm);
}

/* ---- maps of bridges */

static void with_level_11(void)
{
	sites_level = 11;
	with_web1();
}

/* Returns how many of its bridges the sender is to call remapped. */
static size_t set_bridge(struct world *site, char *from, char *to)
{
	Hv__ReplicaMap map = HV__REPLICA_MAP__INIT, *maps = &map;
	Hv__ReplicaSettings settings = HV__REPLICA_SETTINGS__INIT;
	Hv__ReplicaSet set = HV__REPLICA_SET__INIT;
	_cleanup_message_ Hv__ReplicaDuty *duty = NULL;

	map.from = from;
	map.to = to;
	settings.bridges = &maps;
	settings.n_bridges = 1;
	set.vm = "web1";
	set.settings = &settings;
	AT(site);
	SEND(REPLICA_SET, replica_set, set);
	assert_ok();
	duty = duty_of(site, "web1");
	return duty->send->n_remapped;
}

Test(replica, only_a_map_that_was_given_at_this_site_is_new, .init = with_web1)
{
	uint64_t round;

	cr_assert_eq(set_bridge(east, "dmz", "br0"), 1);
	replica_switch(east, HOW(PLANNED), "web1");
	all_succeed(east);
	round = sends_last_round(east, "web1");
	sites_talk();
	keeper_closes(west, "web1", round);
	all_succeed(west);
	sites_talk();
	cr_assert_eq(set_bridge(west, "br0", "dmz"), 0,
		     "the inverted map, as any change repeats it");
	cr_assert_eq(set_bridge(west, "br0", "lan"), 1);
	cr_assert_eq(set_bridge(west, "br0", "lan"), 1);
	sites_talk();
	cr_assert(!replica(east, "web1")->settings.bridges[0].given);
}

Test(replica, no_map_is_new_at_level_11, .init = with_level_11)
{
	cr_assert_eq(set_bridge(east, "dmz", "br0"), 0);
}

/* ---- a lost host */

static void host_is_lost_during_a_stop(void)
{
	vm_stop(east, "web1", false);
	view(east, "13", "", false);
	fence_result(east, 2, HV_OK);
	cr_assert(vm(east, "web1")->state == VM_STOPPED && vm(east, "web1")->find_overlays);
}

Test(replica, a_lost_hosts_stopped_vm_is_sent_if_it_has_no_overlay, .init = with_web1)
{
	_cleanup_message_ Hv__ReplicaDuty *looks = NULL, *sends = NULL;
	uint64_t former = replica(east, "web1")->serial;

	host_is_lost_during_a_stop();
	looks = duty_of(east, "web1");
	cr_assert(looks && looks->send->find_overlays);
	SAYS(east, "web1", .no_overlays = true, .serial = former);
	SAYS(east, "web1", .problem = "an overlay may have its latest writes");
	cr_assert(vm(east, "web1")->find_overlays);
	SAYS(east, "web1", .no_overlays = true);
	sends = duty_of(east, "web1");
	cr_assert(!vm(east, "web1")->find_overlays && !replica(east, "web1")->problem);
	cr_assert(!sends->send->find_overlays && sends->serial > looks->serial);
}

Test(replica, a_lost_hosts_stopped_vm_has_no_sender_at_level_11, .init = with_level_11)
{
	host_is_lost_during_a_stop();
	cr_assert_null(duty_of(east, "web1"));
}

/* ---- alarms */

Test(replica, the_journal_says_behind_and_caught_up_once_each, .init = with_web1)
{
	uint64_t lines = cluster_journal_next(west->c);

	for (int i = 0; i < 20; i++) {
		tick(west, 30000);
		SAYS(west, "web1", .whole = true, .age_ms = 1000);
		cr_assert(!asks(west));
	}
	cr_assert_eq(cluster_journal_next(west->c), lines);
	tick_due(west);
	cr_assert(journal_has(west, "vm web1", "replica", "behind"));
	tick(west, 600000);
	SAYS(west, "web1", .whole = true);
	cr_assert(journal_has(west, "vm web1", "replica", "caught up"));
	cr_assert_eq(cluster_journal_next(west->c), lines + 2);
}

Test(replica, rounds_that_keep_failing_are_behind_at_any_interval, .init = with_web1)
{
	Hv__ReplicaSettings settings = HV__REPLICA_SETTINGS__INIT;
	Hv__ReplicaSet set = HV__REPLICA_SET__INIT;

	settings.interval_s = 86400;
	set.vm = "web1";
	set.settings = &settings;
	AT(east);
	SEND(REPLICA_SET, replica_set, set);
	SAYS(east, "web1", .problem = "disk vdb cannot keep a bitmap");
	tick(east, 20000);
	SAYS(east, "web1", .problem = "disk vdb cannot keep a bitmap");
	cr_assert(!journal_has(east, "vm web1", "replica", "behind"));
	tick(east, 11000);
	cr_assert(journal_has(east, "vm web1", "replica", "behind"));
	replica_switch(east, HOW(PLANNED), "web1");
	assert_refused(HV_REFUSED, "bitmap");
	cr_assert(!journal_has(east, "vm web1", "replica", "caught up"));
	SAYS(east, "web1", .whole = true);
	cr_assert(journal_has(east, "vm web1", "replica", "caught up"));
}

Test(replica, a_site_that_misses_one_answer_is_no_alarm, .init = with_sites)
{
	hears_nothing(east);
	tick(east, 10000);
	asks(east);
	cr_assert(!journal_has(east, "peer site west", "connected", "unreachable"));
	hears_nothing(east);
	tick(east, 30000);
	cr_assert(journal_has(east, "peer site west", "connected", "unreachable"));
	asks(east);
	cr_assert(journal_has(east, "peer site west", "unreachable", "connected"));
}

Test(replica, the_age_counts_the_time_in_which_all_hosts_were_off, .init = with_web1)
{
	west->wall_offset_ms += 3600000;
	power_cut(west);
	cr_assert_geq(replica_age_ms(west->c, replica(west, "web1"), west->now_us), 3600000);
}

Test(replica, a_report_leaves_the_forecast_valid, .init = with_web1)
{
	uint64_t stamp = cluster_forecast_stamp(east->c);

	SAYS(east, "web1", .whole = true, .sent_bytes = 65536);
	cr_assert_eq(cluster_forecast_stamp(east->c), stamp);
}

Test(replica_upgrade, force_is_not_stored_at_level_17, .fini = free_sites)
{
	sites_level = 17;
	with_web1();
	force_failover_of_site();
	cr_assert(!replica(west, "web1")->forced);
}
