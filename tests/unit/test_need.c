/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "Who else needs this file?", asked of the program vm-files about real images. */
#include "proto/message.h"
#include "proto/vmfiles.pb-c.h"
#include "storage/program.h"

#include <criterion/criterion.h>
#include <string.h>
#include <unistd.h>

static char folder[] = "/tmp/need-XXXXXX";

static void shell(const char *script)
{
	_cleanup_free_ char *why = NULL;
	_cleanup_free_ char *all = hv_xasprintf("on() { mkdir -p $(dirname $1); qemu-img create -q "
						"-u -f qcow2 -F qcow2 -b $2 $1 1M; }; %s",
						script);

	cr_assert_eq(
	    program_run(program_start((const char *const[]){"sh", "-ec", all, NULL}, NULL, 0),
			120000, &why),
	    HV_OK, "%s: %s", script, why);
}

static void enter(void)
{
	cr_assert(mkdtemp(folder) && chdir(folder) == 0);
}

static void leave(void)
{
	shell("rm -r $PWD");
}

/* The question is about vms/gold. The VM kid keeps `kept`, and vms/mine is the asker's own.
 * The host lacks the storage fast. */
static const struct {
	const char *files, *kept;
	bool raw;
	const char *refusal;
} cases[] = {
    {"touch vms/other", "vms/other", false, NULL},
    {"", "vms/missing", false, NULL},
    {"", "vms/gold", false, "VM kid uses"},
    {"ln -s gold vms/link", "vms/link", false, "under the name"},
    {"ln vms/gold far/link", "far/link", true, "under the name"},
    {"ln -s vms alias", "alias/gold", false, "under the name"},
    {"ln -s gold vms/unused", "vms/missing", false, NULL},
    {"on vms/mine gold", "vms/missing", false, NULL},
    {"on far/kid $PWD/vms/gold", "far/kid", false, "far/kid, a disk of VM kid"},
    {"on far/kid ../vms/gold", "far/kid", false, "far/kid, a disk of VM kid"},
    {"on far/kid ../templates/t; on templates/t ../vms/gold", "far/kid", false, "a disk of VM kid"},
    {"on vms/mine gold; on far/kid ../vms/mine", "far/kid", false, "a disk of VM kid"},
    {"on vms/kid gold", "vms/kid", true, NULL},
    {"on vms/stray gold", "far/missing", false, "vms/stray:"},
    {"on vms/gone.hvm/vda ../gold", "far/missing", false, "gone.hvm/vda:"},
    {"on far/b.hvm/vda ../../vms/gold; mkdir far/a.hvm", "far/a.hvm/vda", false, "b.hvm/vda:"},
    {"on vms/clones/a/c ../../gold", "far/missing", false, "clones/a/c:"},
    {"on store/gone.hvm/vda ../../vms/gold", "far/missing", false, "store/gone.hvm/vda:"},
    {"on vms/.snapshot/c ../gold", "far/missing", false, NULL},
    {"mkdir vms/lost+found; ln -s /proc/self/mem vms/lost+found/1", "far/missing", false, NULL},
    {"qemu-img create -q -f qcow2 -o data_file=$PWD/vms/gold far/kid 1M", "far/kid", false,
     "holds the data of"},
    {"", "fast/kid", false, "VM kid has"},
    {"", "fast/kid", true, NULL},
    {"", "fast/inner/kid", false, NULL},
    {"", "fast/kid.hvm/vda", false, NULL},
    {"on far/kid $PWD/fast/middle", "far/kid", false, "fast/middle on a storage"},
    {"on far/a b; on far/b a; ln -s loop far/loop; mkfifo far/pipe", "far/a", false, NULL},
    {"ln -s /proc/self/mem far/broken", "far/broken", false, "it is not known whether"},
};

static void keep(Hv__NeedQuestion *q, const char *path, bool attached, bool written)
{
	Hv__KeptFile *kept = MESSAGE_NEW(kept_file);

	message_set(&kept->vm, "kid");
	kept->path = hv_xasprintf("%s/%s", folder, path);
	kept->disk = true;
	kept->written = written;
	if (attached)
		MESSAGE_APPEND(q, attached, kept);
	else
		MESSAGE_APPEND(q, others, kept);
}

static void expect(const Hv__NeedQuestion *q, enum hv_rc rc, const char *words)
{
	ProtobufCBinaryData packed = message_pack(&q->base);
	_cleanup_program_ struct program *p =
	    program_start((const char *const[]){VM_FILES, "need", NULL}, packed.data, packed.len);

	cr_assert(program_wait(p, 120000));
	free(packed.data);
	cr_assert_eq(program_status(p), (int)rc, "%s",
		     program_error(p) ? program_error(p) : "free");
	cr_assert(!words || strstr(program_error(p), words), "%s", program_error(p));
}

