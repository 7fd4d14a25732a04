/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands of replicas: what they send, and what they say first. */
#include "proto/host_copy.h"
#include "proto/phrases.h"
#include "tests/unit/cli_backup_hosts.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BERLIN "berlin"
#define TEST_UUID "1234abcd-0000-4000-a000-000000000000"

static Hv__ReplicaListResponse *replicas;
static Hv__SiteListResponse *sites;
static Hv__VmListResponse *vms;
static Hv__ReplicaSummary *summary; /* for the next status */
static Hv__VmSpec *planned;	    /* the latest question for a plan */
static Hv__Command *sent[4];	    /* in their order */
static size_t n_sent;
static enum hv_rc op_result;
static unsigned whole_after; /* so many lists, the first VM's copy becomes whole */

static Hv__VmInfo *add_vm(const char *name)
{
	Hv__VmInfo *vm = MESSAGE_NEW(vm_info);

	message_set(&vm->name, name);
	message_set(&vm->uuid, uuid_of(name));
	message_set(&vm->state, "stopped");
	MESSAGE_APPEND(vms, vms, vm);
	return vm;
}

static Hv__ReplicaInfo *add_replica(const char *name, const char *role, uint64_t behind_ms)
{
	Hv__ReplicaInfo *r = MESSAGE_NEW(replica_info);
	Hv__VmInfo *vm = add_vm(name);

	message_set(&r->name, name);
	message_set(&r->site, BERLIN);
	message_set(&r->role, role);
	message_set(&r->state, behind_ms ? "ok" : "first-copy");
	r->whole = behind_ms;
	r->behind_ms = vm->replica_behind_ms = behind_ms;
	r->settings = MESSAGE_NEW(replica_settings);
	r->settings->interval_s = 30;
	message_set(&vm->replica_role, role);
	message_set(&vm->replica, r->state);
	MESSAGE_APPEND(replicas, vms, r);
	return r;
}

/* ---- the server */

static void *read_target(unsigned host, uint32_t kind, const Hv__BackupQuery *query, enum hv_rc *rc)
{
	Hv__BackupPoint *p = MESSAGE_NEW(backup_point);
	Hv__BackupList *list;
	Hv__BackupPlan *answer;

	message_set(&p->id, "1a000001");
	message_set(&p->vm, "web1");
	message_set(&p->uuid, uuid_of("web1"));
	p->time_s = 1700000000;
	if (kind == HV_QUERY_BACKUP_LIST) {
		list = MESSAGE_NEW(backup_list);
		if (strcmp(query->vm, p->uuid) == 0)
			MESSAGE_APPEND(list, points, steal_ptr(p));
		message_freep(&p);
		return list;
	}
	if (kind != HV_QUERY_BACKUP_PLAN) {
		message_freep(&p);
		return MESSAGE_NEW(backup_target_state);
	}
	answer = MESSAGE_NEW(backup_plan);
	answer->point = p;
	answer->plan = MESSAGE_NEW(vm_plan);
	answer->plan->files = MESSAGE_NEW(vm_files);
	answer->plan->files->replacement = MESSAGE_NEW(replacement);
	return answer;
}

static enum server_act give_plan(const Hv__QueryRequest *request, Hv__ControlResponse *ret)
{
	static char *nodes[] = {S("host1")};
	static Hv__QueryResponse body = HV__QUERY_RESPONSE__INIT;
	_cleanup_message_ Hv__QueryReply *reply = MESSAGE_NEW(query_reply);
	_cleanup_message_ Hv__VmPlan *plan = MESSAGE_NEW(vm_plan);
	int ends[2];

	planned = message_unpack(&hv__vm_spec__descriptor, request->body);
	message_set(&plan->name, planned->name);
	plan->files = MESSAGE_NEW(vm_files);
	message_set(&reply->node, "host1");
	reply->body = message_pack(&plan->base);
	cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
	cr_assert(frame_send(ends[1], &reply->base, 1000));
	close(ends[1]);
	server_attach(ends[0]);
	body.nodes = nodes;
	body.n_nodes = 1;
	ret->body_case = HV__CONTROL_RESPONSE__BODY_QUERY;
	ret->query = &body;
	return SERVER_ANSWER;
}

