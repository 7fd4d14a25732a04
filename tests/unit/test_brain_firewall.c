/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Firewall groups and guards in the state: BEFORE / EVENT / AFTER. Each step is repeated on a decoded snapshot. */
#include "proto/change.pb-c.h"
#include "proto/snapshot.pb-c.h"
#include "proto/trashkept.pb-c.h"
#include "tests/unit/firewall_world.h"

#define expect_groups(name, text) cr_expect_str_eq(groups_of(name), text)
#define expect_guards(name, mac, text) cr_expect_str_eq(guards_of(name, mac), text)
#define ATTRIBUTES(...) ((char *[]){__VA_ARGS__, NULL})
#define NO_ATTRIBUTES ((char *[]){NULL})

/* a is red's, b is blue's, and solo has no project. */
static void begin(void)
{
	with_projects();
	target_add("nas", "/srv/backup", "", 0);
	add_vm("a", "red", NIC("01", "br0") NIC("02", "br1"));
	add_vm("b", "blue", NIC("03", "br0"));
	add_vm("solo", "", NIC("04", "br0"));
}

TestSuite(groups, .init = begin, .fini = free_world);
TestSuite(guards, .init = begin, .fini = free_world);
TestSuite(arrival, .init = begin, .fini = free_world);
TestSuite(owners, .init = begin, .fini = free_world);
TestSuite(gate, .fini = free_world);
TestSuite(replicas, .fini = free_sites);

/* "db,red:web", with "!" before a group that the VM lacks. */
static const char *groups_of(const char *name)
{
	static char text[256];
	_cleanup_name_list_ struct name_list groups = firewall_groups_of(w->c, vm(w, name));
	size_t len = 0;

	*text = '\0';
	for (size_t i = 0; i < groups.count; i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s%s", i ? "," : "",
					firewall_lacks(w->c, vm(w, name), groups.at[i]) ? "!" : "",
					groups.at[i]);
	return text;
}

/* "on", or "on 10.0.0.1,10.0.0.2" */
static const char *guards_of(const char *name, const char *mac)
{
	static char text[256];
	_cleanup_nic_guards_ struct nic_guards all = {0};
	_cleanup_free_ char *guards = NULL, *addresses = NULL;

	cr_assert(nic_guards_read(&vm(w, name)->firewall, &all));
	guards = firewall_guards_text(nic_guards_get(&all, mac)->guards);
	addresses = name_list_text(&nic_guards_get(&all, mac)->addresses);
	snprintf(text, sizeof(text), "%s%s%s", guards, addresses ? " " : "",
		 addresses ? addresses : "");
	return text;
}

static const struct firewall_group *group(const char *name)
{
	return cluster_firewall_group(w->c, name);
}

static enum hv_rc remove_project(char *name)
{
	Hv__ProjectRemove m = HV__PROJECT_REMOVE__INIT;

	m.name = name;
	return SENT(PROJECT_REMOVE, &m);
}

/* For a NIC of VM a. */
static Hv__NicGuard *guard_command(char *mac, char *guard, char *addresses)
{
	static char *macs[] = {MAC("01"), MAC("02")};
	static Hv__NicGuard m = HV__NIC_GUARD__INIT;

	m.name = "a";
	m.nic = mac;
	m.guard = guard;
	m.addresses = addresses;
	m.macs = macs;
	m.n_macs = ARRAY_SIZE(macs);
	return &m;
}

static enum hv_rc guard_nic(char *mac, char *guard, char *addresses)
{
	return SENT(NIC_GUARD, guard_command(mac, guard, addresses));
}

/* ---- tasks */

static enum hv_rc run_task(Hv__VmTask *task, const ProtobufCMessage *data)
{
	task->node = "host1";
	task->data = message_pack(data);
	SENT(VM_TASK, task);
	free(task->data.data);
	if (w->rc == HV_OK)
		steps_succeed();
	return w->rc;
}

static enum hv_rc task_on(char *name, char *kind, const ProtobufCMessage *data)
{
	Hv__VmTask task = HV__VM_TASK__INIT;

	task.name = name;
	task.kind = kind;
	return run_task(&task, data);
}

static enum hv_rc make(char *kind, Hv__VmAdd *add, char *tags, char *original, Hv__VmFiles *files)
{
	Hv__KeyValue pair = HV__KEY_VALUE__INIT, *list = &pair;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__VmAdd tagged = *add;

