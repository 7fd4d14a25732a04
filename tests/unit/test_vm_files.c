/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The program vm-files with damaged and foreign input. */
#include "tests/unit/vm_files_box.h"

static void enter(void)
{
	box_enter("xz -dc " SAMPLE " >vm.tar");
}

TestSuite(vm_files, .init = enter, .fini = box_leave);

Test(vm_files, an_export_of_format_1_is_imported)
{
	_cleanup_message_ Hv__VmPlan *same = MAKE(.archive = "vm.tar"),
				     *other = MAKE(.archive = "vm.tar", .name = "other");

	cr_assert(same && other, "%s", said);
	cr_assert_str_eq(same->name, "sample");
	cr_assert_str_neq(same->uuid, other->uuid);
	cr_assert_eq(vm_files("make", same), HV_OK, "a repeated step: %s", said);
	shell("qemu-io -c 'read -P 7 0 64k' sample-*/vda.qcow2; test -s sample-*/nvram.fd;"
	      "grep -q 'hostname: .sample' sample-*/seed.iso; grep -q 'hostname: .other' "
	      "other-*/seed.iso");
}

Test(vm_files, an_export_of_format_2_brings_its_tpm)
{
	_cleanup_message_ Hv__VmPlan *plan = NULL;
	_cleanup_free_ char *partial = hv_xasprintf("%s/new.partial", folder);

	shell("xz -dc " SAMPLE_2 " >tpm.tar");
	plan = MAKE(.archive = "tpm.tar");
	cr_assert(plan, "%s", said);
	shell("grep -q 'state of a TPM' sample-*/*.firmware; test ! -e sample-*/tpm2.state");
	message_set(&plan->files->folder, partial);
	message_set(&plan->files->archive, "new.tar");
	cr_assert_eq(vm_files("export", plan), HV_OK, "%s", said);
	shell(
	    "tar xf new.tar; grep -q '\"format\": 2' *.json; grep -q 'state of a TPM' tpm2.state");
}

Test(vm_files, an_export_may_be_repeated_but_replaces_nothing)
{
	_cleanup_message_ Hv__VmPlan *plan = MAKE(.archive = "vm.tar");
	_cleanup_free_ char *partial = hv_xasprintf("%s/new.partial", folder);

	message_set(&plan->files->folder, partial);
	cr_assert_eq(vm_files("export", plan), HV_EXISTS);
	message_set(&plan->files->archive, "new.tar");
	cr_assert_eq(vm_files("export", plan), HV_OK, "%s", said);
	cr_assert_eq(vm_files("export", plan), HV_OK, "%s", said);
	shell("test ! -e new.partial; tar xf new.tar; sha256sum -c SHA256SUMS; grep -q "
	      "'\"format\": 1' "
	      "*.json");
}

Test(vm_files, a_clone_makes_no_image_that_its_request_lacks)
{
	_cleanup_message_ Hv__VmPlan *original = MAKE(.archive = "vm.tar");
	_cleanup_message_ Hv__VmPlan *plan = MAKE(.name = "clone", .source_xml = original->xml);

	cr_assert(plan, "%s", said);
	for (size_t i = 0; i < plan->files->n_files; i++)
		if (plan->files->files[i]->kind == HV__NEW_FILE__KIND__DISK)
			message_set(&plan->files->files[i]->image, "vms/other");
	cr_assert_eq(vm_files("make", plan), HV_TRY_AGAIN, "%s", said);
	cr_assert(strstr(said, "vms/other is no longer a disk"), "%s", said);
}

#define MEMBERS " hvcluster-vm.json domain.xml nvram.fd vda.qcow2 seed.iso"
#define PACK "; tar cf bad.tar" MEMBERS " SHA256SUMS"
#define SEAL "; sha256sum" MEMBERS " >SHA256SUMS" PACK
#define EDIT(from, to) "sed -i \"s|" from "|" to "|\" domain.xml" SEAL
#define DEVICE(xml) EDIT("</devices>", xml "&")

