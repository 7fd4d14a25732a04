/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any bytes as a backup file: a reason, or a plan that the brain can carry out with its invariants
 * intact. The backup of the restored cluster can be read, and lacks nothing in that cluster.
 *
 * An input that begins with 'h' is the file. Any other gets the right first line, so that what it
 * holds is looked at.
 */
#include "cli/config_backup/backup_file.h"
#include "cli/config_backup/restore_plan.h"
#include "proto/message.h"
#include "resource/state/level.h"

#include "tests/fuzz/arena.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/small_cluster.h"

#include <nettle/base16.h>
#include <nettle/sha2.h>
#include <stdio.h>
#include <unistd.h>

static const struct restore_options everything = {.start = true, .same_fencing = true};
static char path[128];
static int fd = -1;

static void write_with_header(const uint8_t *data, size_t size)
{
	uint8_t digest[SHA256_DIGEST_SIZE];
	char sum[2 * sizeof(digest) + 1] = "", line[128];
	struct sha256_ctx sha;
	int len;

	sha256_init(&sha);
	sha256_update(&sha, size, data);
	sha256_digest(&sha, sizeof(digest), digest);
	base16_encode_update(sum, sizeof(digest), digest);
	len =
	    snprintf(line, sizeof(line), "hvcluster-backup %d %zu %s\n", BACKUP_FORMAT, size, sum);
	fuzz_fill(fd, line, (size_t)len);
	hv_assert(pwrite(fd, data, size, len) == (ssize_t)size);
}

static struct small cluster_with_web(void)
{
	struct small s = {.c = cluster_new()};

	action_list_init(&s.actions);
	small_view_of_level(&s, HV_LEVEL);
	small_names(&s);
	small_report(&s, 1);
	small_report(&s, 2);
	hv_assert(gate_open(s.c, GATE_VM_RESTORE));
	small_vm_add(&s, "web", "00000000-0000-4000-8000-000000000001", true);
	return s;
}

static void check_own_backup(const struct cluster *c)
{
	_cleanup_backup_ Hv__Backup *made = backup_of(c, "fuzz", 1), *loaded = NULL;
	_cleanup_(restore_plan_done) struct restore_plan plan = {0};
	ProtobufCBinaryData packed = message_pack(&made->base);
	_cleanup_free_ char *why = NULL;

	write_with_header(packed.data, packed.len);
	free(packed.data);
	hv_assert(backup_file_read(path, &loaded, &why) == HV_OK);
	restore_plan_init(&plan, loaded, c, &everything);
	hv_assert(restore_plan_count(&plan, RESTORE_PRESENT) == plan.n_steps);
}

static void restore(Hv__Backup *b, bool with_own_backup)
{
	_cleanup_small_ struct small s = cluster_with_web();
	_cleanup_(restore_plan_done) struct restore_plan plan = {0};

	free(restore_missing_hosts(b, s.c, "host3"));
	restore_plan_init(&plan, b, s.c, &everything);
	for (size_t i = 0; i < plan.n_steps; i++) {
		const struct restore_step *step = &plan.steps[i];
		Hv__Command command = *step->command;

		hv_assert(fuzz_text_clean(step->object, strlen(step->object), ""));
		if (step->action == RESTORE_ADD || step->action == RESTORE_START)
			small_command(&s, &command);
	}
	hv_assert(!brain_check_quick(s.c));
	if (with_own_backup)
		check_own_backup(s.c);
}

static void check_file(bool with_own_backup)
{
	_cleanup_backup_ Hv__Backup *b = NULL;
	_cleanup_free_ char *why = NULL;

	if (backup_file_read(path, &b, &why) == HV_OK)
		restore(b, with_own_backup);
	else
		hv_assert(why && *why && !b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	if (fd < 0) {
		fd = fuzz_file("/backup");
		snprintf(path, sizeof(path), "%s/backup", fuzz_folder());
	}
	if (size && *data == 'h')
		fuzz_fill(fd, data, size);
	else
		write_with_header(data, size);
	arena_enter();
	check_file(fuzz_hash(data, size) % 4 == 0); /* it costs more than all the rest */
	hv_assert(arena_live() == 0);
	arena_reset();
	return 0;
}
