/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tags and notes in the brain: what they select, and what follows when they are taken away. */
#include "tests/unit/replica_world.h"

#include "clusterd/jobs/backup_work.h"
#include "clusterd/requests/command.h"
#include "proto/tags.h"
#include "resource/controller/admission.h"

#define KIND(name) HV__RULE_KIND__RULE_##name
#define assert_tags(name, expected) cr_assert_str_eq(or_empty(vm(w, name)->tags), expected)

static const char *or_empty(const char *text)
{
	return text ? text : "";
}

static void with_two_vms(void)
{
	w = world_new(3);
	running_vm(w, "web1", 1);
	running_vm(w, "web2", 1);
	target_add("nas", "/srv/backup", PASSWORD, 0);
}

static void label(const char *name, const char *key, const char *value)
{
	vm_set(w, name, key, value);
	assert_ok();
}

/* `host` NULL: none. */
static void rule_by_tag(char *name, Hv__RuleKind kind, char *tags, char *host)
{
	Hv__RuleNode node = HV__RULE_NODE__INIT, *nodes = &node;
	Hv__RuleAdd add = HV__RULE_ADD__INIT;

	node.node = host;
	add.name = name;
	add.kind = kind;
	add.hard = true;
	add.tags = tags;
	add.nodes = &nodes;
	add.n_nodes = host != NULL;
	SEND(RULE_ADD, rule_add, add);
}

static void job_by_tag(char *name, char *tags)
{
	Hv__BackupJobAdd job = HV__BACKUP_JOB_ADD__INIT;

	job.name = name;
	job.target = "nas";
	job.schedule = "daily";
	job.tags = tags;
	SEND(BACKUP_JOB_ADD, backup_job_add, job);
}

static void add_tagged(char *name, char *tags, bool restored)
{
	Hv__ReplicaWord word = {.name = name, .uuid = (char *)uuid_of(name)};
	Hv__KeyValue pair = HV__KEY_VALUE__INIT, *pairs = &pair;
	Hv__VmAdd add = definition_of(&word);

	pair.key = "tags";
	pair.value = tags;
	add.attributes = &pairs;
	add.n_attributes = 1;
	add.restored = restored;
	add.started = !restored;
	SEND(VM_ADD, vm_add, add);
}

static size_t members(const char *rule)
{
	return cluster_rule_by_name(w->c, rule)->n_vms;
}

/* ---- the texts */

Test(tag_texts, tags_are_read_as_people_write_them)
{
	static const char *const cases[][2] = {{"Web; prod,web  env:A", "env:a,prod,web"},
					       {"", ""},
					       {"none", ""},
					       {",_x,", "_x"},
					       {"ab,a", "a,ab"}};
	static const char *const refused[] = {
	    "-a",   "a/b", "gr\xc3\xbcn",
	    "a\nb", "<b>", "0123456789012345678901234567890123456789012345678901234567890123"};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_free_ char *list = tags_parse(cases[i][0]);

		cr_assert_str_eq(list, cases[i][1]);
		cr_assert(tags_valid(list));
	}
	for (size_t i = 0; i < ARRAY_SIZE(refused); i++)
		cr_assert_null(tags_parse(refused[i]), "%s", refused[i]);
	cr_assert(!tags_have("web1,xweb", "web") && !tags_have_any("a", NULL) &&
		  tags_have_all(NULL, ""));
}

Test(tag_texts, notes_are_text)
{
	cr_assert(notes_valid("Gr\xc3\xbc\xc3\x9f"
			      "e\n\t<b>&amp;"));
	cr_assert(!notes_valid("\033[2J") && !notes_valid("a\rb") && !notes_valid("\xfc") &&
		  !notes_valid("\xc2\x9b"));
}

/* ---- one cluster */

TestSuite(tags, .init = with_two_vms, .fini = free_world);

Test(tags, tags_are_added_removed_and_replaced)
{
	label("web1", "tags+", "Web,prod");
	label("web1", "tags+", "dmz");
	label("web1", "tags-", "web,other");
	assert_tags("web1", "dmz,prod");
	vm_set(w, "web1", "tags", "a b/c");
	assert_refused(HV_BAD_INPUT, "not a valid value");
	label("web1", "tags", "");
	cr_assert_null(vm(w, "web1")->tags);
}

