/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sizes and unneeded files, asked of the program vm-files about real images. */
#include "base/size.h"
#include "hypervisor/task/files.h"
#include "proto/message.h"
#include "proto/usage.pb-c.h"

#include <criterion/criterion.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define TIB (1024 * HV_GIB)

static char folder[] = "/tmp/usage-XXXXXX";
static Hv__UsageQuestion *question;
static Hv__Usage *usage;

static void shell(const char *script)
{
	_cleanup_free_ char *why = NULL;
	_cleanup_free_ char *all =
	    hv_xasprintf("new() { mkdir -p $(dirname $1); qemu-img create -q -f qcow2 $1 $2; }; "
			 "on() { mkdir -p $(dirname $1); qemu-img create -q -u -f qcow2 -F qcow2 "
			 "-b $2 $1 8M; }; %s",
			 script);

	cr_assert_eq(
	    program_run(program_start((const char *const[]){"sh", "-ec", all, NULL}, NULL, 0),
			120000, &why),
	    HV_OK, "%s: %s", script, why);
}

static void add_storage(const char *name)
{
	Hv__UsagePlace *place = MESSAGE_NEW(usage_place);

	message_set(&place->name, name);
	place->place = hv_xasprintf("%s/%s", folder, name);
	MESSAGE_APPEND(question, storages, place);
}

static void enter(void)
{
	cr_assert(mkdtemp(folder) && chdir(folder) == 0);
	shell("mkdir vms far");
	question = MESSAGE_NEW(usage_question);
	add_storage("vms");
	add_storage("far");
}

static void leave(void)
{
	message_freep(&question);
	message_freep(&usage);
	shell("rm -r $PWD");
}

/* With a target: as a disk that the guest writes to. */
static Hv__KeptFile *keep(const char *path, const char *target)
{
	Hv__KeptFile *kept = MESSAGE_NEW(kept_file);

	kept->path = hv_xasprintf("%s/%s", folder, path);
	message_set(&kept->target, target);
	kept->disk = kept->written = *target;
	MESSAGE_APPEND(question, kept, kept);
	return kept;
}

static void ask(const char *only)
{
	_cleanup_program_ struct program *p = NULL;
	ProtobufCBinaryData packed;

	message_set(&question->only, only);
	packed = message_pack(&question->base);
	p = program_start((const char *const[]){VM_FILES, "usage", NULL}, packed.data, packed.len);
	free(packed.data);
	cr_assert(program_wait(p, 120000));
	cr_assert_null(program_error(p), "%s", program_error(p));
	message_freep(&usage);
	usage = vm_files_output(p, &hv__usage__descriptor);
	cr_assert(usage);
}

static uint64_t taken(const char *path)
{
	struct stat st;

	cr_assert_eq(stat(path, &st), 0);
	return (uint64_t)st.st_blocks * 512;
}

static const Hv__StorageUsage *storage(const char *name)
{
	for (size_t i = 0; i < usage->n_storages; i++)
		if (strcmp(usage->storages[i]->name, name) == 0)
			return usage->storages[i];
	return NULL;
}

static void assert_unneeded(const char *expected)
{
	_cleanup_free_ char *text = hv_xstrdup("");
	const Hv__UnneededFiles *list;

	ask("vms");
	list = storage("vms")->unneeded;
	for (size_t i = 0; i < list->n_files; i++) {
		_cleanup_free_ char *before = text;

		text = hv_xasprintf("%s%s: %s;", before, list->files[i]->path + strlen(folder) + 1,
				    list->files[i]->kind);
	}
	cr_assert_str_eq(text, expected);
	cr_assert_eq(list->count, list->n_files);
}

TestSuite(usage, .init = enter, .fini = leave);

Test(usage, a_shared_base_counts_for_each_disk_and_once_for_its_storage)
{
	shell("new far/gold 8M; qemu-io -c 'write 0 2M' far/gold; on vms/a ../far/gold; "
	      "on vms/b.hvm/1 ../../far/gold; on vms/b.hvm/2 1; ln -s vms alias; "
	      "truncate -s 5M vms/raw");
	keep("vms/a", "vda");
	keep("vms/b.hvm/2", "vda");
	keep("vms/raw", "vdb")->raw = true;
	keep("alias/raw", "vdb")->raw = true;
	add_storage("alias");
	ask("");
	cr_assert_eq(usage->n_disks, 4);
	cr_assert_eq(usage->disks[0]->size_bytes, 8 * HV_MIB);
	cr_assert_eq(usage->disks[0]->used_bytes, taken("vms/a") + taken("far/gold"));
	cr_assert_eq(usage->disks[1]->layers, 3);
	cr_assert_eq(usage->disks[2]->size_bytes, 5 * HV_MIB);
	cr_assert_eq(usage->disks[2]->used_bytes, taken("vms/raw"));
	cr_assert_eq(storage("far")->used_bytes, taken("far/gold"));
	cr_assert_eq(storage("far")->provisioned_bytes, 0);
	cr_assert_eq(storage("vms")->used_bytes, taken("vms/a") + taken("vms/b.hvm/1") +
						     taken("vms/b.hvm/2") + taken("vms/raw"));
	cr_assert_eq(storage("vms")->provisioned_bytes, 21 * HV_MIB);
	cr_assert_eq(storage("alias")->provisioned_bytes, 21 * HV_MIB);
	cr_assert_eq(storage("vms")->overcommit_bytes, 0);
}

