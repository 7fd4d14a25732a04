/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The firewall in clusterd: its views, what members see of them, its warnings, and the message for hypervisord. */
#include "clusterd/archive/command_words.h"
#include "clusterd/firewall/mirror.h"
#include "clusterd/firewall/prepare.h"
#include "clusterd/grants/granted.h"
#include "hypervisor/firewall/record.h"
#include "proto/firewall_judge.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/level.h"
#include "tests/unit/firewall_world.h"

#define THEIRS "their-db"
#define MACVTAP "<interface type='direct'><source dev='eno1'/></interface>"

static Hv__ControlResponse *r;	 /* the latest answer */
static Hv__FilterRecord *record; /* hypervisord's */
static Hv__HvFirewall *told;	 /* in it */
static struct firewall_mirror mirror;
static bool with_cache;

static void begin(void)
{
	with_projects();
	add_vm("app1", "red", NIC("01", "br0"));
	add_vm("db1", "red", NIC("02", "br0"));
	add_vm(THEIRS, "blue", NIC("03", "br0"));
	put("app1", "tags", "app");
	put("db1", "tags", "db");
	put(THEIRS, "tags", "db");
}

static void end(void)
{
	message_freep(&r);
	message_freep(&record);
	firewall_mirror_forget(&mirror);
	kept_cache_done(kept_cache_main());
	free_world();
}

TestSuite(views, .init = begin, .fini = end);
TestSuite(members, .init = begin, .fini = end);
TestSuite(prepare, .init = begin, .fini = end);
TestSuite(message, .init = begin, .fini = end);

static enum hv_rc call_view(const struct view *v, const Hv__ControlRequest *req)
{
	switch ((int)req->body_case) {
	case HV__CONTROL_REQUEST__BODY_FIREWALL_LIST:
		return view_firewall_list(v, req->firewall_list, r);
	case HV__CONTROL_REQUEST__BODY_FIREWALL_EXPLAIN:
		return view_firewall_explain(v, req->firewall_explain, r);
	case HV__CONTROL_REQUEST__BODY_FIREWALL_TRY:
		return view_firewall_try(v, req->firewall_try, r);
	case HV__CONTROL_REQUEST__BODY_UPGRADE:
		return view_upgrade(v, req->upgrade, r);
	case HV__CONTROL_REQUEST__BODY_VM_SHOW:
		return view_vm_show(v, req->vm_show, r);
	default:
		return view_status(v, req->status, r);
	}
}

/* A member's request passes the check and the filter, as in clusterd. */
static enum hv_rc ask(unsigned body_case, void *body)
{
	static struct rl_status status = {.phase = RL_ACTIVE, .coordinator = 1};
	static struct progress progress;
	struct view v = {.c = w->c, .status = &status, .progress = &progress, .self = 1};
	Hv__ControlRequest req = {.body_case = body_case, .status = body};
	_cleanup_rights_ struct rights rights = {0};
	struct answer a = answer_ok(0);

	message_freep(&r);
	r = MESSAGE_NEW(control_response);
	v.current = true;
	v.kept = with_cache ? kept_cache_main() : NULL;
	v.role = by_ann ? NO_ROLE : ADMIN;
	if (by_ann) {
		v.token = cluster_access_token(w->c, "ann");
		v.rights = &rights;
		rights_init(&rights, w->c, v.token);
		a = granted_request(&v, &req, VIEWER);
	}
	w->rc = a.rc == HV_OK ? call_view(&v, &req) : a.rc;
	if (by_ann)
		sight_filter(&v, r);
	snprintf(w->text, sizeof(w->text), "%s", a.text ? a.text : r->text);
	free(a.text);
	answer_drop_hint(&a);
	return w->rc;
}
#define ASK(BODY, body) ask(HV__CONTROL_REQUEST__BODY_##BODY, body)

static bool answer_has(const char *text)
{
	ProtobufCBinaryData packed = message_pack(&r->base);
	bool found = memmem(packed.data, packed.len, text, strlen(text));

	free(packed.data);
	return found;
}

