/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusterd between the brain and hypervisord: web1 runs on host2, which sends it to site west. */
#include "clusterd/replica/duties.h"
#include "proto/message.h"
#include "proto/phrases.h"
#include "resource/controller/replica/query.h"
#include "resource/state/level.h"
#include "tests/unit/brain_world.h"
#include "tests/unit/longest.h"

#include <criterion/criterion.h>

static struct world *w;
static struct duties duties;
static struct replica_moment now;
static unsigned requests, reports;
static struct {
	uint64_t serial;
	bool sends, has_xml;
} told;
static Hv__ReplicaSeen *reported; /* the latest */

static void request(void *user _unused_, const Hv__HvRequest *req)
{
	requests++;
	told = (typeof(told)){req->replica->serial, req->replica->send, *req->replica->xml};
}

static uint64_t propose(void *user _unused_, const Hv__Event *ev)
{
	Hv__Event copy = *ev;

	message_freep(&reported);
	reported = message_copy(&ev->replica_report->vms[0]->base);
	step(w, &copy, 2);
	return ++reports;
}

static bool pending(void *user _unused_, uint64_t mark _unused_)
{
	return false;
}

/* Returns when to look again. */
static uint64_t look_after(uint64_t ms)
{
	static const struct replica_world world = {.ops = {request, propose, pending}};

	now.c = w->c;
	now.now_us += ms * HV_US_PER_MS;
	duties_look(&duties, &world, &now);
	return reports_look(&duties, &world, &now);
}

static void says(uint64_t serial, uint64_t age_ms, bool released)
{
	Hv__ReplicaSeen seen = HV__REPLICA_SEEN__INIT;

	seen.uuid = (char *)uuid_of("web1");
	seen.serial = serial;
	seen.whole = !released;
	seen.age_ms = age_ms;
	seen.released = released;
	reports_take(&duties, &seen, now.now_us);
}

static void pair_and_add(void)
{
	Hv__SiteHost host = HV__SITE_HOST__INIT, *hosts = &host;
	Hv__ReplicaAdd add = HV__REPLICA_ADD__INIT;
	Hv__SiteAdd site = HV__SITE_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	uint8_t ca[32] = {1};

	host.name = (char *)"host1";
	site.name = add.site = (char *)"west";
	site.ca = (ProtobufCBinaryData){sizeof(ca), ca};
	site.hosts = &hosts;
	site.n_hosts = 1;
	cmd.body_case = HV__COMMAND__BODY_SITE_ADD;
	cmd.site_add = &site;
	command(w, &cmd);
	add.vm = (char *)"web1";
	add.link = (char *)"0123456789abcdef0123456789abcdef";
	cmd.body_case = HV__COMMAND__BODY_REPLICA_ADD;
	cmd.replica_add = &add;
	command(w, &cmd);
}

static void west_accepts(void)
{
	_cleanup_message_ Hv__SiteWord *word = site_word(w->c, "west", "");
	_cleanup_message_ Hv__SiteHeard *news = NULL;
	Hv__Event ev = HV__EVENT__INIT;

	cr_assert(word && word->n_vms == 1);
	word->vms[0]->role = HV__REPLICA_ROLE__REPLICA_COPY;
	word->vms[0]->offered = false;
	ev.body_case = HV__EVENT__BODY_SITE_HEARD;
	ev.site_heard = news = site_news(w->c, "west", cluster_index(w->c), word, NULL);
	step(w, &ev, 1);
}

static void begin_duty(void)
{
	pair_and_add();
	west_accepts();
	now = (struct replica_moment){
	    .self = 2, .current = true, .hypervisor_up = true, .now_us = 100 * HV_US_PER_S};
	look_after(0);
	cr_assert(requests == 1 && told.sends && told.has_xml && told.serial);
}

static void setup(void)
{
	w = world_with_web1(3, 2);
	begin_duty();
}

static void teardown(void)
{
	duties_forget(&duties);
	message_freep(&reported);
	world_free(w);
}

TestSuite(replica_duties, .init = setup, .fini = teardown);

Test(replica_duties, a_duty_is_told_once_and_again_to_a_new_hypervisord)
{
	tick(w, 1000);
	cr_assert_eq(look_after(1000), 0);
	cr_assert_eq(requests, 1);
	duties_forget(&duties);
	look_after(0);
	cr_assert(requests == 2 && told.sends);
}

