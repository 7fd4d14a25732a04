/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The program vm-files with VMs of VMware, VirtualBox and Proxmox VE. */
#include "tests/unit/vm_files_box.h"

#include "base/text.h"
#include "proto/foreign_vm.h"

#include <jansson.h>
#include <nettle/base16.h>

#define VMDK "qemu-img convert -O vmdk -o subformat=streamOptimized data.raw shop-disk1.vmdk;"
#define SEAL "; sha256sum --tag shop.ovf shop-disk1.vmdk | sed 's/ (/(/; s/ =/=/' >shop.mf"
#define PACK "; tar cf shop.ova shop.ovf shop.mf shop-disk1.vmdk"
#define FRESH "rm -rf shop* in; cp " SEEDS "/foreign/vmware.ovf shop.ovf;" VMDK
#define EDIT(from, to) "sed -i \"s|" from "|" to "|\" shop.ovf"
#define SPLIT "split -n 3 -d -a 9 shop-disk1.vmdk shop-disk1.vmdk.; rm shop-disk1.vmdk;"
#define PART(number) " shop-disk1.vmdk.00000000" #number
#define SEAL_ALL "sha1sum shop* >m; mv m shop.mf;"
#define VARIABLES "/usr/share/OVMF/OVMF_VARS_4M.ms.fd"

static void enter(void)
{
	box_enter("truncate -s 2M data.raw; seq 50000 | dd of=data.raw conv=notrunc status=none;"
		  "mkdir private; cp data.raw private/secret.raw");
}

TestSuite(foreign, .init = enter, .fini = box_leave);

/* NULL: refused. */
static Hv__VmPlan *ask(Hv__VmSpec *spec)
{
	static uint8_t packed[sizeof(said)];
	struct base16_decode_ctx hex;
	size_t len;

	spec->base.descriptor = &hv__vm_spec__descriptor;
	if (vm_files("plan", spec) != HV_OK)
		return NULL;
	base16_decode_init(&hex);
	cr_assert(base16_decode_update(&hex, &len, packed, strlen(said), said));
	return hv__vm_plan__unpack(NULL, len, packed);
}

static Hv__VmPlan *survey_of(const char *file, const char *profile)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/%s", *file == '/' ? "" : folder, file);

	return ask(&(Hv__VmSpec){.archive = path, .survey = true, .profile = (char *)profile});
}

static bool drops(const Hv__ForeignVm *vm, const char *text)
{
	for (size_t i = 0; i < vm->n_dropped; i++)
		if (strstr(vm->dropped[i], text))
			return true;
	return false;
}

/* ---- definitions */

static json_t *text_or_null(const char *text)
{
	return *text ? json_string(text) : json_null();
}

/* In the form of expected.json. */
static json_t *reading_of(const Hv__ForeignVm *vm)
{
	json_t *disks = json_array(), *nics = json_array();

	for (size_t i = 0; i < vm->n_disks && !foreign_is_nvram(vm->disks[i]); i++) {
		const Hv__ForeignDisk *d = vm->disks[i];

		json_array_append_new(
		    disks,
		    json_pack("{ss sI ss ss* so* so*}", "source", d->source, "bytes",
			      (json_int_t)d->bytes, "bus", d->bus, "key", *vm->sum ? NULL : d->key,
			      "boot", d->boot && !*vm->sum ? json_true() : NULL, "in_archive",
			      d->not_backed_up ? json_false() : NULL));
	}
	for (size_t i = 0; i < vm->n_nics; i++)
		json_array_append_new(nics, json_pack("{ss ss so}", "model", vm->nics[i]->model,
						      "network", vm->nics[i]->network, "mac",
						      text_or_null(vm->nics[i]->mac)));
	return json_pack("{so sI si ss sb sb sb so si so}", "name", text_or_null(vm->name),
			 "memory_mib", (json_int_t)vm->memory_mib, "vcpus", vm->vcpus, "firmware",
			 vm->uefi ? "uefi" : "bios", "secure_boot", vm->secure_boot, "tpm", vm->tpm,
			 "windows", strcmp(vm->os, "windows") == 0, "disks", disks, "cdroms",
			 vm->cdroms, "nics", nics);
}

