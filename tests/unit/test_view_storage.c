/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `hvcluster storage`: who needs which folder or device, and where it cannot be used. */
#include "resource/state/level.h"
#include "tests/unit/small_view.h"

#include <criterion/criterion.h>
#include <stdio.h>

static const struct vm *add_vm_with(struct small *s, unsigned i, const char *xml, const char *first,
				    const char *second)
{
	char name[16], uuid[HV_UUID_LEN + 1], *storage[] = {(char *)first, (char *)second};
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	snprintf(name, sizeof(name), "vm%05u", i);
	snprintf(uuid, sizeof(uuid), "00000000-0000-0000-0000-%012u", i);
	add.name = name;
	add.uuid = uuid;
	add.xml = (char *)xml;
	add.mem_mib = 1;
	add.vcpus = 1;
	add.storage = storage;
	add.n_storage = second ? 2 : 1;
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &add;
	small_command(s, &cmd);
	cr_assert(cluster_vm_by_name(s->c, name), "%s", name);
	return cluster_vm_by_name(s->c, name);
}

static const struct vm *add_vm_on(struct small *s, unsigned i, const char *first,
				  const char *second)
{
	return add_vm_with(s, i, "<domain/>", first, second);
}

static void cannot_use(struct small *s, hv_node_id node, const char *path, const char *text)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__HostHealth h = HV__HOST_HEALTH__INIT;
	Hv__StorageSeen bad = HV__STORAGE_SEEN__INIT, *list[] = {&bad};

	bad.path = (char *)path;
	bad.text = (char *)text;
	h.node = node;
	h.hypervisor_ok = true;
	h.storage_told = true;
	h.bad_storage = list;
	h.n_bad_storage = 1;
	ev.proposer = node;
	ev.body_case = HV__EVENT__BODY_HOST_HEALTH;
	ev.host_health = &h;
	small_step(s, &ev);
}

/* An answer, which must fit into a frame. */
static Hv__ControlResponse *ask_storage(const struct small *s, const char *after, const char *path,
					const char *node, enum hv_rc rc)
{
	struct view v = view_of(s);
	Hv__StorageRequest req = HV__STORAGE_REQUEST__INIT;
	Hv__ControlResponse *r = response();

	req.after = (char *)after;
	req.path = (char *)path;
	req.node = (char *)node;
	cr_assert_eq(view_storage(&v, &req, r), rc, "%s", r->text);
	cr_assert_lt(packed(r), HV_IPC_MAX - 64);
	return r;
}

static void drop(Hv__ControlResponse *r)
{
	hv__control_response__free_unpacked(r, NULL);
}

Test(view_storage, storage_is_listed_with_who_needs_it_and_where_it_fails)
{
	_cleanup_small_ struct small s = small_online();
	Hv__ControlResponse *r;

	add_vm_on(&s, 1, "/dev/lun1", "/srv/nfs/a");
	add_vm_on(&s, 2, "/srv/nfs/a", "/srv/nfs/b");
	add_vm_on(&s, 3, "pool:images", NULL);
	cannot_use(&s, 2, "/srv/nfs/a", "Stale file handle");
	r = ask_storage(&s, "", "", "", HV_OK);
	cr_assert_eq(r->storage->n_storages, 4);
	cr_assert_eq(r->storage->n_vms, 0, "VMs are listed for one place");
	cr_assert_str_eq(r->storage->storages[0]->path, "/dev/lun1");
	cr_assert_eq(r->storage->storages[0]->vms, 1);
	cr_assert_eq(r->storage->storages[0]->n_unusable, 0);
	cr_assert_str_eq(r->storage->storages[1]->path, "/srv/nfs/a");
	cr_assert_eq(r->storage->storages[1]->vms, 2);
	cr_assert_str_eq(r->storage->storages[1]->names[1], "vm00002");
	cr_assert_str_eq(r->storage->storages[1]->unusable[0]->node, "host2");
	cr_assert_str_eq(r->storage->storages[1]->unusable[0]->text, "Stale file handle");
	cr_assert_str_eq(r->storage->storages[3]->path, "pool:images");
	drop(r);
}

Test(view_storage, a_path_of_storage_stands_for_all_that_is_below_it)
{
	_cleanup_small_ struct small s = small_online();
	Hv__ControlResponse *r;

	add_vm_on(&s, 1, "/srv/nfs/a", NULL);
	add_vm_on(&s, 2, "/srv/nfs/a", "/srv/nfs/b");
	add_vm_on(&s, 3, "/srv/nfsold", NULL);
	r = ask_storage(&s, "", "/srv/nfs/", "", HV_OK);
	cr_assert_eq(r->storage->n_storages, 2);
	cr_assert_eq(r->storage->n_vms, 2, "each VM once");
	cr_assert_str_eq(r->storage->vms[1]->name, "vm00002");
	drop(r);
	r = ask_storage(&s, "", "/srv/nfs/b", "", HV_OK);
	cr_assert_eq(r->storage->n_vms, 1);
	drop(r);
	r = ask_storage(&s, "", "/srv/nfs", "host1", HV_OK);
	cr_assert_eq(r->storage->n_vms, 0, "none of them is on a node");
	drop(r);
	drop(ask_storage(&s, "", "nfs", "", HV_BAD_INPUT));
	drop(ask_storage(&s, "", "", "host9", HV_NOT_FOUND));
}

