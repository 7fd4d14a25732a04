/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/mirrors/storage_told.h"
#include "proto/message.h"
#include "resource/state/level.h"
#include "tests/unit/small_cluster.h"

#include <criterion/criterion.h>
#include <string.h>

/* hypervisord says that so many fail. */
static void many_fail(struct storage_told *t, size_t count, const char *text)
{
	_cleanup_free_ Hv__StorageSeen *seen = hv_xcalloc(count, sizeof(*seen));
	_cleanup_free_ Hv__StorageSeen **list = hv_xcalloc(count, sizeof(*list));
	Hv__HvStorage storage = HV__HV_STORAGE__INIT;

	for (size_t i = 0; i < count; i++) {
		hv__storage_seen__init(&seen[i]);
		seen[i].path = hv_xasprintf("/srv/%06zu", i);
		seen[i].text = (char *)text;
		list[i] = &seen[i];
	}
	storage.bad = list;
	storage.n_bad = count;
	storage_told_take(t, &storage, 0);
	for (size_t i = 0; i < count; i++)
		free(seen[i].path);
}

static void rise(struct small *s)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__RaiseFeature raise = HV__RAISE_FEATURE__INIT;

	raise.level = HV_LEVEL;
	ev.body_case = HV__EVENT__BODY_RAISE_FEATURE;
	ev.raise_feature = &raise;
	small_step(s, &ev);
}

/* The event that clusterd/mirrors/intake.c makes of it. */
static size_t tell(struct small *s, const struct storage_told *t)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__HostHealth h = HV__HOST_HEALTH__INIT;
	size_t len;

	h.node = 1;
	h.hypervisor_ok = h.storage_told = true;
	h.bad_storage = t->bad;
	h.n_bad_storage = storage_told_count(t, s->c);
	ev.body_case = HV__EVENT__BODY_HOST_HEALTH;
	ev.host_health = &h;
	len = hv__event__get_packed_size(&ev);
	small_step(s, &ev);
	return len;
}

Test(storage_told, as_many_are_told_as_all_hosts_can_read)
{
	_cleanup_small_ struct small s = small_online();
	struct storage_told t = {0};

	cr_assert(storage_told_same(&t, s.c, cluster_node(s.c, 1)), "nothing is known");
	many_fail(&t, 300, "it does not answer");
	cr_assert_not(storage_told_same(&t, s.c, cluster_node(s.c, 1)));
	tell(&s, &t);
	cr_assert_eq(cluster_node(s.c, 1)->n_bad_storage, 64, "level 1 knows no more");
	cr_assert(storage_told_same(&t, s.c, cluster_node(s.c, 1)));
	rise(&s);
	cr_assert_not(storage_told_same(&t, s.c, cluster_node(s.c, 1)));
	tell(&s, &t);
	cr_assert_eq(cluster_node(s.c, 1)->n_bad_storage, 300);
	storage_told_done(&t);
}

Test(storage_told, one_event_holds_what_is_told)
{
	_cleanup_small_ struct small s = small_online();
	struct storage_told t = {0};
	char text[HV_TEXT_MAX];

	memset(text, 'x', sizeof(text) - 1);
	text[sizeof(text) - 1] = '\0';
	many_fail(&t, HV_MAX_BAD_STORAGE + 1, text);
	rise(&s);
	cr_assert_lt(tell(&s, &t), HV_EVENT_MAX - 8192);
	cr_assert_gt(cluster_node(s.c, 1)->n_bad_storage, 64);
	many_fail(&t, HV_MAX_BAD_STORAGE + 1, "no");
	cr_assert_eq(t.n_bad, HV_MAX_BAD_STORAGE);
	storage_told_done(&t);
}

/* ---- sights */

static void sees(struct storage_told *t, size_t count, uint64_t marker, bool empty)
{
	_cleanup_message_ Hv__HvStorage *storage = MESSAGE_NEW(hv_storage);

	for (size_t i = 0; i < count; i++) {
		Hv__StorageSight *sight = MESSAGE_NEW(storage_sight);

		sight->place = hv_xasprintf("/srv/%0240zu", i);
		sight->marker = marker;
		sight->empty = empty;
		MESSAGE_APPEND(storage, sights, sight);
	}
	storage_told_take(t, storage, 0);
}

static void add_storages(struct small *s, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		_cleanup_message_ Hv__StorageAdd *add = MESSAGE_NEW(storage_add);
		Hv__Command cmd = HV__COMMAND__INIT;

		add->name = hv_xasprintf("s%zu", i);
		add->kind = hv_xstrdup("folder");
		add->place = hv_xasprintf("/srv/%0240zu", i);
		cmd.body_case = HV__COMMAND__BODY_STORAGE_ADD;
		cmd.storage_add = add;
		small_command(s, &cmd);
	}
}

/* Returns the number of events that it takes. */
static unsigned show_all(struct small *s, struct storage_told *t)
{
	for (unsigned events = 0;; events++) {
		Hv__StorageShown shown = HV__STORAGE_SHOWN__INIT;
		Hv__Event ev = HV__EVENT__INIT;

		cr_assert_lt(events, 10);
		shown.boot_id = "boot";
		shown.n_sights = storage_told_news(t, s->c, cluster_node(s->c, 1), &shown.sights);
		ev.body_case = HV__EVENT__BODY_STORAGE_SHOWN;
		ev.storage_shown = &shown;
		cr_assert_lt(hv__event__get_packed_size(&ev), HV_EVENT_MAX - 8192);
		if (shown.n_sights)
			small_step(s, &ev);
		free(shown.sights);
		if (!shown.n_sights)
			return events;
	}
}

Test(storage_told, sights_take_as_many_events_as_they_need_and_then_none)
{
	_cleanup_small_ struct small s = small_online();
	struct storage_told t = {0};

	rise(&s);
	add_storages(&s, 600);
	cr_assert_not(storage_told_all(&t, s.c, cluster_node(s.c, 1)));
	sees(&t, 601, 42, true);
	cr_assert(storage_told_all(&t, s.c, cluster_node(s.c, 1)));
	cr_assert_eq(show_all(&s, &t), 2);
	cr_assert_eq(storage_sight(cluster_storage_by_name(s.c, "s599"), 1)->marker, 42);
	sees(&t, 601, 42, false);
	cr_assert_eq(show_all(&s, &t), 0);
	sees(&t, 1, 0, false);
	cr_assert_eq(show_all(&s, &t), 1);
	cr_assert_not(storage_sight(cluster_storage_by_name(s.c, "s0"), 1)->works);
	storage_told_done(&t);
}