static json_t *readings_of(const char *file)
{
	_cleanup_message_ Hv__VmPlan *plan = survey_of(file, "");
	json_t *vms = json_array();

	cr_assert(plan, "%s: %s", file, said);
	for (size_t i = 0; i < plan->n_foreign; i++)
		json_array_append_new(vms, reading_of(plan->foreign[i]));
	return vms;
}

static void check_variants(const char *path, const json_t *expected)
{
	static const char *const filters[] = {
	    "cat",
	    "sed 's/\\r*$/\\r/'",
	    "sed '1s/^/\\xef\\xbb\\xbf/'",
	    "sed '1s/UTF-8/UTF-16/I; s/\\r*$/\\r/' | iconv -f UTF-8 -t UTF-16",
	    "iconv -f UTF-8 -t UTF-16BE",
	    "sed '1s/UTF-8/ISO-8859-1/I' | iconv -c -f UTF-8 -t ISO-8859-1 | cat",
	};

	for (size_t i = 0; i < ARRAY_SIZE(filters); i++) {
		_cleanup_free_ char *script = hv_xasprintf("<%s %s >variant", path, filters[i]);
		json_auto_t *read = NULL;

		shell(script);
		read = readings_of("variant");
		cr_assert(json_equal(read, expected), "%s: %s", script, json_dumps(read, 0));
	}
}

Test(foreign, public_descriptors_read_as_expected_in_any_encoding)
{
	json_auto_t *all = json_load_file(INPUTS "/expected.json", 0, NULL);
	const char *name;
	json_t *item;

	if (access(INPUTS, F_OK) != 0)
		cr_skip_test("there is no " INPUTS);
	cr_assert_geq(json_object_size(all), 14);
	json_object_foreach(all, name, item)
	{
		_cleanup_free_ char *path = hv_xasprintf(INPUTS "/%s", name);

		check_variants(path, json_object_get(item, "vms"));
	}
}

Test(foreign, own_descriptors_read_alike_in_any_encoding)
{
	static const char *const paths[] = {SEEDS "/foreign/vmware.ovf", SEEDS "/foreign/100.conf"};

	for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
		json_auto_t *expected = readings_of(paths[i]);
		_cleanup_message_ Hv__VmPlan *latin1 = NULL;

		check_variants(paths[i], expected);
		latin1 = survey_of("variant", "");
		cr_assert(strstr(latin1->foreign[0]->notes, "Bücher"));
	}
}

Test(foreign, profiles_and_the_extensions_of_virtualbox)
{
	_cleanup_message_ Hv__VmPlan *large = survey_of(SEEDS "/foreign/vmware.ovf", "Large"),
				     *two = survey_of(SEEDS "/foreign/virtualbox.ovf", "");
	const Hv__ForeignVm *desk = two->foreign[0];

	cr_assert_eq(large->foreign[0]->vcpus, 4);
	cr_assert(drops(large->foreign[0], "Floppy") && drops(large->foreign[0], "tools.iso"));
	cr_assert_null(survey_of(SEEDS "/foreign/vmware.ovf", "huge"));
	cr_assert(strstr(said, "it has small, large"), "%s", said);
	cr_assert(two->n_foreign == 2 && desk->uefi && desk->tpm);
	cr_assert_str_eq(desk->os, "windows");
	cr_assert_str_eq(desk->nics[0]->mac, "08:00:27:0a:0b:0c");
	cr_assert_str_eq(desk->nics[0]->model, "virtio");
	cr_assert(drops(desk, "BitLocker") && drops(desk, "UEFI settings"));
}

/* ---- disks */

static char planned_xml[1 << 16];