	pair.key = "tags";
	pair.value = tags;
	tagged.attributes = &list;
	tagged.n_attributes = *tags != '\0';
	task.kind = kind;
	task.name = add->name;
	task.other = original;
	task.create = &tagged;
	task.new_uuid = !files->keeps_identity;
	return run_task(&task, &files->base);
}

static enum hv_rc create(char *name, char *project, char *tags)
{
	Hv__VmFiles files = HV__VM_FILES__INIT;

	return make("create", described(name, project, NIC("10", "br0")), tags, "", &files);
}

static enum hv_rc clone_vm(char *original, char *name, char *project, char *tags)
{
	Hv__VmFiles files = HV__VM_FILES__INIT;

	return make("clone", described(name, project, NIC("10", "br0")), tags, original, &files);
}

static Hv__BackupSource *stored(char *const *attributes)
{
	Hv__BackupSource *point = MESSAGE_NEW(backup_source);

	for (; *attributes; attributes += 2) {
		MESSAGE_APPEND(point, attribute_keys, hv_xstrdup(attributes[0]));
		MESSAGE_APPEND(point, attribute_values, hv_xstrdup(attributes[1]));
	}
	return point;
}

/* Under its own name a VM keeps its identity, and its NIC 02 comes back on br0. */
static enum hv_rc bring_back(char *kind, char *of, char *as, char *project, Hv__VmFiles *files)
{
	files->keeps_identity = strcmp(of, as) == 0;
	return make(
	    kind,
	    described(as, project, files->keeps_identity ? NIC("02", "br0") : NIC("10", "br0")), "",
	    "", files);
}

static enum hv_rc restore(char *of, char *as, char *project, char *const *attributes)
{
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);

	files->backup = stored(attributes);
	message_set(&files->backup->uuid, uuid_of(of));
	message_set(&files->backup->target, "nas");
	return bring_back("restore", of, as, project, files);
}

static enum hv_rc untrash(char *of, char *as, char *project, char *const *attributes)
{
	_cleanup_message_ Hv__TrashReturn *back = MESSAGE_NEW(trash_return);
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);

	message_set(&back->id, "0123456789");
	message_set(&back->uuid, uuid_of(of));
	back->record = MESSAGE_NEW(trash_record);
	back->record->attributes = stored(attributes);
	files->from_trash = message_pack(&back->base);
	return bring_back("untrash", of, as, project, files);
}

static enum hv_rc import(char *name, char *groups, char *guard)
{
	Hv__ExportedFirewall exported = HV__EXPORTED_FIREWALL__INIT;
	Hv__VmFiles files = HV__VM_FILES__INIT;

	exported.groups = groups;
	exported.guard = guard;
	files.firewall = &exported;
	return make("import", described(name, "", NIC("10", "br0")), "", "", &files);
}

static enum hv_rc change_nic(char *key, char *value, Hv__NicGuard *guard)
{
	Hv__KeyValue pair = HV__KEY_VALUE__INIT, *list = &pair;
	Hv__VmChange change = HV__VM_CHANGE__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;

	pair.key = key;
	pair.value = value;
	change.verb = "nic set";
	change.settings = &list;
	change.n_settings = 1;
	task.name = "a";
	task.kind = "change";
	task.nic_guard = guard;
	return run_task(&task, &change.base);
}

static void forget(char *name)
{
	vm_remove(w, name, false);
	all_succeed(w);
	cr_assert_null(vm(w, name), "%s", w->text);
}

/* ---- groups */

Test(groups, a_group_selects_by_tag_project_and_name)
{
	put("solo", "tags", "db");

	must(firewall("add db tag=db"));
	must(firewall("add office project=red project=blue"));
	must(firewall("add ssh vm=a vm=solo"));

	expect_groups("a", "office,ssh");
	expect_groups("b", "office");
	expect_groups("solo", "db,ssh");
	cr_expect_str_eq(vm(w, "solo")->firewall.groups, "ssh");
}

Test(groups, a_projects_group_has_only_its_vms)
{
	put("a", "tags", "web");
	put("b", "tags", "web");

	must(firewall("add red:web tag=web"));

	expect_groups("a", "red:web");
	expect_groups("b", "");
	refused(firewall("set red:web vm=b"), HV_REFUSED, "not in the project");
	refused(put("b", "firewall", "red:web"), HV_REFUSED, "not in the project");
}

