/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "Who else needs it?" as clusterd asks it: about which files, of which host, with which doubts. */
#include "clusterd/requests/clash.h"
#include "clusterd/requests/command.h"
#include "clusterd/requests/need_question.h"
#include "clusterd/requests/need_storages.h"
#include "clusterd/requests/task_prepare.h"
#include "proto/message.h"
#include "resource/placement/storage.h"
#include "setup/query/kept_file.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

#define DISK(path) "<disk><driver type='qcow2'/><source file='" path "'/><target dev='vda'/></disk>"
#define EFI "<os firmware='efi'><type>hvm</type></os>"
#define NVRAM_OF_WEB                                                                               \
	"<os firmware='efi'><nvram>/var/lib/libvirt/qemu/nvram/web_VARS.fd</nvram></os>"

static struct world *w;
static struct kept_cache cache;

static void begin(void)
{
	w = world_new(3);
}

static void end(void)
{
	kept_cache_done(&cache);
	world_free(w);
}

TestSuite(need_question, .init = begin, .fini = end);

static char *xml_of(const char *name, const char *os, const char *devices)
{
	return hv_xasprintf("<domain type='kvm'><name>%s</name><uuid>%s</uuid><memory>1024</memory>"
			    "%s<devices>%s</devices></domain>",
			    name, uuid_of(name), os, devices);
}

static void add_vm(const char *name, const char *os, const char *devices)
{
	_cleanup_free_ char *xml = xml_of(name, os, devices);
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	add.name = (char *)name;
	add.uuid = (char *)uuid_of(name);
	add.xml = xml;
	add.mem_mib = add.vcpus = 1;
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &add;
	command(w, &cmd);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

/* ---- storages */

static void show(hv_node_id id, char *place, uint64_t marker)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__StorageShown body = HV__STORAGE_SHOWN__INIT;
	Hv__StorageSight sight = HV__STORAGE_SIGHT__INIT;
	_cleanup_free_ char *boot = hv_xstrdup(node(w, id)->boot_id);

	sight.place = place;
	sight.marker = marker;
	body.boot_id = boot;
	body.sights = (Hv__StorageSight *[]){&sight};
	body.n_sights = 1;
	ev.body_case = HV__EVENT__BODY_STORAGE_SHOWN;
	ev.storage_shown = &body;
	step(w, &ev, id);
}

/* The place "/vms" has the name "vms". `hosts`: "23". */
static void add_storage(char *place, const char *hosts)
{
	static char *const names[] = {"host1", "host2", "host3"};
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__StorageAdd add = HV__STORAGE_ADD__INIT;
	char *list[3];

	add.name = place + 1;
	add.kind = "folder";
	add.place = place;
	add.hosts = list;
	for (const char *h = hosts; *h; h++)
		list[add.n_hosts++] = names[*h - '1'];
	cmd.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	cmd.storage_add = &add;
	command(w, &cmd);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	for (const char *h = hosts; *h; h++)
		show((hv_node_id)(*h - '0'), place, (uint64_t)place[1]);
}

/* Before a file in /vms is deleted. */
static Hv__NeedQuestion *asked_of_host1(void)
{
	Hv__NeedQuestion *q = MESSAGE_NEW(need_question);

	MESSAGE_APPEND(q, files, hv_xstrdup("/vms/tpl.hvm/vda"));
	need_storages_add(w->c, q, node(w, 1));
	return q;
}

static void expect_doubt(const char *way_out, bool trusts_vm_folders)
{
	_cleanup_message_ Hv__NeedQuestion *q = asked_of_host1();

	cr_assert(q->n_places == 1 && q->n_lacked >= 1);
	cr_assert_str_eq(q->lacked[0]->place, "/fast");
	cr_assert(strstr(q->lacked[0]->way_out, way_out), "%s", q->lacked[0]->way_out);
	cr_assert_eq(q->lacked[0]->trusts_vm_folders, trusts_vm_folders);
}