static enum hv_rc list(char *name, char *of_vm, char *after)
{
	Hv__FirewallListRequest req = HV__FIREWALL_LIST_REQUEST__INIT;

	req.name = name;
	req.vm = of_vm;
	req.after = after;
	return ASK(FIREWALL_LIST, &req);
}

/* "db=2 red:web=0": the listed groups, with the numbers of their VMs. */
static const char *listed(void)
{
	static char text[256];
	size_t len = 0;

	*text = '\0';
	for (size_t i = 0; i < r->firewall_list->n_groups; i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s=%u", i ? " " : "",
					r->firewall_list->groups[i]->name,
					r->firewall_list->groups[i]->vms);
	return text;
}

static enum hv_rc explain(char *server, char *client, char *service)
{
	Hv__FirewallExplainRequest req = HV__FIREWALL_EXPLAIN_REQUEST__INIT;

	req.vm = server;
	req.other = client;
	req.service = service;
	return ASK(FIREWALL_EXPLAIN, &req);
}

/* The last step of the first path. */
static const char *verdict(char *server, char *client, char *service)
{
	const Hv__FirewallPath *path;

	must(explain(server, client, service));
	cr_assert(r->firewall_explain->n_paths);
	path = r->firewall_explain->paths[0];
	return path->n_steps ? path->steps[path->n_steps - 1]->text : "open";
}

static enum hv_rc try_group(const char *line)
{
	_cleanup_message_ Hv__FirewallSet *set = group_command(line);

	return ASK(FIREWALL_TRY, set);
}

static enum hv_rc show(char *name)
{
	Hv__VmShowRequest req = HV__VM_SHOW_REQUEST__INIT;

	req.name = name;
	return ASK(VM_SHOW, &req);
}

static enum hv_rc status(void)
{
	Hv__StatusRequest req = HV__STATUS_REQUEST__INIT;

	return ASK(STATUS, &req);
}

/* As from a saved configuration, so that the group need not exist. */
static void add_vm_naming(char *name, char *project, char *groups, bool is_template)
{
	Hv__KeyValue pair = HV__KEY_VALUE__INIT, *pairs = &pair;
	Hv__VmAdd *m = described(name, project, NIC("09", "br0"));

	pair.key = "firewall";
	pair.value = groups;
	m->attributes = &pairs;
	m->n_attributes = 1;
	m->restored = true;
	m->is_template = is_template;
	must(SENT(VM_ADD, m));
}

/* ---- views */

Test(views, the_list_has_all_groups_one_or_those_of_a_vm)
{
	firewall("add db tag=db vm=app1");
	firewall("add red:web vm=db1");
	firewall("add unused");

	must(list("", "", ""));
	cr_expect_str_eq(listed(), "db=3 red:web=1 unused=0");
	must(list("", "", "db"));
	cr_expect_str_eq(listed(), "red:web=1 unused=0");
	must(list("", "app1", ""));
	cr_expect_str_eq(listed(), "db=3");
	must(list("db", "", ""));
	cr_assert_eq(r->firewall_list->groups[0]->n_named, 1);
	cr_expect_str_eq(r->firewall_list->groups[0]->named[0], "app1");
	refused(list("other", "", ""), HV_NOT_FOUND, "'other'");
	refused(list("", "other", ""), HV_NOT_FOUND, "'other'");
}

Test(views, explain_names_the_rule_that_decides)
{
	cr_expect_str_eq(verdict("db1", "app1", "tcp/5432"), "open");
	firewall("add db tag=db allow=tcp/5432,from=tag:app allow=tcp/22,from=10.0.5.0/24 "
		 "deny=any,from=10.0.5.9");

	cr_expect_str_eq(verdict("db1", "app1", "tcp/5432"),
			 "db1 lets it in: group db allows tcp/5432,from=tag:app");
	cr_expect(r->firewall_explain->reaches);
	cr_expect_str_eq(verdict("db1", THEIRS, "tcp/5432"),
			 "db1 does not let it in: no rule of the administrators' groups allows it");
	cr_expect(!r->firewall_explain->reaches);
	cr_expect(strstr(verdict("db1", "10.0.5.8", "tcp/22"), "allows tcp/22"));
	cr_expect(strstr(verdict("db1", "10.0.5.9", "tcp/22"), "denies any"));
	refused(explain("db1", "app1", "tcp/1-2"), HV_BAD_INPUT, "one service");
	refused(explain("db1", "db1", "ping"), HV_BAD_INPUT, "itself");
	refused(explain("db1", "other", "ping"), HV_NOT_FOUND, "'other'");
}