Test(groups, a_change_adds_and_removes_in_one_step)
{
	firewall("add db allow=tcp/22,comment=old allow=ping deny=udp tag=db vm=a");

	must(firewall("set db -allow=tcp/22 allow=tcp/2222 allow=ping -vm=a vm=b"));

	cr_assert_eq(group("db")->n_allow, 2);
	cr_expect_str_eq(group("db")->allow[1], "tcp/2222");
	expect_groups("a", "");
	expect_groups("b", "db");
	cr_expect(!w->no_change);
	cr_expect(firewall("set db allow=ping vm=b") == HV_OK && w->no_change);
	must(firewall("replace db allow=any"));
	cr_expect(group("db")->n_allow == 1 && !group("db")->n_deny && !group("db")->n_tags);
	expect_groups("b", "db");
}

Test(groups, bad_input_names_its_place_and_changes_nothing)
{
	static const struct {
		const char *line;
		enum hv_rc rc;
		const char *words;
	} rows[] = {
	    {"add db", HV_EXISTS, "'db' already"},
	    {"set other", HV_NOT_FOUND, "'other'"},
	    {"add none", HV_BAD_INPUT, "called 'none'"},
	    {"add unknown-groups", HV_BAD_INPUT, "called"},
	    {"add x\";flush", HV_BAD_INPUT, "called"},
	    {"add x\n\xff", HV_BAD_INPUT, "called '...'"},
	    {"add red:x:y", HV_BAD_INPUT, "called"},
	    {"add green:x", HV_NOT_FOUND, "green"},
	    {"set db vm=a allow=tcp/70000", HV_BAD_INPUT, "--allow tcp/70000: '70000'"},
	    {"set db -allow=ping deny=any,from=10.0.0.0/33", HV_BAD_INPUT, "--deny any,from=10"},
	    {"set db allow=ping,comment=\n", HV_BAD_INPUT, "--allow ...: "},
	    {"set db tag=a/b", HV_BAD_INPUT, "--tag 'a/b'"},
	    {"set db tag=", HV_BAD_INPUT, "--tag ''"},
	    {"set db project=green", HV_NOT_FOUND, "green"},
	    {"set db vm=a vm=nobody", HV_NOT_FOUND, "nobody"},
	    {"set db -vm=a", HV_NOT_FOUND, "does not name"},
	    {"set db -deny=ping", HV_NOT_FOUND, "--remove-deny"},
	    {"set db allow=any,from=group:red:x", HV_BAD_INPUT, "owners choose"},
	    {"add red:x allow=any,from=project:blue", HV_BAD_INPUT, "only that project's"},
	    {"add red:x allow=any,to=group:blue:x", HV_BAD_INPUT, "only that project's"},
	    {"add red:x project=blue", HV_BAD_INPUT, "only to that project's"},
	};
	uint64_t before;

	firewall("add db allow=ping");
	before = cluster_firewall(w->c)->hash + cluster_firewall(w->c)->vms_hash;

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		refused(firewall(rows[i].line), rows[i].rc, rows[i].words);
	refused(put("a", "firewall", "other"), HV_NOT_FOUND, "'other'");
	refused(put("a", "firewall", ""), HV_BAD_INPUT, "firewall");

	cr_expect_eq(cluster_firewall(w->c)->hash + cluster_firewall(w->c)->vms_hash, before);
}

Test(groups, a_description_is_one_short_line)
{
	_cleanup_message_ Hv__FirewallSet *set = group_command("add db");
	_cleanup_free_ char *longest = hv_xasprintf("für %0*d", FIREWALL_DESCRIPTION_MAX - 5, 0);
	_cleanup_free_ char *longer = hv_xasprintf("%s.", longest);

	message_set(&set->description, "two\nlines");
	refused(SENT(FIREWALL_SET, set), HV_BAD_INPUT, "one line");
	message_set(&set->description, longer);
	refused(SENT(FIREWALL_SET, set), HV_BAD_INPUT, "one line");
	message_set(&set->description, longest);
	must(SENT(FIREWALL_SET, set));
	must(firewall("set db allow=ping"));
	cr_expect_str_eq(group("db")->description, longest);
}

