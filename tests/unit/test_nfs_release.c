/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When an NFS server is told to drop a host's locks, and what waits for that. */
#include "clusterd/jobs/executor.h"
#include "clusterd/host_control.h"
#include "proto/message.h"
#include "resource/controller/fence/nfs_client.h"
#include "resource/forecast/what_if.h"
#include "resource/state/level.h"
#include "tests/unit/brain_world.h"
#include "tests/unit/small_view.h"

#include <criterion/criterion.h>
#include <unistd.h>

#define PLACE "/srv/nas"
#define DISK PLACE "/web1-1a2b3c4d.hvm/vdb.qcow2"
#define SERVER "10.0.0.9:2049/4.2"

static void mounts(struct world *w, hv_node_id id, enum nfs_state state, char *server, char *client)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__StorageShown body = HV__STORAGE_SHOWN__INIT;
	Hv__StorageSight sight = HV__STORAGE_SIGHT__INIT, *list[] = {&sight};
	_cleanup_free_ char *boot = hv_xstrdup(node(w, id)->boot_id);

	sight.place = PLACE;
	sight.marker = 42;
	sight.remote = true;
	sight.nfs_state = state;
	sight.nfs_server = server;
	sight.nfs_client = client;
	sight.nfs_lease_s = 75;
	body.boot_id = boot;
	body.sights = list;
	body.n_sights = 1;
	ev.body_case = HV__EVENT__BODY_STORAGE_SHOWN;
	ev.storage_shown = &body;
	step(w, &ev, id);
	cr_assert_not(nfs_client_is_news(
	    w->c, node(w, id), storage_sight(cluster_storage_of(w->c, PLACE), id), &sight));
}

/* web1 runs on host3, with a disk on NFS. */
static struct world *on_nfs(uint32_t level)
{
	struct world *w = world_of_level(3, level);
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;
	char *place = PLACE;

	add.name = "web1";
	add.uuid = (char *)uuid_of("web1");
	add.xml = "<domain><devices>"
		  "<disk type='file'><source file='/srv/other/vda.qcow2'/></disk>"
		  "<disk type='file'><source file='" PLACE "/base.qcow2'/><readonly/></disk>"
		  "<disk type='file'><source file='" DISK "'/></disk></devices></domain>";
	add.mem_mib = 512;
	add.vcpus = 1;
	add.storage = &place;
	add.n_storage = 1;
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &add;
	command(w, &cmd);
	mounts(w, 1, NFS_READY, SERVER, "one");
	mounts(w, 2, NFS_READY, SERVER, "two");
	mounts(w, 3, NFS_READY, SERVER, "three");
	vm_start(w, "web1", "host3");
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 3);
	return w;
}

static const struct operation *release(const struct world *w)
{
	return running(w, OP_NFS_RELEASE, 0);
}

static struct world *fenced(struct world *w)
{
	view(w, "12", "", false);
	fence_result(w, 3, HV_OK);
	assert_node(w, 3, NODE_OFFLINE);
	return w;
}

static void host3_returns(struct world *w)
{
	rebooted(w, 3);
	view(w, "123", "", false);
	report(w, 3, "");
	mounts(w, 3, NFS_READY, SERVER, "three");
}

/* `obstacle` is a part of what check and the forecast say; NULL: both promise a release. */
static void assert_told(struct world *w, const char *obstacle)
{
	const hv_node_id lost = 3;
	struct image *state = brain_encode(w->c);
	struct what_if *f =
	    what_if_ask(state, &(struct what_if_question){.lose = &lost, .n_lose = 1});
	const struct view v = view_of(&(struct small){.c = w->c});
	_cleanup_message_ Hv__ControlResponse *r = response();
	const char *found = NULL;

	cr_assert(f->n_vms == 1 && f->vms[0].change == WHAT_IF_STARTED);
	cr_assert(strstr(f->vms[0].why, obstacle ? obstacle : "at once"), "%s", f->vms[0].why);
	cr_assert_eq(f->vms[0].after_us >= 75 * HV_US_PER_S, obstacle != NULL);
	what_if_free(f);
	image_unref(state);
	cr_assert_eq(view_check(&v, NULL, r), HV_OK);
	for (size_t i = 0; i < r->check->n_findings; i++)
		if (strcmp(r->check->findings[i]->code, "nfs-lease") == 0 &&
		    strcmp(r->check->findings[i]->node, "host3") == 0)
			found = r->check->findings[i]->text;
	cr_assert(obstacle ? found && strstr(found, obstacle) && strstr(found, "75 s") : !found);
	cr_assert_eq(r->check->n_nfs_lock_release, obstacle ? 0 : 1);
}