Test(tags, the_list_is_bounded)
{
	char tag[HV_NAME_MAX + 1];

	for (int i = 0; i < 9; i++) {
		snprintf(tag, sizeof(tag), "%063d", i);
		vm_set(w, "web1", "tags+", tag);
	}
	assert_refused(HV_LIMIT, "more than 512");
}

Test(tags, notes_stay_out_of_the_journal_and_go_into_a_backup)
{
	_cleanup_message_ Hv__BackupWork *work = NULL;

	label("web1", "notes", "call Anna\nfirst");
	label("web1", "tags", "prod");
	cr_assert(journal_has(w, "vm web1", "set", "notes"));
	backup("web1");
	work = backup_work(w->c, step_of("web1"));
	cr_assert(texts_have(work->attribute_values, work->n_attribute_values, "call Anna\nfirst"));
	cr_assert(texts_have(work->attribute_values, work->n_attribute_values, "prod"));
}

Test(tags, a_rule_waits_for_its_vms_and_outlives_them)
{
	rule_by_tag("spread", KIND(APART), "web", NULL);
	assert_ok();
	label("web1", "tags", "web");
	label("web2", "tags", "web");
	all_succeed(w);
	cr_assert_neq(vm(w, "web1")->node, vm(w, "web2")->node);
	label("web1", "tags-", "web");
	vm_remove(w, "web2", true);
	all_succeed(w);
	cr_assert_eq(members("spread"), 0);
}

Test(tags, a_new_vm_has_its_rules_before_its_first_start)
{
	rule_by_tag("licence", KIND(NODES), "db,oracle", "host1");
	add_tagged("db1", "oracle", false);
	assert_vm(w, "db1", VM_STARTING, 1);
}

Test(tags, a_group_forms_and_dissolves)
{
	rule_by_tag("near", KIND(TOGETHER), "app", NULL);
	label("web1", "tags", "app");
	cr_assert_null(vm(w, "web1")->group);
	label("web2", "tags", "app");
	cr_assert_eq(vm(w, "web1")->group->n_vms, 2);
	label("web1", "tags", "none");
	cr_assert(!vm(w, "web1")->group && !vm(w, "web2")->group);
}

Test(tags, a_tag_that_makes_rules_contradict_is_refused)
{
	rule_by_tag("only", KIND(NODES), "a", "host1");
	rule_by_tag("never", KIND(BAN), "b", "host1");
	label("web1", "tags", "a");
	vm_set(w, "web1", "tags+", "b");
	assert_refused(HV_REFUSED, "no host would be left");
	assert_tags("web1", "a");
	add_tagged("db1", "a,b", false);
	cr_assert(w->rc == HV_REFUSED && !vm(w, "db1"));
	label("web1", "tags", "b");
	cr_assert(members("only") == 0 && members("never") == 1);
}

Test(tags, a_rule_that_contradicts_for_tagged_vms_is_refused)
{
	label("web1", "tags", "a");
	label("web2", "tags", "a");
	rule_add(w, "near", KIND(TOGETHER), "web1 web2", "", true);
	rule_by_tag("spread", KIND(APART), "a", NULL);
	assert_refused(HV_REFUSED, "must be on one host");
	rule_by_tag("order", KIND(AFTER), "a", NULL);
	assert_refused(HV_BAD_INPUT, "takes no tag");
}

Test(tags, survive_judges_a_tag_that_brings_a_rule)
{
	Hv__KeyValue pair = {.key = "tags+", .value = "other"}, *pairs = &pair;
	Hv__VmSet change = {.name = "web1", .attributes = &pairs, .n_attributes = 1};
	Hv__Command cmd = {.body_case = HV__COMMAND__BODY_VM_SET, .vm_set = &change};

	set(w, "survive", "1");
	rule_by_tag("only", KIND(NODES), "a", "host1");
	cr_assert(!admission_concerns(w->c, &cmd));
	pair.value = "a";
	cr_assert(admission_concerns(w->c, &cmd));
}

Test(tags, a_job_covers_vms_that_get_its_tag_later)
{
	job_by_tag("nightly", "db,prod");
	assert_ok();
	label("web1", "tags", "prod");
	job_run("nightly");
	cr_assert(run_of("web1") && !run_of("web2"));
}

