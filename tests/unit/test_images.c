/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The images of storages, listed and removed by the program vm-files. */
#include "hypervisor/task/files.h"
#include "proto/usage.pb-c.h"
#include "tests/unit/vm_files_box.h"

#include <fcntl.h>
#include <string.h>
#include <sys/inotify.h>

static Hv__ImageQuestion *question;
static Hv__ImageList *list;

static Hv__ImageStorage *add_storage(const char *name, const char *place)
{
	Hv__ImageStorage *s = MESSAGE_NEW(image_storage);

	message_set(&s->name, name);
	s->folder = hv_xasprintf("%s/%s", folder, place);
	s->writable = true;
	MESSAGE_APPEND(question, storages, s);
	MESSAGE_APPEND(question, places, hv_xstrdup(s->folder));
	return s;
}

static void enter(void)
{
	box_enter("mkdir vms; echo x >vms/a.iso; qemu-img create -q -f qcow2 vms/base.qcow2 1M");
	question = MESSAGE_NEW(image_question);
	question->need = MESSAGE_NEW(need_question);
	MESSAGE_APPEND(question->need, files, hv_xstrdup(""));
	add_storage("vms", "vms");
}

static void leave(void)
{
	message_freep(&question);
	message_freep(&list);
	box_leave();
}

TestSuite(images, .init = enter, .fini = leave);

static Hv__KeptFile *kept(const char *vm, const char *path, bool sole)
{
	Hv__KeptFile *file = MESSAGE_NEW(kept_file);

	message_set(&file->vm, vm);
	file->path = hv_xasprintf("%s/%s", folder, path);
	file->sole = sole;
	return file;
}

static void expect_ids(const char *wanted)
{
	ProtobufCBinaryData packed = message_pack(&question->base);
	_cleanup_program_ struct program *p =
	    program_start((const char *const[]){VM_FILES, "images", NULL}, packed.data, packed.len);
	char ids[1024] = "";

	free(packed.data);
	cr_assert(program_wait(p, 120000));
	cr_assert_null(program_error(p), "%s", program_error(p));
	list = vm_files_output(p, &hv__image_list__descriptor);
	for (size_t i = 0; i < list->n_images; i++)
		snprintf(ids + strlen(ids), sizeof(ids) - strlen(ids), "%s ", list->images[i]->id);
	cr_assert_str_eq(ids, wanted);
}

static void expect_removal(const char *name, enum hv_rc rc, const char *words)
{
	_cleanup_free_ char *path = hv_xasprintf("vms/%s", name);
	bool existed = access(path, F_OK) == 0;

	message_set(&question->name, name);
	cr_assert_eq(vm_files("remove-image", question), (int)rc, "%s", said);
	cr_assert(strstr(said, words), "%s", said);
	cr_assert_eq(access(path, F_OK) == 0, existed && rc != HV_OK);
}

Test(images, only_images_are_listed_and_each_in_its_innermost_storage)
{
	shell(
	    "cd vms; mkdir -p template/iso/deep web-1.hvm .snapshot inner folder.iso; mkfifo "
	    "pipe.iso;"
	    "touch template/iso/B.ISO template/iso/deep/c.iso web-1.hvm/vda.qcow2 .snapshot/a.iso "
	    ".hidden.iso notes.txt inner/d.ova \"$(printf 'l\\374.iso')\";"
	    "ln -s a.iso latest.iso; ln -s gone dangling.iso; ln -s . loop");
	add_storage("in", "vms/inner");
	expect_ids("in:d.ova vms:a.iso vms:base.qcow2 vms:latest.iso vms:template/iso/B.ISO ");
	cr_assert_str_eq(list->images[0]->kind, "archive");
	cr_assert_eq(list->images[1]->size_bytes, 2);
	cr_assert(list->storages[0]->writable && list->storages[0]->free_bytes);
}

Test(images, a_medium_has_its_users_and_a_written_disk_is_no_image)
{
	shell("ln -s vms alias; touch a.iso");
	MESSAGE_APPEND(question, kept, kept("web", "vms/a.iso", false));
	MESSAGE_APPEND(question, kept, kept("web", "vms/a.iso", false));
	MESSAGE_APPEND(question, kept, kept("db", "alias/a.iso", false));
	MESSAGE_APPEND(question, kept, kept("other", "a.iso", false));
	MESSAGE_APPEND(question, kept, kept("db", "vms/base.qcow2", true));
	expect_ids("vms:a.iso ");
	cr_assert_eq(list->images[0]->n_used_by, 2);
	cr_assert_str_eq(list->images[0]->used_by[0], "db");
}