/* Imports the first VM with the files that were found, and without NICs. False: refused, and undone. */
static bool import(const char *file)
{
	_cleanup_message_ Hv__VmPlan *survey = survey_of(file, ""), *plan = NULL;
	_cleanup_free_ char *path = hv_xasprintf("%s/%s", folder, file), *why = NULL;
	Hv__ForeignVm *vm = survey ? survey->foreign[0] : NULL;
	uint64_t bytes[FOREIGN_DEVICES_MAX];
	size_t n = 0;

	for (size_t i = 0; vm && i < vm->n_disks; i++) {
		snprintf(said, sizeof(said), "%s", vm->disks[i]->trouble);
		if (*said)
			return false;
		if (!foreign_is_nvram(vm->disks[i]))
			bytes[n++] = vm->disks[i]->bytes;
	}
	plan = vm ? ask(&(Hv__VmSpec){.name = "new",
				      .parent_folder = folder,
				      .archive = path,
				      .foreign = vm,
				      .uefi = vm->uefi,
				      .disk_bytes = bytes,
				      .n_disk_bytes = n,
				      .memory_mib = 64,
				      .max_memory_mib = 64,
				      .vcpus = 1,
				      .max_vcpus = 1})
		  : NULL;
	snprintf(planned_xml, sizeof(planned_xml), "%s", plan ? plan->xml : "");
	if (!plan || vm_files("make", plan) == HV_OK)
		return plan;
	why = hv_xstrdup(said);
	cr_assert_eq(vm_files("undo", plan), HV_OK);
	cr_assert_neq(access(plan->files->folder, F_OK), 0);
	snprintf(said, sizeof(said), "%s", why);
	return false;
}