static void *list_of(const char *vm)
{
	static Hv__ReplicaListResponse one = HV__REPLICA_LIST_RESPONSE__INIT;

	if (whole_after && !--whole_after)
		replicas->vms[0]->whole = true;
	one.n_vms = 0;
	for (size_t i = 0; i < replicas->n_vms; i++) {
		if (strcmp(replicas->vms[i]->name, vm) == 0) {
			one.vms = &replicas->vms[i];
			one.n_vms = 1;
		}
	}
	return *vm ? &one : replicas;
}

/* The folder above the VM's has to exist. */
static const char *disk_source = "/usr/web1.hvm/vda.qcow2";

static void *disks_of_copy(void)
{
	static Hv__DiskInfo disk = HV__DISK_INFO__INIT, *disks[] = {&disk};
	static Hv__DiskListResponse list = HV__DISK_LIST_RESPONSE__INIT;

	disk.source = (char *)disk_source;
	disk.target = S("vda");
	disk.own_file = true;
	list.disks = disks;
	list.n_disks = 1;
	return &list;
}

static enum server_act answer_with_summary(const Hv__ControlRequest *q, unsigned n,
					   Hv__ControlResponse *ret)
{
	enum server_act act = answer_with_hosts(q, n, ret);

	if (summary && ret->body_case == HV__CONTROL_RESPONSE__BODY_STATUS && ret->status)
		ret->status->replicas = steal_ptr(summary);
	return act;
}

static Hv__Command__BodyCase tried_body;

static enum server_act answer(const Hv__ControlRequest *q, unsigned n, Hv__ControlResponse *ret)
{
	int body = q->body_case;

	if (body == HV__CONTROL_REQUEST__BODY_COMMAND) {
		ProtobufCBinaryData packed = message_pack(&q->command->base);

		cr_assert_lt(n_sent, ARRAY_SIZE(sent));
		sent[n_sent++] = message_unpack(&hv__command__descriptor, packed);
		free(packed.data);
		return accept_op(ret,
				 q->command->body_case == HV__COMMAND__BODY_REPLICA_SET ? 0 : 7);
	}
	if (body == HV__CONTROL_REQUEST__BODY_TRY_COMMAND) { /* the world lacks these replicas */
		static Hv__TryResponse accepted = HV__TRY_RESPONSE__INIT;

		tried_body = q->try_command->command->body_case;
		ret->body_case = HV__CONTROL_RESPONSE__BODY_TRY_COMMAND;
		ret->try_command = &accepted;
		return SERVER_ANSWER;
	}
	if (body == HV__CONTROL_REQUEST__BODY_OP)
		return give_op(ret, 1, 1, op_result, op_result ? "its quota is used up" : "");
	if (body == HV__CONTROL_REQUEST__BODY_QUERY && q->query->kind == HV_QUERY_VM_PLAN)
		return give_plan(q->query, ret);
	ret->status = body == HV__CONTROL_REQUEST__BODY_REPLICA_LIST ? list_of(q->replica_list->vm)
		      : body == HV__CONTROL_REQUEST__BODY_SITE_LIST  ? (void *)sites
		      : body == HV__CONTROL_REQUEST__BODY_VM_LIST    ? (void *)vms
		      : body == HV__CONTROL_REQUEST__BODY_DISK_LIST  ? disks_of_copy()
								     : NULL;
	if (!ret->status)
		return answer_with_summary(q, n, ret);
	ret->body_case = (Hv__ControlResponse__BodyCase)body;
	return SERVER_ANSWER;
}

static void forget_sent(void)
{
	while (n_sent)
		message_freep(&sent[--n_sent]);
}

static struct run *says(const char *words, enum hv_rc rc)
{
	_cleanup_free_ char *line = hv_xasprintf("hvcluster %s", words);