static void assert_no_release(struct world *w)
{
	cr_assert_null(release(w));
	cr_assert_eq(vm(w, "web1")->state, VM_STARTING);
	world_free(w);
}

static void assert_waits_for_the_lease(struct world *w, const char *obstacle)
{
	assert_told(w, obstacle);
	assert_no_release(fenced(w));
}

Test(nfs_release, the_start_follows_the_answer)
{
	struct world *w = on_nfs(HV_LEVEL);

	assert_told(w, NULL);
	cr_assert(release(fenced(w)) && release(w)->node == 1);
	cr_assert_str_eq(release(w)->device, SERVER);
	cr_assert_str_eq(release(w)->nfs_client, "three");
	assert_vm(w, "web1", VM_PENDING, 0);
	result_of(w, release(w), HV_OK, UNKNOWN, "");
	cr_assert(journal_has(w, "node host3", "NFS locks", "released"));
	assert_no_release(w);
}

Test(nfs_release, a_watchdogs_deadline_is_proof_enough)
{
	struct world *w = on_nfs(HV_LEVEL);

	fence_remove(w, "host3", "bmc");
	watchdog(w, 3, true);
	assert_told(w, NULL);
	cr_assert(release(fenced(w)));
	world_free(w);
}

Test(nfs_release, no_other_proof_is)
{
	struct world *w = on_nfs(HV_LEVEL);

	view(w, "12", "", false);
	fence_confirm(w, "host3");
	assert_no_release(w);
	for (int i = 0; i < 3; i++) {
		Hv__FenceAdd device = fence_device("other", 1);

		device.waited = i == 0;
		device.unfence = i == 1;
		device.agent = i == 2 ? "fence_ifmib" : "fence_apc";
		w = on_nfs(HV_LEVEL);
		fence_remove(w, "host3", "bmc");
		fence_add_with(w, "host3", device);
		w->power = HV__POWER__POWER_ON;
		all_succeed(w);
		tick(w, 60000);
		all_succeed(w);
		assert_waits_for_the_lease(w, "switch of its power");
	}
}

