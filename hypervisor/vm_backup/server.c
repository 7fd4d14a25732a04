/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs a server, which dies with this program, on a socket in a folder that only root can enter. */
#include "hypervisor/vm_backup/vm_backup.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define STOP_MS 1000
/* Large requests are cheaper, but only if qemu-nbd does not map the buffer of each one anew. */
#define REQUEST_BYTES (2U << 20)
#define KEEP_BUFFERS                                                                               \
	"GLIBC_TUNABLES=glibc.malloc.mmap_threshold=8388608:glibc.malloc.trim_threshold=67108864"

/* A comma in a value of --image-opts is doubled. */
static char *option_value(const char *text)
{
	char *value = hv_xcalloc(2 * strlen(text) + 1, 1), *at = value;

	for (; *text; text++) {
		*at++ = *text;
		if (*text == ',')
			*at++ = ',';
	}
	return value;
}

/* Returns the file that the server makes when the image is open and the socket listens. */
static char *make_socket_folder(struct server *s, const char *run_dir, const char *id)
{
	/* A run that was killed has left the same one. */
	s->folder = hv_xasprintf("%s/backup-%s", run_dir, id);
	if (mkdir(s->folder, 0700) != 0 && errno != EEXIST)
		fail_errno("create", s->folder);
	folder_clear(s->folder, DELETE_NO_DATA);
	s->socket = path_join(s->folder, "socket");
	return path_join(s->folder, "pid");
}

static void connect_when_ready(struct server *s, const char *name, const char *pid_file)
{
	program_await_file(s->program, pid_file);
	if (program_wait(s->program, 0)) {
		folder_clear(s->folder, DELETE_NO_DATA);
		rmdir(s->folder);
		fail(HV_IO, "cannot open disk %s: %s", name,
		     program_error(s->program) ? program_error(s->program) : "qemu-nbd has ended");
	}
	nbd_open(&s->nbd, s->socket, name);
	s->nbd.request_bytes = REQUEST_BYTES;
}

static void serve(struct server *s, const char *run_dir, const char *id, const char *name,
		  const char *const more[])
{
	_cleanup_free_ char *pid_file = make_socket_folder(s, run_dir, id);
	const char *argv[18] = {"env", KEEP_BUFFERS, "qemu-nbd", "--shared=8", "--export-name",
				name,  "--socket",   s->socket,	 "--pid-file", pid_file};
	size_t n = 10;

	while (*more)
		argv[n++] = *more++;
	s->program = program_start(argv, NULL, 0);
	connect_when_ready(s, name, pid_file);
}

static void serve_image(struct server *s, const char *run_dir, const char *id, xmlNodePtr disk)
{
	_cleanup_free_ char *pid_file = make_socket_folder(s, run_dir, id);

	s->program = volume_serve(source_image(disk), device_key(disk), s->socket, pid_file);
	connect_when_ready(s, device_key(disk), pid_file);
}

/* This host's cache may have what another host has overwritten since, and filling it costs time. */
static int open_uncached(const char *path)
{
	return open(path, O_RDONLY | O_DIRECT | O_NONBLOCK | O_CLOEXEC);
}

static const char *cache_option(const char *path)
{
	int fd = open_uncached(path);

	return fd >= 0 && close(fd) == 0 ? "--cache=none" : "--cache=writeback";
}

void server_need_file(xmlNodePtr disk)
{
	const char *path = device_source(disk);

	if (!source_image(disk) && *path == '/' && access(path, F_OK) != 0 && errno == ENOENT)
		fail(HV_IO, "%s: %s does not exist", device_key(disk), path);
}

void server_start_reading(struct server *s, const char *run_dir, const char *id, xmlNodePtr disk,
			  const char *bitmap)
{
	const char *format = tree_get(disk, "driver", "type"), *path = device_source(disk);
	_cleanup_free_ char *file = option_value(path),
			    *driver = option_value(*format ? format : "raw");
	struct stat st;
	bool device = stat(path, &st) == 0 && S_ISBLK(st.st_mode);
	_cleanup_free_ char *options =
	    hv_xasprintf("driver=%s,force-share=on,file.driver=%s,file.filename=%s", driver,
			 device ? "host_device" : "file", file);

	if (source_image(disk)) {
		serve_image(s, run_dir, id, disk);
		return;
	}
	server_need_file(disk);
	serve(s, run_dir, id, device_key(disk),
	      (const char *const[]){"--read-only", cache_option(path), "--image-opts", options,
				    bitmap ? "--bitmap" : NULL, bitmap, NULL});
	if (strcmp(driver, "raw") == 0)
		s->nbd.raw = open_uncached(path);
}

void server_start_writing(struct server *s, const char *run_dir, const char *id, const char *name,
			  const char *path)
{
	serve(s, run_dir, id, name,
	      (const char *const[]){cache_option(path), path,
				    *path == '/' ? "--format=qcow2" : NULL, NULL});
}

void server_stop(struct server *s, bool written)
{
	nbd_end(&s->nbd, written);
	/* qemu-nbd ends with its last client, and only then gives up its lock. */
	while (!program_wait(s->program, STOP_MS))
		continue;
	if (written && program_error(s->program))
		fail(HV_IO, "cannot write disk %s: %s", s->nbd.name, program_error(s->program));
	program_free(s->program);
	folder_clear(s->folder, DELETE_NO_DATA);
	rmdir(s->folder);
	free(s->folder);
	free(s->socket);
}
