/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules by which the NVRAM files of hosts and their shared copy compete, through vm-files. */
#include "hypervisor/disk/program.h"
#include "proto/message.h"
#include "proto/vmfiles.pb-c.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <unistd.h>

static char folder[] = "/tmp/test_firmware.XXXXXX";
static char said[1024];		      /* by the latest program */
static const char *copy = "vms/copy"; /* as the hosts are told */
static const char *former = "none";

static int finish(struct program *p)
{
	int status;

	cr_assert(program_wait(p, 120000));
	status = program_status(p);
	snprintf(said, sizeof(said), "%s%s", program_output(p), status ? program_error(p) : "");
	program_free(p);
	return status;
}

static void shell(const char *script)
{
	int status =
	    finish(program_start((const char *const[]){"sh", "-ec", script, NULL}, NULL, 0));

	cr_assert_eq(status, 0, "%s: %s", script, said);
}

static void enter(void)
{
	cr_assert(mkdtemp(folder) && chdir(folder) == 0);
	shell("mkdir a b c vms");
}

static void leave(void)
{
	finish(program_start((const char *const[]){"rm", "-r", folder, NULL}, NULL, 0));
}

TestSuite(firmware, .init = enter, .fini = leave);

/* A host is a folder, with its NVRAM and its state directory. */
static int run(const char *verb, const char *host, bool guest_runs)
{
	_cleanup_message_ Hv__FirmwareJob *job = MESSAGE_NEW(firmware_job);
	_cleanup_free_ char *word = hv_xasprintf("firmware-%s", verb);
	ProtobufCBinaryData packed;
	struct program *p;

	job->files = MESSAGE_NEW(firmware_files);
	message_set(&job->files->uuid, "0b7c1c2e-1e38-45ad-9a3c-0413e4fae211");
	job->files->nvram = hv_xasprintf("%s/%s/nvram", folder, host);
	job->files->nvram_local = true;
	job->files->copy = hv_xasprintf("%s/%s", folder, copy);
	job->former_copy = hv_xasprintf("%s/%s", folder, former);
	job->snapshot = hv_xasprintf("%s/vms/snapshot", folder);
	job->state_dir = hv_xasprintf("%s/%s", folder, host);
	job->qemu = guest_runs ? getpid() : 0;
	packed = message_pack(&job->base);
	p = program_start((const char *const[]){VM_FILES, word, NULL}, packed.data, packed.len);
	free(packed.data);
	return finish(p);
}

#define OK(verb, host) cr_assert_eq(run(verb, host, false), HV_OK, "%s", said)
#define RUNS(host) cr_assert_eq(run("sync", host, true), HV_OK, "%s", said)

static void starts_with(const char *host, const char *text)
{
	_cleanup_free_ char *read = hv_xasprintf("cat %s/nvram || true", host);

	shell(
	    "find . -path './?/firmware/*' -exec touch -d -1hour {} +"); /* no offer is waited for */
	OK("start", host);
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
	cr_assert_eq(run("start", "a", false), HV_CORRUPT);
	cr_assert(!strstr(said, "in place") && strstr(said, "is damaged"), "%s", said);
	shell("rm -r vms");
	cr_assert_eq(run("start", "a", false), HV_IO);
	cr_assert(strstr(said, "in placecannot write"), "%s", said);
}

Test(firmware, a_copy_of_format_1_is_read)
{
	shell("cp " COMPAT "/format1.firmware vms/copy");
	starts_with("a", "sample");
}
