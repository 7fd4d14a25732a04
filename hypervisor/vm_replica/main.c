/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm-replica - carries out one duty of a replicated VM for hypervisord (doc/internals/replica.md).
 *
 *   vm-replica send    sends the VM's rounds
 *   vm-replica keep    keeps its copy
 *   vm-replica migrate sends them in a migration. Reads a ReplicaRun without a frame, and prints its progress
 *   vm-replica plan    reads a ReplicaPlanQuery without a frame, and prints a ReplicaPlan in hexadecimal
 *
 * Standard input and output are a stream socket. In come a ReplicaRun and then each changed ReplicaDuty,
 * out go frames of ReplicaSeen. The program ends with its input. The exit status is an enum hv_rc.
 */
#include "hypervisor/vm_replica/vm_replica.h"

#include "backup/repo/crypto.h"
#include "base/frame_io.h"
#include "hypervisor/vm_files/util.h"
#include "proto/ids.h"
#include "proto/phrases.h"
#include "storage/room.h"

#include <errno.h>
#include <libvirt/virterror.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

void (*replica_last_words)(enum hv_rc rc, const char *text);

/* QEMU's tools and the C library name a full storage, but no next step. */
static bool is_full(const char *error)
{
	return strstr(error, strerror(ENOSPC)) || strstr(error, strerror(EDQUOT));
}

void fail_exit(enum hv_rc rc, const char *text)
{
	char advised[HV_TEXT_MAX];
	bool full = is_full(text);

	if (full && !text_mentions(text, PHRASE_NO_ROOM)) {
		snprintf(advised, sizeof(advised), "%.400s: " PHRASE_NO_ROOM " on that storage",
			 text);
		text = advised;
	}
	fprintf(stderr, "%s\n", text);
	if (replica_last_words)
		steal_ptr(replica_last_words)(rc, text);
	_exit((int)(full && rc == HV_IO ? HV_NO_CAPACITY : rc));
}

static void keep_quiet(void *user, virErrorPtr error)
{
}

/* hypervisord knows the program's children by their process group. */
static const Hv__ReplicaRun *begin_duty(void)
{
	Hv__ReplicaRun *run;

	setpgid(0, 0);
	if (frame_receive(STDIN_FILENO, &hv__replica_run__descriptor, FRAME_SEND_MS, &run) !=
		HV_OK ||
	    !run->duty)
		fail(HV_PROTOCOL, "the input is no duty of a replica");
	return run;
}

static const Hv__ReplicaRun *read_run(void)
{
	static uint8_t input[HV_HV_FRAME_MAX];
	const Hv__ReplicaRun *run =
	    hv__replica_run__unpack(NULL, fread(input, 1, sizeof(input), stdin), input);

	if (!run || !run->duty)
		fail(HV_PROTOCOL, "the input is no duty of a replica");
	return run;
}

int main(int argc, char **argv)
{
	const char *verb = argc == 2 ? argv[1] : "";

	signal(SIGPIPE, SIG_IGN);
	virSetErrorFunc(NULL, keep_quiet);
	crypto_init();
	progress_mute();
	if (strcmp(verb, "send") == 0)
		replica_send(begin_duty(), false);
	if (strcmp(verb, "migrate") == 0)
		replica_send(read_run(), true);
	if (strcmp(verb, "keep") == 0)
		return replica_keep(begin_duty());
	if (strcmp(verb, "plan") == 0)
		return replica_plan();
	fail(HV_USAGE, "vm-replica is a helper of hypervisord: see 'hvcluster help replica'");
}