Test(nfs_release, each_doubt_about_a_mount_leaves_the_locks)
{
	static const struct {
		hv_node_id host;
		enum nfs_state state;
		char *server, *client;
		const char *obstacle;
	} cases[] = {
	    {3, NFS_OLD, SERVER, "three", "NFS 4.0"},
	    {3, NFS_REFUSES, SERVER, "three", "refuses"},
	    {3, NFS_SILENT, SERVER, "three", "does not answer"},
	    {3, NFS_UNCERTAIN, SERVER, "three", "former name"},
	    {3, NFS_READY, SERVER, "renamed", "former name"},
	    {3, NFS_READY, "10.0.3.9:2049/4.2", "three", "same address"},
	    {3, NFS_UNKNOWN, SERVER, "three", "does not know"},
	    {2, NFS_UNKNOWN, SERVER, "two", "same name"},
	    {2, NFS_READY, SERVER, "three", "same name"},
	    {2, NFS_UNCERTAIN, SERVER, "two", "same name"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct world *w = on_nfs(HV_LEVEL);

		mounts(w, cases[i].host, cases[i].state, cases[i].server, cases[i].client);
		assert_waits_for_the_lease(w, cases[i].obstacle);
	}
}

Test(nfs_release, the_setting_and_the_gate_turn_it_off)
{
	struct world *w = on_nfs(HV_LEVEL);

	set(w, "nfs_lock_release", "off");
	assert_waits_for_the_lease(w, "nfs_lock_release");
	assert_no_release(fenced(on_nfs(17)));
}

Test(nfs_release, vms_do_not_wait_long_for_a_call_that_hangs)
{
	struct world *w = fenced(on_nfs(HV_LEVEL));

	tick(w, 9900);
	assert_vm(w, "web1", VM_PENDING, 0);
	cr_assert_leq(brain_next_deadline_us(w->c), release(w)->deadline_us);
	tick(w, 100);
	cr_assert_eq(vm(w, "web1")->state, VM_STARTING);
	result_of(w, release(w), HV_FAILED, UNKNOWN, "it does not answer");
	cr_assert(journal_has(w, "node host3", "NFS locks", "not released"));
	assert_no_release(w);
}

Test(nfs_release, the_returning_host_gets_nothing_until_the_answer)
{
	struct world *w = fenced(on_nfs(HV_LEVEL));

	health(w, 1, false);
	health(w, 2, false);
	host3_returns(w);
	cr_assert(release(w)->cancel);
	tick(w, 600000);
	cr_assert_not(node_reachable(node(w, 3)) || vm(w, "web1")->node);
	result_of(w, release(w), HV_OK, UNKNOWN, "");
	assert_vm(w, "web1", VM_STARTING, 3);
	world_free(w);
}

Test(nfs_release, a_lost_caller_is_fenced_although_it_has_no_vm)
{
	struct world *w = fenced(on_nfs(HV_LEVEL));

	vm_stop(w, "web1", false);
	host3_returns(w);
	view(w, "23", "", false);
	cr_assert(release(w) && node(w, 3)->nfs_held);
	fence_result(w, 1, HV_OK);
	cr_assert_null(release(w));
	tick(w, 100000);
	cr_assert(node(w, 3)->nfs_held, "its request may have reached the server");
	tick(w, 5000);
	cr_assert(node_reachable(node(w, 3)));
	world_free(w);
}

Test(nfs_release, a_host_that_boots_with_the_name_is_held_too)
{
	struct world *w = fenced(on_nfs(HV_LEVEL));

	rebooted(w, 2);
	view(w, "12", "", false);
	report(w, 2, "");
	mounts(w, 2, NFS_READY, SERVER, "three");
	cr_assert(release(w)->cancel && node(w, 2)->nfs_held && !node(w, 2)->nfs_uncertain);
	world_free(w);
}

Test(nfs_release, the_caller_is_one_that_the_server_answers)
{
	struct world *w = on_nfs(HV_LEVEL);

	mounts(w, 1, NFS_SILENT, SERVER, "one");
	cr_assert_eq(release(fenced(w))->node, 2);
	disarm(w, false);
	cr_assert(release(w)->cancel);
	world_free(w);
}

static char answer[HV_TEXT_MAX];

static uint64_t take_result(void *loop, const Hv__Event *ev, bool fence, hv_node_id proven)
{
	if (strstr(ev->op_result->text, SERVER))
		snprintf(answer, sizeof(answer), "%s", ev->op_result->text);
	return 1;
}

static bool is_pending(void *loop, uint64_t mark)
{
	return mark;
}

static void wake(void *loop)
{
	qb_loop_stop(loop);
}

Test(nfs_release, the_program_gets_a_disk_that_only_the_lost_host_has_locked, .timeout = 120)
{
	const struct executor_ops ops = {
	    .propose = take_result, .pending = is_pending, .wake = wake};
	struct world *w = fenced(on_nfs(HV_LEVEL));
	char folder[] = "/tmp/nfs-release-XXXXXX";
	_cleanup_free_ char *program = hv_xasprintf("%s/" NFS_PROGRAM, mkdtemp(folder));
	qb_loop_t *loop = qb_loop_create();
	struct executor *e = executor_new(loop, 1, &ops, loop);

	/* No fence agent shall run. */
	for (const struct operation *o;
	     (o = running(w, OP_FENCE, 0)) || (o = running(w, OP_FENCE_TEST, 0));)
		result_of(w, o, HV_OK, UNKNOWN, "");
	cr_assert_eq(symlink("/bin/echo", program), 0);
	host_control_locate(program);
	executor_reconcile(e, w->c, true, false, 1);
	qb_loop_run(loop);
	executor_reconcile(e, w->c, true, false, 2);
	unlink(program);
	rmdir(folder);
	cr_assert_str_eq(answer, "release " SERVER " three " DISK);
	executor_free(e);
	qb_loop_destroy(loop);
	world_free(w);
}