/* As hvcluster asks: the next page begins after the last item of the page before. */
static void count_all(const struct small *s, const char *path, size_t *ret_storages,
		      size_t *ret_vms)
{
	char after[HV_PATH_MAX + 1] = "";
	bool more = true;

	while (more) {
		Hv__ControlResponse *r = ask_storage(s, after, path, "", HV_OK);
		const Hv__StorageResponse *list = r->storage;
		const char *last = list->n_vms ? list->vms[list->n_vms - 1]->name
					       : list->storages[list->n_storages - 1]->path;

		cr_assert(list->n_vms || strcmp(after, last) < 0, "no step forward");
		snprintf(after, sizeof(after), "%s", last);
		*ret_storages += list->n_storages;
		*ret_vms += list->n_vms;
		more = list->more;
		drop(r);
	}
}

Test(view_storage, storage_of_five_thousand_vms_comes_page_by_page)
{
	_cleanup_small_ struct small s = small_online();
	size_t storages = 0, vms = 0;
	Hv__ControlResponse *r;

	for (unsigned i = 0; i < 5000; i++) {
		char own[64];

		/* not in the order of the VMs */
		snprintf(own, sizeof(own), "/srv/vms/%04u", i * 3 % 350);
		add_vm_on(&s, i, "/srv/all", own);
	}
	r = ask_storage(&s, "", "", "", HV_OK);
	cr_assert_eq(r->storage->storages[0]->vms, 5000);
	cr_assert_eq(r->storage->storages[0]->n_names, 20, "the first ones");
	cr_assert_eq(r->storage->storages[1]->vms, 15);
	drop(r);
	count_all(&s, "", &storages, &vms);
	cr_assert_eq(storages, 351);
	cr_assert_eq(vms, 0);
	storages = 0;
	count_all(&s, "/srv/all", &storages, &vms);
	cr_assert_eq(storages, 1);
	cr_assert_eq(vms, 5000);
	storages = vms = 0;
	count_all(&s, "/srv", &storages, &vms);
	cr_assert_eq(storages, 351);
	cr_assert_eq(vms, 5000);
}

Test(view_storage, storages_come_page_after_page_each_with_its_vms)
{
	_cleanup_small_ struct small s = small_online();
	Hv__StorageListRequest req = HV__STORAGE_LIST_REQUEST__INIT;
	char after[HV_NAME_MAX + 1] = "", path[32];
	unsigned count = 0, pages = 0;

	small_view_of_level(&s, HV_LEVEL);
	for (unsigned i = 0; i < 250; i++) {
		snprintf(path, sizeof(path), "/srv/%03u", i);
		add_vm_on(&s, i, path, "/srv/all");
	}
	req.after = after;
	for (bool more = true; more; pages++) {
		struct view v = view_of(&s);
		Hv__ControlResponse *r = response();

		cr_assert_eq(view_storage_list(&v, &req, r), HV_OK);
		cr_assert_lt(packed(r), HV_IPC_MAX - 64);
		for (size_t i = 0; i < r->storage_list->n_storages; i++, count++) {
			const Hv__StorageItem *item = r->storage_list->storages[i];

			cr_assert_gt(strcmp(item->name, after), 0);
			cr_assert_eq(item->vms, count < 250 ? 1 : 250);
			snprintf(after, sizeof(after), "%s", item->name);
		}
		more = r->storage_list->more;
		drop(r);
	}
	cr_assert(count == 251 && pages == 3, "%u in %u pages", count, pages);
}

#define DISK(file, more) "<disk><source file='" file "'/>" more "</disk>"

Test(view_storage, a_disk_list_marks_the_files_that_are_deleted_with_the_vm)
{
	static const char xml[] =
	    "<domain><devices>" DISK("/s/own", "") DISK("/s/template", "<transient/>")
		DISK("/s/both", "<shareable/>") DISK("/dev/lun", "") "</devices></domain>";
	Hv__DeviceListRequest req = HV__DEVICE_LIST_REQUEST__INIT;
	Hv__ControlResponse *r = response();
	_cleanup_small_ struct small s = small_online();
	struct view v;

	req.vm = (char *)add_vm_with(&s, 1, xml, "/s", NULL)->name;
	v = view_of(&s);
	cr_assert_eq(view_disk_list(&v, &req, r), HV_OK);
	cr_assert_eq(r->disk_list->n_disks, 4);
	for (size_t i = 0; i < 4; i++)
		cr_expect_eq(r->disk_list->disks[i]->own_file, i == 0, "disk %zu", i);
	drop(r);
}
