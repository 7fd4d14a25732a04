/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The program vm-files with VMware's .vmx, with datastores, and with the originals of `vm import --instant`. */
#include "tests/unit/vm_files_box.h"

#include "base/text.h"
#include "proto/diskmove.pb-c.h"
#include "proto/foreign_vm.h"

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>

#define UUID "02014d56-0403-0605-0708-090a0b0c0d0e"
#define CONVERT(options, file) "qemu-img convert -f raw -O " options " data.raw " file ";"
#define FLAT CONVERT("vmdk -o subformat=monolithicFlat", "shop.vmdk")
#define SAMPLE SEEDS "/foreign/shop.vmx"
#define EDIT(script) "sed '" script "' " SAMPLE " >shop.vmx;"

static void enter(void)
{
	box_enter("chmod 755 .; truncate -s 2M data.raw; seq 50000 | dd of=data.raw conv=notrunc "
		  "status=none; cp " SAMPLE " .");
	umask(022);
}

TestSuite(original, .init = enter, .fini = box_leave);

/* NULL: refused. */
static Hv__VmPlan *ask(const char *verb, const void *message)
{
	static uint8_t packed[sizeof(said)];
	struct base16_decode_ctx hex;
	size_t len;

	if (vm_files(verb, message) != HV_OK)
		return NULL;
	base16_decode_init(&hex);
	cr_assert(base16_decode_update(&hex, &len, packed, strlen(said), said));
	return hv__vm_plan__unpack(NULL, len, packed);
}

static Hv__VmPlan *survey_of(const char *file)
{
	_cleanup_free_ char *path = path_join(folder, file);
	Hv__VmSpec spec = HV__VM_SPEC__INIT;

	spec.archive = path;
	spec.survey = true;
	return ask("plan", &spec);
}

/* An instant import of one disk. NULL: refused. */
static Hv__VmPlan *import(const char *file)
{
	_cleanup_message_ Hv__VmSpec *spec = MESSAGE_NEW(vm_spec);
	Hv__ForeignDisk *disk = MESSAGE_NEW(foreign_disk);
	Hv__VmPlan *plan;

	message_set(&spec->name, "shop");
	spec->memory_mib = spec->max_memory_mib = 32;
	spec->vcpus = spec->max_vcpus = 1;
	spec->disk_bytes = hv_xcalloc(spec->n_disk_bytes = 1, sizeof(uint64_t));
	spec->instant = MESSAGE_NEW(instant_import);
	message_set(&spec->instant->move_to, "fast");
	spec->foreign = MESSAGE_NEW(foreign_vm);
	disk->file = path_join(folder, file);
	MESSAGE_APPEND(spec->foreign, disks, disk);
	plan = box_make(spec);
	spec->parent_folder = NULL;
	return plan;
}

/* ---- the .vmx */

static void check_shop(const char *script, const char *notes)
{
	_cleanup_message_ Hv__VmPlan *plan = (shell(script), survey_of("shop.vmx"));
	const Hv__ForeignVm *vm;

	cr_assert(plan, "%s: %s", script, said);
	vm = plan->foreign[0];
	cr_assert_str_eq(vm->notes, notes, "%s: %s", script, vm->notes);
	cr_assert(foreign_is_from(vm, FOREIGN_VMX) && !*vm->in_use && !vm->uefi);
	cr_assert(strcmp(vm->name, "shop") == 0 && strcmp(vm->os, "linux") == 0);
	cr_assert_str_eq(vm->uuid, UUID);
	cr_assert(vm->memory_mib == 128 && vm->vcpus == 2 && vm->sockets == 1 && vm->cores == 2);
	cr_assert(vm->n_disks == 2 && vm->cdroms == 1 && vm->n_nics == 1);
	cr_assert_str_eq(vm->disks[0]->bus, "scsi:pvscsi");
	cr_assert(text_ends(vm->disks[0]->file, "/shop.vmdk") && vm->disks[0]->bytes == 2 << 20);
	cr_assert(!*vm->disks[1]->file && *vm->disks[1]->trouble);
	cr_assert_str_eq(vm->nics[0]->mac, "00:50:56:0a:0b:0c");
	cr_assert_str_eq(vm->nics[0]->network, "VM Network");
	cr_assert(vm->n_dropped == 3 && text_ends(vm->dropped[1], ": a sound card"));
}