Test(vm_files, bad_archives_are_refused)
{
	static const char *const cases[][2] = {
	    {"cp vda.qcow2 bad.tar", "was not written by"},
	    {"head -c 700000 vm.tar >bad.tar", "incomplete"},
	    {"echo '{\"format\": 3}' >hvcluster-vm.json" SEAL, "has format 3"},
	    {"echo >>vda.qcow2" PACK, "wrong checksum"},
	    {":" PACK "; tar --delete -f bad.tar nvram.fd", "nvram.fd is missing"},
	    {":" PACK " private", "no file of the VM"},
	    {"mkdir -p two; cp vda.qcow2 two" PACK " two", "holds vda.qcow2 twice"},
	    {"tar cf bad.tar" MEMBERS, "SHA256SUMS is missing"},
	    {":" PACK "; tar --delete -f bad.tar domain.xml", "domain.xml is missing"},
	    {"echo >>hvcluster-vm.json" PACK, "wrong checksum"},
	    {"gzip <vm.tar | head -c 100 >bad.tar", "incomplete"},
	    {"head -c -200 " SAMPLE " >bad.tar", "incomplete"},
	    {"ln -sf $PWD/private vda.qcow2" SEAL, "not a plain file"},
	    {"qemu-img rebase -u -b $PWD/private -F raw vda.qcow2" SEAL, "backing file"},
	    {"qemu-img create -f qcow2 -o data_file=$PWD/private vda.qcow2 1M" SEAL, "data file"},
	    {EDIT("vda.qcow2", "$PWD/private"), "outside the archive"},
	    {EDIT("nvram.fd", "../private"), "outside the archive"},
	    {EDIT(">sample<", ">a/b<"), "not usable"},
	    {EDIT("</os>", "<initrd>$PWD/private</initrd>&"), "<initrd>"},
	    {EDIT("/dev/urandom", "$PWD/private"), "<backend>"},
	    {EDIT("/usr/share/OVMF/OVMF_CODE_4M.fd", "$PWD/private"), "<loader>"},
	    {EDIT("</domain>", "<devices/>&"), "<devices>"},
	    {EDIT("</domain>", "<q:commandline xmlns:q='urn:q'/>&"), "<commandline>"},
	    {DEVICE("<serial type='file'><source path='$PWD/private'/></serial>"), "<serial>"},
	    {DEVICE("<filesystem><source dir='$PWD'/></filesystem>"), "<filesystem>"},
	};
	_cleanup_message_ Hv__VmPlan *trusted = NULL;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		shell("tar xf vm.tar; touch private");
		shell(cases[i][0]);
		cr_assert_null(MAKE(.archive = "bad.tar"), "%s", cases[i][0]);
		cr_assert(strstr(said, cases[i][1]), "%s: %s", cases[i][0], said);
	}
	trusted = MAKE(.archive = "bad.tar", .trust = true);
	cr_assert(trusted, "%s", said);
}

#define IN_FOLDER "mkdir web; tar xf vm.tar -C web; "

Test(vm_files, an_export_may_be_compressed_or_packed_again)
{
	static const char *const cases[] = {
	    "gzip <vm.tar >again",
	    "cp " SAMPLE " again",
	    "zstd <vm.tar >again",
	    IN_FOLDER "tar cf again -C web .",
	    IN_FOLDER "cd web; tar czf ../again $(ls -r)",
	    IN_FOLDER "touch ._web web/._vda.qcow2 web/.DS_Store; tar cf again ._web web",
	    IN_FOLDER "mv web Büro; LC_ALL=C.UTF-8 tar cf again --format=posix Büro",
	    IN_FOLDER "python3 -m zipfile -c again web",
	};

	shell("tar xf vm.tar vda.qcow2");
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_message_ Hv__VmPlan *plan = NULL;

		shell(cases[i]);
		plan = MAKE(.archive = "again");
		cr_assert(plan, "%s: %s", cases[i], said);
		shell("cmp vda.qcow2 sample-*/vda.qcow2; rm -rf sample-* web again");
	}
}

Test(vm_files, an_export_brings_its_tags_and_notes)
{
	_cleanup_message_ Hv__VmPlan *plan = MAKE(.archive = SAMPLE_TAGS);

	cr_assert(plan, "%s", said);
	cr_assert_str_eq(plan->tags, "prod,web");
	cr_assert_str_eq(plan->notes, "Shop für \"Köln\"\nSecond line");
}

Test(vm_files, deleting_a_link_names_the_file_that_stays)
{
	_cleanup_message_ Hv__VmPlan *plan = MAKE(.archive = "vm.tar");

	shell("cd sample-*; mv vda.qcow2 ../real.qcow2; ln -s ../real.qcow2 vda.qcow2");
	cr_assert_eq(vm_files("delete", plan), HV_OK);
	cr_assert(strstr(said, "/real.qcow2 is kept"), "%s", said);
	shell("test -s real.qcow2");
}

Test(vm_files, a_firmware_copy_that_is_being_written_does_not_keep_the_folder)
{
	_cleanup_message_ Hv__VmPlan *plan = MAKE(.archive = "vm.tar");
	_cleanup_free_ char *partial = hv_xasprintf("%s.firmware.host2.partial", plan->uuid);

	setenv("PARTIAL", partial, 1);
	shell("cd sample-*; touch $PARTIAL");
	cr_assert_eq(vm_files("delete", plan), HV_OK, "%s", said);
	cr_assert_neq(access(plan->files->folder, F_OK), 0, "%s", said);
}

Test(vm_files, deleting_spares_linked_clones_and_other_files)
{
	_cleanup_message_ Hv__VmPlan *plan = MAKE(.archive = "vm.tar");
	_cleanup_message_ Hv__NeedQuestion *question = MESSAGE_NEW(need_question);

	MESSAGE_APPEND(question, files, hv_xasprintf("%s/vda.qcow2", plan->files->folder));
	shell("qemu-img create -f qcow2 -F qcow2 -b $PWD/sample-*/vda.qcow2 linked");
	cr_assert_eq(vm_files("need", question), HV_REFUSED);
	shell("rm linked; mv vm.tar sample-*");
	cr_assert_eq(vm_files("need", question), HV_OK, "%s", said);
	cr_assert_eq(vm_files("check-delete", plan), HV_OK, "%s", said);
	cr_assert_eq(vm_files("delete", plan), HV_OK);
	shell("test $(ls sample-*) = vm.tar; rm sample-*/vm.tar");
	cr_assert_eq(vm_files("delete", plan), HV_OK);
	cr_assert_neq(access(plan->files->folder, F_OK), 0);
}