Test(groups, one_in_use_is_removed_only_by_force)
{
	firewall("add db vm=a");
	firewall("add app");
	firewall("add red:web allow=ping,from=group:app");

	refused(remove_group("db", false), HV_REFUSED, "such as 'a'");
	refused(remove_group("app", false), HV_REFUSED, "group red:web");
	must(remove_group("db", true));

	expect_groups("a", "");
	refused(remove_group("db", true), HV_NOT_FOUND, "'db'");
}

Test(groups, a_vm_that_changes_its_project_changes_its_groups)
{
	firewall("add reds project=red");
	firewall("add ssh vm=a");
	firewall("add red:web vm=a");
	firewall("add blue:all project=blue");

	must(assign("a", "blue"));

	expect_groups("a", "blue:all,ssh");
	cr_expect(journal_has(w, "vm a", "firewall", "left"));
}

Test(groups, a_later_project_of_the_same_name_inherits_nothing)
{
	firewall("add office project=red project=blue allow=ping,from=project:red");
	firewall("add red:web");
	assign("a", "");

	refused(remove_project("red"), HV_REFUSED, "group office");
	firewall("set office -allow=ping,from=project:red");
	must(remove_project("red"));

	cr_expect_null(group("red:web"));
	cr_expect_eq(group("office")->n_projects, 1);
}

/* Group PREFIXn, with so many rules and tags. */
static enum hv_rc add_large(const char *prefix, int n, int rules, int tags)
{
	_cleanup_buffer_ struct buffer line = {0};

	buffer_printf(&line, "add %s%d", prefix, n);
	for (int i = 1; i <= rules; i++)
		buffer_printf(&line, " %s=tcp/%d", i % 2 ? "allow" : "deny", i);
	for (int i = 0; i < tags; i++)
		buffer_printf(&line, " tag=t%d", i);
	return firewall(line.data);
}

Test(groups, a_group_a_project_and_a_vm_have_limits)
{
	refused(add_large("g", 0, FIREWALL_GROUP_RULES_MAX + 1, 0), HV_LIMIT, "a group has");
	refused(add_large("g", 0, 0, FIREWALL_SELECTORS_MAX + 1), HV_LIMIT, "a group has");
	must(add_large("red:g", 0, FIREWALL_GROUP_RULES_MAX, FIREWALL_SELECTORS_MAX));
	must(add_large("red:g", 1, 100, 0));
	refused(add_large("red:g", 2, FIREWALL_PROJECT_RULES_MAX - 199, 0), HV_LIMIT, "a project");
	must(add_large("red:g", 2, FIREWALL_PROJECT_RULES_MAX - 200, 0));
	for (int n = 0; n < FIREWALL_PROJECT_GROUPS_MAX; n++) {
		_cleanup_free_ char *line = hv_xasprintf("set blue:g%d vm=b", n);

		must(add_large("blue:g", n, 0, 0));
		cr_assert_eq(firewall(line), n < FIREWALL_VM_GROUPS_MAX ? HV_OK : HV_LIMIT);
	}
	refused(firewall("add blue:more"), HV_LIMIT, "a project can have at most 32");
	must(firewall("set blue:g0 allow=ping"));
}

Test(groups, the_projects_leave_a_quarter_to_the_administrators)
{
	const int of_projects = FIREWALL_GROUPS_MAX / 4 * 3;
	char name[16];

	w->twin = false; /* only the full state is decoded */
	for (int n = 0; n < of_projects; n++) {
		snprintf(name, sizeof(name), "p%d", n / FIREWALL_PROJECT_GROUPS_MAX);
		if (!cluster_project(w->c, name))
			add_project(name);
		snprintf(name, sizeof(name), "p%d:g", n / FIREWALL_PROJECT_GROUPS_MAX);
		must(add_large(name, n, 0, 0));
	}
	refused(firewall("add red:more"), HV_LIMIT, "all projects together");
	for (int n = of_projects; n < FIREWALL_GROUPS_MAX; n++)
		must(add_large("g", n, 0, 0));
	w->twin = true;
	refused(firewall("add more"), HV_LIMIT, "the cluster can have at most 1024");
}

/* ---- guards */

Test(guards, a_vm_gets_them_when_it_joins_a_project)
{
	expect_guards("a", MAC("01"), "on");
	expect_guards("solo", MAC("04"), "off");
	put("a", "guard", "on,-dhcp");
	put("b", "guard", "off");

	assign("solo", "red");
	assign("a", "blue");
	assign("b", "blue");

	expect_guards("solo", MAC("04"), "on");
	expect_guards("a", MAC("01"), "mac,vlan,protocol,router,address");
	expect_guards("b", MAC("03"), "off");
	set(w, "project_guards", "off");
	must(create("c", "red", ""));
	expect_guards("c", MAC("10"), "off");
}

