/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules by which the NVRAM files of hosts and their shared copy compete, through vm-files. */
#include "tests/unit/vm_files_box.h"

#include "base/child.h"
#include "hypervisor/running/firmware_watch.h"
#include "hypervisor/running/start_files.h"
#include "tests/unit/longest.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#define UUID "0b7c1c2e-1e38-45ad-9a3c-0413e4fae211"

/* Fields of the job that the tests give to vm-files. */
static const char *copy = "vms/copy", *former = "none", *last_host = "";
static const char *nvram; /* NULL: the host's own, in libvirt's folder */
static const char *uuid = UUID, *nvram_name = "nvram";
static bool last_uncopied;
static Hv__NeedQuestion *question;

static void enter(void)
{
	box_enter("mkdir a b c vms");
}

TestSuite(firmware, .init = enter, .fini = box_leave);

/* A host is a folder, with its NVRAM and its state directory. */
static int run(const char *verb, const char *host, bool guest_runs)
{
	_cleanup_message_ Hv__FirmwareJob *job = MESSAGE_NEW(firmware_job);
	_cleanup_free_ char *word = hv_xasprintf("firmware-%s", verb);

	job->files = MESSAGE_NEW(firmware_files);
	message_set(&job->files->uuid, uuid);
	message_set(&job->files->name, "web");
	job->files->nvram =
	    nvram ? hv_xstrdup(nvram) : hv_xasprintf("%s/%s/%s", folder, host, nvram_name);
	job->files->nvram_local = !nvram;
	job->files->copy = hv_xasprintf("%s/%s", folder, copy);
	job->former_copy = hv_xasprintf("%s/%s", folder, former);
	job->snapshot = hv_xasprintf("%s/vms/snapshot", folder);
	job->state_dir = hv_xasprintf("%s/%s", folder, host);
	job->qemu = guest_runs ? getpid() : 0;
	job->last_host = hv_xstrdup(last_host);
	job->last_uncopied = last_uncopied;
	job->question = steal_ptr(question);
	return vm_files(word, job);
}

#define OK(verb, host) cr_assert_eq(run(verb, host, false), HV_OK, "%s", said)
#define RUNS(host) cr_assert_eq(run("sync", host, true), HV_OK, "%s", said)

/* No offer is waited for. */
static int start(const char *host)
{
	shell("for h in a b c; do mkdir -p $h/firmware; touch -d -1hour $h/firmware/" UUID
	      "; done");
	return run("start", host, false);
}

/* A folder in the place of the temporary file stops root, too. */
#define COPY_FAILS shell("mkdir vms/copy.$(uname -n).partial")
#define COPY_WORKS shell("rmdir vms/copy.*.partial")

static void starts_with(const char *host, const char *text)
{
	_cleanup_free_ char *read = hv_xasprintf("cat %s/nvram || true", host);

	cr_assert_eq(start(host), HV_OK, "%s", said);
	shell(read);
	cr_assert_str_eq(said, text);
}

Test(firmware, the_newest_file_that_is_found_counts_in_any_order)
{
	shell("printf old >a/nvram; printf new >b/nvram; printf mid >c/nvram;"
	      "touch -d -3days a/nvram; touch -d -1day b/nvram; touch -d -2days c/nvram");
	OK("sync", "a");
	OK("sync", "b");
	OK("sync", "c");
	starts_with("a", "new");
}

Test(firmware, a_new_vm_does_not_inherit_the_nvram_of_a_former_one_of_its_name)
{
	nvram_name = "web_VARS.fd";
	uuid = "1b7c1c2e-1e38-45ad-9a3c-0413e4fae211";
	shell("printf former >a/web_VARS.fd; printf former >b/web_VARS.fd");
	RUNS("a");
	OK("sync", "b");
	uuid = UUID;
	copy = "vms/new";
	OK("sync", "a");
	OK("sync", "b");
	cr_assert_eq(start("a"), HV_OK, "%s", said);
	cr_assert(strstr(said, "a former VM of this name"), "%s", said);
	shell("test ! -e a/web_VARS.fd; test $(cat a/web_VARS.fd.replaced) = former");

	/* The new VM has run under plain libvirt before it was added. */
	shell("printf own >b/web_VARS.fd");
	cr_assert_eq(start("b"), HV_OK, "%s", said);
	shell("test $(cat b/web_VARS.fd) = own");
}