Test(replica_duties, a_host_without_quorum_withdraws_and_never_reports_that_release)
{
	uint64_t serial = told.serial;

	now.current = false;
	look_after(0);
	cr_assert(requests == 2 && !told.sends && !told.serial);
	now.current = true;
	look_after(0);
	cr_assert(requests == 3 && told.sends && told.serial == serial);
	says(0, 0, true);
	says(serial, 0, true);
	look_after(10000);
	cr_assert_eq(reports, 0);
}

Test(replica_duties, reports_wait_unless_awaited_and_grow_older_meanwhile)
{
	says(told.serial, 100, false);
	look_after(0);
	cr_assert_eq(reports, 1, "the first whole round");

	look_after(1000);
	says(told.serial, 200, false);
	cr_assert_eq(look_after(0), now.now_us + 4 * HV_US_PER_S);
	cr_assert_eq(reports, 1);
	look_after(4000);
	cr_assert(reports == 2 && reported->age_ms == 4200);

	look_after(60000);
	says(told.serial, 64200, false);
	cr_assert_eq(look_after(10000), 0);
	cr_assert_eq(reports, 2, "the same round again");

	reports_dropped(&duties, 2);
	look_after(0);
	cr_assert(reports == 3 && reported->age_ms == 74200);
}

static void passes_on(Hv__ReplicaSeen *seen)
{
	unsigned before = reports;

	seen->uuid = (char *)uuid_of("web1");
	seen->serial = told.serial;
	reports_take(&duties, seen, now.now_us);
	look_after(10000);
	cr_assert_eq(reports, before + 1);
}

Test(replica_duties, a_full_storage_and_damage_are_both_reported_with_the_longest_paths)
{
	_cleanup_free_ char *path = longest_path("/srv");
	_cleanup_free_ char *damage = hv_xasprintf("%s is missing", path);
	_cleanup_free_ char *problem =
	    hv_xasprintf("cannot copy %s to %s: " PHRASE_NO_ROOM, path, path);
	Hv__ReplicaSeen seen = HV__REPLICA_SEEN__INIT;

	seen.problem = problem;
	seen.damage = damage;
	seen.codes = CODE_KNOWN | CODE_NO_ROOM;
	passes_on(&seen);
	cr_assert(*reported->problem && !strstr(reported->problem, PHRASE_NO_ROOM));
	cr_assert(reported->no_room && *reported->damage && !reported->whole);

	seen.problem = longest_text();
	passes_on(&seen);
	cr_assert(reported->no_room, "in other words");

	seen.problem = problem;
	seen.codes = 0;
	passes_on(&seen);
	cr_assert(reported->no_room, "a former release's words count before they are cut");

	seen.problem = "cannot read /srv/" PHRASE_NO_ROOM;
	seen.codes = CODE_KNOWN;
	passes_on(&seen);
	cr_assert(!reported->no_room);
}

/* The lists are taken from the room for the problem, without which the brain believes no damage. */
Test(replica_duties, a_damaged_source_is_believed_beside_the_longest_lists_of_disks)
{
	Hv__ReplicaSeen seen = HV__REPLICA_SEEN__INIT;

	seen.problem = seen.lacking_disks = longest_text();
	seen.copied_disks = filler(REPLICA_DISKS_TEXT_MAX);
	seen.source_damaged = true;
	seen.codes = CODE_KNOWN | CODE_NO_ROOM;
	passes_on(&seen);
	cr_assert(vm(w, "web1")->replica->source_damaged && reported->no_room);
}

static void upgrade(void)
{
	Hv__UpgradeFinish finish = HV__UPGRADE_FINISH__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	for (hv_node_id id = 1; id <= 3; id++)
		w->level[id] = HV_LEVEL;
	view(w, "123", "", false);
	cmd.body_case = HV__COMMAND__BODY_UPGRADE_FINISH;
	cmd.upgrade_finish = &finish;
	command(w, &cmd);
	cr_assert_eq(cluster_feature(w->c), HV_LEVEL, "%s", w->text);
}

Test(replica_duties_upgrade, a_doubt_counts_once_a_failover_can_be_forced, .fini = teardown)
{
	Hv__ReplicaSeen seen = HV__REPLICA_SEEN__INIT;

	w = world_of_level(3, 17);
	running_vm(w, "web1", 2);
	begin_duty();
	seen.uuid = (char *)uuid_of("web1");
	seen.serial = told.serial;
	seen.in_doubt = true;
	seen.damage = (char *)"vda has another date";
	reports_take(&duties, &seen, now.now_us);
	look_after(10000);
	cr_assert(reports == 1 && reported->whole && !reported->in_doubt);
	upgrade();
	look_after(10000);
	cr_assert(reports == 2 && !reported->whole && reported->in_doubt);
}