Test(usage, storages_of_one_file_system_are_overcommitted_together)
{
	shell("new vms/a 900T; new far/b 900T; new far/read-only 900T");
	keep("vms/a", "vda");
	keep("far/b", "vda");
	keep("far/read-only", "vdb")->written = false;
	ask("");
	cr_assert_eq(storage("far")->provisioned_bytes, 900 * TIB);
	cr_assert_gt(storage("far")->overcommit_bytes, 900 * TIB);
	cr_assert_lt(storage("far")->overcommit_bytes, 1800 * TIB);
}

Test(usage, a_disk_that_cannot_be_read_costs_only_its_own_figures)
{
	shell("new far/a 8M; on vms/b ../far/a; on vms/c gone; echo text >vms/d; mkfifo vms/e; "
	      "new vms/f 8M");
	keep("far/a", "vda");
	keep("vms/b", "vdb");
	keep("vms/c", "vdc");
	keep("vms/d", "vdd");
	keep("vms/e", "vde");
	keep("vms/missing", "vdm");
	keep("vms/f", "vdf");
	MESSAGE_APPEND(question, failing, hv_xasprintf("%s/far", folder));
	ask("");
	cr_assert_null(storage("far"));
	cr_assert(strstr(usage->disks[0]->error, "far/a cannot be read"));
	cr_assert_eq(usage->disks[0]->used_bytes, UINT64_MAX);
	cr_assert_eq(usage->disks[1]->size_bytes, 8 * HV_MIB);
	cr_assert(strstr(usage->disks[2]->error, "vms/gone does not exist"));
	cr_assert_eq(usage->disks[3]->size_bytes, UINT64_MAX);
	cr_assert_eq(usage->disks[4]->size_bytes, UINT64_MAX);
	cr_assert_str_eq(usage->disks[5]->error, "its file does not exist");
	cr_assert_str_empty(usage->disks[6]->error);
	ask("vms");
	cr_assert(strstr(storage("vms")->unneeded->doubt, "far"));
}

Test(usage, only_files_that_nothing_needs_are_listed)
{
	shell("new vms/gold 8M; on vms/a.hvm/vda ../gold; new vms/a.hvm/layer 8M; touch "
	      "vms/a.hvm/note vms/debian.iso; ln vms/gold vms/link.qcow2; mkdir vms/new.hvm; "
	      "touch vms/new.hvm/.marker; new vms/.snapshot/copy 8M; new far/other 8M; "
	      "ln -s ../far/other vms/out.qcow2");
	keep("vms/a.hvm/vda", "vda");
	keep("vms/a.hvm/layer", "");
	keep("vms/new.hvm/vda", "vda");
	assert_unneeded("");
	cr_assert_str_empty(storage("vms")->unneeded->doubt);

	shell(
	    "new vms/gone.hvm/1 8M; on vms/gone.hvm/2 1; qemu-io -c 'write 0 4M' vms/gone.hvm/2; "
	    "new vms/a.hvm/detached 8M; qemu-io -c 'write 0 2M' vms/a.hvm/detached; mkdir vms/old; "
	    "head -c 1M /dev/urandom >vms/old/disk.raw; echo LibvirtQemudSave >vms/memory");
	assert_unneeded("vms/gone.hvm: VM folder;vms/a.hvm/detached: image;vms/old/disk.raw: "
			"image;vms/memory: saved memory;");
	cr_assert_eq(storage("vms")->unneeded->files[0]->used_bytes,
		     taken("vms/gone.hvm/1") + taken("vms/gone.hvm/2"));

	shell("on far/sub/x ../../vms/gone.hvm/2; on far/y ../vms/old/disk.raw; "
	      "rm vms/memory; on vms/top a.hvm/detached");
	assert_unneeded("vms/top: image;");
	cr_assert(strstr(storage("vms")->unneeded->files[0]->backing_file, "/vms/a.hvm/detached"));
}
