/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/soundness.h"

#include "base/clock.h"
#include "hypervisor/storage/image.h"
#include "hypervisor/vm_files/qcow2_reach.h"
#include "proto/storage_kind.h"
#include "storage/progress.h"
#include "storage/qemu_img.h"

#include <errno.h>
#include <jansson.h>
#include <string.h>
#include <unistd.h>

#define STALL_US (600 * HV_US_PER_S)
#define LOOK_MS 1000  /* a sender has 2 s to give way */
#define DEPTH_MAX 200 /* libvirt's limit */

/* Exit statuses of `qemu-img check`. Leaks only waste space. */
enum { CHECK_INCOMPLETE = 1, CHECK_FOUND_ERRORS, CHECK_FOUND_LEAKS };

const char verdict_missing[] = "is missing";
const char verdict_unreadable[] = "cannot be read";
static const char broken[] = "is cut short, or has damaged tables";

static int open_image(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 ? image_open(path, &st) : -1;
}

const char *soundness_of_header(const char *path, uint64_t bytes)
{
	const char *what = NULL;
	uint64_t has;
	int fd = open_image(path);

	if (fd < 0)
		return errno == ENOENT && storage_kind_at(path) != STORAGE_KIND_DEVICE
			   ? verdict_missing
			   : verdict_unreadable;
	errno = 0;
	if (!image_size(fd, &has))
		what = errno ? verdict_unreadable : "is empty, or no qcow2 image";
	else if (image_is_marked(fd, IMAGE_CORRUPT))
		what = "is marked as corrupt";
	else if (bytes && has != bytes)
		what = "has the wrong size";
	close(fd);
	return what;
}

/* A check also stays incomplete for lack of memory, rights or a server. QEMU's words tell those apart. */
static bool proves_damage(const struct program *p)
{
	static const char *const of_header[] = {"table offset invalid", "table too large",
						"table is too small",
						"does not contain a reference count table"};

	for (size_t i = 0; program_status(p) == CHECK_INCOMPLETE && i < ARRAY_SIZE(of_header); i++)
		if (strstr(program_error(p), of_header[i]))
			return true;
	return program_status(p) == CHECK_FOUND_ERRORS && !strstr(program_error(p), strerror(EIO));
}

static const char *ask_qemu_img(int fd, const char *path, bool *ret_leaks)
{
	struct stat st;
	const char *driver = fstat(fd, &st) == 0 && S_ISBLK(st.st_mode) ? "host_device" : "file";
	json_auto_t *node = json_pack("{ss sn s{ss ss}}", "driver", "qcow2", "backing", "file",
				      "driver", driver, "filename", path);
	_cleanup_free_ char *text = json_dumps(node, JSON_COMPACT), *image = NULL;
	_cleanup_program_ struct program *p = NULL;

	if (!text)
		return NULL;
	image = hv_xasprintf("json:%s", text);
	p = qemu_img_check(image);
	while (!program_wait(p, LOOK_MS)) {
		if (mono_us() > program_progress_us(p) + STALL_US)
			return verdict_unreadable;
		progress_beat();
	}
	*ret_leaks = program_error(p) && program_status(p) == CHECK_FOUND_LEAKS;
	if (!program_error(p) || *ret_leaks)
		return NULL;
	return proves_damage(p) ? broken : verdict_unreadable;
}

/*
 * QEMU writes a cluster before it points to it, so the length is taken after the tables. As for
 * qemu-img, the last cluster may be incomplete.
 */
static const char *judge_length(int fd)
{
	struct qcow2_reach r;
	off_t length = lseek(fd, 0, SEEK_END);

	if (length < 0)
		return verdict_unreadable;
	errno = 0;
	if (image_is_marked(fd, IMAGE_DATA_FILE))
		return NULL;
	r = qcow2_reach(fd, 0, (uint64_t)length, UINT64_MAX);
	length = lseek(fd, 0, SEEK_END);
	if (length >= 0)
		errno = r.error;
	if (r.error || length < 0)
		return verdict_unreadable;
	return r.fault || r.end >= (uint64_t)length + r.cluster_bytes ? broken : NULL;
}

/* Such an image reads as empty. qemu-img finds no fault if the table is shorter than a cluster. */
static bool lacks_l1_table(int fd)
{
	uint64_t end = qcow2_reach(fd, 0, UINT64_MAX, 0).end;
	off_t length = lseek(fd, 0, SEEK_END);

	return length >= 0 && end > (uint64_t)length;
}

static const char *judge_tables(int fd, const char *path, bool in_use)
{
	const char *what;

	if (lacks_l1_table(fd))
		return broken;
	if (in_use) /* a finding must come twice, because a table may have moved while it was read */
		return judge_length(fd) ? judge_length(fd) : NULL;
	if (image_is_marked(fd, IMAGE_DIRTY)) /* qemu-img would take its refcounts for errors */
		return judge_length(fd);
	what = ask_qemu_img(fd, path, &(bool){false});
	/* An image whose bitmaps were cut off does not even open. */
	return what == verdict_unreadable && judge_length(fd) == broken ? broken : what;
}

const char *soundness_of_image(const char *path, bool in_use)
{
	const char *what = soundness_of_header(path, 0);
	int fd = what ? -1 : open_image(path);

	if (fd < 0)
		return what ? what : verdict_unreadable;
	what = judge_tables(fd, path, in_use);
	close(fd);
	return what;
}

bool soundness_has_leaks(const char *path)
{
	int fd = open_image(path);
	bool leaks = false;

	if (fd < 0)
		return false;
	ask_qemu_img(fd, path, &leaks);
	close(fd);
	return leaks;
}

/* NULL also if it is no qcow2 file. A guest may have written a header into a raw one. */
static char *qcow2_base(const char *path)
{
	char format[IMAGE_FORMAT_SIZE], *base = NULL;
	int fd = open_image(path);

	if (fd < 0)
		return NULL;
	image_base_format(fd, format);
	if (strcmp(format, "qcow2") == 0 && !image_base_is_remote(fd))
		base = image_base(fd, path);
	close(fd);
	return base;
}

const char *soundness_of_chain(const char *top, bool in_use, char **ret_path)
{
	_cleanup_free_ char *path = hv_xstrdup(top);

	for (unsigned depth = 0; path && depth <= DEPTH_MAX; depth++) {
		_cleanup_free_ char *layer = steal_ptr(path);
		const char *what = soundness_of_image(layer, in_use);

		if (what) {
			*ret_path = steal_ptr(layer);
			return what;
		}
		path = qcow2_base(layer);
	}
	return NULL;
}