	forget_sent();
	return runs(answer, line, hv_rc_exit_status(rc));
}

static void refuses(const char *words, enum hv_rc rc, const char *text)
{
	must_have(says(words, rc)->err, text);
	cr_assert_eq(n_sent, 0, "%s", words);
}

static void begin(void)
{
	Hv__SiteInfo *site = MESSAGE_NEW(site_info);

	hosts_answer = read_target;
	serve(world_with_web1(3, 2));
	replicas = MESSAGE_NEW(replica_list_response);
	sites = MESSAGE_NEW(site_list_response);
	vms = MESSAGE_NEW(vm_list_response);
	message_set(&site->name, BERLIN);
	message_set(&site->state, "unreachable");
	MESSAGE_APPEND(sites, sites, site);
}

static void end(void)
{
	forget_sent();
	message_freep(&replicas);
	message_freep(&sites);
	message_freep(&vms);
	message_freep(&planned);
	end_served();
}

TestSuite(cli_replica, .init = begin, .fini = end, .timeout = 60);

/* ---- add and set */

Test(cli_replica, add_sends_its_options_and_waits_for_the_other_site)
{
	const Hv__ReplicaAdd *add;

	must_have(says("replica add web1 berlin --interval 2m --storage a=b --storage c=d --bridge "
		       "br0=br1 --skip-disk vdb --bandwidth 1M",
		       HV_OK)
		      ->out,
		  "replica web1: accepted by site berlin");
	add = sent[0]->replica_add;
	cr_assert_str_eq(add->site, BERLIN);
	cr_assert_eq(strspn(add->link, "0123456789abcdef"), 32);
	cr_assert_eq(add->settings->interval_s, 120);
	cr_assert_eq(add->settings->bytes_per_s, 1 << 20);
	cr_assert_str_eq(add->settings->storages[1]->to, "d");
	cr_assert_str_eq(add->settings->bridges[0]->from, "br0");
	cr_assert_str_eq(add->settings->skipped_disks[0], "vdb");
	op_result = HV_REFUSED;
	must_have(says("replica add web1 berlin", HV_REFUSED)->err, "its quota is used up");
}

Test(cli_replica, bad_options_send_nothing)
{
	refuses("replica add web1 berlin --interval 9", HV_BAD_INPUT, "from 10s to 24h");
	refuses("replica add web1 berlin --interval 25h", HV_BAD_INPUT, "from 10s to 24h");
	refuses("replica add web1 berlin --interval m", HV_BAD_INPUT, "from 10s to 24h");
	refuses("replica add web1 berlin --storage a=", HV_BAD_INPUT, "FROM=TO");
	refuses("replica add web1 berlin --bridge a=b --bridge a=c", HV_BAD_INPUT, "'a' twice");
	refuses("replica add web1 berlin --after-outage x", HV_BAD_INPUT, "wait or start");
	refuses("replica set web1", HV_USAGE, "what to change");
	refuses("replica pause web1", HV_NOT_FOUND, "no replicated VM 'web1'");
	refuses("replica handover", HV_USAGE, "either VMs or --site");
	refuses("replica release web1 --site berlin", HV_USAGE, "either VMs or --site");
	refuses("replica failover --site berlin --point 1a", HV_USAGE, "for one VM");
}

Test(cli_replica, add_follows_the_first_copy)
{
	Hv__ReplicaInfo *r = add_replica("web1", "source", 0);
	struct run *run;

	r->permille = 450;
	whole_after = 2;
	run = says("replica add web1 berlin --wait", HV_OK);
	must_have(run->out, "replica web1: 40 %\nreplica web1: the first sync is complete");
	json_decref(json(says("replica add web1 berlin --wait --json", HV_OK)));
	r->whole = false;
	must_have(says("replica add web1 berlin --wait --timeout 1", HV_TIMEOUT)->err, "goes on");
	message_set(&r->state, "ended");
	must_have(says("replica add web1 berlin --wait", HV_FAILED)->err, "has stopped");
}