Test(need_question, a_storage_of_other_hosts_is_a_doubt)
{
	add_storage("/vms", "123");
	add_storage("/fast", "23");
	expect_doubt("host2 can tell", false);
}

Test(need_question, an_unmounted_storage_is_a_doubt)
{
	add_storage("/vms", "123");
	add_storage("/fast", "123");
	show(1, "/fast", 7);
	expect_doubt("host2 can tell", false);
	view(w, "13", "", false);
	show(3, "/fast", 8);
	expect_doubt("try again when host1 has it", false);
}

Test(need_question, where_no_host_has_all_the_clusters_own_disks_count_as_no_clones)
{
	add_storage("/vms", "123");
	add_storage("/fast", "2");
	add_storage("/slow", "3");
	expect_doubt("<backingStore/>", true);
}

Test(need_question, a_storage_that_shares_no_host_is_no_doubt)
{
	_cleanup_message_ Hv__NeedQuestion *q = NULL;

	add_storage("/vms", "1");
	add_storage("/fast", "23");
	q = asked_of_host1();
	cr_assert_eq(q->n_lacked, 0);
}

Test(need_question, the_host_with_the_most_storages_answers)
{
	_cleanup_message_ Hv__NeedQuestion *q = NULL;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;

	add_storage("/vms", "123");
	add_storage("/fast", "23");
	q = asked_of_host1();
	cr_assert_eq(need_storages_host(w->c, q, node(w, 1))->id, 2);
	cr_assert_eq(need_storages_host(w->c, q, node(w, 3))->id, 3);

	add_vm("tpl", "", DISK("/vms/tpl"));
	task.name = "tpl";
	task.kind = "delete";
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	command(w, &cmd);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	cr_assert_eq(running(w, OP_TASK_STEP, 0)->node, 2);
}

/* ---- files */

Test(need_question, a_start_asks_about_logs)
{
	_cleanup_message_ Hv__NeedQuestion *q = NULL;

	add_vm("web", "", "<serial type='file'><source path='/vms/log'/></serial>");
	cr_assert(need_question_of_writer(&cache, w->c, vm(w, "web"), NULL, &q) && q);
	cr_assert_str_eq(q->attached[0]->path, "/vms/log");
	cr_assert(q->before_start && !q->vms_only);
}

Test(need_question, another_vms_disk_is_no_overlay)
{
	_cleanup_message_ Hv__NeedQuestion *q = NULL;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmOverlay overlay = HV__VM_OVERLAY__INIT;
	Hv__AddCheck check = HV__ADD_CHECK__INIT;
	struct command_plan plan;

	add_vm("tpl", "", DISK("/vms/tpl"));
	add_vm("clone", "", DISK("/vms/clone"));
	check.name = overlay.name = "tpl";
	check.overlays = overlay.files = (char *[]){"/vms/clone"};
	check.n_overlays = overlay.n_files = 1;
	cmd.body_case = HV__COMMAND__BODY_VM_OVERLAY;
	cmd.vm_overlay = &overlay;
	cr_assert_eq(command_prepare(w->c, &cmd, &plan), HV_REFUSED);
	cr_assert_str_eq(plan.text, "disk /vms/clone is that of VM clone");
	command_plan_done(&plan);

	cr_assert(need_question_of_writer(&cache, w->c, NULL, &check, &q) && q);
	cr_assert(q->n_attached == 1 && q->n_others == 1);
	cr_assert_str_eq(q->others[0]->vm, "clone");
}

static enum hv_rc rename_vm(char *from, char *to)
{
	Hv__VmRename rename = HV__VM_RENAME__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	struct command_plan plan = {0};
	enum hv_rc rc;

	rename.name = to;
	task.name = from;
	task.data = message_pack(&rename.base);
	rc = prepare_rename(w->c, &task, &plan);
	free(task.data.data);
	command_plan_done(&plan);
	return rc;
}

Test(need_question, a_new_name_takes_no_nvram_of_another_vm)
{
	add_vm("old", NVRAM_OF_WEB, "");
	add_vm("new", EFI, "");
	cr_assert_eq(rename_vm("new", "web"), HV_REFUSED);
	cr_assert_eq(rename_vm("new", "web2"), HV_OK);
	cr_assert_eq(rename_vm("old", "web"), HV_OK);
}