Test(original, a_vmx_is_read_in_any_encoding)
{
	static const char *const filters[] = {
	    "cat",
	    "sed 's/$/\\r/'",
	    "sed '1s/^/\\xef\\xbb\\xbf/'",
	    "sed 's/UTF-8/windows-1252/; s/$/\\r/' | iconv -f UTF-8 -t WINDOWS-1252",
	    "sed 1d | iconv -f UTF-8 -t WINDOWS-1252",
	    "sed 's/UTF-8/windows-1252/'", /* an editor has saved it as UTF-8 */
	    "iconv -f UTF-8 -t UTF-16",
	    "sed 's/^[^=]*/\\U&/; s/ = /=/; s/\"128\"/128 # MiB/'",
	};

	shell(FLAT);
	for (size_t i = 0; i < ARRAY_SIZE(filters); i++) {
		_cleanup_free_ char *script = hv_xasprintf("<" SAMPLE " %s >shop.vmx", filters[i]);

		check_shop(script, "Läden: the \"new\" shop\nowner: sales");
	}
	/* The second byte of this letter is a vertical bar. */
	check_shop("sed 's/UTF-8/Shift_JIS/; s/Läden.*\"/ポ22\"/' " SAMPLE
		   " | iconv -f UTF-8 -t SHIFT_JIS >shop.vmx",
		   "ポ22");
}

Test(original, a_vmx_gives_firmware_and_boot_order)
{
	_cleanup_message_ Hv__VmPlan *plan = NULL;
	const Hv__ForeignVm *vm;

	shell("printf '%s\\n' firmware=efi uefi.secureBoot.enabled=TRUE vtpm.present=TRUE "
	      "bios.bootOrder=ethernet0,hdd bios.hddOrder=scsi0:1 guestOS=windows9-64 >>shop.vmx");
	plan = survey_of("shop.vmx");
	vm = plan->foreign[0];
	cr_assert(vm->uefi && vm->secure_boot && vm->tpm && strcmp(vm->os, "windows") == 0);
	cr_assert(vm->n_boot_order == 3 && strcmp(vm->boot_order[0], "nic1") == 0);
	cr_assert_str_eq(vm->disks[0]->key, "scsi0:1");
}

