/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sizes, background programs, and the real qemu-img. */
#include "base/size.h"
#include "hypervisor/job/job.h"
#include "hypervisor/job/job_program.h"
#include "storage/qemu_img.h"

#include <criterion/criterion.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define START(...) program_start((const char *const[]){__VA_ARGS__, NULL}, NULL, 0)

Test(size, spellings)
{
	static const struct {
		const char *text;
		uint64_t bytes;
	} good[] = {{"4G", 4 * HV_GIB},
		    {"4GiB", 4 * HV_GIB},
		    {"4gb", 4 * HV_GIB},
		    {"1.5T", 1536 * HV_GIB},
		    {"512 MiB", 512 * HV_MIB},
		    {"0.1M", 103 * 1024},
		    {"512B", 512},
		    {"0", 0}};
	uint64_t bytes;
	char *why;

	for (size_t i = 0; i < ARRAY_SIZE(good); i++) {
		cr_assert(hv_parse_size(good[i].text, &bytes, &why), "%s", good[i].text);
		cr_assert_eq(bytes, good[i].bytes, "%s", good[i].text);
	}
	cr_assert_str_eq(HV_SIZE_TEXT(1536 * HV_GIB), "1.5 TiB");
	cr_assert_str_eq(HV_SIZE_TEXT(512), "512 B");
}

Test(size, refusals)
{
	static const char *const bad[][2] = {
	    {"4096", "write 4096M"}, {"", "not a size"},
	    {"-1G", "not a size"},   {"4.G", "not a size"},
	    {"1,5G", "not a size"},  {"4Gx", "not a size"},
	    {"1.5B", "not a size"},  {"4 ", "not a size"},
	    {"9000P", "too large"},  {"18446744073709551617K", "too large"}};
	uint64_t bytes;

	for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
		_cleanup_free_ char *why = NULL;

		cr_assert(!hv_parse_size(bad[i][0], &bytes, &why), "%s", bad[i][0]);
		cr_assert(strstr(why, bad[i][1]), "%s", why);
	}
}

static void succeeds(struct program *p)
{
	char *why = "";
	enum hv_rc rc = program_run(p, QEMU_IMG_QUICK_MS, &why);

	cr_assert_eq(rc, HV_OK, "%s", why);
}

static void fails(struct program *p, const char *text)
{
	_cleanup_free_ char *why = NULL;

	cr_assert_eq(program_run(p, QEMU_IMG_QUICK_MS, &why), HV_IO);
	cr_assert(strstr(why, text), "%s", why);
}

static struct program *start_endless(void)
{
	struct program *p = START("sh", "-c", "printf '  (12.50/100%%)\\r'; exec sleep 100");

	while (program_permille(p) != 125)
		program_wait(p, 5);
	return p;
}

Test(program, progress_and_cancel)
{
	_cleanup_program_ struct program *p = start_endless();
	struct job j = {.deadline_us = UINT64_MAX};

	cr_assert(!program_poll(p, &j, "copying"));
	cr_assert_eq(j.permille, 125);
	j.cancel = true;
	while (!program_poll(p, &j, "copying"))
		continue;
	cr_assert_eq(j.rc, HV_CANCELLED);
	fails(START("/nonexistent"), "is not installed");
}

Test(program, dies_with_its_parent)
{
	pid_t parent;
	int status;

	prctl(PR_SET_CHILD_SUBREAPER, 1);
	parent = fork();
	if (parent == 0)
		_exit(!start_endless());
	cr_assert_eq(waitpid(parent, NULL, 0), parent);
	cr_assert_gt(wait(&status), 0);
	cr_assert(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}

Test(qemu_img, data_survives_every_command)
{
	char folder[] = "/tmp/test_disk.XXXXXX";
	_cleanup_free_ char *base = hv_xasprintf("%s/base", mkdtemp(folder)), *why = NULL;
	_cleanup_free_ char *top = hv_xasprintf("%s/top", folder),
			    *copy = hv_xasprintf("%s/copy", folder);
	struct disk_image image;

	succeeds(qemu_img_create(base, 4 * HV_MIB));
	succeeds(qemu_img_create_overlay(top, base, "qcow2", true));
	succeeds(START("qemu-io", "-c", "write -P 7 0 1M", top));
	succeeds(qemu_img_commit(top));
	succeeds(qemu_img_create(copy, 4 * HV_MIB));
	succeeds(qemu_img_convert(&(struct conversion){.from = base,
						       .from_format = "qcow2",
						       .to = copy,
						       .to_format = "qcow2",
						       .cache = "writeback"}));
	succeeds(qemu_img_resize(copy, "qcow2", 8 * HV_MIB));
	fails(qemu_img_resize(copy, "qcow2", HV_MIB), "shrink");
	succeeds(qemu_img_create_overlay(top, base, "qcow2", true));
	succeeds(qemu_img_rebase(top, copy, "qcow2", true));
	cr_assert_eq(qemu_img_info(top, "qcow2", &image, &why), HV_OK);
	cr_assert_str_eq(image.backing, copy);
	cr_assert_eq(image.virtual_bytes, 4 * HV_MIB);
	succeeds(qemu_img_rebase(top, NULL, NULL, false));
	unlink(copy);
	succeeds(START("qemu-io", "-c", "read -P 7 0 1M", top));
	cr_assert_eq(qemu_img_info(copy, "qcow2", &image, &why), HV_IO);
	succeeds(START("rm", "-r", folder));
}

/* QEMU's driver blkdebug fails each flush that follows a write of data. */
static char *with_failing_flush(const char *path)
{
	return hv_xasprintf(
	    "json:{'driver':'qcow2','file':{'driver':'blkdebug','image':{'driver':'file',"
	    "'filename':'%s'},'inject-error':[{'event':'write_aio','iotype':'flush'}]}}",
	    path);
}

Test(qemu_img, a_failed_last_flush_is_a_failure)
{
	char folder[] = "/tmp/test_disk.XXXXXX";
	_cleanup_free_ char *base = hv_xasprintf("%s/base", mkdtemp(folder));
	_cleanup_free_ char *top = hv_xasprintf("%s/top", folder);
	_cleanup_free_ char *failing = with_failing_flush(top);
	const char *noisy_convert = "seq 5000 >&2; exec qemu-img convert -n --target-is-zero -t "
				    "writeback -O qcow2 $0 \"$1\"";

	succeeds(qemu_img_create(base, 4 * HV_MIB));
	succeeds(START("qemu-io", "-c", "write -P 7 0 64k", base));
	succeeds(qemu_img_create(top, 4 * HV_MIB));
	/* As rbd-volume's export, with lines of Ceph's library first. */
	fails(START("sh", "-c", noisy_convert, base, failing), "has not kept the data");
	succeeds(qemu_img_create_overlay(top, base, "qcow2", true));
	fails(qemu_img_rebase(failing, NULL, NULL, false), "Input/output error");
	succeeds(START("sh", "-c", "echo 'qemu-img: warning: harmless' >&2"));
	succeeds(START("rm", "-r", folder));
}

Test(program, codes_follow_the_output_and_are_no_part_of_it)
{
	_cleanup_program_ struct program *coded = START("printf", "done\\000%s", "512");
	_cleanup_program_ struct program *plain = START("printf", "512");

	cr_assert(program_wait(coded, QEMU_IMG_QUICK_MS) && program_wait(plain, QEMU_IMG_QUICK_MS));
	cr_assert_str_eq(program_output(coded), "done");
	cr_assert_eq(program_codes(coded), 512);
	cr_assert_eq(program_codes(plain), 0);
}