Test(cli_replica, add_tells_only_what_holds_the_first_sync_up)
{
	Hv__ReplicaInfo *r = add_replica("web1", "source", 0);
	const char *words = "replica add web1 berlin --wait --timeout 1";

	message_set(&r->text, PHRASE_NO_FAILOVER "too early");
	must_lack(says(words, HV_TIMEOUT)->err, "too early");
	message_set(&r->text, "the line is down");
	must_have(says(words, HV_TIMEOUT)->err, "goes on: the line is down");
}

Test(cli_replica, set_and_pause_keep_the_other_settings)
{
	Hv__ReplicaSettings *s = add_replica("web1", "source", 4000)->settings;

	s->bytes_per_s = 77;
	MESSAGE_APPEND(s, skipped_disks, hv_xstrdup("vdb"));
	says("replica pause web1", HV_OK);
	s = sent[0]->replica_set->settings;
	cr_assert(s->paused && s->bytes_per_s == 77 && s->n_skipped_disks == 1);
	must_have(says("replica set web1 --skip-disk none --after-outage start", HV_OK)->err,
		  "runs at both");
	s = sent[0]->replica_set->settings;
	cr_assert(s->starts_unasked && s->bytes_per_s == 77 && !s->n_skipped_disks);
	says("replica resync web1", HV_OK);
	cr_assert(sent[0]->replica_set->resync && !sent[0]->replica_set->settings);
}

/* ---- failovers */

Test(cli_replica, a_failover_says_first_what_it_loses)
{
	struct run *r;

	add_replica("db1", "copy", 0);
	add_replica("mail", "source", 1000);
	add_replica("web1", "copy", 12001);
	vms->vms[2]->backup_wall_ms = 1;
	r = says("replica failover --site berlin", HV_USAGE);
	must_have(r->err, "db1: has no complete replica");
	must_have(r->err, "web1: its replica is 13 s old");
	must_have(r->err, "older restore points, for --point: hvcluster backups list web1");
	must_have(r->err, "run at both sites");
	must_have(r->err, "with --yes");
	must_lack(r->err, "mail");
	cr_assert_eq(n_sent, 0);
	refuses("replica failover mail --yes", HV_REFUSED, "its role at this site is source");
	refuses("replica failover --site paris --yes", HV_NOT_FOUND, "no site 'paris'");
	message_set(&sites->sites[0]->state, "connected");
	must_have(says("replica failover web1 --yes --stopped", HV_OK)->err, "replica handover");
	cr_assert_eq(sent[0]->replica_switch->how, HV__REPLICA_SWITCH__HOW__UNPLANNED);
	cr_assert(sent[0]->replica_switch->stay_stopped && sent[0]->replica_switch->n_vms == 1);
}

Test(cli_replica, a_dry_run_has_the_warnings_as_json)
{
	json_auto_t *object = NULL;

	add_replica("web1", "copy", 5000);
	object = json(says("replica failover web1 --dry-run --json --yes", HV_OK));
	must_have(json_string_value(json_array_get(json_object_get(object, "warnings"), 1)),
		  "its replica is 5 s old");
	cr_assert_eq(tried_body, HV__COMMAND__BODY_REPLICA_SWITCH);
	cr_assert_eq(n_sent, 0);
}