Test(firmware, a_folder_that_root_may_not_search_holds_up_no_start)
{
	int status;

	/* Without these, the programs that root starts are held to a folder's mode. */
	prctl(PR_CAPBSET_DROP, CAP_DAC_OVERRIDE);
	prctl(PR_CAPBSET_DROP, CAP_DAC_READ_SEARCH);
	shell("printf own >a/nvram; chmod 0 vms");
	status = start("a");
	chmod("vms", 0700);
	cr_assert(status == HV_IO && strncmp(said, "in place", 8) == 0, "%s", said);
	shell("test $(cat a/nvram) = own");
}

Test(firmware, a_running_guest_beats_a_newer_file)
{
	shell("printf junk >a/nvram; printf used >b/nvram; touch -d -1day a/nvram; touch -d -2days "
	      "b/nvram");
	OK("sync", "a");
	RUNS("b");
	starts_with("a", "used");
}

Test(firmware, a_file_of_an_earlier_stay_loses_whatever_its_date)
{
	shell("printf one >a/nvram");
	RUNS("a");
	OK("sync", "b");
	starts_with("b", "one");
	shell("printf stale >a/nvram; touch -d +1day a/nvram");
	OK("sync", "a");
	starts_with("a", "one");
	shell("test $(cat a/nvram.replaced) = stale");
}

Test(firmware, the_file_of_a_host_that_was_down_in_the_upgrade_is_kept)
{
	shell("printf keys >b/nvram; touch -d -1day b/nvram; printf blank >a/nvram");
	RUNS("a");
	OK("sync", "b");
	shell("printf migrated >b/nvram; test $(cat b/nvram.replaced) = keys");
	starts_with("b", "blank");
	starts_with("a", "blank");
	shell("printf later >a/nvram");
	RUNS("a");
	starts_with("b", "later");
	shell("test $(cat b/nvram.replaced) = keys");
}

Test(firmware, a_write_that_was_not_copied_counts_on_the_last_host)
{
	shell("printf one >a/nvram");
	RUNS("a");
	shell("printf two >a/nvram");
	starts_with("a", "two");
}

/* The guest has run on a, and b has seen the VM. From now on the copy cannot be written. */
static void copy_fails_after_a_run(void)
{
	shell("printf one >a/nvram");
	RUNS("a");
	OK("sync", "b");
	COPY_FAILS;
}

Test(firmware, a_run_that_was_never_copied_counts_whatever_the_clocks_say)
{
	copy_fails_after_a_run();
	cr_assert_eq(start("b"), HV_IO);
	shell("printf two >b/nvram; touch -d -1day b/nvram");
	cr_assert_eq(start("b"), HV_IO);
	shell("test $(cat b/nvram) = two");
	COPY_WORKS;
	OK("sync", "b");
	starts_with("a", "two");
}

Test(firmware, a_stay_after_a_migration_that_was_never_copied_counts)
{
	copy_fails_after_a_run();
	shell("printf two >b/nvram");
	cr_assert_eq(run("sync", "b", true), HV_IO);
	COPY_WORKS;
	starts_with("b", "two");
}

Test(firmware, an_uncopied_run_loses_to_a_later_one_and_is_kept)
{
	copy_fails_after_a_run();
	shell("printf earlier >a/nvram.replaced; printf two >a/nvram");
	cr_assert_eq(run("sync", "a", true), HV_IO);
	COPY_WORKS;
	starts_with("b", "one");
	OK("sync", "a");
	shell("test $(cat a/nvram.replaced) = earlier; test $(cat a/nvram.replaced.1) = two");
	starts_with("a", "one");
	OK("delete", "a");
	shell("test $(ls a) = firmware");
}

Test(firmware, of_two_uncopied_runs_the_later_counts)
{
	copy_fails_after_a_run();
	shell("printf two >a/nvram");
	cr_assert_eq(run("sync", "a", true), HV_IO);
	cr_assert_eq(start("b"), HV_IO);
	shell("printf three >b/nvram; touch -d +1min b/nvram");
	COPY_WORKS;
	OK("sync", "a");
	starts_with("b", "three");
}

static bool start_warns(void)
{
	cr_assert_eq(start("a"), HV_OK, "%s", said);
	return strstr(said, "the latest are on host9");
}