Test(guards, a_new_nic_gets_those_of_all_others)
{
	put("a", "guard", "off");

	must(guard_nic(MAC("01"), "mac,address", "10.0.0.1"));
	must(guard_nic(MAC("02"), "dhcp", "fd00::/64"));

	expect_guards("a", MAC("01"), "mac,address 10.0.0.1");
	expect_guards("a", MAC("99"), "mac,dhcp,address 10.0.0.1,fd00::/64");
	cr_expect(guard_nic(MAC("02"), "dhcp", "") == HV_OK && w->no_change);
	must(guard_nic(MAC("01"), NIC_GUARD_OF_VM, "none"));
	must(guard_nic(MAC("02"), NIC_GUARD_OF_VM, "none"));
	cr_expect_null(vm(w, "a")->firewall.nics);
}

Test(guards, those_of_a_task_are_in_force_when_it_begins)
{
	must(change_nic("link", "up", guard_command(MAC("02"), "mac", "")));

	expect_guards("a", MAC("02"), "mac");
	expect_guards("a", MAC("01"), "on");
}

static void begin_lifting_guard(void)
{
	Hv__VmChange change = HV__VM_CHANGE__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;

	change.verb = "nic set";
	task.name = "a";
	task.kind = "change";
	task.node = "host1";
	task.nic_guard = guard_command(MAC("02"), "mac", "10.0.0.9");
	task.data = message_pack(&change.base);
	SENT(VM_TASK, &task);
	free(task.data.data);
	must(w->rc);
	expect_guards("a", MAC("02"), "mac 10.0.0.9");
}

Test(guards, those_of_a_task_that_fails_are_taken_back)
{
	guard_nic(MAC("01"), "on,-dhcp", "10.0.0.1");
	begin_lifting_guard();

	result_of(w, running(w, OP_TASK_STEP, 0), HV_REFUSED, ABSENT, "no");

	cr_assert_null(vm(w, "a")->task);
	expect_guards("a", MAC("01"), "mac,vlan,protocol,router,address 10.0.0.1");
	expect_guards("a", MAC("02"), "on");
}

Test(guards, bad_input_is_refused)
{
	_cleanup_buffer_ struct buffer many = {0};

	for (int i = 0; i <= FIREWALL_ADDRESSES_MAX; i++)
		buffer_join(&many, ",", "10.0.0.%d", i);

	refused(guard_nic(MAC("01"), "-dhcp", ""), HV_BAD_INPUT, "guard: '-dhcp'");
	refused(guard_nic(MAC("01"), "", "10.0.0.1/24"), HV_BAD_INPUT, "addresses: '10.0.0.1/24'");
	refused(guard_nic(MAC("01"), "", "10.0.0.1;" MAC("02")), HV_BAD_INPUT, "addresses: ");
	refused(guard_nic(MAC("01"), "", many.data), HV_BAD_INPUT, "at most 16");
	refused(guard_nic("52:54", "on", ""), HV_BAD_INPUT, "MAC address");
	refused(put("a", "guard", ""), HV_BAD_INPUT, "guard");
	refused(put("a", "nic_guards", "guard=off"), HV_BAD_INPUT, "nic_guards");
	cr_expect_null(vm(w, "a")->firewall.nics);
}

/* ---- new VMs, by an administrator */

Test(arrival, a_clone_has_its_originals_guards_without_the_addresses)
{
	firewall("add ssh vm=a");
	firewall("add red:web vm=a");
	put("a", "guard", "mac");
	guard_nic(MAC("01"), "address", "10.0.0.1");

	must(clone_vm("a", "c", "red", ""));
	must(clone_vm("a", "d", "blue", ""));

	expect_groups("c", "red:web,ssh");
	expect_groups("d", "ssh");
	expect_guards("c", MAC("10"), "mac,address");
}

Test(arrival, a_vm_that_lacks_a_group_is_closed_until_it_is_there)
{
	firewall("add reds project=red");

	must(restore("gone", "c", "red", ATTRIBUTES("firewall", "db,reds")));
	must(untrash("gone", "d", "", ATTRIBUTES("firewall", "reds,red:web")));
	must(import("e", "db", "mac"));

	expect_groups("c", "!db,reds");
	cr_expect_str_eq(vm(w, "c")->firewall.groups, "db", "it does not name what selects it");
	expect_groups("e", "!db");
	expect_guards("e", MAC("10"), "mac");
	firewall("add db");
	firewall("add red:web");
	expect_groups("c", "db,reds");
	expect_groups("d", "!red:web,reds");
}