Test(need, a_read_only_disk_is_refused_only_if_it_is_another_vms_own, .init = enter, .fini = leave)
{
	_cleanup_message_ Hv__NeedQuestion *q = MESSAGE_NEW(need_question);

	shell("touch gold; on kid gold; ln -s gold link");
	q->vms_only = true;
	MESSAGE_APPEND(q, joined, hv_xasprintf("%s/gold", folder));
	keep(q, "kid", false, true);
	keep(q, "link", false, false);
	q->others[0]->sole = true;
	expect(q, HV_OK, NULL);
	q->others[1]->sole = true;
	expect(q, HV_REFUSED, "VM kid uses");
}

static void expect_as_raw(const char *name, bool checks_format, const char *refusal)
{
	_cleanup_message_ Hv__NeedQuestion *q = MESSAGE_NEW(need_question);
	Hv__KeptFile *disk = MESSAGE_NEW(kept_file);

	disk->path = hv_xasprintf("%s/%s", folder, name);
	MESSAGE_APPEND(q, new_raw, disk);
	q->checks_format = checks_format;
	expect(q, refusal ? HV_BAD_INPUT : HV_OK, refusal);
}

Test(need, no_image_or_archive_becomes_a_raw_disk, .init = enter, .fini = leave)
{
	static const char *const files[][2] = {{"a.qcow2", "qcow2 image: give that format"},
					       {"a.vhdx", "-f vhdx"},
					       {"a.vhd", "-f vpc"},
					       {"a.vmdk", "-f vmdk"},
					       {"b.vmdk", "-f vmdk"},
					       {"a.vdi", "-f vdi"},
					       {"a.qed", "QED"},
					       {"a.ova", "tar archive"},
					       {"a.gz", "gunzip"}};

	shell(
	    "for f in qcow2 vhdx vmdk vdi qed; do qemu-img create -f $f a.$f 1M; done;"
	    "qemu-img create -f vpc a.vhd 1M; qemu-img create -f vpc -o subformat=fixed b.vhd 1M;"
	    "qemu-img create -f vmdk -o subformat=monolithicFlat b.vmdk 1M;"
	    "tar cf a.ova a.vmdk; gzip <a.vmdk >a.gz; for f in *; do ln $f $f.raw; done; : >empty");
	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		_cleanup_free_ char *renamed = hv_xasprintf("%s.raw", files[i][0]);

		expect_as_raw(files[i][0], false, files[i][1]);
		expect_as_raw(renamed, true, files[i][1]);
		expect_as_raw(renamed, false, NULL);
	}
	expect_as_raw("b.vhd", true, "a VHD image");
	expect_as_raw("b.vhd", false, NULL);
	expect_as_raw("b-flat.vmdk", true, NULL);
	expect_as_raw("empty", true, NULL);
	expect_as_raw("missing", true, NULL);
}

Test(need, a_start_spares_an_unused_image_that_is_newer_than_its_base, .init = enter, .fini = leave)
{
	_cleanup_message_ Hv__NeedQuestion *q = MESSAGE_NEW(need_question);

	shell("qemu-img create -f qcow2 gold 1M; on stray gold");
	q->before_start = true;
	keep(q, "gold", true, false);
	expect(q, HV_OK, NULL);
	shell("qemu-io -c 'write 0 64k' stray");
	expect(q, HV_EXISTS, "/stray, which no VM has");
	shell("touch -d -1hour stray");
	expect(q, HV_OK, NULL);
	keep(q, "stray", false, false);
	expect(q, HV_REFUSED, "a disk of VM kid");
}

Test(need, an_unseen_disk_does_not_need_a_snapshots_definition, .init = enter, .fini = leave)
{
	_cleanup_message_ Hv__NeedQuestion *q = MESSAGE_NEW(need_question);

	shell("touch a.domain.xml a.memory.save a.raw");
	q->vms_only = true;
	MESSAGE_APPEND(q, lacked, MESSAGE_NEW(lacked_storage));
	q->lacked[0]->place = hv_xasprintf("%s/fast", folder);
	keep(q, "fast/kid", false, false);
	MESSAGE_APPEND(q, files, hv_xasprintf("%s/a.domain.xml", folder));
	MESSAGE_APPEND(q, files, hv_xasprintf("%s/a.memory.save", folder));
	expect(q, HV_OK, NULL);
	MESSAGE_APPEND(q, files, hv_xasprintf("%s/a.raw", folder));
	expect(q, HV_IO, "a.raw");
}

