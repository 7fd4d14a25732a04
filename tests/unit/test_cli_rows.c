/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What follows from the rows of commands: help and lists. */
#include "cli/dry_run.h"
#include "cli/parse/commands.h"
#include "proto/message.h"
#include "proto/query_kind.h"
#include "resource/state/cluster.h"
#include "tests/unit/cli_check.h"

#include <jansson.h>
#include <string.h>

TestSuite(cli_rows, .timeout = 30);

/* The completion of this line has that word. */
static void offers(server_fn answer, const char *line, const char *word)
{
	_cleanup_free_ char *text = hv_xasprintf("\n%s", runs(answer, line, 0)->out);
	_cleanup_free_ char *whole = hv_xasprintf("\n%s\n", word);

	cr_assert(strstr(text, whole), "%s: '%s' is not offered:%s", line, word, text);
}

/* ---------------------------------------------------------------- lists */

/* The message of which a list consists; NULL: the answer has no list. */
static const ProtobufCMessageDescriptor *item_type(int request)
{
	const ProtobufCFieldDescriptor *body = protobuf_c_message_descriptor_get_field(
	    &hv__control_response__descriptor, (unsigned)request);
	const ProtobufCMessageDescriptor *answer = body ? body->descriptor : NULL;

	for (unsigned i = 0; answer && i < answer->n_fields; i++)
		if (answer->fields[i].label == PROTOBUF_C_LABEL_REPEATED)
			return answer->fields[i].descriptor;
	return NULL;
}

static void columns_exist(const struct command *c, const ProtobufCMessageDescriptor *item)
{
	_cleanup_free_ char *columns = hv_xstrdup(c->list.columns);

	for (char *rest = columns, *column; (column = strsep(&rest, "|"));) {
		const char *key = strchr(column, '=');

		cr_assert(key, "%s: '%s' names no field", c->name, column);
		key += 1 + strspn(key + 1, "*-!");
		cr_assert(protobuf_c_message_descriptor_get_field_by_name(item, key),
			  "%s: %s has no field '%s'", c->name, item->short_name, key);
	}
}

Test(cli_rows, a_list_shows_fields_that_its_items_have)
{
	unsigned lists = 0;

	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);

		if (!c->list.request)
			continue;
		cr_assert(item_type(c->list.request), "%s: no list is in the answer", c->name);
		columns_exist(c, item_type(c->list.request));
		lists++;
	}
	cr_assert_gt(lists, 0);
}

static enum server_act give_settings(const Hv__ControlRequest *request, unsigned n,
				     Hv__ControlResponse *ret)
{
	static Hv__SettingInfo info, *list[] = {&info};
	static Hv__SettingsResponse settings;

	cr_assert_eq(request->body_case, HV__CONTROL_REQUEST__BODY_SETTINGS);
	hv__setting_info__init(&info);
	info.key = S("drain_tries");
	info.value = S("4");
	info.preset = S("5");
	info.help = S("tries to migrate a VM");
	hv__settings_response__init(&settings);
	settings.settings = list;
	settings.n_settings = 1;
	ret->body_case = HV__CONTROL_RESPONSE__BODY_SETTINGS;
	ret->settings = &settings;
	return SERVER_ANSWER;
}

Test(cli_rows, a_list_is_a_table_or_json)
{
	json_t *s;

	cr_assert_str_eq(runs(give_settings, "hvcluster settings", 0)->out,
			 "SETTING      VALUE  DEFAULT  MEANING\n"
			 "drain_tries      4        5  tries to migrate a VM\n");
	s = json(runs(give_settings, "hvcluster settings --json", 0));
	cr_assert_eq(json_array_size(json_object_get(s, "settings")), 1);
	cr_assert_str_eq(text_at(s, "answered_by"), "host1");
	json_decref(s);
}