Test(cli_replica, an_older_point_is_found_before_the_vm_is_taken_over)
{
	_cleanup_message_ Hv__VmFiles *files = NULL;

	add_replica("web1", "copy", 5000);
	types("backups target add nas /srv/backup", HV_OK);
	refuses("replica failover web1 --yes --point 2b", HV_NOT_FOUND, "no restore point '2b'");
	refuses("replica failover web1 --point 1a", HV_USAGE, "vda: /usr/web1.hvm/vda.qcow2");
	must_have(says("replica failover web1 --point 1a --dry-run", HV_OK)->out,
		  "Nothing was changed");
	cr_assert(tried_body == HV__COMMAND__BODY_REPLICA_RESTORE && !n_sent);
	must_have(says("replica failover web1 --yes --point 1a", HV_OK)->err,
		  "replaced by restore point 1a000001");
	cr_assert_eq(n_sent, 1, "one command does it all");
	cr_assert_str_eq(sent[0]->replica_restore->replace->kind, "replace");
	files = message_unpack(&hv__vm_files__descriptor, sent[0]->replica_restore->replace->data);
	cr_assert(files->start);
	op_result = HV_FAILED;
	must_lack(says("replica failover web1 --yes --point 1a", HV_FAILED)->err, "is taken over");
	must_have(says("replica failover web1 --yes --point 1a --no-wait", HV_OK)->out, "op show");
}

Test(cli_replica, an_older_point_may_take_the_snapshots_along)
{
	_cleanup_message_ Hv__VmFiles *files = NULL;

	add_replica("web1", "copy", 5000);
	types("backups target add nas /srv/backup", HV_OK);
	refuses("replica failover web1 --yes --delete-snapshots", HV_USAGE, "needs --point");
	says("replica failover web1 --yes --point 1a --delete-snapshots", HV_OK);
	files = message_unpack(&hv__vm_files__descriptor, sent[0]->replica_restore->replace->data);
	cr_assert(files->replacement->deletes_snapshots);
}

Test(cli_replica, discard_names_the_data_that_goes)
{
	add_replica("db1", "copy", 5000);
	add_replica("web1", "taken-over", 5000);
	refuses("replica discard db1 --yes", HV_REFUSED, "not waiting for a decision");
	refuses("replica discard web1", HV_USAGE, "ALL that the guest has written here");
	must_have(says("replica discard --site berlin --yes", HV_OK)->err, "vm clone");
	cr_assert_eq(sent[0]->replica_switch->how, HV__REPLICA_SWITCH__HOW__DISCARD);
	cr_assert_str_eq(sent[0]->replica_switch->site, BERLIN);
}

Test(cli_replica, discard_announces_no_loss_on_a_host_that_is_away)
{
	Hv__ReplicaInfo *r = add_replica("db1", "source", 5000);

	message_set(&r->site, "");
	MESSAGE_APPEND(r, old_disks, hv_xstrdup("host9"));
	refuses("replica discard db1 --yes", HV_REFUSED, "no host that is online");
	cr_assert_null(strstr(says("replica discard db1", HV_REFUSED)->err, "are deleted"));
	MESSAGE_APPEND(r, old_disks, hv_xstrdup("host1"));
	must_have(says("replica discard db1 --yes", HV_OK)->err, "db1 on host1\n");
}

Test(cli_replica, a_move_that_is_called_off_fails)
{
	message_set(&add_replica("db1", "source", 5000)->copy_host, "host2");
	must_have(says("replica move db1 host3 --wait", HV_FAILED)->err, "given up");
	says("replica move db1 host2 --wait", HV_OK);
}

Test(cli_replica, a_test_is_an_isolated_clone_beside_the_copy)
{
	Hv__ReplicaInfo *r = add_replica("web1", "copy", 5000);

	add_replica("db1", "source", 5000);
	refuses("replica test db1", HV_REFUSED, "at site berlin");
	refuses("replica test web1 --end", HV_NOT_FOUND, "not being tested");
	must_have(says("replica test web1", HV_OK)->out, "vm console web1-test");
	cr_assert(planned->isolated && sent[0]->vm_task->tests_replica);
	cr_assert_str_eq(planned->parent_folder, "/usr");
	cr_assert_str_eq(sent[0]->vm_task->other, "web1");
	message_set(&r->test_vm, "web1-test");
	refuses("replica test web1", HV_EXISTS, "--end");
	message_set(&add_vm("web1-test")->uuid, TEST_UUID);
	disk_source = "/usr/web1-test-1234abcd.hvm/vda.qcow2";
	says("replica test web1 --end", HV_OK);
	cr_assert(sent[0]->vm_stop->force);
	cr_assert_str_eq(sent[0]->vm_stop->name, "web1-test");
	cr_assert_str_eq(sent[1]->vm_task->name, "web1-test");
	cr_assert_str_eq(sent[1]->vm_task->kind, "delete");
}