Test(views, a_packet_must_pass_the_administrators_and_the_projects_groups)
{
	firewall("add db tag=db allow=tcp/22,5432");

	firewall("add red:db vm=db1 allow=tcp/80,5432");

	cr_expect(strstr(verdict("db1", "app1", "tcp/80"), "no rule of the administrators'"));
	cr_expect(strstr(verdict("db1", "app1", "tcp/22"), "no rule of the project's"));
	cr_expect(strstr(verdict("db1", "app1", "tcp/5432"), "group red:db allows"));
}

Test(views, a_tag_in_a_projects_rule_stands_only_for_its_vms)
{
	firewall("add red:app vm=app1 allow=ping,from=tag:db");

	cr_expect(strstr(verdict("app1", "db1", "ping"), "allows"));
	cr_expect(strstr(verdict("app1", THEIRS, "ping"), "no rule"));
}

Test(views, behind_a_router_a_tag_needs_addresses)
{
	add_vm("far", "", NIC("04", "br1"));
	put("far", "tags", "app");
	firewall("add db tag=db allow=ping,from=tag:app");

	cr_expect(strstr(verdict("db1", "far", "ping"), "no rule"));
	put("far", "nic_guards", MAC("04") " addresses=10.0.1.4");
	cr_expect(strstr(verdict("db1", "far", "ping"), "allows"));
}

/* The new NIC 04 may send from the address of the removed NIC 05. */
Test(views, a_vm_does_not_escape_a_deny_by_replacing_its_nic)
{
	add_vm("far", "red", NIC("04", "br1"));
	put("far", "tags", "bad");
	put("far", "nic_guards", MAC("05") " addresses=10.0.1.5");

	firewall("add db tag=db allow=any deny=any,from=tag:bad");

	cr_expect(strstr(verdict("db1", "far", "ping"), "denies"));
	cr_expect_str_eq(r->firewall_explain->paths[0]->client_address, "10.0.1.5");
}

Test(views, explain_gives_up_on_too_many_denied_client_ports)
{
	must(firewall("add db tag=db allow=tcp/22"));
	for (unsigned port = 40000; port < 40400; port += 16) {
		_cleanup_free_ char *line =
		    hv_xasprintf("set db deny=tcp/%u,%u,%u,%u,%u,%u,to=any", port, port + 2,
				 port + 4, port + 6, port + 8, port + 10);

		must(firewall(line));
		must(explain("db1", "app1", "tcp/22"));
		cr_assert(port > 40000 || answer_has("40000-40000,40002-40002"));
	}
	cr_expect(r->firewall_explain->reaches && answer_has("too many ports"));
}

Test(views, removing_an_allow_takes_its_commented_twin_but_a_deny_keeps_it)
{
	must(firewall("add db allow=tcp/22 allow=tcp/22,comment=x deny=ping deny=ping,comment=y"));
	must(firewall("set db -allow=tcp/22 -deny=ping"));
	must(list("db", "", ""));
	cr_expect(!answer_has("tcp/22") && answer_has("ping,comment=y"));
}

Test(views, a_vm_that_lacks_a_group_is_shown_as_closed)
{
	add_vm_naming("lost", "", "gone", false);

	cr_expect(strstr(verdict("db1", "lost", "ping"), "lost passes no packet"));
	must(show("lost"));
	cr_expect(strstr(r->vm_show->firewall_problem, "'hvcluster firewall add gone"));
	must(status());
	cr_expect(answer_has("VM lost passes no packet"));
}