static enum server_act give_storage(const Hv__ControlRequest *request, unsigned n,
				    Hv__ControlResponse *ret)
{
	static char *names[] = {S("db1"), S("web1"), S("web2"), S("web3"), S("web4"), S("web5")};
	static Hv__StorageFaultInfo fault, *faults[] = {&fault};
	static Hv__StorageInfo info, *list[] = {&info};
	static Hv__VmInfo vm[2], *vms[] = {&vm[0], &vm[1]};
	static Hv__StorageResponse storage;
	const Hv__StorageRequest *r = request->storage;

	cr_assert_eq(request->body_case, HV__CONTROL_REQUEST__BODY_STORAGE);
	cr_assert_str_eq(r->after, n == 1 ? "" : "db1");
	hv__storage_fault_info__init(&fault);
	fault.node = S("host3");
	fault.text = S("it does not answer");
	hv__storage_info__init(&info);
	info.path = S("/srv/nfs");
	info.vms = 6;
	info.names = names;
	info.n_names = ARRAY_SIZE(names);
	info.unusable = faults;
	info.n_unusable = 1;
	hv__storage_response__init(&storage);
	storage.storages = list;
	storage.n_storages = n == 1;
	for (unsigned i = 0; i < 2; i++) {
		hv__vm_info__init(&vm[i]);
		vm[i].name = names[i];
		vm[i].state = vm[i].intent = S("stopped");
	}
	storage.vms = &vms[n - 1];
	storage.n_vms = *r->path ? 1 : 0;
	storage.more = *r->path && n == 1;
	ret->body_case = HV__CONTROL_RESPONSE__BODY_STORAGE;
	ret->storage = &storage;
	return SERVER_ANSWER;
}

Test(cli_rows, storage_is_listed_with_who_needs_it)
{
	struct run *r = runs(give_storage, "hvcluster storage", 0);

	cr_assert_str_eq(r->out,
			 "STORAGE   VMS  NEEDED BY                 CANNOT BE USED ON\n"
			 "/srv/nfs    6  db1, web1, web2, web3...  host3: it does not answer\n");
	r = runs(give_storage, "hvcluster storage /srv/nfs", 0);
	must_have(r->out, "/srv/nfs    6");
	must_have(r->out, "\ndb1   stopped");
	must_have(r->out, "\nweb1  stopped");
	cr_assert_eq(r->requests, 2, "page after page");
	offers(give_storage, "hvcluster __complete storage /s", "/srv/nfs");
}

/* ---------------------------------------------------------------- completion */

Test(cli_rows, the_shell_offers_every_command_and_its_options)
{
	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);
		_cleanup_free_ char *title = command_title(c);
		const char *last = strrchr(title, ' ') ? strrchr(title, ' ') : title;
		_cleanup_free_ char *before =
		    hv_xasprintf("hvcluster __complete %.*s x", (int)(last - title), title);
		_cleanup_free_ char *option = hv_xasprintf("hvcluster __complete %s --", title);

		offers(NULL, "hvcluster __complete x", *c->group ? c->group : c->name);
		if (*c->group)
			offers(NULL, before, last + 1);
		if (options_have(c->options, OPT_WAIT))
			offers(NULL, option, "--wait");
	}
}

static enum server_act give_names(const Hv__ControlRequest *request, unsigned n,
				  Hv__ControlResponse *ret)
{
	static Hv__FenceDeviceInfo device, *devices[] = {&device};
	static Hv__FenceListResponse fence;
	static Hv__VmInfo vm, *vms[] = {&vm};
	static Hv__VmListResponse list;

	if (request->body_case == HV__CONTROL_REQUEST__BODY_FENCE_LIST) {
		cr_assert_str_eq(request->fence_list->node, "host1", "of the node that was typed");
		hv__fence_device_info__init(&device);
		device.device = S("ipmi");
		hv__fence_list_response__init(&fence);
		fence.devices = devices;
		fence.n_devices = 1;
		ret->body_case = HV__CONTROL_RESPONSE__BODY_FENCE_LIST;
		ret->fence_list = &fence;
		return SERVER_ANSWER;
	}
	cr_assert_eq(request->body_case, HV__CONTROL_REQUEST__BODY_VM_LIST);
	hv__vm_info__init(&vm);
	vm.name = S("db1");
	hv__vm_list_response__init(&list);
	list.vms = vms;
	list.n_vms = 1;
	ret->body_case = HV__CONTROL_RESPONSE__BODY_VM_LIST;
	ret->vm_list = &list;
	return SERVER_ANSWER;
}