Test(firmware, a_start_without_the_state_of_the_last_host_says_so)
{
	last_host = "host9";
	cr_assert(start_warns(), "no state at all");
	shell("printf old >b/nvram");
	OK("sync", "b");
	cr_assert(start_warns(), "only that of an earlier stay");
	cr_assert_not(start_warns(), "the VM has run with the copy");
	last_uncopied = true;
	cr_assert(start_warns());
}

Test(firmware, an_nvram_outside_libvirts_folder_is_copied_if_it_is_not_with_the_disks)
{
	_cleanup_free_ char *shared = hv_xasprintf("%s/c/nvram", folder);
	char own[] = "/dev/shm/test_firmware.XXXXXX";
	struct stat here, there;
	int status;

	nvram = shared;
	shell("printf shared >c/nvram");
	RUNS("a");
	cr_assert_eq(start("b"), HV_OK);
	shell("test ! -e vms/copy; mkdir vms/copy");
	cr_assert_eq(start("b"), HV_OK, "a copy that is not needed is not read: %s", said);
	shell("rmdir vms/copy");
	if (stat("/dev/shm", &there) != 0 || stat(".", &here) != 0 || here.st_dev == there.st_dev)
		cr_skip_test("needs a second file system");
	cr_assert_eq(write(mkstemp(own), "mine", 4), 4);
	nvram = own;
	status = run("sync", "a", true);
	unlink(own);
	cr_assert(status == HV_OK && strcmp(said, "own disk") == 0, "%s", said);
	nvram = NULL;
	starts_with("b", "mine");
}

Test(firmware, a_revert_does_not_overwrite_the_nvram_of_another_vm)
{
	_cleanup_free_ char *shared = hv_xasprintf("%s/vms/nvram", folder);
	Hv__KeptFile *other = MESSAGE_NEW(kept_file);

	nvram = shared;
	shell("printf one >vms/nvram; ln -s nvram vms/link");
	OK("snapshot", "a");
	question = MESSAGE_NEW(need_question);
	OK("check", "a");
	question = MESSAGE_NEW(need_question);
	message_set(&other->vm, "twin");
	other->path = hv_xasprintf("%s/vms/link", folder);
	MESSAGE_APPEND(question, others, other);
	cr_assert_eq(run("check", "a", false), HV_REFUSED);
	cr_assert(strstr(said, "VM twin uses"), "%s", said);
	nvram = "/nonexistent/nvram";
	cr_assert_eq(run("check", "a", false), HV_IO, "a folder that is gone is noticed in time");
}

Test(firmware, a_revert_does_not_wait_for_the_disks_of_other_hosts)
{
	Hv__KeptFile *other = MESSAGE_NEW(kept_file);
	Hv__LackedStorage *lacked = MESSAGE_NEW(lacked_storage);

	shell("printf one >a/nvram");
	OK("snapshot", "a");
	question = MESSAGE_NEW(need_question);
	message_set(&other->path, "/nonexistent/far.qcow2");
	other->disk = true;
	MESSAGE_APPEND(question, others, other);
	message_set(&lacked->place, "/nonexistent");
	MESSAGE_APPEND(question, lacked, lacked);
	OK("check", "a");
}

Test(firmware, a_file_that_another_qemu_has_locked_stays)
{
	struct flock lock = {.l_type = F_RDLCK, .l_start = 100, .l_len = 1};

	shell("printf one >a/nvram; printf twin >b/nvram; touch -d -1day b/nvram");
	RUNS("a");
	cr_assert_eq(fcntl(open("b/nvram", O_RDONLY), F_OFD_SETLK, &lock), 0);
	cr_assert_eq(start("b"), HV_REFUSED);
	cr_assert_eq(run("delete", "b", false), HV_REFUSED);
	shell("test $(cat b/nvram) = twin");
}

Test(firmware, a_later_run_outside_the_cluster_counts)
{
	shell("printf one >a/nvram");
	RUNS("a");
	shell("printf two >b/nvram; touch -d +1hour b/nvram");
	OK("sync", "b");
	starts_with("a", "two");
}

