/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts the server of a point, and gives a VM's start the point as the base of its disks. */
#include "hypervisor/backup/fill.h"

#include "base/child.h"
#include "base/scope.h"
#include "hypervisor/job/job_program.h"
#include "hypervisor/running/lifecycle.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/xml/tree.h"
#include "proto/message.h"
#include "storage/qemu_img.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define PATIENCE_S 90 /* with a target that hangs; the guest hangs with it */
#define POLL_MS 100

bool fill_is_valid(struct job *j, const Hv__VmFiles *files)
{
	const Hv__Fill *fill = files ? files->fill : NULL;
	bool valid = j->task->backup_target && fill && fill->source &&
		     hv_name_valid(fill->source->point) && *fill->folder == '/';

	for (size_t i = 0; valid && i < fill->n_disks; i++)
		valid = hv_name_valid(fill->disks[i]) && *fill_folder(fill, i) == '/';
	if (!valid)
		job_finish(j, HV_PROTOCOL,
			   "the restore point from which the disks fill is not named");
	return valid;
}

static bool is_missing(const char *path)
{
	return !file_call(FILE_MODE, path, NULL) && errno == ENOENT;
}

static bool may_lie_on_point(const char *path)
{
	_cleanup_free_ char *why = NULL;
	struct disk_image image;

	return qemu_img_info(path, "qcow2", &image, &why) == HV_OK
		   ? strncmp(image.backing, "nbd", strlen("nbd")) == 0
		   : !is_missing(path);
}

/* A missing file proves something only while the storage is mounted, hence the looks at the folder. */
bool fill_is_over(const Hv__Fill *fill)
{
	_cleanup_free_ char *mark = hv_xasprintf("%s/" FILL_MARK, fill->folder);

	if (!file_call(FILE_MODE, fill->folder, NULL) || !is_missing(mark))
		return false;
	for (size_t i = 0; i < fill->n_disks; i++) {
		_cleanup_free_ char *path = fill_path(fill, i);

		if (may_lie_on_point(path))
			return false;
	}
	return file_call(FILE_MODE, fill->folder, NULL);
}

bool fill_server_answers(const struct job *j, const Hv__Fill *fill)
{
	_cleanup_free_ char *path = fill_socket(j->name, fill->source);
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	bool answers;

	if (fd < 0)
		return false;
	snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	answers = connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0 || errno == EAGAIN;
	close(fd);
	return answers;
}

struct program *fill_server_start(const struct job *j, Hv__VmFiles *files)
{
	_cleanup_free_ char *xml = hv_xstrndup((const char *)j->xml, j->xml_len);
	_cleanup_free_ char *path = child_program("vm-backup");
	_cleanup_free_ char *description =
	    hv_xasprintf("--description=hvcluster: backup from which VM %s runs", j->name);
	Hv__BackupWork work = HV__BACKUP_WORK__INIT;
	Hv__BackupRun run = HV__BACKUP_RUN__INIT;
	Hv__VmPlan plan = HV__VM_PLAN__INIT;
	_cleanup_free_ uint8_t *input = NULL;
	ProtobufCBinaryData packed;

	work.target = j->task->backup_target;
	plan.name = (char *)j->name;
	plan.xml = xml;
	plan.files = files;
	run.work = &work;
	run.plan = &plan;
	run.patience_s = PATIENCE_S;
	packed = message_pack(&run.base);
	input = packed.data;
	return program_start(OUTLIVING(description, path, "serve"), input, packed.len);
}

/* False: the job has failed. */
static bool await_server(struct job *j, Hv__VmFiles *files)
{
	_cleanup_program_ struct program *p = NULL;

	if (fill_server_answers(j, files->fill))
		return true;
	atomic_store(&j->doing, "opening the backup from which its disks fill");
	p = fill_server_start(j, files);
	while (!program_wait(p, POLL_MS)) {
		program_follow(p, j);
		if (!atomic_load(&j->cancel) && !job_expired(j))
			continue;
		if (job_expired(j))
			job_finish_with(j, HV_IO, CODE_SILENT,
					"its disks fill from target '%s', which does not answer",
					j->task->backup_target->name);
		else
			lifecycle_cancelled(j);
		return false;
	}
	if (program_error(p))
		job_finish(j, HV_IO, "its disks fill from a backup that cannot be read: %s",
			   program_error(p));
	return !program_error(p);
}

/* A server that has died must pause the guest, which would otherwise see a broken disk. */
static void put_on_point(xmlNodePtr disk, const char *socket)
{
	xmlNodePtr base, source;

	tree_set(disk, "driver", "error_policy", "stop");
	tree_set(disk, "driver", "rerror_policy", "stop");
	tree_drop_all(disk, "backingStore");
	base = tree_add(disk, "backingStore");
	tree_set(base, NULL, "type", "network");
	tree_set(base, "format", "type", "raw");
	source = tree_add(base, "source");
	tree_set(source, NULL, "protocol", "nbd");
	tree_set(source, NULL, "name", device_key(disk));
	tree_set(source, "host", "transport", "unix");
	tree_set(source, "host", "socket", socket);
	tree_add(base, "backingStore");
}

bool fill_prepare_start(struct job *j, char **xml)
{
	_cleanup_message_ Hv__VmFiles *files = NULL;
	_cleanup_doc_ xmlDocPtr doc = NULL;
	_cleanup_free_ char *socket = NULL;

	if (!j->task || strcmp(j->task->step, FILL_STEP_NAME) != 0)
		return true;
	files = message_unpack(&hv__vm_files__descriptor, j->task->data);
	if (!fill_is_valid(j, files))
		return false;
	if (fill_is_over(files->fill))
		return true;
	if (!await_server(j, files))
		return false;
	doc = tree_read(*xml);
	socket = fill_socket(j->name, files->fill->source);
	for (size_t i = 0; i < files->fill->n_disks; i++) {
		_cleanup_free_ char *path = fill_path(files->fill, i);
		xmlNodePtr disk = device_find_source(doc, path);

		file_call(FILE_UNCACHE, path, NULL);
		if (disk)
			put_on_point(disk, socket);
	}
	free(*xml);
	*xml = tree_text(xmlDocGetRootElement(doc));
	return true;
}