Test(need, an_unreadable_file_hides_no_user, .init = enter, .fini = leave)
{
	_cleanup_message_ Hv__NeedQuestion *q = MESSAGE_NEW(need_question);

	shell("touch gold; on kid gold; ln -s /proc/self/mem broken");
	q->vms_only = true;
	keep(q, "gold", true, false);
	keep(q, "broken", false, false);
	expect(q, HV_IO, "it is not known whether");
	keep(q, "kid", false, false);
	expect(q, HV_REFUSED, "a disk of VM kid");
}

Test(need, no_clone_is_attached_whose_base_a_vm_writes_to, .init = enter, .fini = leave)
{
	_cleanup_message_ Hv__NeedQuestion *q = MESSAGE_NEW(need_question);

	shell("touch gold; ln -s gold link; on middle gold; on clone middle; on snapshot gold");
	keep(q, "clone", true, false);
	keep(q, "gold", false, false);
	keep(q, "snapshot", false, true);
	expect(q, HV_OK, NULL);
	keep(q, "link", false, true);
	expect(q, HV_REFUSED, "VM kid writes to");
}

Test(need, no_vm_gets_both_a_clone_and_its_base, .init = enter, .fini = leave)
{
	_cleanup_message_ Hv__NeedQuestion *q = MESSAGE_NEW(need_question);

	shell("touch gold; on clone gold");
	q->vms_only = true;
	keep(q, "gold", true, false);
	keep(q, "clone", true, false);
	expect(q, HV_REFUSED, "only one of them");
}

Test(need, a_log_is_not_the_vms_own_disk_or_base, .init = enter, .fini = leave)
{
	static const char *const links[] = {"ln -sf other log", "ln -sf gold log",
					    "ln -sf clone log"};
	_cleanup_message_ Hv__NeedQuestion *q = MESSAGE_NEW(need_question);

	shell("touch gold other; on clone gold");
	keep(q, "clone", true, false);
	keep(q, "log", true, false);
	q->attached[1]->disk = false;
	q->attached[1]->shared = q->attached[1]->raw = true;
	for (size_t i = 0; i < ARRAY_SIZE(links); i++) {
		shell(links[i]);
		expect(q, i ? HV_REFUSED : HV_OK, i ? "give the log a file of its own" : NULL);
	}
}

static void add_storages(Hv__NeedQuestion *q)
{
	static const char *const places[] = {"vms", "store", "fast/inner"};
	Hv__LackedStorage *fast = MESSAGE_NEW(lacked_storage);

	for (size_t i = 0; i < ARRAY_SIZE(places); i++)
		MESSAGE_APPEND(q, places, hv_xasprintf("%s/%s", folder, places[i]));
	fast->place = hv_xasprintf("%s/fast", folder);
	fast->trusts_vm_folders = true;
	MESSAGE_APPEND(q, lacked, fast);
}

Test(need, every_way_to_a_file_counts, .init = enter, .fini = leave)
{
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_message_ Hv__NeedQuestion *q = MESSAGE_NEW(need_question);
		_cleanup_free_ char *why = NULL;
		Hv__KeptFile *kept = MESSAGE_NEW(kept_file), *mine = MESSAGE_NEW(kept_file);
		ProtobufCBinaryData packed;

		shell("rm -rf ./*; mkdir vms far; qemu-img create -q -f qcow2 vms/gold 1M");
		shell(cases[i].files);
		message_set(&kept->vm, "kid");
		kept->path = hv_xasprintf("%s/%s", folder, cases[i].kept);
		kept->raw = cases[i].raw;
		kept->disk = true;
		MESSAGE_APPEND(q, others, kept);
		MESSAGE_APPEND(q, files, hv_xasprintf("%s/vms/gold", folder));
		mine->path = hv_xasprintf("%s/vms/mine", folder);
		MESSAGE_APPEND(q, own, mine);
		add_storages(q);
		packed = message_pack(&q->base);
		program_run(program_start((const char *const[]){VM_FILES, "need", NULL},
					  packed.data, packed.len),
			    120000, &why);
		free(packed.data);
		cr_expect(cases[i].refusal ? why && strstr(why, cases[i].refusal) : !why,
			  "%s, kid keeps %s: %s", cases[i].files, cases[i].kept,
			  why ? why : "no refusal");
	}
}