Test(views, a_change_of_guards_is_in_the_history_of_its_vm)
{
	Hv__NicGuard guard = HV__NIC_GUARD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	struct command_words words;

	guard.name = "db1";
	guard.nic = MAC("02");
	guard.guard = "off";
	cmd.actor = "root@host1";
	cmd.body_case = HV__COMMAND__BODY_NIC_GUARD;
	cmd.nic_guard = &guard;

	words = command_words_of(&cmd);

	cr_expect_str_eq(words.action, "nic set");
	cr_expect_str_eq(words.vm, "db1");
	free(words.action);
	free(words.details);
}

/* ---- members */

Test(members, they_see_their_groups_and_those_of_their_vms)
{
	firewall("add db tag=db project=blue allow=ping,from=project:blue");
	firewall("add hidden vm=" THEIRS);
	firewall("add blue:web tag=db");
	firewall("add red:web");

	must(AS_ANN(list("", "", "")));

	cr_expect_str_eq(listed(), "db=1 red:web=0");
	cr_expect(!answer_has("blue") && !answer_has(THEIRS));
	cr_expect(!r->firewall_list->groups[0]->editable && r->firewall_list->groups[1]->editable);
	refused(AS_ANN(list("hidden", "", "")), HV_NOT_FOUND, "no firewall group 'hidden'");
	refused(AS_ANN(list("blue:web", "", "")), HV_NOT_FOUND, "no firewall group 'blue:web'");
	refused(AS_ANN(list("", THEIRS, "")), HV_NOT_FOUND, "no VM");
}

Test(members, explain_takes_and_names_nothing_foreign)
{
	put(THEIRS, "nic_guards", MAC("03") " addresses=10.0.0.3");
	firewall("add db tag=db allow=ping,from=project:blue");

	refused(AS_ANN(explain("db1", THEIRS, "ping")), HV_NOT_FOUND, "no VM");
	refused(AS_ANN(explain(THEIRS, "db1", "ping")), HV_NOT_FOUND, "no VM");
	must(AS_ANN(explain("db1", "10.0.0.3", "ping")));

	cr_expect(answer_has("from=project:...") && !answer_has("blue") && !answer_has(THEIRS));
}

Test(members, a_rule_does_not_tell_a_foreign_vms_name)
{
	must(firewall("add db tag=db allow=ping,from=vm:" THEIRS " allow=ssh,from=vm:app1"));

	must(AS_ANN(list("db", "", "")));
	cr_expect(answer_has("from=vm:...") && answer_has("from=vm:app1") && !answer_has(THEIRS));
	must(AS_ANN(explain("db1", "app1", "ping")));
	cr_expect(!answer_has(THEIRS));
}

Test(members, a_dry_run_tells_nothing_of_other_projects)
{
	put(THEIRS, "tags", "secret");

	must(AS_ANN(try_group("add red:web vm=db1 allow=ping,from=tag:secret")));

	cr_expect_str_eq(r->firewall_try->warning, "no VM of the project has the tag secret yet");
	refused(AS_ANN(try_group("add blue:web")), HV_NOT_FOUND, "no project");
	refused(AS_ANN(try_group("add web")), HV_NOT_PERMITTED, "administrators'");
}

Test(members, an_offered_template_does_not_tell_its_projects_groups)
{
	Hv__ProjectSet offer = HV__PROJECT_SET__INIT;

	add_vm_naming("base", "blue", "blue:secret", true);
	offer.name = "red";
	offer.given = (char *[]){"templates"};
	offer.templates = (char *[]){"base"};
	offer.n_given = offer.n_templates = 1;
	must(SENT(PROJECT_SET, &offer));

	must(AS_ANN(show("base")));
	cr_expect(!answer_has("secret"));
	must(AS_ANN(status()));
	cr_expect(!answer_has("secret"));
}

/* ---- before a command is proposed */

Test(prepare, a_nic_that_cannot_be_filtered_is_refused)
{
	add_vm("direct", "", MACVTAP);
	put("direct", "tags", "web");

	refused(try_group("add web tag=web"), HV_REFUSED, "macvtap");
	refused(try_group("add web vm=direct"), HV_REFUSED, "macvtap");
}

/* ---- the message for hypervisord */