Test(tags, the_loss_of_the_last_job_is_an_alert_and_ends_the_vms_debts)
{
	job_by_tag("hourly", "db");
	job_by_tag("nightly", "prod");
	label("web1", "tags", "db");
	label("web1", "tags", "prod");
	cr_assert(!journal_has(w, "vm web1", "backup", "no job"));
	backup("web1");
	job_run("nightly");
	cr_assert(vm(w, "web1")->backup.due);
	label("web1", "tags-", "prod");
	cr_assert(journal_has(w, "vm web1", "backup", "no job"));
	cr_assert(!vm(w, "web1")->backup.due && !vm(w, "web1")->backup.unmet);
}

Test(tags, a_job_that_is_replaced_or_removed_lets_its_vms_go)
{
	label("web1", "tags", "prod");
	job_by_tag("nightly", "prod");
	backup("web1");
	job_run("nightly");
	job_by_tag("nightly", "db");
	cr_assert(!vm(w, "web1")->backup.due);
}

/* ---- the gate */

static void at_level_12(void)
{
	w = world_of_level(3, 12);
	running_vm(w, "web1", 1);
	target_add("nas", "/srv/backup", PASSWORD, 0);
}

Test(tags_closed, the_brain_decides_as_before, .init = at_level_12, .fini = free_world)
{
	vm_set(w, "web1", "tags+", "a");
	cr_assert_neq(w->rc, HV_OK);
	vm_set(w, "web1", "notes", "a");
	cr_assert_neq(w->rc, HV_OK);
	rule_by_tag("spread", KIND(APART), "a", NULL);
	cr_assert_neq(w->rc, HV_OK);
	job_by_tag("nightly", "a");
	cr_assert_null(cluster_backup_job(w->c, "nightly")->tags);
	add_tagged("db1", "a", false);
	cr_assert_null(vm(w, "db1")->tags);
}

Test(tags_closed, clusterd_proposes_no_tags, .init = at_level_12, .fini = free_world)
{
	Hv__KeyValue pair = {.key = "notes", .value = "a\nb"}, *pairs = &pair;
	Hv__Command commands[] = {
	    {.body_case = HV__COMMAND__BODY_VM_SET,
	     .vm_set = &(Hv__VmSet){.attributes = &pairs, .n_attributes = 1}},
	    {.body_case = HV__COMMAND__BODY_VM_ADD,
	     .vm_add = &(Hv__VmAdd){.attributes = &pairs, .n_attributes = 1}},
	    {.body_case = HV__COMMAND__BODY_RULE_ADD, .rule_add = &(Hv__RuleAdd){.tags = "a"}},
	    {.body_case = HV__COMMAND__BODY_BACKUP_JOB_ADD,
	     .backup_job_add =
		 &(Hv__BackupJobAdd){.copy_to = "", .tags = "a", .excluded_tags = ""}},
	    {.body_case = HV__COMMAND__BODY_REPLICA_ADD,
	     .replica_add = &(Hv__ReplicaAdd){.tag = "a"}},
	    {.body_case = HV__COMMAND__BODY_REPLICA_REMOVE,
	     .replica_remove = &(Hv__ReplicaRemove){.tag = "a"}},
	};

	for (size_t i = 0; i < ARRAY_SIZE(commands); i++) {
		_cleanup_(command_plan_done) struct command_plan plan = {0};

		cr_assert_eq(command_prepare(w->c, &commands[i], &plan), HV_REFUSED);
		cr_assert(strstr(plan.text, "tags and notes of VMs needs level 13"), "%s",
			  plan.text);
	}
}

/* ---- two sites */

TestSuite(tags_replica, .fini = free_sites);

static void replicate_tag(char *tag)
{
	Hv__ReplicaSettings settings = HV__REPLICA_SETTINGS__INIT;
	Hv__ReplicaAdd add = HV__REPLICA_ADD__INIT;

	settings.interval_s = 60;
	add.site = name_of(other(w));
	add.tag = tag;
	add.settings = &settings;
	SEND(REPLICA_ADD, replica_add, add);
	assert_ok();
}