Test(cli_rows, the_shell_offers_what_a_word_may_be)
{
	offers(give_names, "hvcluster __complete vm start d", "db1");
	offers(NULL, "hvcluster __complete vms l", "list");
	offers(give_names, "hvcluster __complete rule list --vm d", "db1");
	offers(give_names, "hvcluster __complete fence remove host1 i", "ipmi");
	offers(NULL, "hvcluster __complete vm set db1 priority = 5 x", "failback=");
	offers(NULL, "hvcluster __complete set x", "drain_tries");
	offers(NULL, "hvcluster __complete fence level host1 1 --require = x", "seen");
	offers(NULL, "hvcluster __complete vm add x", ":files");
}

/* ---------------------------------------------------------------- names */

static const char *asked_node; /* of the request before, in the child's parent: here */

static enum server_act give_host2(const Hv__ControlRequest *request, unsigned n,
				  Hv__ControlResponse *ret)
{
	const char *node;

	/* A migration first asks whether the VM has local disks. */
	if (request->body_case == HV__CONTROL_REQUEST__BODY_VM_SHOW) {
		ret->rc = HV_NOT_FOUND;
		return SERVER_ANSWER;
	}
	node = request->body_case == HV__CONTROL_REQUEST__BODY_VM_LIST
		   ? request->vm_list->node
		   : request->command->vm_migrate->node;
	cr_assert_str_eq(node, asked_node);
	return request->body_case == HV__CONTROL_REQUEST__BODY_VM_LIST ? give_names(request, n, ret)
								       : accept_op(ret, 0);
}

Test(cli_rows, a_node_may_be_a_word_or_an_option)
{
	asked_node = "host2";
	must_have(runs(give_host2, "hvcluster vm list host2", 0)->out, "db1");
	runs(give_host2, "hvcluster vm list --node host2", 0);
	runs(give_host2, "hvcluster vm migrate db1 host2", 0);
	runs(give_host2, "hvcluster vm migrate db1 --to host2", 0);
	asked_node = "";
	runs(give_host2, "hvcluster vms", 0);
	runs(give_host2, "hvcluster vms --json", 0);
}

/* The cluster has the VM db1 and the node host2, and nothing else by any name. */
static enum server_act has_few_names(const Hv__ControlRequest *request, unsigned n,
				     Hv__ControlResponse *ret)
{
	static Hv__NodeInfo node, *nodes[] = {&node};
	static Hv__StatusResponse status;

	if (n > 1 && request->body_case == HV__CONTROL_REQUEST__BODY_VM_LIST)
		return give_names(request, n, ret);
	if (n > 1 && request->body_case == HV__CONTROL_REQUEST__BODY_STATUS) {
		hv__node_info__init(&node);
		node.name = S("host2");
		hv__status_response__init(&status);
		status.nodes = nodes;
		status.n_nodes = 1;
		ret->body_case = HV__CONTROL_RESPONSE__BODY_STATUS;
		ret->status = &status;
		return SERVER_ANSWER;
	}
	ret->rc = HV_NOT_FOUND;
	ret->text = S("there is nothing of that name");
	ret->hint = S("hvcluster vm list");
	return SERVER_ANSWER;
}

static void not_found(const char *line, const char *hint)
{
	must_have(runs(has_few_names, line, hv_rc_exit_status(HV_NOT_FOUND))->err, hint);
}

