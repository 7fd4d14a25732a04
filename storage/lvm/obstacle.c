/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Why a LUN must not be formatted. */
#include "storage/lvm/luns.h"

#include "base/child.h"
#include "base/file.h"
#include "base/size.h"
#include "base/text.h"
#include "proto/message.h"
#include "storage/lvm/label.h"
#include "storage/lvm/sysfs.h"

#define SIGNATURE_MS 30000
#define BLANK_BYTES (4 * HV_MIB)
#define SBD_MAGIC "SBD_SBD_" /* libblkid does not know it */

static char *signature_on(const char *device)
{
	static const char *const words[][2] = {{"VMFS", "a VMFS datastore of vSphere"},
					       {"LVM2", "a physical volume of LVM"},
					       {"gpt", "a partition table (GPT)"},
					       {"PMBR", "a partition table (GPT)"},
					       {"dos", "a partition table (MBR)"}};
	const char *const argv[] = {"wipefs",	     "--no-act", "--noheadings",
				    "--output=TYPE", device,	 NULL};
	char found[HV_TEXT_MAX];

	uncache_path(device); /* another host may have written since */
	if (child_ask(argv, SIGNATURE_MS, found, sizeof(found)) != 0)
		return hv_xstrdup("wipefs cannot read its signatures");
	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		if (strstr(found, words[i][0]))
			return hv_xasprintf("it has %s", words[i][1]);
	return *found
		   ? hv_xasprintf("it has a signature of %.*s", (int)strcspn(found, " \n"), found)
		   : NULL;
}

/* vSphere puts VMFS into a partition at 1 MiB, and the volume's header lies 1 MiB further on. */
static bool has_vmfs_partition(const char *head)
{
	return memcmp(head + 2 * HV_MIB, "\x0d\xd0\x01\xc0", 4) == 0;
}

static char *content_of(const char *device)
{
	_cleanup_close_ int fd = open(device, O_RDONLY | O_DIRECT | O_CLOEXEC);
	_cleanup_message_ Hv__LunLabel *label = fd < 0 ? NULL : lun_label_read(fd);
	_cleanup_free_ char *head = NULL;
	char *signature;

	if (label)
		return hv_xasprintf("it has the label of storage %s",
				    hv_name_valid(label->storage) ? label->storage : "?");
	if (errno != ENODATA)
		return hv_xasprintf("it cannot be read: %s", strerror(errno));
	head = aligned_alloc(LUN_BLOCK, BLANK_BYTES);
	if (!head || pread(fd, head, BLANK_BYTES, 0) != BLANK_BYTES)
		return hv_xasprintf("its first %s cannot be read", HV_SIZE_TEXT(BLANK_BYTES));
	if (memcmp(head, SBD_MAGIC, strlen(SBD_MAGIC)) == 0)
		return hv_xstrdup("it has the slots of sbd");
	if (has_vmfs_partition(head))
		return hv_xstrdup("it has a partition with a VMFS datastore of vSphere");
	signature = signature_on(device);
	if (!signature && (*head || memcmp(head, head + 1, BLANK_BYTES - 1) != 0))
		return hv_xstrdup("it has data without a known signature");
	return signature;
}

/* QEMU does not open its disks exclusively. */
static bool is_open_in_qemu(const struct stat *device)
{
	_cleanup_(globfree) glob_t processes = sysfs_glob("/proc/[1-9]*");

	for (size_t i = 0; i < processes.gl_pathc; i++) {
		const char *pid = path_base(processes.gl_pathv[i]);
		_cleanup_free_ char *program = sysfs_line("/proc/%s/comm", pid);
		_cleanup_(globfree) glob_t fds = {0};

		if (text_starts(program, "qemu") || strcmp(program, "kvm") == 0)
			fds = sysfs_glob("/proc/%s/fd/*", pid);
		for (size_t k = 0; k < fds.gl_pathc; k++) {
			char target[sizeof("/dev/")] = "";
			struct stat st;

			/* Other files may lie on a storage that hangs. */
			if (readlink(fds.gl_pathv[k], target, sizeof(target) - 1) > 0 &&
			    strcmp(target, "/dev/") == 0 && stat(fds.gl_pathv[k], &st) == 0 &&
			    S_ISBLK(st.st_mode) && st.st_rdev == device->st_rdev)
				return true;
		}
	}
	return false;
}

static const char *use_of(const char *device)
{
	_cleanup_free_ char *name = sysfs_name_of(device);
	int fd = open(device, O_RDONLY | O_EXCL | O_CLOEXEC);
	struct stat st;

	if (fd < 0)
		return errno == EBUSY
			   ? "it is mounted, or held as swap or by another device or program"
			   : NULL;
	close(fd);
	if (name && sysfs_is(name, "ro", "1"))
		return "it is read-only";
	return stat(device, &st) == 0 && is_open_in_qemu(&st) ? "a QEMU process has it open" : NULL;
}

char *lun_obstacle(const char *device)
{
	_cleanup_free_ char *content = content_of(device);
	const char *use = use_of(device);

	if (content && use)
		return hv_xasprintf("%s, and %s", content, use);
	return use ? hv_xstrdup(use) : steal_ptr(content);
}