Test(images, a_storage_in_trouble_costs_only_its_own_images)
{
	shell("mkdir failing; touch failing/b.iso");
	message_set(&add_storage("failing", "failing")->error, "it hangs");
	add_storage("gone", "gone");
	expect_ids("vms:a.iso vms:base.qcow2 ");
	cr_assert(!list->storages[1]->writable && !list->storages[2]->writable);
	cr_assert(strstr(list->storages[2]->error, "No such file"));
}

Test(images, an_unused_image_is_removed_once)
{
	expect_removal("a.iso", HV_OK, "");
	expect_removal("a.iso", HV_NOT_FOUND, "no such image");
	expect_removal("../vms/base.qcow2", HV_PROTOCOL, "names no image");
}

Test(images, an_image_stays_for_a_vm_that_has_it_under_another_name)
{
	shell("ln -s vms/a.iso latest.iso");
	MESSAGE_APPEND(question->need, others, kept("web", "latest.iso", false));
	expect_removal("a.iso", HV_REFUSED, "VM web uses");
}

Test(images, an_old_disk_that_needs_an_image_has_its_own_remedy)
{
	shell("mkdir vms/before-failover-1.hvm && cd vms/before-failover-1.hvm && "
	      "qemu-img create -q -f qcow2 -F qcow2 -b ../base.qcow2 vda.qcow2");
	expect_removal("base.qcow2", HV_REFUSED, "replica discard");
}

Test(images, an_image_stays_for_its_overlay)
{
	shell("qemu-img create -q -f qcow2 -F qcow2 -b base.qcow2 vms/clone.qcow2");
	expect_removal("base.qcow2", HV_REFUSED, "is a backing file of");
	expect_removal("clone.qcow2", HV_OK, "");
	expect_removal("base.qcow2", HV_OK, "");
}

Test(images, an_image_stays_for_a_snapshot)
{
	Hv__SnapshotDefinitionFile *s = MESSAGE_NEW(snapshot_definition_file);
	Hv__LackedStorage *lacked = MESSAGE_NEW(lacked_storage);

	shell("mkdir far; echo \"<domain><devices><disk type='file' device='cdrom'><source "
	      "file='$PWD/vms/a.iso'/><target dev='sda'/></disk></devices></domain>\" >far/s.xml");
	message_set(&s->vm, "web");
	message_set(&s->snapshot, "fresh");
	s->path = hv_xasprintf("%s/far/s.xml", folder);
	MESSAGE_APPEND(question, snapshots, s);
	expect_removal("a.iso", HV_REFUSED, "snapshot fresh of VM web uses vms:a.iso");
	expect_removal("base.qcow2", HV_OK, "");
	shell("rm far/s.xml");
	lacked->place = hv_xasprintf("%s/far", folder);
	MESSAGE_APPEND(question->need, lacked, lacked);
	expect_removal("a.iso", HV_IO, "a storage that the checking host lacks");
}

Test(images, an_image_stays_while_a_program_has_locked_it)
{
	struct flock lock = {.l_type = F_RDLCK, .l_start = 100, .l_len = 1};
	int fd = open("vms/a.iso", O_RDONLY | O_CLOEXEC);

	cr_assert_eq(fcntl(fd, F_OFD_SETLK, &lock), 0);
	expect_removal("a.iso", HV_REFUSED, "has locked");
	close(fd);
	expect_removal("a.iso", HV_OK, "");
}

/* Closing the file ends its lock, and a QEMU that starts then would write to a deleted file. */
Test(images, an_image_is_closed_only_after_it_is_deleted)
{
	union {
		struct inotify_event first;
		char bytes[4096];
	} events;
	int fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	uint32_t last = 0;
	ssize_t len;

	cr_assert_geq(inotify_add_watch(fd, "vms", IN_DELETE | IN_CLOSE), 0);
	expect_removal("a.iso", HV_OK, "");
	len = read(fd, &events, sizeof(events));
	for (ssize_t at = 0; at < len;) {
		const struct inotify_event *e = (const void *)(events.bytes + at);

		if (e->len && strcmp(e->name, "a.iso") == 0)
			last = e->mask;
		at += (ssize_t)(sizeof(*e) + e->len);
	}
	close(fd);
	cr_assert_eq(last, IN_CLOSE_NOWRITE);
}