Test(cli_rows, a_name_that_does_not_exist_yields_the_nearest_to_look_at)
{
	not_found("hvcluster vm explain bd1", "try: hvcluster vm explain db1\n");
	not_found("hvcluster vm remove dbl", "try: hvcluster vm show db1\n");
	not_found("hvcluster vm show host2", "try: hvcluster host show host2\n");
	not_found("hvcluster node drain db1", "try: hvcluster vm show db1\n");
	not_found("hvcluster vm migrate db1 hots2", "try: hvcluster host show host2\n");
	not_found("hvcluster node show HOST2", "try: hvcluster host show host2\n");
	not_found("hvcluster vm stop mail", "try: hvcluster vm list\n");
}

Test(cli_rows, purge_is_refused_where_the_disks_would_stay)
{
	int usage = hv_rc_exit_status(HV_USAGE);

	must_have(runs(has_few_names, "hvcluster vm remove db1 --purge", usage)->err,
		  "needs --delete-disks");
	must_have(runs(has_few_names, "hvcluster disk remove db1 vdb --purge", usage)->err,
		  "needs --delete");
}

/* ---------------------------------------------------------------- roles */

/* `expected` has each title between commas. */
static void assert_permitted(const char *role, bool guest_admin, const char *expected)
{
	Hv__StatusResponse status = HV__STATUS_RESPONSE__INIT;
	size_t commas = 0;
	json_t *list;

	status.role = (char *)role;
	status.guest_admin = guest_admin;
	list = permitted_commands(&status);
	for (size_t i = 0; i < json_array_size(list); i++) {
		_cleanup_free_ char *title =
		    hv_xasprintf(",%s,", json_string_value(json_array_get(list, i)));

		cr_assert(strstr(expected, title), "%s is told that it may run %s", role, title);
	}
	for (const char *p = expected; *p; p++)
		commas += *p == ',';
	cr_assert_eq(json_array_size(list), commas - 1, "%s lacks a command", role);
	json_decref(list);
}

/* Written out again, so that a row that names the wrong request is noticed. */
#define OF_VIEWERS                                                                                 \
	",trash list,status,top,metrics,node list,node show,vm list,vm show,vm explain,vm "        \
	"history,vm info,vm addresses,"                                                            \
	"vm time,vm snapshot-list,disk list,nic list,cpu,storage,storage list,storage show,image " \
	"list,rule "                                                                               \
	"list,tag list,network list,fence list,quorum,"                                            \
	"what-if lose,what-if drain,what-if start,what-if rule,what-if storage-loss,roll status,"  \
	"upgrade,events,report failover,report availability,alert list,alert show,op list,op "     \
	"show,settings,help,balance,backups status,backups list,backups configurations,backups "   \
	"jobs,vm systems,backups targets,backups usage,site list,replica list,what-if lose-site,"  \
	"host list,host show,vm snapshot list,settings list,settings show,backups job "            \
	"list,backups job show,backups target list,backups target show,site show,replica "         \
	"show,fence show,network show,rule show,tag show,template list,"                           \
	"vm stats,host stats,storage stats,op history,api show,api ca,export,project "             \
	"list,project show,device list,device show,secure-boot list,host adapters,host disks,"     \
	"firewall list,firewall show,firewall explain,proxy show,"
#define OF_OPERATORS                                                                               \
	"vm start,vm stop,vm migrate,vm save,vm pause,vm resume,vm reboot,vm reset,vm lock,"       \
	"vm restart,vm unlock,vm time --sync,node drain,node resume,node release,fence test,op "   \
	"cancel,host power status,report acknowledge,"                                             \
	"balance apply,vm backup,backups screenshot,host drain,host resume,host release,"
#define OF_WATCHERS "vm screenshot,vm console --read-only,"
#define OF_GUEST_ADMINS "vm console,vm display,vm send-keys,vm exec,"