/* After a handover the replica has the files that the VM was added with. */
Test(cli_replica, a_test_stays_in_the_storage_of_a_copy_without_a_folder)
{
	add_replica("web1", "copy", 5000);
	disk_source = "/usr/share/web1.qcow2";
	says("replica test web1", HV_OK);
	cr_assert_str_eq(planned->parent_folder, "/usr/share");
}

Test(cli_replica, the_end_of_a_test_deletes_only_what_the_test_has_made)
{
	static const char *const others[] = {
	    "/usr/archive/vda.qcow2",
	    "/usr/web1-test-0badcafe.hvm/vda.qcow2",
	    "/usr/web1-test-1234abcd.hvm/web1-test-vda-00ff00.qcow2",
	    "vms/web1-test-0badcafe-vda",
	};

	message_set(&add_replica("web1", "copy", 5000)->test_vm, "web1-test");
	message_set(&add_vm("web1-test")->uuid, TEST_UUID);
	for (size_t i = 0; i < ARRAY_SIZE(others); i++) {
		disk_source = others[i];
		refuses("replica test web1 --end", HV_REFUSED, others[i]);
	}
	disk_source = "vms/web1-test-1234abcd-vda";
	says("replica test web1 --end", HV_OK);
	cr_assert_str_eq(sent[1]->vm_task->kind, "delete");
}

Test(cli_replica, the_end_of_a_test_spares_a_vm_that_somebody_keeps)
{
	Hv__ReplicaInfo *r = add_replica("web1", "copy", 5000);
	Hv__VmInfo *vm = add_vm("my-test");

	message_set(&r->test_vm, vm->name);
	message_set(&vm->uuid, TEST_UUID);
	disk_source = "vms/web1-test-1234abcd-vda";
	refuses("replica test web1 --end", HV_REFUSED, "was renamed");
	disk_source = "vms/my-test-1234abcd-vda"; /* it is the copy that was renamed */
	vm->snapshots = 1;
	refuses("replica test web1 --end", HV_REFUSED, "has snapshots");
	vm->snapshots = 0;
	says("replica test web1 --end", HV_OK);
}

Test(cli_replica, a_test_of_the_former_release_ends_if_the_disks_are_its_own)
{
	char parent[] = "/tmp/test_cli_replica.XXXXXX";
	_cleanup_free_ char *folder = NULL, *disk = NULL, *mark = NULL;
	Hv__ReplicaInfo *r = add_replica("web1", "copy", 5000);

	r->old_test = true;
	message_set(&r->test_vm, "web1-test");
	message_set(&add_vm("web1-test")->uuid, TEST_UUID);
	disk_source = "vms/records-0badcafe-vda";
	refuses("replica test web1 --end", HV_REFUSED, disk_source);
	disk_source = "vms/web1-test-0badcafe-vda";
	says("replica test web1 --end", HV_OK);

	cr_assert(mkdtemp(parent));
	folder = hv_xasprintf("%s/web1-test-0badcafe.hvm", parent);
	disk_source = disk = hv_xasprintf("%s/vda.qcow2", folder);
	mark = hv_xasprintf("%s/.hvcluster-" TEST_UUID, folder);
	cr_assert_eq(mkdir(folder, 0700), 0);
	refuses("replica test web1 --end", HV_REFUSED, disk);
	cr_assert_eq(mknod(mark, S_IFREG | 0600, 0), 0);
	says("replica test web1 --end", HV_OK);
	cr_assert_str_eq(sent[1]->vm_task->kind, "delete");
	cr_assert(unlink(mark) == 0 && rmdir(folder) == 0 && rmdir(parent) == 0);
}

