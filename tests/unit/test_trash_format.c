/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A stored entry of a folder's trash, through vm-files. */
#include "tests/unit/vm_files_box.h"

#include "proto/trashkept.pb-c.h"

#define ID "0123456789"
#define UUID "0b7c1c2e-1e38-45ad-9a3c-0413e4fae211"
#define PLACE "/proc/self/cwd" /* an entry names its place, and this one fits any folder */

static Hv__TrashJob *job;

static void enter(void)
{
	box_enter("tar xf " COMPAT "/format1.trash.xz");
	job = MESSAGE_NEW(trash_job);
	message_set(&job->place, PLACE);
	message_set(&job->state_dir, folder);
	job->query = MESSAGE_NEW(trash_query);
}

static void leave(void)
{
	message_freep(&job);
	box_leave();
}

TestSuite(trash_format, .init = enter, .fini = leave);

static void *ask(const char *verb, const ProtobufCMessageDescriptor *type)
{
	static uint8_t packed[sizeof(said) / 2];
	struct base16_decode_ctx hex;
	size_t len;

	cr_assert_eq(vm_files(verb, job), HV_OK, "%s", said);
	base16_decode_init(&hex);
	cr_assert(base16_decode_update(&hex, &len, packed, strlen(said), said));
	return protobuf_c_message_unpack(type, NULL, len, packed);
}

Test(trash_format, format_1_is_listed)
{
	_cleanup_message_ Hv__TrashList *list = ask("trash-list", &hv__trash_list__descriptor);
	const Hv__TrashEntry *e;

	cr_assert_eq(list->n_entries, 1);
	e = list->entries[0];
	cr_expect_str_eq(e->id, ID);
	cr_expect_str_eq(e->kind, "vm");
	cr_expect_str_eq(e->vm, "web");
	cr_expect_str_eq(e->project, "shop");
	cr_expect_str_eq(e->problem, "");
	cr_expect_eq(e->bytes, 4096);
	cr_expect_eq(e->wall_ms / 1000, 1798761600);
	cr_expect_eq(e->expires_wall_ms - e->wall_ms, 3 * 86400000ULL);
}

static Hv__TrashPlan *plan(void)
{
	MESSAGE_APPEND(job->query, ids, hv_xstrdup(ID));
	message_set(&job->query->uuid, UUID);
	message_set(&job->query->name, "web");
	return ask("trash-plan", &hv__trash_plan__descriptor);
}

Test(trash_format, format_1_comes_back_with_disk_and_nvram)
{
	_cleanup_message_ Hv__TrashPlan *answer = plan();

	cr_expect(answer->n_remarks == 1 && strstr(answer->remarks[0], "are not known"));
	cr_expect_str_eq(answer->plan->uuid, UUID);
	message_set(&job->xml, answer->plan->xml);
	job->files = steal_ptr(answer->plan->files);
	cr_assert_eq(vm_files("trash-take", job), HV_OK, "%s", said);
	cr_assert_eq(vm_files("trash-end", job), HV_OK, "%s", said);
	shell("cat web.raw; echo; cat nvram.fd; ls -A .hvcluster-trash");
	cr_expect_str_eq(said, "the data\nvariables");
}

Test(trash_format, an_entry_of_level_20_names_the_ties)
{
	_cleanup_message_ Hv__TrashPlan *answer = NULL;
	_cleanup_message_ Hv__TrashReturn *back = NULL;
	_cleanup_message_ Hv__TrashList *list = NULL;

	shell("tar xf " COMPAT "/format1-ties.trash.xz");
	list = ask("trash-list", &hv__trash_list__descriptor);
	answer = plan();
	back = message_unpack(&hv__trash_return__descriptor, answer->plan->files->from_trash);

	cr_expect(list->entries[0]->was_running && !answer->n_remarks);
	cr_expect_str_eq(back->record->ties->jobs[0], "nightly");
	cr_expect_str_eq(back->record->ties->excluding_jobs[0], "weekly");
	cr_expect_str_eq(back->record->ties->rules[0], "order");
	cr_expect_str_eq(back->record->ties->replica_host, "host2");
}

Test(trash_format, a_later_format_is_listed_with_a_problem)
{
	_cleanup_message_ Hv__TrashList *list = NULL;

	shell("sed -i '1s/trash 1/trash 999/' .hvcluster-trash/" ID "/part");
	list = ask("trash-list", &hv__trash_list__descriptor);
	cr_assert_eq(list->n_entries, 1);
	cr_expect(strstr(list->entries[0]->problem, "later release"));
}