Test(cli_rows, each_role_is_told_its_commands)
{
	char *all =
	    hv_xstrdup(",vm time --sync,vm console --read-only,vm start --force,vm show --xml,");

	assert_permitted("viewer", false, OF_VIEWERS);
	assert_permitted("viewer", true, OF_VIEWERS OF_WATCHERS OF_GUEST_ADMINS);
	assert_permitted("operator", false, OF_VIEWERS OF_OPERATORS OF_WATCHERS);
	assert_permitted("operator", true, OF_VIEWERS OF_OPERATORS OF_WATCHERS OF_GUEST_ADMINS);
	assert_permitted("of a later release", false, OF_VIEWERS);
	for (size_t i = 0; i < command_count(); i++) {
		_cleanup_free_ char *title = command_title(command_at(i)), *before = all;
		const char *former = command_former_title(command_at(i));

		all = hv_xasprintf("%s%s,%s%s", before, title, former ? former : "",
				   former ? "," : "");
	}
	assert_permitted("administrator", true, all);
	assert_permitted("", false, all);
	free(all);
}

/* ---------------------------------------------------------------- help */

Test(cli_rows, a_summary_calls_a_host_a_host)
{
	for (size_t i = 0; i < command_count(); i++)
		cr_expect(!strstr(command_at(i)->summary, " node"), "%s", command_at(i)->summary);
}

Test(cli_rows, help_has_every_attribute_and_every_setting)
{
	struct run *r = runs(NULL, "hvcluster help vm set", 0);

	for (size_t i = 0; i < vm_attribute_count(); i++)
		must_have(r->out, vm_attribute_at(i)->help);
	r = runs(NULL, "hvcluster help set", 0);
	for (size_t i = 0; i < setting_count(); i++)
		must_have(r->out, setting_at(i)->help);
}

/* ---------------------------------------------------------------- dry runs */

static bool has_dry_run(const struct command *c)
{
	return options_have(c->options, OPT_TRIAL) || options_have(c->options, OPT_DRY_RUN) ||
	       options_have(c->options, OPT_LUN_DRY_RUN);
}

Test(cli_rows, a_row_that_changes_something_has_a_dry_run_or_a_reason)
{
	size_t count = 0;

	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);

		cr_expect_eq(has_dry_run(c), command_changes(c) && !command_lacks_dry_run(c),
			     "%s %s", c->group, c->name);
		count += has_dry_run(c);
	}
	cr_assert_geq(count, 145);
	must_have(runs(NULL, "hvcluster vm send-keys web1 a --dry-run", 2)->err, "only the guest");
}

static bool query_only_reads(uint32_t kind, const ProtobufCMessage *body)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__QueryRequest query = HV__QUERY_REQUEST__INIT;
	bool reads;

	query.kind = kind;
	query.body = message_pack(body);
	request.body_case = HV__CONTROL_REQUEST__BODY_QUERY;
	request.query = &query;
	reads = request_only_reads(&request);
	free(query.body.data);
	return reads;
}

Test(cli_rows, a_dry_run_may_open_a_target_but_not_make_or_probe_it)
{
	Hv__BackupQuery asked = HV__BACKUP_QUERY__INIT;

	cr_assert(query_only_reads(HV_QUERY_BACKUP_TARGET, &asked.base));
	asked.create = true;
	cr_assert_not(query_only_reads(HV_QUERY_BACKUP_TARGET, &asked.base));
	asked.create = false;
	asked.safety = true;
	cr_assert_not(query_only_reads(HV_QUERY_BACKUP_TARGET, &asked.base));
}

Test(cli_rows, a_dry_run_prepares_no_host_for_a_guest)
{
	Hv__CanRunQuery asked = HV__CAN_RUN_QUERY__INIT;

	cr_assert(query_only_reads(HV_QUERY_CAN_RUN, &asked.base));
	asked.running = true;
	cr_assert_not(query_only_reads(HV_QUERY_CAN_RUN, &asked.base));
	asked.dry_run = true;
	cr_assert(query_only_reads(HV_QUERY_CAN_RUN, &asked.base));
	asked.filtered = true;
	cr_assert_not(query_only_reads(HV_QUERY_CAN_RUN, &asked.base));
}