Test(need_question, nvram_that_no_xml_names_is_a_vms_own_too)
{
	_cleanup_free_ char *xml = xml_of("other", NVRAM_OF_WEB, ""), *clash = NULL;

	add_vm("web", EFI, "");
	clash = clash_disk(w->c, "", xml, strlen(xml), false);
	cr_assert(clash && strstr(clash, "is that of VM web"));
}

/* ---- the index */

static void expect_owner(char *path, const char *owner)
{
	_cleanup_free_ char *clash = clash_files(w->c, "", &path, 1);
	_cleanup_message_ Hv__QueryPlan *plan = MESSAGE_NEW(query_plan);
	const Hv__NeedQuestion *q;
	size_t found = 0;

	cr_assert(owner ? clash && strstr(clash, owner) : !clash);
	plan->query = MESSAGE_NEW(query);
	q = plan->query->need = MESSAGE_NEW(need_question);
	plan->kept_file = kept_cache_records(kept_cache_main(), &plan->kept_bytes);
	cr_assert(kept_file_apply(plan));
	for (size_t i = 0; i < q->n_others; i++)
		if (strcmp(q->others[i]->path, path) == 0) {
			cr_assert_str_eq(q->others[i]->vm, owner);
			found++;
		}
	cr_assert_eq(found, owner ? 1 : 0);
	plan->kept_bytes++;
	cr_assert_not(kept_file_apply(plan));
}

Test(need_question, the_index_follows_few_changes_many_changes_and_another_state)
{
	expect_owner("/vms/a", NULL);
	add_vm("first", "", DISK("/vms/a"));
	expect_owner("/vms/a", "first");
	vm_remove(w, "first", false);
	add_vm("second", "", DISK("/vms/a"));
	expect_owner("/vms/a", "second");
	vm_remove(w, "second", false);
	for (int i = 0; i < 150; i++) {
		add_vm("brief", "", DISK("/vms/b"));
		vm_remove(w, "brief", false);
	}
	add_vm("third", "", DISK("/vms/b"));
	expect_owner("/vms/a", NULL);
	expect_owner("/vms/b", "third");
	world_free(w);
	w = world_new(3);
	add_vm("third", "", DISK("/vms/a"));
	expect_owner("/vms/a", "third");
	expect_owner("/vms/b", NULL);
}

/* ---- gates */

static void begin_with_vm_on(uint32_t level, char *place)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	world_free(w);
	w = world_of_level(3, level);
	add.name = "db";
	add.uuid = (char *)uuid_of("db");
	add.xml = "<domain/>";
	add.mem_mib = add.vcpus = add.n_storage = 1;
	add.storage = &place;
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &add;
	command(w, &cmd);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

Test(need_question, a_vms_folder_is_in_the_automatic_storage_above)
{
	for (uint32_t level = 17; level <= 18; level++) {
		begin_with_vm_on(level, "/vms");
		cr_assert_eq(storage_of_path(w->c, "/vms/db.hvm/vda") != NULL, level == 18);
		cr_assert_null(storage_of_path(w->c, "/vms/other/vda"));
	}
}

Test(need_question, a_storage_remembers_each_former_source_once)
{
	static char *const sources[] = {"hv@a", "hv@b", "hv@a", "next@c"};
	Hv__StorageAdd add = HV__STORAGE_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	add.name = add.kind = "rbd";
	add.place = "rbd:vms";
	cmd.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	cmd.storage_add = &add;
	for (uint32_t level = 17; level <= 18; level++) {
		begin_with_vm_on(level, add.place);
		for (size_t i = 0; i < ARRAY_SIZE(sources); i++) {
			add.source = sources[i];
			command(w, &cmd);
		}
		cr_assert_eq(cluster_storage_by_name(w->c, "rbd")->n_former_sources,
			     level == 18 ? 2 : 0);
	}
}
