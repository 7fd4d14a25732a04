/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The memory of definitions that libvirt has accepted. */
#include "base/text.h"
#include "hypervisor/compat/accepted.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#define VERSION 9000000

static char root[] = "/tmp/accepted-XXXXXX";
static char *xml;

static void shell(const char *script)
{
	const pid_t pid = fork();
	int status;

	if (pid == 0 && chdir(root) == 0)
		execl("/bin/sh", "sh", "-ec", script, NULL);
	if (pid == 0)
		_exit(99);
	cr_assert(waitpid(pid, &status, 0) == pid && status == 0, "%s", script);
}

static void begin(void)
{
	cr_assert(mkdtemp(root));
	shell("mkdir -p usr/bin usr/sbin usr/lib/x86_64-linux-gnu/qemu usr/share/qemu/firmware "
	      "etc/libvirt opt run;"
	      "touch usr/bin/qemu-system-x86_64 usr/sbin/libvirtd etc/libvirt/qemu.conf opt/qemu "
	      "usr/share/qemu/firmware/60.json");
	xml = hv_xasprintf("<domain><devices><emulator>%s/opt/qemu</emulator></devices></domain>",
			   root);
	accepted_init(root);
}

static void end(void)
{
	shell("rm -r \"$PWD\"");
	free(xml);
}

TestSuite(accepted, .init = begin, .fini = end);

static struct accepted_key key_now(void)
{
	return accepted_key_of(accepted_software(root, VERSION), xml);
}

Test(accepted, a_verdict_outlives_the_process_and_other_packages)
{
	cr_expect(!accepted_has(key_now()));
	accepted_add(key_now());

	accepted_init(root);
	shell("touch usr/bin/vim etc/libvirt/libvirt.conf");

	cr_expect(accepted_has(key_now()));
	cr_expect(!accepted_has(accepted_key_of(accepted_software(root, VERSION), "<domain/>")));
	cr_expect(!accepted_has(accepted_key_of(accepted_software(root, VERSION + 1), xml)));
}

Test(accepted, it_ends_with_a_change_of_the_software)
{
	static const char *const changes[] = {
	    "echo >>usr/bin/qemu-system-x86_64",
	    "echo >>usr/sbin/libvirtd",
	    "echo >>etc/libvirt/qemu.conf",
	    "echo 7 >run/libvirtd.pid",
	    "echo >>opt/qemu",
	    "sleep 0.02; touch usr/lib/x86_64-linux-gnu/qemu/ui-spice-core.so",
	    "rm usr/share/qemu/firmware/60.json"};

	for (size_t i = 0; i < ARRAY_SIZE(changes); i++) {
		accepted_add(key_now());
		shell(changes[i]);
		cr_expect(!accepted_has(key_now()), "%s", changes[i]);
	}
}

Test(accepted, the_most_vms_fit_beside_any_number_of_former_ones)
{
	const unsigned former = 200000, present = 20000;
	unsigned found = 0;

	for (unsigned i = 0; i < former + present; i++)
		accepted_add(accepted_key_of(i, "<domain/>"));
	for (unsigned i = former; i < former + present; i++)
		found += accepted_has(accepted_key_of(i, "<domain/>"));
	cr_expect_geq(found, present - 5);
	shell("test $(stat -c %s accepted-definitions) -le 2097152");
}
