/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Disks are measured for a quota on slow and on hung storage. */
#include "hypervisor/task/measure.h"

#include "base/clock.h"
#include "base/file.h"
#include "base/remove_tree.h"
#include "proto/message.h"

#include <criterion/criterion.h>
#include <sys/stat.h>

/* Each disk has 1 MiB, and its name is the seconds for which its storage is silent. */
#define SLOW_QEMU_IMG "#!/bin/sh\necho '{\"virtual-size\": 1048576}'\nexec sleep \"${6#/}\"\n"
#define DISK(seconds) "<disk type='file' device='disk'><source file='/" #seconds "'/></disk>"
#define DOMAIN(disks) "<domain><devices>" disks "</devices></domain>"

static char folder[] = "/tmp/test_measure.XXXXXX";
static struct job job;

static void begin(void)
{
	_cleanup_free_ char *program = NULL, *path = NULL;
	_cleanup_fclose_ FILE *file = NULL;

	cr_assert(mkdtemp(folder));
	program = hv_xasprintf("%s/qemu-img", folder);
	path = hv_xasprintf("%s:/usr/bin:/bin", folder);
	file = fopen(program, "we");
	cr_assert(file && fputs(SLOW_QEMU_IMG, file) >= 0 && chmod(program, 0700) == 0);
	setenv("PATH", path, 1);
}

static void end(void)
{
	message_freep(&job.changes);
	remove_tree(folder);
}

TestSuite(measure, .init = begin, .fini = end, .timeout = 120);

static const Hv__DiskTotal *measured(const char *xml)
{
	const Hv__HvTask task = {.measures = true, .step = "resize-grow"};

	measure_after_step(&(struct step){.job = &job, .task = &task, .xml = xml});
	return job.changes->disks;
}

Test(measure, slow_disks_all_count)
{
	const Hv__DiskTotal *total = measured(DOMAIN(DISK(7) DISK(7) DISK(7)));

	cr_assert(total->complete && total->mib == 3);
	cr_assert_gt(job.deadline_us, mono_us());
}

Test(measure, a_hung_disk_ends_the_measurement)
{
	const Hv__DiskTotal *total = measured(DOMAIN(DISK(0) DISK(100) DISK(1)));

	cr_assert(!total->complete && total->mib == 1);
}