static void with_replicated_tag(void)
{
	with_sites();
	running_vm(AT(east), "web1", 2);
	label("web1", "tags", "dr");
	replicate_tag("dr");
	sites_talk();
}

Test(tags_replica, a_tag_replicates_present_and_future_vms, .init = with_replicated_tag)
{
	running_vm(w, "web2", 1);
	cr_assert_null(vm(east, "web2")->replica);
	label("web2", "tags+", "dr");
	add_tagged("db1", "dr", false);
	sites_talk();
	assert_role(west, "web1", COPY);
	assert_role(west, "web2", COPY);
	assert_role(west, "db1", COPY);
	cr_assert_eq(replica(west, "db1")->settings.interval_s, 60);
}

Test(tags_replica, no_copy_is_lost_with_the_tag, .init = with_replicated_tag)
{
	Hv__ReplicaRemove remove = HV__REPLICA_REMOVE__INIT;

	label("web1", "tags", "none");
	remove.tag = "dr";
	SEND(REPLICA_REMOVE, replica_remove, remove);
	assert_ok();
	add_tagged("db1", "dr", false);
	sites_talk();
	cr_assert(!replica_has_ended(west->c, replica(west, "web1")) && !vm(east, "db1")->replica);
}

Test(tags_replica, replica_remove_counts_until_the_tag_is_given_again, .init = with_replicated_tag)
{
	replica_remove("web1");
	tick(w, 60000);
	label("web1", "tags+", "other");
	cr_assert_null(vm_replica(vm(w, "web1")));
	label("web1", "tags-", "dr");
	label("web1", "tags+", "dr");
	assert_role(east, "web1", SOURCE);
}

Test(tags_replica, a_restored_vm_does_not_overwrite_a_copy, .init = with_replicated_tag)
{
	add_tagged("db1", "dr", true);
	assert_ok();
	cr_assert(!vm(w, "db1")->replica && journal_has(w, "vm db1", "replica", "not begun"));
	replica_add("db1", NULL);
	assert_role(east, "db1", SOURCE);
}

Test(tags_replica, a_removed_site_takes_its_tags_along, .init = with_replicated_tag)
{
	site_remove(true);
	cr_assert_null(site_tag_find(w->c, "dr", &(const struct peer_site *){0}));
}

Test(tags_replica, labels_follow_to_the_copy, .init = with_web1)
{
	_cleanup_free_ char *notes = memset(hv_xcalloc(NOTES_MAX + 1, 1), 'n', NOTES_MAX);

	label("web1", "tags", "a,b");
	label("web1", "notes", notes);
	sites_talk();
	cr_assert_str_eq(vm(west, "web1")->tags, "a,b");
	cr_assert_str_eq(vm(west, "web1")->notes, notes);
	label("web1", "tags", "none");
	label("web1", "notes", "");
	sites_talk();
	cr_assert(!vm(west, "web1")->tags && !vm(west, "web1")->notes);
	vm_set(AT(west), "web1", "tags+", "a");
	assert_refused(HV_REFUSED, "is the replica");
}

Test(tags_replica, a_copy_is_left_out_of_a_rule_that_contradicts, .init = with_web1)
{
	AT(west);
	rule_by_tag("a-only", KIND(NODES), "a", "host1");
	rule_by_tag("b-never", KIND(BAN), "b", "host1");
	AT(east);
	label("web1", "tags", "a,b");
	sites_talk();
	cr_assert(journal_has(AT(west), "vm web1", "rule", "left out"));
	cr_assert(members("a-only") == 1 && members("b-never") == 0);
	rule_remove(w, "a-only");
	cr_assert_eq(members("b-never"), 1);
}

/* Hosts of level 12 drop the attributes, so a newer host among them must come to their digest. */
Test(tags_replica, a_site_of_level_12_hears_no_labels)
{
	_cleanup_message_ Hv__SiteWord *word = NULL;

	sites_level = 12;
	with_web1();
	word = site_word(east->c, "west", "");
	MESSAGE_APPEND(word->vms[0], attribute_keys, hv_xstrdup("tags"));
	MESSAGE_APPEND(word->vms[0], attribute_values, hv_xstrdup("a"));
	sites_talk();
	cr_assert_null(site_news(west->c, "east", west->index, word, ""));
}