Test(firmware, a_revert_beats_every_host_and_may_go_back_to_nothing)
{
	OK("snapshot", "a");
	shell("mv vms/snapshot unused; printf one >a/nvram");
	RUNS("a");
	OK("snapshot", "b");
	shell("printf two >a/nvram");
	RUNS("a");
	OK("revert", "b");
	OK("sync", "a");
	starts_with("a", "one");
	shell("mv unused vms/snapshot");
	OK("revert", "b");
	starts_with("a", "");
}

Test(firmware, a_repeated_revert_keeps_the_former_state)
{
	shell("printf one >a/nvram");
	RUNS("a");
	OK("former", "a");
	shell("printf two >a/nvram");
	OK("former", "a");
	OK("revert", "a");
	starts_with("a", "one");
}

Test(firmware, the_copy_follows_the_disks)
{
	shell("printf old >b/nvram; touch -d -1day b/nvram; printf one >a/nvram; mkdir far");
	RUNS("a");
	copy = "far/copy";
	OK("sync", "b");
	former = "vms/copy";
	OK("sync", "c");
	shell("test ! -e vms/copy");
	starts_with("b", "one");
}

Test(firmware, another_name_of_the_folder_is_no_former_place)
{
	shell("printf one >a/nvram; ln -s vms alias");
	RUNS("a");
	former = "alias/copy";
	OK("sync", "b");
	starts_with("b", "one");
}

Test(firmware, a_damaged_copy_stops_a_start_and_a_missing_folder_does_not)
{
	shell("printf one >a/nvram");
	RUNS("a");
	shell("sed -i s/one/two/ vms/copy");
	cr_assert_eq(start("a"), HV_CORRUPT);
	cr_assert(!strstr(said, "in place") && strstr(said, "is damaged"), "%s", said);
	shell("rm -r vms");
	cr_assert_eq(start("a"), HV_IO);
	cr_assert(strstr(said, "in placecannot write"), "%s", said);
}

Test(firmware, a_copy_of_format_1_is_read)
{
	shell("cp " COMPAT "/format1.firmware vms/copy");
	starts_with("a", "sample");
}

/* ---- the warnings of hypervisord's start */

char *child_program(const char *name)
{
	return hv_xstrdup(strcmp(name, "vm-files") == 0 ? VM_FILES : name);
}

/* storage-probe finds no medium. */
int child_ask(const char *const argv[] _unused_, uint32_t ms _unused_, char *out, size_t size)
{
	snprintf(out, size, "does not exist");
	return 1;
}

/* The copy cannot be written, because the disk's folder is missing. */
Test(firmware, a_start_warns_of_both_losses_before_its_text_is_cut)
{
	_cleanup_free_ char *far = longest_path(folder), *medium = longest_path("/media");
	_cleanup_free_ char *xml = hv_xasprintf(
	    "<domain type='kvm'><name>web</name><uuid>" UUID "</uuid><memory>65536</memory>"
	    "<os><type>hvm</type><loader type='pflash'>/code</loader><nvram>%s/a/nvram</nvram></os>"
	    "<devices><disk type='file' device='disk'><source file='%s/vda'/><target dev='vda'/>"
	    "</disk><disk type='file' device='cdrom'><source file='%s'/><target dev='sda'/></disk>"
	    "</devices></domain>",
	    folder, far, medium);
	_cleanup_free_ char *started = hv_xstrdup(xml);
	_cleanup_(start_note_done) struct start_note note = {
	    .text = hv_xstrdup("this host has no usable /dev/kvm: emulated (slow)")};
	struct job j = {.xml = (uint8_t *)xml,
			.xml_len = strlen(xml),
			.last_host = filler(HV_NAME_MAX),
			.memory_file = ""};

	shell("mkdir firmware; touch -d -1hour firmware/" UUID);
	firmware_watch_init(NULL, folder, NULL, NULL);
	cr_assert(start_files_ready(&j, &started, &note), "%s", j.text);
	cr_assert(strlen(note.text) > HV_TEXT_MAX && strstr(note.text, "drive sda is empty"), "%s",
		  note.text);
	job_finish_with(&j, HV_OK, note.codes, "%s", note.text);
	cr_assert_eq(j.codes, CODE_WARNS);
	cr_assert(strstr(j.text, HV_WARNING "the VM may have started with older") == j.text &&
		      strstr(j.text, j.last_host) &&
		      strstr(j.text, "will miss this run's UEFI settings"),
		  "%s", j.text);
}