Test(arrival, unreadable_attributes_close_it)
{
	must(restore("gone", "c", "", ATTRIBUTES("guard", "on,later-guard")));
	must(import("d", "?", ""));

	expect_groups("c", "!" FIREWALL_UNKNOWN);
	expect_groups("d", "!" FIREWALL_UNKNOWN);
	must(put("c", "firewall", "none"));
	expect_groups("c", "");
}

Test(arrival, a_projects_vm_that_is_added_again_has_what_it_had)
{
	firewall("add ssh vm=a");
	put("a", "guard", "mac");
	forget("a");

	add_vm("a", "", NIC("01", "br0"));

	expect_groups("a", "ssh");
	expect_guards("a", MAC("01"), "mac");
}

Test(arrival, a_backup_from_before_its_project_brings_no_vm_back_without_guards)
{
	forget("a");

	must(restore("a", "a", "", NO_ATTRIBUTES));

	cr_expect_str_eq(vm(w, "a")->project, "red");
	expect_guards("a", MAC("02"), "on");
}

/* ---- F5: an owner only narrows */

Test(owners, he_manages_only_the_groups_of_his_project)
{
	firewall("add db");
	firewall("add blue:web");

	must(AS_ANN(firewall("add red:web allow=tcp/80 vm=a")));
	refused(AS_ANN(firewall("add mine")), HV_NOT_PERMITTED, "administrators'");
	refused(AS_ANN(firewall("set db allow=any")), HV_NOT_PERMITTED, "administrators'");
	refused(AS_ANN(remove_group("db", true)), HV_NOT_PERMITTED, "administrators'");
	refused(AS_ANN(firewall("set blue:web allow=any")), HV_NOT_FOUND, "no project 'blue'");
	refused(AS_ANN(remove_group("blue:web", true)), HV_NOT_FOUND, "no project 'blue'");
	refused(AS_ANN(firewall("set red:web vm=b")), HV_NOT_FOUND, "no VM 'b'");
	grant_ann("operator", "red", "");
	refused(AS_ANN(remove_group("red:web", true)), HV_NOT_PERMITTED, "role owner");
}

Test(owners, he_neither_leaves_nor_joins_the_administrators_groups)
{
	firewall("add ssh vm=a");
	firewall("add wide allow=any");
	firewall("add red:web");

	refused(AS_ANN(put("a", "firewall", "none")), HV_NOT_PERMITTED, "leave");
	refused(AS_ANN(put("a", "firewall", "ssh,wide")), HV_NOT_PERMITTED, "join");
	must(AS_ANN(put("a", "firewall", "ssh,red:web")));

	expect_groups("a", "red:web,ssh");
}

Test(owners, he_neither_gives_nor_removes_a_tag_that_they_use)
{
	put("a", "tags", "bad,db");
	firewall("add db tag=db allow=any,from=tag:app deny=any,from=tag:bad");
	firewall("add red:web tag=web");

	refused(AS_ANN(put("a", "tags-", "db")), HV_NOT_PERMITTED, "'db'");
	refused(AS_ANN(put("a", "tags", "DB")), HV_NOT_PERMITTED, "'bad'");
	refused(AS_ANN(put("a", "tags+", "App")), HV_NOT_PERMITTED, "'app'");
	refused(AS_ANN(create("c", "red", "app")), HV_NOT_PERMITTED, "'app'");
	refused(AS_ANN(clone_vm("a", "c", "red", "app")), HV_NOT_PERMITTED, "'app'");
	must(AS_ANN(put("a", "tags+", "web")));
}

Test(owners, he_lifts_no_guard)
{
	refused(AS_ANN(put("a", "guard", "off")), HV_NOT_PERMITTED, "guard");
	refused(AS_ANN(put("a", "nic_guards", MAC("01") " guard=off")), HV_NOT_PERMITTED, "guards");
	refused(AS_ANN(put("a", "nic_addresses", MAC("01") " on=lan serves=dhcp")),
		HV_NOT_PERMITTED, "nic_addresses");
	refused(AS_ANN(guard_nic(MAC("01"), "off", "")), HV_NOT_PERMITTED, "command");
	refused(AS_ANN(change_nic("link", "up", guard_command(MAC("01"), "off", ""))),
		HV_NOT_PERMITTED, "guards");
	refused(AS_ANN(assign("a", "")), HV_NOT_PERMITTED, "command");
	expect_guards("a", MAC("01"), "on");
}