Test(foreign, an_ovf_is_imported_however_it_is_packed)
{
	static const char *const cases[][2] = {
	    {":" SEAL, "shop.ovf"},
	    {":" SEAL PACK, "shop.ova"},
	    {":" SEAL "; tar czf shop.ova shop-disk1.vmdk shop.ovf shop.mf", "shop.ova"},
	    {"sha1sum shop* | sed 's/$/\\r/' >m; mkdir in; mv shop* in; mv m in/shop.mf;"
	     "echo x >in/._shop.ovf; tar cf shop.ova ./in",
	     "shop.ova"},
	    {"gzip shop-disk1.vmdk;" EDIT("1.vmdk", "&.gz") "; tar cf shop.ova shop*", "shop.ova"},
	    {"mv shop-disk1.vmdk 'shop Disk1.VMDK';" EDIT("shop-disk", "shop%20disk"), "shop.ovf"},
	    {":" SEAL "; sed -i 1d shop.mf" PACK, "shop.ova"},
	    {":" SEAL "; sed -i 2d shop.mf", "shop.ovf"},
	    {":" SEAL "; sed -i 's|256(|-256 (./|' shop.mf; sha224sum *.ovf >>shop.mf", "shop.ovf"},
	    {"sha224sum shop* >m; mv m shop.mf", "shop.ovf"},
	    {SPLIT SEAL_ALL, "shop.ovf"},
	    {SEAL_ALL SPLIT "tar cf shop.ova shop*", "shop.ova"},
	    {"gzip -c *.vmdk >z; mv z shop-disk1.vmdk;" SPLIT "tar czf shop.ova $(ls -r shop*)",
	     "shop.ova"},
	    {"mv shop-disk1.vmdk" PART(0), "shop.ovf"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		shell(FRESH);
		shell(cases[i][0]);
		cr_assert(import(cases[i][1]), "%s: %s", cases[i][0], said);
		shell("qemu-img compare data.raw new-*/vda.qcow2; test $(ls new-*/ | wc -l) = 2;"
		      "qemu-img info new-*/vda.qcow2 | grep -q 'size: 64 MiB';"
		      "qemu-img info new-*/vdb.qcow2 | grep -q 'size: 8 MiB'; rm -r new-*");
	}
}

#define NAMES(file) EDIT("shop-disk1.vmdk", file)
#define FLAT "qemu-img create -q -f vmdk -o subformat=monolithicFlat shop-disk1.vmdk 2M;"

Test(foreign, a_bad_ovf_is_refused_and_leaves_nothing)
{
	static const char *const cases[][3] = {
	    {":" SEAL ";" EDIT("256", "512") PACK, "shop.ova", "another checksum"},
	    {":" SEAL "; echo y | dd of=data.raw conv=notrunc;" VMDK ":" PACK, "shop.ova",
	     "another checksum"},
	    {":" SEAL "; echo x | dd of=data.raw conv=notrunc;" VMDK ":", "shop.ovf",
	     "another checksum"},
	    {":" SEAL "; truncate -s -5 shop.mf", "shop.ovf",
	     "damaged checksum of shop-disk1.vmdk"},
	    {":" SEAL "; sed -i 1d shop.mf; echo >>shop-disk1.vmdk", "shop.ovf",
	     "another checksum"},
	    {"echo damage | dd of=shop-disk1.vmdk bs=1 seek=80000 conv=notrunc", "shop.ovf",
	     "shop-disk1.vmdk is damaged"},
	    {SPLIT "rm" PART(1), "shop.ovf", "lacks" PART(1)},
	    {SPLIT SEAL_ALL "rm" PART(2), "shop.ovf", "lacks" PART(2)},
	    {"truncate -s 90000 *.vmdk;" SPLIT, "shop.ovf", "incomplete"},
	    {SPLIT SEAL_ALL "echo >>" PART(2), "shop.ovf", "another checksum"},
	    {SEAL_ALL SPLIT "echo >>" PART(2), "shop.ovf", "another checksum"},
	    {"cp *.vmdk" PART(0) "; mv *.vmdk" PART(1), "shop.ovf", "an image of its own"},
	    {NAMES("shop.raw") "; cp data.raw shop.raw.000000000", "shop.ovf", "has 64 MiB"},
	    {NAMES("shop.raw") "; cp data.raw shop.raw; tar czf shop.ova shop*", "shop.ova",
	     "has 64 MiB"},
	    {":" SEAL PACK "; truncate -s 70000 shop.ova", "shop.ova", "incomplete"},
	    {"head -c 64M /dev/zero | tr '\\0' a >big; head -c 1M /dev/urandom | dd of=big "
	     "conv=notrunc;"
	     "mv big shop.raw;" NAMES(
		 "shop.raw") "; sha1sum *.ovf >shop.mf; tar czf shop.ova shop.ovf shop.mf shop.raw;"
			     "echo damage | dd of=shop.ova bs=1 seek=500000 conv=notrunc",
	     "shop.ova", "damaged"},
	    {"truncate -s 70144 shop-disk1.vmdk", "shop.ovf", "incomplete"},
	    {"echo data >shop-disk1-flat.vmdk" SEAL "; sha1sum *-flat.vmdk >>shop.mf;"
	     "echo other >shop-disk1-flat.vmdk",
	     "shop.ovf", "shop-disk1-flat.vmdk of"},
	    {"truncate -s 900 shop.ovf", "shop.ovf", "incomplete XML"},
	    {"tar cf shop.ova shop.ovf", "shop.ova", "no plain file in the archive"},
	    {"tar cf shop.ova shop-disk1.vmdk", "shop.ova", "neither an OVF descriptor"},
	    {":", "shop-disk1.vmdk", "vm create --image"},
	    {"echo 'config.version = \"8\"' >shop.vmx", "shop.vmx", "neither memsize"},
	    {"printf %5000000s >>shop.ovf", "shop.ovf", "at most 4 MiB"},
	    {EDIT("<vmw:Config.*", "<Other><Value>firmware=uefi</Value></Other>"), "shop.ovf",
	     "ask for UEFI"},
	    {EDIT("</Name>", "&<BiosType>9</BiosType>"), "shop.ovf", "<BiosType> '9'"},
	    {": >shop.ova", "shop.ova", "no definition of a VM"},
	    {NAMES("$PWD/private/secret.raw"), "shop.ovf", "a file elsewhere"},
	    {NAMES("file://$PWD/private/secret.raw"), "shop.ovf", "a file elsewhere"},
	    {NAMES("private/secret.raw"), "shop.ovf", "a file elsewhere"},
	    {NAMES("private%2Fsecret.raw"), "shop.ovf", "no plain file"},
	    {NAMES("data.raw") "; tar cf shop.ova shop.ovf", "shop.ova", "no plain file"},
	    {"ln -sf private/secret.raw shop-disk1.vmdk", "shop.ovf", "no plain file"},
	    {"ln -sf $PWD/private/secret.raw shop-disk1.vmdk" SEAL PACK, "shop.ova",
	     "no plain file"},
	    {FLAT
	     "sed -i \"s|shop-disk1-flat.vmdk|$PWD/private/secret.raw|\" shop-disk1.vmdk" SEAL PACK,
	     "shop.ova", "several files"},
	    {"qemu-img create -q -f qcow2 -F raw -b $PWD/private/secret.raw shop-disk1.vmdk" SEAL
	     "; tar czf shop.ova shop*",
	     "shop.ova", "backing file"},
	    {EDIT("^<Envelope", "<!DOCTYPE e [<!ENTITY s SYSTEM 'private/secret.raw'>]>&"),
	     "shop.ovf", "<!DOCTYPE>"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		shell(FRESH);
		shell(cases[i][0]);
		cr_expect(!import(cases[i][1]) && strstr(said, cases[i][2]), "%s: %s", cases[i][0],
			  said);
		shell("test ! -e new-*");
	}
}

Test(foreign, a_vm_of_proxmox_brings_its_uefi_variables)
{
	_cleanup_message_ Hv__VmPlan *survey = NULL;
	const Hv__ForeignVm *vm;

	if (access(VARIABLES, F_OK) != 0)
		cr_skip_test("needs the package ovmf");
	shell("cp " SEEDS "/foreign/100.conf .; qemu-img create -f qcow2 vm-100-disk-0.qcow2 8M;"
	      "cp data.raw vm-100-disk-1.raw; cp data.raw vm-100-disk-2.raw");
	survey = survey_of("100.conf", "");
	vm = survey->foreign[0];
	cr_assert_str_eq(vm->nics[1]->vlan, "20");
	cr_assert(drops(vm, "BitLocker") && drops(vm, "cipassword") && drops(vm, "snapshots"));
	cr_assert(!drops(vm, "not-to-be-shown") && !drops(vm, "UEFI"));
	cr_assert(!import("100.conf") && strstr(said, "scsi1 has 64 MiB"), "%s", said);
	shell("truncate -s 64M vm-100-disk-1.raw");
	cr_assert(!import("100.conf") && strstr(said, "no UEFI variables"), "%s", said);
	shell("cp " VARIABLES " vm-100-disk-2.raw; truncate -s 4M vm-100-disk-2.raw");
	cr_assert(import("100.conf"), "%s", said);
	shell("qemu-img compare data.raw new-*/vda.qcow2; cmp " VARIABLES " new-*/nvram.fd;"
	      "test $(ls new-*/ | wc -l) = 3");
}

#define CONF(lines, file)                                                                          \
	"printf 'memory: 64\\nscsi0: lvm:vm-1-disk-0,size=2M\\n" lines "' >" file ";"
#define SAME_DATA "qemu-img compare -f raw data.raw new-*/vda.qcow2; rm -r new-*"

Test(foreign, a_volume_of_proxmox_is_not_mistaken_for_another)
{
	shell(
	    CONF("", "1.conf") "cp data.raw vm-1-disk-0.raw; truncate -s 2M disk-drive-scsi0.raw");
	cr_assert(import("1.conf"), "%s", said);
	shell(SAME_DATA ";" CONF("unused0: local:1/vm-1-disk-0.raw", "1.conf"));
	cr_assert(!import("1.conf") && strstr(said, "an unused disk"), "%s", said);
	shell("mv 1.conf qemu-server.conf; mv vm-1-disk-0.raw disk-drive-scsi0.raw");
	cr_assert(import("qemu-server.conf"), "%s", said);
	shell(SAME_DATA);
}

Test(foreign, a_raw_volume_stays_raw_whatever_its_guest_wrote)
{
	static const char *const guests[] = {"qemu-img create -q -f qcow2 data.raw 1M",
					     "tar cf data.raw 1.conf", "gzip <1.conf >data.raw"};

	shell(CONF("", "1.conf"));
	for (size_t i = 0; i < ARRAY_SIZE(guests); i++) {
		shell(guests[i]);
		shell("truncate -s 2M data.raw; cp data.raw vm-1-disk-0.raw");
		cr_assert(import("1.conf"), "%s: %s", guests[i], said);
		shell(SAME_DATA);
	}
}

Test(foreign, a_disk_that_no_vm_uses_is_listed_as_dropped)
{
	_cleanup_message_ Hv__VmPlan *plan = NULL;

	shell(FRESH EDIT("ovf:/disk/d1", "ovf:disk/d1") ";" EDIT("<DiskSection>",
								 "&<Disk diskId='spare'/>"));
	plan = survey_of("shop.ovf", "");
	cr_assert(plan, "%s", said);
	cr_assert_str_eq(plan->foreign[0]->disks[0]->file, "shop-disk1.vmdk");
	cr_assert(drops(plan->foreign[0], "disk 'spare'") && !drops(plan->foreign[0], "disk 'd"));
}

Test(foreign, a_file_that_the_manifest_omits_is_listed_as_unchecked)
{
	_cleanup_message_ Hv__VmPlan *plan = NULL;

	shell(FRESH ":" SEAL "; sed -i 1d shop.mf" PACK);
	plan = survey_of("shop.ova", "");
	cr_assert(plan, "%s", said);
	cr_assert(drops(plan->foreign[0], "check of shop.ovf") && !drops(plan->foreign[0], "vmdk"));
}

Test(foreign, the_disks_of_proxmox_are_in_the_order_of_bus_and_number)
{
	static const char *const cases[][2] = {
	    {"", "ide1 scsi0 scsi2 scsi10 virtio0 sata0 "},
	    {"boot: order=scsi2;net0", "scsi2 ide1 scsi0 scsi10 virtio0 sata0 "},
	    {"boot: order=ide2;net0;sata0", "sata0 ide1 scsi0 scsi2 scsi10 virtio0 network"},
	    {"boot: cdn\\nbootdisk: scsi10", "scsi10 ide1 scsi0 scsi2 virtio0 sata0 "},
	    {"boot: dnc\\nbootdisk: scsi10", "scsi10 ide1 scsi0 scsi2 virtio0 sata0 network"}};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_free_ char *script = hv_xasprintf(
		    "printf '%%s: l:v\\n' ide1 sata0 scsi0 scsi10 scsi2 virtio0 >1.conf;"
		    "printf 'net0: virtio\\n%s' >>1.conf",
		    cases[i][0]);
		_cleanup_message_ Hv__VmPlan *plan = NULL;
		char found[100];
		FILE *out = fmemopen(found, sizeof(found), "w");

		shell(script);
		plan = survey_of("1.conf", "");
		for (size_t k = 0; k < plan->foreign[0]->n_disks; k++)
			fprintf(out, "%s ", plan->foreign[0]->disks[k]->key);
		fputs(i && strcmp(plan->foreign[0]->boot_order[0], "nic1") == 0 ? "network" : "",
		      out);
		fclose(out);
		cr_expect_str_eq(found, cases[i][1], "%s: %s", cases[i][0], found);
	}
}

Test(foreign, every_disk_is_in_the_boot_order)
{
	const char *second;

	shell(FRESH);
	cr_assert(import("shop.ovf"), "%s", said);
	second = strstr(planned_xml, "vdb.qcow2");
	cr_assert(strstr(second, "<boot order=\"2\"/>"), "%s", planned_xml);
	cr_assert_lt(strstr(second, "<boot order=\"2\"/>"), strstr(second, "</disk>"));
}

/* ---- settings */

static char *summary_of(const Hv__ForeignVm *vm)
{
	struct buffer b = {0};

	buffer_printf(&b, "%s %ux%ux%u %s",
		      vm->secure_boot ? "secure"
		      : vm->uefi      ? "uefi"
				      : "bios",
		      vm->sockets, vm->cores, vm->threads, vm->clock);
	for (size_t i = 0; i < vm->n_boot_order; i++)
		buffer_printf(&b, " >%s", vm->boot_order[i]);
	for (size_t i = 0; i < vm->n_smbios; i++)
		buffer_printf(&b, " %s", vm->smbios[i]);
	for (size_t i = 0; i < vm->n_disks; i++)
		buffer_printf(&b, " %s/%u", vm->disks[i]->bus,
			      (unsigned)(vm->disks[i]->bytes >> 20));
	for (size_t i = 0; i < vm->n_nics; i++)
		buffer_printf(&b, " %s=%s", vm->nics[i]->model, vm->nics[i]->mac);
	for (size_t i = 0; i < vm->n_dropped; i++)
		buffer_printf(&b, " | %s", vm->dropped[i]);
	return buffer_take(&b);
}

/* A seed, a command of sed, and a part of the summary. */
static const char *const settings[][3] = {
    {"settings.conf", "", "2x2x1 localtime >virtio1 >nic2 serial=A&B, <7> family=Tills"},
    {"settings.conf", "", "virtio/2 virtio/2"},
    {"settings.conf", "", "0c:03 | the PCI addresses"},
    {"settings.conf", "$alocaltime: 0", " utc "},
    {"settings.conf", "$alocaltime: maybe", "localtime 'maybe'"},
    {"settings.conf", "$aboot: order=net1;usb0", "lacks: usb0"},
    {"settings.conf", "$aboot: nc", ">nic1 >nic2 >virtio0 >virtio1"},
    {"settings.conf", "$abios: coreboot", "gets a BIOS"},
    {"settings.conf", "s/: /:\u00a0/", ">virtio1 >nic2"},
    {"settings.conf", "$akvm: 0", "other settings: kvm"},
    {"settings.conf", "$amemory: 64,max=128", "memory: max=128"},
    {"settings.conf", "$aide2: l:1/vm-1-cloudinit.qcow2", "the cloud-init drive"},
    {"settings.conf", "s/size=2M/&,ro=1,odd/", "virtio0: ro=1, odd"},
    {"settings.conf", "s/QSZC/!/", "serial, which is no text"},
    {"ovirt.ovf", "", "uefi 2x3x2 utc >nic1 >nic2 >disk2 serial=M-1"},
    {"ovirt.ovf", "", "virtio-scsi/4 virtio/5 virtio=56:6f:0a:0b:0c:0d e1000="},
    {"ovirt.ovf", "s/BiosType>2/BiosType>3/", "secure"},
    {"ovirt.ovf", "s/BootOrder>0/BootOrder>1/", "utc >disk1 serial"},
    {"ovirt.ovf", "s/socket>3/socket>5/", "does not fit 12 vCPUs"},
    {"ovirt.ovf", "s/ovf:boot/ovf:shareable/", "Disk@shareable"},
    {"virtualbox.ovf", "", "uefi 1x2x1 utc >nic1 serial=42"},
    {"virtualbox.ovf", "s/<RTC/<Odd/", "VirtualBox's settings: Odd"},
    {"vmware.ovf", "s|</Name>|&<OddSection/>|", "other settings: OddSection"},
    {"vmware.ovf", "s|</r:Connection>|&<r:Limit>5</r:Limit>|", "hardware: Limit"},
    {"vmware.ovf", "s/firmware/odd/", "VMware's settings: odd"},
    {"vmware.ovf", "s/debian12/plan9/", "the guest system 'plan9_64Guest'"},
    {"vmware.ovf", "s/bios/odd/", "the firmware 'odd'"},
    {"vmware.ovf", "s|</Name>|&<BootOrderSection type=\"net\"/>|", ">nic2 scsi"},
};

#define AS_WRITTEN "564d0102-0304-0506-0708-090a0b0c0d0e"
#define REVERSED "02014d56-0403-0605-0708-090a0b0c0d0e"
#define SERIAL "serial=VMware-56 4d 01 02 03 04 05 06-07 08 09 0a 0b 0c 0d 0e"

Test(foreign, a_guest_of_vmware_keeps_the_uuid_and_serial_that_it_saw)
{
	/* A seed, a command of sed, the UUID, and the serial number. */
	static const char *const cases[][4] = {
	    {"shop.vmx", "", REVERSED, SERIAL},
	    {"shop.vmx", "s/56 4d/56 4D/", REVERSED, SERIAL},
	    {"shop.vmx", "s/\"19\"/\"13\"/", REVERSED, SERIAL},
	    {"shop.vmx", "s/\"19\"/\"11\"/", AS_WRITTEN, SERIAL},
	    {"shop.vmx", "s/\"19\"/\"11\"/; s/debian12/windows9/", REVERSED, SERIAL},
	    {"shop.vmx", "$aacpi.smbiosVersion2.7 = FALSE", AS_WRITTEN, SERIAL},
	    {"shop.vmx", "$aserialNumber = X1", REVERSED, "serial=X1"},
	    {"shop.vmx", "$aSMBIOS.reflectHost = TRUE", REVERSED, ""},
	    {"shop.vmx", "/uuid.bios/d", "", ""},
	    {"vmware.ovf", "", "", ""},
	    {"vmware.ovf",
	     "s|</VirtualHardwareSection>|<System><VirtualSystemType>vmx-19</VirtualSystemType></"
	     "System>"
	     "<Config key=\"uuid\" "
	     "value=\"" AS_WRITTEN "\"/>&|",
	     REVERSED, SERIAL},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_free_ char *script = hv_xasprintf("sed '%s' " SEEDS "/foreign/%s >variant",
							   cases[i][1], cases[i][0]);
		_cleanup_message_ Hv__VmPlan *plan = NULL;
		const Hv__ForeignVm *vm;

		shell(script);
		plan = survey_of("variant", "");
		cr_assert(plan, "%s: %s", script, said);
		vm = plan->foreign[0];
		cr_expect_str_eq(vm->uuid, cases[i][2], "%s: %s", script, vm->uuid);
		cr_expect_str_eq(vm->n_smbios ? vm->smbios[0] : "", cases[i][3], "%s", script);
	}
}

Test(foreign, the_encoding_that_a_vmx_names_wins_unless_a_mark_tells_another)
{
	static const char *const cases[][2] = {
	    {".encoding = GBK\\ndisplayName = \\316\\273", "\xe4\xbd\x8d"},
	    {"\\357\\273\\277.encoding = GBK\\ndisplayName = \\316\\273", "\xce\xbb"},
	    {".encoding = windows-1252\\ndisplayName = \\303\\244", "\xc3\xa4"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_free_ char *script =
		    hv_xasprintf("printf '%s\\nmemSize = 64\\n' >one.vmtx", cases[i][0]);
		_cleanup_message_ Hv__VmPlan *plan = NULL;

		shell(script);
		plan = survey_of("one.vmtx", "");
		cr_assert(plan, "%s: %s", script, said);
		cr_expect_str_eq(plan->foreign[0]->name, cases[i][1], "%zu", i);
	}
}

Test(foreign, a_setting_is_kept_or_listed)
{
	for (size_t i = 0; i < ARRAY_SIZE(settings); i++) {
		_cleanup_free_ char *script = hv_xasprintf("sed '%s' " SEEDS "/foreign/%s >variant",
							   settings[i][1], settings[i][0]);
		_cleanup_message_ Hv__VmPlan *plan = NULL;
		_cleanup_free_ char *summary = NULL;

		shell(script);
		plan = survey_of("variant", "");
		cr_assert(plan, "%s: %s", script, said);
		summary = summary_of(plan->foreign[0]);
		cr_expect(strstr(summary, settings[i][2]), "%s: %s", settings[i][2], summary);
	}
}