Test(original, a_vmx_is_refused_with_the_cause)
{
	static const char *const cases[][2] = {
	    {EDIT("s/shop.vmdk/shop-000001.vmdk/"), "snapshot"},
	    {FLAT "qemu-img create -q -f vmdk -F vmdk -b shop.vmdk shop-000002.vmdk;" EDIT(
		 "s/shop.vmdk/shop-000002.vmdk/"),
	     "snapshot"},
	    {EDIT("s/128/much/"), "'memsize' must be a number"},
	    {EDIT("s/debian12/arm-debian12/"), "ARM"},
	    {EDIT("/^memSize/d; $a encryption.data = \"x\""), "encrypted"},
	    {EDIT("/shop_1/d"), "scsi0:1 has no fileName"},
	    {"head -c 75 " SAMPLE " >shop.vmx", "line 4"},
	    {": >shop.vmx", "incomplete"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		shell(cases[i][0]);
		cr_assert(!survey_of("shop.vmx") && strstr(said, cases[i][1]), "%s: %s",
			  cases[i][0], said);
	}
}

Test(original, a_datastore_is_listed_without_its_snapshots)
{
	_cleanup_message_ Hv__VmPlan *plan = NULL;

	shell("mkdir -p esx/vm10 esx/vm2 esx/.snapshot/vm2 esx/a-1a2b3c4d.hvm empty; cd esx; touch "
	      "vm10/a.vmx vm2/a.vmx vm2/a.vmxf .snapshot/vm2/a.vmx a-1a2b3c4d.hvm/a.vmx 100.conf "
	      "other.conf; ln -s vm2 link");
	plan = survey_of("esx");
	cr_assert_eq(plan->n_definitions, 3);
	cr_assert_str_eq(plan->definitions[0], "100.conf");
	cr_assert_str_eq(plan->definitions[1], "vm2/a.vmx");
	cr_assert(!survey_of("empty") && strstr(said, "is mounted"));
}

/* ---- overlays */

Test(original, an_overlay_lies_on_each_format_that_is_one_file)
{
	static const struct {
		const char *script, *file, *base, *format;
	} cases[] = {
	    {FLAT, "shop.vmdk", "shop-flat.vmdk", "raw"},
	    {CONVERT("vmdk", "one.vmdk"), "one.vmdk", "one.vmdk", "vmdk"},
	    {CONVERT("vhdx", "db.vhdx"), "db.vhdx", "db.vhdx", "vhd"},
	    {CONVERT("qcow2", "a.qcow2"), "a.qcow2", "a.qcow2", "qcow2"},
	    {CONVERT("vmdk -o subformat=twoGbMaxExtentSparse", "split.vmdk"), "split.vmdk", NULL,
	     NULL},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_message_ Hv__VmPlan *plan =
		    (shell(cases[i].script), shell("chmod a+r *"), import(cases[i].file));
		_cleanup_message_ Hv__VmPlan *run = NULL;
		_cleanup_free_ char *compare = NULL, *format = NULL;

		cr_assert(plan, "%s: %s", cases[i].file, said);
		compare =
		    hv_xasprintf("qemu-img compare data.raw %s/vda.qcow2", plan->files->folder);
		shell(compare);
		cr_assert_eq(plan->files->files[0]->on_original, cases[i].base != NULL);
		if (!cases[i].base)
			continue;
		cr_assert(text_ends(plan->files->files[0]->source, cases[i].base));
		run = ask("originals", plan);
		format = hv_xasprintf("<format type=\"%s\"/>", cases[i].format);
		cr_assert(run && strstr(run->xml, format) && strstr(run->xml, "relabel=\"no\""),
			  "%s", run ? run->xml : said);
	}
}

Test(original, one_that_is_in_use_is_refused)
{
	static const char *const signs[] = {"shop.vmx.lck", "shop-1a2b.vswp",
					    ".lck-0100000000000000"};
	struct flock lock = {.l_type = F_RDLCK, .l_start = 100, .l_len = 1};
	int fd;

	shell(FLAT CONVERT("vhdx", "db.vhdx"));
	for (size_t i = 0; i < ARRAY_SIZE(signs); i++) {
		_cleanup_message_ Hv__VmPlan *survey = NULL;

		close(creat(signs[i], 0644));
		survey = survey_of("shop.vmx");
		cr_assert(strstr(survey->foreign[0]->in_use, signs[i]));
		cr_assert(!import("shop.vmdk") && strstr(said, signs[i]), "%s", said);
		unlink(signs[i]);
	}
	fd = open("shop-flat.vmdk", O_RDONLY | O_CLOEXEC);
	cr_assert_eq(fcntl(fd, F_OFD_SETLK, &lock), 0);
	cr_assert(!import("shop.vmdk") && strstr(said, "is locked"), "%s", said);
	close(fd);
	shell("touch db_0A1B2C3D-0000.avhdx");
	cr_assert(!import("db.vhdx") && strstr(said, "checkpoints"), "%s", said);
	shell("for at in 65584 131120; do echo x | dd of=db.vhdx bs=1 seek=$at conv=notrunc; done");
	cr_assert(!import("db.vhdx") && strstr(said, "open log"), "%s", said);
}

Test(original, one_that_qemu_cannot_read_is_refused)
{
	if (geteuid() != 0 || !getpwnam("libvirt-qemu"))
		cr_skip_test("needs root and libvirt's user");
	shell("chmod 600 data.raw");
	cr_assert(!import("data.raw") && strstr(said, "setfacl"), "%s", said);
}

/* The definition is as release 0.19.0 stores it. */
Test(original, a_change_is_found_at_a_start_and_at_the_end_of_a_move)
{
	static const char *const changes[] = {
	    "touch -d @1767225600.000000006 data.raw",
	    "truncate -s 3M data.raw; touch -d @1767225600.000000005 data.raw"};
	_cleanup_message_ Hv__DiskMoveJob *job = MESSAGE_NEW(disk_move_job);
	Hv__MovedVolume *v = MESSAGE_NEW(moved_volume);
	Hv__VmPlan start = HV__VM_PLAN__INIT;

	job->xml = start.xml = hv_xasprintf(
	    "<domain><name>shop</name><uuid>" UUID "</uuid><metadata>"
	    "<hvcluster:bases xmlns:hvcluster='urn:hvcluster:bases'><base overlay='%s/vda.qcow2' "
	    "file='%s/data.raw' format='raw' original-bytes='2097152' "
	    "original-written='1767225600000000005' move-to='fast'/></hvcluster:bases></metadata>"
	    "<devices><disk type='file' device='disk'><driver type='qcow2'/><source "
	    "file='%s/vda.qcow2'/><target dev='vda'/></disk></devices></domain>",
	    folder, folder, folder);
	message_set(&job->uuid, UUID);
	job->move = MESSAGE_NEW(disk_move);
	message_set(&job->move->folder, folder);
	message_set(&v->device, "vda");
	message_set(&v->from_format, "qcow2");
	v->from = path_join(folder, "vda.qcow2");
	v->to = path_join(folder, "new.qcow2");
	MESSAGE_APPEND(job->move, volumes, v);
	shell("qemu-img create -q -f qcow2 -F raw -b $PWD/data.raw vda.qcow2; touch -d "
	      "@1767225600.000000005 data.raw");
	cr_assert_eq(vm_files("originals", &start), HV_OK, "%s", said);
	cr_assert_eq(vm_files("move-make", job), HV_OK, "%s", said);
	for (size_t i = 0; i < ARRAY_SIZE(changes); i++) {
		shell(changes[i]);
		cr_assert_eq(vm_files("originals", &start), HV_CORRUPT, "%s", said);
		cr_assert_eq(vm_files("move-make", job), HV_CORRUPT, "%s", said);
		cr_assert(strstr(said, "has changed") && strstr(said, "@1767225600.000000005"));
	}
	shell("rm data.raw");
	cr_assert_eq(vm_files("originals", &start), HV_NOT_FOUND, "%s", said);
}