Test(owners, his_clone_keeps_the_groups_of_tags_and_loses_what_was_lifted)
{
	put("a", "tags", "bad,db");
	put("a", "guard", "on,-dhcp");
	guard_nic(MAC("01"), "", "10.0.0.1");
	firewall("add db tag=db deny=any,from=tag:bad");

	must(AS_ANN(clone_vm("a", "c", "red", "")));

	expect_groups("c", "db");
	cr_expect_str_eq(vm(w, "c")->tags, "bad");
	expect_guards("c", MAC("10"), "on 10.0.0.1");
}

Test(owners, his_clone_does_not_join_the_groups_of_two_projects)
{
	grant_ann("owner", "blue", "");
	firewall("add reds project=red allow=any");
	firewall("add blues project=blue");

	refused(AS_ANN(clone_vm("a", "c", "blue", "")), HV_NOT_PERMITTED, "other firewall groups");
	remove_group("blues", true);
	must(AS_ANN(clone_vm("a", "c", "blue", "")));

	expect_groups("c", "reds");
}

Test(owners, a_template_gives_its_own_groups_and_guards_but_not_its_projects)
{
	Hv__VmAdd *base = described("base", "blue", NIC("05", "br0"));

	base->restored = base->is_template = true;
	must(SENT(VM_ADD, base));
	grant_ann("owner", "blue", "");
	must(put("base", "tags", "db"));
	put("base", "guard", "mac");
	firewall("add db tag=db");
	firewall("add blues project=blue");
	firewall("add blue:web vm=base");

	must(AS_ANN(clone_vm("base", "c", "red", "")));

	expect_groups("c", "db");
	expect_guards("c", MAC("10"), "mac");
}

Test(owners, a_restore_and_the_trash_bring_what_the_vm_had_last)
{
	char *const lifted = MAC("02") " guard=off";
	char *const *old = ATTRIBUTES("firewall", "wide,red:web", "nic_guards", lifted);

	put("a", "tags", "db");
	firewall("add db tag=db");
	firewall("add wide allow=any");
	firewall("add red:web");

	must(AS_ANN(restore("a", "c", "red", old)));
	forget("a");
	must(AS_ANN(untrash("a", "d", "red", old)));
	must(AS_ANN(restore("a", "a", "red", old)));

	expect_groups("c", "db,red:web");
	expect_groups("d", "db,red:web");
	expect_groups("a", "db,red:web");
	expect_guards("a", MAC("02"), "on");
}

Test(owners, a_nic_with_fewer_guards_stays_on_its_network)
{
	Hv__SnapshotTask revert = HV__SNAPSHOT_TASK__INIT;
	Hv__VmFiles files = HV__VM_FILES__INIT;

	revert.action = HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT;
	guard_nic(MAC("02"), "on,-dhcp", "");

	refused(AS_ANN(change_nic("network", "lan", NULL)), HV_NOT_PERMITTED, "fewer guards");
	refused(AS_ANN(task_on("a", "snapshot", &revert.base)), HV_NOT_PERMITTED, "fewer guards");
	refused(AS_ANN(task_on("a", "replace", &files.base)), HV_NOT_PERMITTED, "fewer guards");
	must(AS_ANN(change_nic("link", "down", NULL)));
}

Test(owners, such_a_nic_does_not_come_back_elsewhere_after_a_removal)
{
	guard_nic(MAC("02"), "on,-dhcp", "");
	forget("a");

	refused(AS_ANN(restore("a", "a", "red", NO_ATTRIBUTES)), HV_NOT_PERMITTED, "fewer guards");
	refused(AS_ANN(untrash("a", "a", "red", NO_ATTRIBUTES)), HV_NOT_PERMITTED, "fewer guards");
	must(AS_ANN(restore("a", "c", "red", NO_ATTRIBUTES)));

	expect_guards("c", MAC("10"), "on");
}

