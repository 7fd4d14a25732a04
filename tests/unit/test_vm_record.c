/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The cluster's id, what a VM's record says, and where and by whom it is written. */
#include "tests/unit/brain_world.h"

#include "cli/config_backup/backup.h"
#include "clusterd/records/sites.h"
#include "resource/controller/vm/vm_record.h"
#include "resource/state/cluster_id.h"
#include "storage/records/record_file.h"

#include <criterion/criterion.h>

#define DISK(file, more) "<disk type='file'><source file='" file "'/>" more "</disk>"

static struct world *w;

static void end(void)
{
	world_free(w);
}
TestSuite(vm_record, .fini = end);

static void add(const char *name, const char *devices)
{
	_cleanup_free_ char *xml = hv_xasprintf("<domain><devices>%s</devices></domain>", devices);
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmAdd m = HV__VM_ADD__INIT;

	m.name = (char *)name;
	m.uuid = (char *)uuid_of(name);
	m.xml = xml;
	m.mem_mib = 64;
	m.vcpus = 1;
	m.storage = (char *[]){"/srv/a", "/srv/b"};
	m.n_storage = 2;
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &m;
	command(w, &cmd);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

static struct record_sites sites_on(const char *name, hv_node_id host)
{
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read(vm(w, name)->xml->data, vm(w, name)->xml->len, &kept);
	return record_sites_of(w->c, vm(w, name), &kept, host);
}

Test(vm_record, a_cluster_gets_its_id_with_level_20_and_keeps_it)
{
	Hv__UpgradeFinish finish = HV__UPGRADE_FINISH__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	struct world *other = world_new(2);
	_cleanup_free_ char *id = NULL, *others = cluster_id_text(other->c);
	_cleanup_backup_ Hv__Backup *before = NULL, *after = NULL;

	cr_assert(cluster_has_id(other->c));
	world_free(other);
	w = world_of_level(2, 19);
	w->level[1] = w->level[2] = 20;
	view(w, "12", "", false);
	before = backup_of(w->c, "one", 1);
	cr_assert(!cluster_has_id(w->c) && !*before->cluster_id && !before->index);
	cmd.body_case = HV__COMMAND__BODY_UPGRADE_FINISH;
	cmd.upgrade_finish = &finish;
	command(w, &cmd);
	cr_assert(cluster_has_id(w->c), "%s", w->text);
	id = cluster_id_text(w->c);
	cr_assert_str_neq(id, others);
	rebooted(w, 2);
	after = backup_of(w->c, "renamed", 1);
	cr_assert_str_eq(after->cluster_id, id);
	cr_assert_eq(after->index, cluster_index(w->c));
}

Test(vm_record, only_an_administrator_changes_it)
{
	_cleanup_message_ Hv__VmRecord *first = NULL, *moved = NULL, *stopped = NULL;

	w = world_with_web1(3, 3);
	first = vm_record_of(w->c, vm(w, "web1"));
	vm_migrate(w, "web1", "host2");
	all_succeed(w);
	fenced_and_back(w, 2, "13", "123");
	all_succeed(w);
	cr_assert(vm(w, "web1")->state == VM_RUNNING && vm(w, "web1")->node != 2);
	moved = vm_record_of(w->c, vm(w, "web1"));
	cr_assert(first->vm->started && records_say_the_same(first, moved));
	vm_stop(w, "web1", true);
	stopped = vm_record_of(w->c, vm(w, "web1"));
	cr_assert(!stopped->vm->started && !records_say_the_same(first, stopped));
}

Test(vm_record, it_names_its_secrets_and_shares_and_has_no_secret)
{
	_cleanup_record_sites_ struct record_sites sites = {0};
	_cleanup_message_ Hv__VmRecord *r = NULL;

	w = world_new(2);
	add("web",
	    DISK("/srv/a/web",
		 "") "<graphics type='vnc' passwd='sesame'/>"
		     "<entry token='hunter2'/><filesystem><source dir='/srv/share/'/></filesystem>"
		     "<filesystem><source dir='/srv/shown'/><readonly/></filesystem>");
	sites = sites_on("web", 1);
	r = record_for_site(w->c, vm(w, "web"), &sites.at[0]);
	cr_assert(!strstr(r->vm->xml, "sesame") && !strstr(r->vm->xml, "hunter2"));
	cr_assert(r->n_left_out == 2 && r->n_shares == 1);
	cr_assert_str_eq(r->shares[0], "/srv/share");
}

Test(vm_record, it_lies_only_beside_own_disks)
{
	_cleanup_record_sites_ struct record_sites sites = {0};

	w = world_new(2);
	add("web",
	    DISK("/srv/a/one", "") DISK("/srv/a//two", "") DISK("/srv/b/web.hvm/three", "")
		DISK("/srv/b/common", "<shareable/>")
		    DISK("/srv/b/base",
			 "<readonly/>") "<disk type='block'><source dev='/dev/sdb'/></disk>");
	sites = sites_on("web", 1);
	cr_assert(sites.count == 2 && sites.at[0].n_disks == 2);
	cr_assert_str_eq(sites.at[0].disks[1], "/srv/a/two");
	cr_assert_str_eq(sites.at[1].name, "/srv/b/web.hvm");
	cr_assert_str_eq(sites.at[1].storage->place, "/srv/b");
}