Test(cli_replica, force_reaches_the_brain)
{
	Hv__ReplicaInfo *r = add_replica("web1", "copy", 5000);

	r->whole = false;
	r->in_doubt = true;
	refuses("replica failover web1 --yes", HV_REFUSED, "--force");
	says("replica failover web1 --yes --force", HV_OK);
	cr_assert(sent[0]->replica_switch->force);
}

/* ---- views */

Test(cli_replica, lists_show_the_age)
{
	add_vm("mail");
	must_lack(says("vm list", HV_OK)->out, "REPLICA");
	add_replica("db1", "source", 0)->permille = 120;
	add_replica("web1", "copy", 4200);
	must_have(says("vm list", HV_OK)->out, "copy, 5 s");
	cr_assert_str_eq(says("replica list", HV_OK)->out,
			 "VM    ROLE    SITE    STATE             BEHIND  INTERVAL  TESTED\n"
			 "db1   source  berlin  first-copy, 12 %       -      30 s  never\n"
			 "web1  copy    berlin  ok                   5 s      30 s  never\n");
	must_have(says("replica list web1", HV_OK)->out, "the replica is 5 s behind");
	must_have(says("__complete replica add web1 b", HV_OK)->out, BERLIN);
}

static void one_is_behind(void)
{
	summary = MESSAGE_NEW(replica_summary);
	summary->sites = summary->unreachable_sites = summary->sources = summary->behind = 1;
	summary->most_behind_ms = 90000;
}

Test(cli_replica, status_and_metrics_show_the_age)
{
	const char *out;

	must_lack(says("status", HV_OK)->out, "replicas:");
	message_set(&add_replica("web1", "source", 90000)->state, "behind");
	add_replica("db1", "source", 0);
	one_is_behind();
	must_have(says("status", HV_OK)->out, "replicas: 1 behind (1 sent, 0 kept here); at most 1 "
					      "min 30 s behind; 1 of 1 site unreachable\n");
	one_is_behind();
	out = says("metrics", HV_OK)->out;
	must_have(out, "_behind_seconds{cluster=\"lab\",vm=\"web1\",site=\"berlin\"} 90\n");
	must_have(out, "_late{cluster=\"lab\",vm=\"web1\",site=\"berlin\"} 1\n");
	must_lack(out, "_behind_seconds{cluster=\"lab\",vm=\"db1\"");
	message_set(&add_replica("torn", "source", 1000)->state, "damaged");
	one_is_behind();
	out = says("metrics", HV_OK)->out;
	must_have(out, "_damaged{cluster=\"lab\",vm=\"torn\",site=\"berlin\"} 1\n");
	must_have(out, "_late{cluster=\"lab\",vm=\"torn\",site=\"berlin\"} 0\n");
}

Test(cli_replica, the_loss_of_the_site_is_forecast)
{
	Hv__ReplicaSettings *s = add_replica("web1", "source", 7000)->settings;
	json_auto_t *object = NULL;

	MESSAGE_APPEND(s, skipped_disks, hv_xstrdup("vdb"));
	add_vm("mail");
	add_replica("db1", "source", 0);
	message_set(&add_replica("far", "copy", 1000)->test_vm, "far-test");
	add_vm("far-test");
	sites->sites[0]->sources = 2;
	sites->sites[0]->without_room = 1;
	cr_assert_str_eq(
	    says("what-if lose-site", HV_OK)->out,
	    "VM    LOSES         AND DISKS  COPY AT  WHY\n"
	    "mail  everything                        it is not replicated\n"
	    "db1   everything                        its first sync is not complete\n"
	    "web1  the last 7 s  vdb        berlin\n"
	    "2 of 3 VMs would be lost, but for backups that are kept elsewhere.\n"
	    "Site berlin has no room to start 1 of its 2 VMs from here, as it last said.\n"
	    "This is a forecast. Nothing was changed.\n");
	object = json(says("what-if lose-site --json", HV_OK));
	cr_assert_eq(json_integer_value(json_object_get(object, "vms_lost")), 2);
}