/* The cluster keeps no record of a removed VM that had no project. */
Test(owners, a_forgotten_vms_backup_gives_him_no_group_and_lifts_no_guard)
{
	firewall("add wide allow=any");
	grant_ann("owner", "", "solo");
	forget("solo");

	refused(AS_ANN(restore("solo", "c", "red", ATTRIBUTES("firewall", "wide"))),
		HV_NOT_PERMITTED, "no longer knows");
	refused(AS_ANN(restore("solo", "solo", "red",
			       ATTRIBUTES("nic_guards", MAC("02") " guard=off"))),
		HV_NOT_PERMITTED, "no longer knows");
	must(AS_ANN(restore("solo", "d", "red", ATTRIBUTES("guard", "mac"))));

	expect_guards("d", MAC("10"), "on");
}

/* ---- the gate */

static void at_level_18(void)
{
	w = world_of_level(2, gate_level(GATE_FIREWALL) - 1);
	add_project("red");
	target_add("nas", "/srv/backup", "", 0);
	add_vm("a", "red", NIC("01", "br0"));
}

Test(gate, a_cluster_of_level_18_stores_nothing)
{
	at_level_18();
	add_vm("solo", "", "");
	put("a", "tags", "db");

	cr_expect_neq(firewall("add db"), HV_OK);
	cr_expect_neq(remove_group("db", true), HV_OK);
	cr_expect_neq(guard_nic(MAC("01"), "on", ""), HV_OK);
	cr_expect_neq(put("a", "guard", "on"), HV_OK);
	cr_expect_neq(put("a", "firewall", "none"), HV_OK);
	set(w, "project_guards", "on");
	cr_expect_neq(w->rc, HV_OK);
	must(change_nic("link", "up", guard_command(MAC("01"), "on", "")));
	must(assign("solo", "red"));
	must(restore("gone", "c", "red", ATTRIBUTES("firewall", "db", "guard", "on")));
	must(import("d", "db", "on"));

	for (size_t i = 0; i < cluster_vm_count(w->c); i++)
		cr_expect(!firewall_binds(w->c, cluster_vm_at(w->c, i)));
	forget("a");
	cr_expect_null(cluster_former_vm(w->c, uuid_of("a"))->tags);
	cr_expect_eq(cluster_firewall(w->c)->hash, 0, "the digest is that of the former release");
}

Test(gate, an_upgraded_cluster_gives_no_guards_until_it_is_told)
{
	Hv__UpgradeFinish finish = HV__UPGRADE_FINISH__INIT;

	at_level_18();
	for (hv_node_id id = 1; id <= 2; id++) {
		w->level[id] = HV_LEVEL;
		w->incarnation[id]++;
		w->seq[id] = 0;
		view(w, "12", "", false);
		report(w, id, "");
	}

	must(SENT(UPGRADE_FINISH, &finish));
	must(create("c", "red", ""));

	cr_assert(gate_open(w->c, GATE_FIREWALL));
	cr_expect_str_eq(cluster_setting(w->c, "project_guards"), "off");
	expect_guards("a", MAC("01"), "off");
	expect_guards("c", MAC("10"), "off");
	set(w, "project_guards", "on");
	must(create("d", "red", ""));
	expect_guards("d", MAC("10"), "on");
}

/* ---- another site */

Test(replicas, a_copy_follows_its_source_and_is_closed_without_the_group)
{
	with_web1();
	AT(east);
	put("web1", "tags", "web");
	put("web1", "guard", "on");

	must(firewall("add web tag=web"));
	sites_talk();

	AT(west);
	expect_groups("web1", "!web");
	expect_guards("web1", MAC("01"), "on");
	cr_expect(journal_has(west, "vm web1", "firewall", "closed"));
	cr_expect(strstr(replica(east, "web1")->their_problem, "lacks firewall group web"));
	must(firewall("add web"));
	expect_groups("web1", "web");
	must(remove_group("web", true));
	expect_groups("web1", "!web");

	AT(east);
	remove_group("web", true);
	sites_talk();
	AT(west);
	expect_groups("web1", "");
}

Test(replicas, a_new_copy_has_its_groups_before_it_can_start)
{
	_cleanup_message_ Hv__SiteWord *word = NULL;

	with_sites();
	running_vm(AT(east), "web1", 2);
	must(firewall("add web vm=web1"));
	replica_add("web1", NULL);
	word = site_word(east->c, "west", "");

	answers_offers(west, word);

	expect_groups("web1", "!web");
}