static void take(void *user, const Hv__HvRequest *req)
{
	_cleanup_(firewall_news_done) struct firewall_news news = {0};

	if (!record)
		record = filter_record_new();
	filter_record_change(record, req->firewall_change, &news);
	told = record->wanted;
	*(bool *)user = true;
}

static bool sends(void)
{
	bool sent_one = false;

	firewall_mirror_send(&mirror, w->c, kept_cache_main(), take, &sent_one);
	return sent_one;
}

static const Hv__FilterVm *filter_of(const char *name)
{
	for (size_t i = 0; i < told->n_vms; i++)
		if (strcmp(told->vms[i]->uuid, vm(w, name)->uuid) == 0)
			return told->vms[i];
	return NULL;
}

Test(message, it_is_empty_while_nothing_is_used_and_sent_only_on_change)
{
	put("app1", "guard", "off");
	put("db1", "guard", "off");
	put(THEIRS, "guard", "off");

	cr_assert(sends());
	cr_expect(!told->n_vms && !told->policy->n_groups && !told->policy->n_peers);
	put("app1", "tags", "web");
	vm_start(w, "db1", "");
	cr_expect(!sends());
	put("app1", "guard", "mac");
	cr_assert(sends());
	cr_expect(told->n_vms == 1 && filter_of("app1")->other_nics->guards == GUARD_MAC);
}

Test(message, peers_follow_tags_and_removed_vms)
{
	firewall("add db tag=db allow=ping,from=tag:app");
	cr_assert(sends());
	cr_expect(!told->peers_pending && filter_of("db1")->n_groups == 1);
	cr_expect_str_eq(firewall_peer(told->policy, "tag:app")->macs[0], MAC("01"));

	put(THEIRS, "tags", "app");
	cr_assert(sends());
	cr_expect_eq(firewall_peer(told->policy, "tag:app")->n_macs, 2);
	cr_expect_eq(filter_of(THEIRS)->n_groups, 0);
	vm_remove(w, "app1", false);
	cr_assert(sends());
	cr_expect_eq(firewall_peer(told->policy, "tag:app")->n_macs, 1);
}

Test(message, a_vm_is_closed_until_its_group_exists)
{
	add_vm_naming("lost", "", "gone", false);

	cr_assert(sends());
	cr_expect(filter_of("lost")->closed && !filter_of("db1")->closed);
	firewall("add gone");
	cr_assert(sends());
	cr_expect(!filter_of("lost")->closed && filter_of("lost")->n_groups == 1);
}

/* Each of red's 40 peers is smaller than the administrators' one. */
Test(message, a_project_that_makes_it_too_large_closes_only_its_own_vms)
{
	_cleanup_buffer_ struct buffer tags = {0}, line = {0};

	buffer_printf(&line, "add red:many vm=app1");
	for (int i = 0; i < 40; i++) {
		buffer_join(&tags, ",", "t%d", i);
		buffer_printf(&line, " allow=ping,from=tag:t%d", i);
	}
	put("app1", "tags", tags.data);
	must(firewall(line.data));
	firewall("add db tag=db allow=ping,from=tag:db");
	cr_assert(sends());

	cr_expect(!firewall_message_fit(w->c, told, hv__hv_firewall__get_packed_size(told) - 500));

	cr_expect(filter_of("app1")->closed);
	cr_expect(!filter_of(THEIRS)->closed && firewall_peer(told->policy, "tag:db"));
}

/* `roll` shows this text before it offers to finish, which cannot be undone. */
Test(views, an_upgrade_on_trial_names_the_rules_that_it_will_end)
{
	Hv__UpgradeRequest req = HV__UPGRADE_REQUEST__INIT;

	must(put("app1", "guard", "on,-router"));
	must(firewall("add db tag=db allow=ssh,from=tag:app"));
	w->c->feature = gate_level(GATE_PEER_PLACES) - 1;
	w->c->trial_us = UINT32_MAX;
	with_cache = true;

	must(ask(HV__CONTROL_REQUEST__BODY_UPGRADE, &req));

	cr_expect(strstr(r->upgrade->text, "from=tag:app of group db"), "%s", r->upgrade->text);
}
