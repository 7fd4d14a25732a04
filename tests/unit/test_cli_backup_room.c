/* SPDX-License-Identifier: GPL-2.0-or-later */
/* backups usage, backups prune, and a target's capacity and expiry. */
#include "base/size.h"
#include "cli/output/format.h"
#include "proto/configuration_id.h"
#include "tests/unit/cli_backup_hosts.h"

static Hv__BackupRepository *add(Hv__BackupUsage *u, const char *name, uint64_t gib, uint32_t own,
				 uint32_t days_old)
{
	Hv__BackupRepository *r = MESSAGE_NEW(backup_repository);

	message_set(&r->uuid, uuid_of(name));
	message_set(&r->vm, own ? name : "");
	r->bytes = gib * HV_GIB;
	r->points = r->own_points = own;
	r->newest_s = r->own_newest_s = own ? format_now_ms() / 1000 - days_old * 86400 : 0;
	u->bytes += r->bytes;
	MESSAGE_APPEND(u, repositories, r);
	return r;
}

static Hv__BackupUsage *usage(void)
{
	Hv__BackupUsage *u = MESSAGE_NEW(backup_usage);
	Hv__BackupRepository *theirs;

	add(u, "web1", 40, 3, 200);
	add(u, "ancient", 20, 5, 100)->own_pinned_points = 1;
	add(u, "recent", 10, 2, 10);
	add(u, "failed", 5, 0, 0);
	theirs = add(u, "theirs", 4, 0, 0);
	theirs->points = 7;
	message_set(&theirs->vm, "theirs");
	message_set(&theirs->cluster, "west");
	message_set(&add(u, "configuration", 1, 9, 300)->uuid, CONFIGURATION_UUID);
	return u;
}

static void *read_target(unsigned host, uint32_t kind, const Hv__BackupQuery *query, enum hv_rc *rc)
{
	Hv__BackupWaste *waste;

	if (kind == HV_QUERY_BACKUP_TARGET)
		return MESSAGE_NEW(backup_target_state);
	if (kind == HV_QUERY_BACKUP_USAGE)
		return usage();
	cr_assert_eq(kind, HV_QUERY_BACKUP_WASTE);
	cr_assert_eq(query->pruning->vm_gone, strcmp(query->vm, uuid_of("web1")) != 0);
	waste = MESSAGE_NEW(backup_waste);
	waste->expiring_points = query->pruning->expire_before_s ? 4 : 0;
	waste->bytes = (waste->expiring_points + query->pruning->vm_gone) * HV_GIB;
	return waste;
}

static void setup(void)
{
	serve(world_with_web1(3, 2));
	hosts_answer = read_target;
	types("backups target add nas /srv/backup --capacity 100G", HV_OK);
}

TestSuite(cli_backup_room, .init = setup, .fini = end_served);

Test(cli_backup_room, a_target_keeps_the_settings_that_are_not_given)
{
	const struct backup_target *t;

	types("backups target add nas /srv/backup --keep-removed 30", HV_OK);
	types("backups target add nas /srv/backup --parallel 3", HV_OK);
	t = cluster_backup_target(served->c, "nas");
	cr_assert(t->capacity_bytes == 100 * HV_GIB && t->keep_removed_days == 30);
	must_have(types("backups target list", HV_OK)->out, "100 GiB");
	must_have(types("backups target add nas /srv/backup --capacity 5", HV_BAD_INPUT)->err,
		  "--capacity");
	types("backups target add nas /srv/backup --capacity 0 --keep-removed 0", HV_OK);
	cr_assert(!t->capacity_bytes && !t->keep_removed_days);
}

Test(cli_backup_room, usage_says_whose_each_repository_is)
{
	const char *out = types("backups usage", HV_OK)->out;

	must_have(out, "Target nas: backups take 80 GiB; 20 GiB of 100 GiB are free");
	must_have(out, "not in this cluster; 1 pinned");
	must_have(out, "left by an unfinished backup");
	must_have(out, "7 from cluster west");
	must_have(types("backups usage --json", HV_OK)->out, "\"foreign\"");
	types("backups usage --target usb", HV_NOT_FOUND);
}

Test(cli_backup_room, the_preview_sends_no_command)
{
	const char *out = types("backups prune --dry-run --removed 30", HV_OK)->out;

	must_have(out, "A prune would free 3 GiB on nas.");
	cr_assert(strstr(out, "ancient") && !strstr(out, "web1") && !strstr(out, "theirs"));
	out = types("backups prune ancient --dry-run --removed 30", HV_OK)->out;
	must_have(out, "A prune would free 5 GiB on nas.");
	must_have(types("backups prune web1 --dry-run", HV_OK)->out, "would free nothing");
	cr_assert_eq(last_command->body_case, HV__COMMAND__BODY_BACKUP_TARGET_ADD);
}

/* As on a cluster that is rebuilt, and has not restored them yet. */
Test(cli_backup_room, vms_of_which_no_removal_is_known_expire_only_by_name_and_with_consent)
{
	const struct run *r = types("backups prune --removed 30 --yes", HV_OK);
	const Hv__BackupUpkeep *sent = last_command->backup_upkeep;

	cr_assert_eq(sent->n_each, 4);
	for (size_t i = 0; i < sent->n_each; i++)
		cr_assert(!sent->each[i]->expire_before_s);
	must_have(r->out, "4 will be pruned");
	must_have(r->err, "hvcluster backups prune ancient --removed 30");
	must_have(types("backups prune ancient --removed 30", HV_USAGE)->err,
		  "ancient: 4 restore points");
	types("backups prune ancient --removed 30 --yes", HV_OK);
	cr_assert(last_command->backup_upkeep->expire_before_s);
	types("backups prune recent --removed 30", HV_OK);
	cr_assert(!last_command->backup_upkeep->expire_before_s);
	must_have(types("backups prune web1 --removed 0 --yes", HV_BAD_INPUT)->err,
		  "the cluster has a VM web1");
}

Test(cli_backup_room, a_vm_that_was_removed_here_needs_no_name)
{
	const Hv__BackupUpkeep *sent;

	types("vm backup web1", HV_OK);
	vm_remove(served, "web1", true);
	result(served, "web1", HV_OK, ABSENT);
	cr_assert(!cluster_vm_by_name(served->c, "web1"));
	must_have(types("backups prune --removed 0", HV_USAGE)->err, "web1: 3 restore points");
	types("backups prune --removed 0 --yes", HV_OK);
	sent = last_command->backup_upkeep;
	for (size_t i = 0; i < sent->n_each; i++)
		cr_assert_eq(sent->each[i]->expire_before_s != 0, i == 0);
}

#define BUCKET " s3:https://s3.example.org/lab --key-id id --secret-key-file - --password-file -"

Test(cli_backup_room, a_view_has_no_room_to_care_for)
{
	typed_input = "password\nsecret\n";
	must_have(
	    types("backups target add before" BUCKET " --as-of 2h --keep-removed 3", HV_BAD_INPUT)
		->err,
	    "read-only");
	types("backups target add before" BUCKET " --as-of 2h", HV_OK);
	types("backups target add before" BUCKET " --capacity 1T", HV_BAD_INPUT);
	must_have(types("backups prune --target before --dry-run", HV_REFUSED)->err, "read-only");
	must_have(types("backups prune", HV_OK)->out, "backup target nas");
	cr_assert(!strstr(types("backups usage", HV_OK)->out, "Target before"));
	must_have(types("backups usage --target before", HV_OK)->out, "Target before");
}

Test(cli_backup_room, a_prune_of_a_bucket_names_its_versions)
{
	typed_input = "password\nsecret\n";
	cr_assert(!strstr(types("backups prune", HV_OK)->err, "versions"));
	types("backups target add cloud" BUCKET, HV_OK);
	must_have(types("backups prune --target cloud", HV_OK)->err, "only when versions expire");
	must_have(types("backups prune web1 --target cloud --dry-run", HV_OK)->err,
		  "only when versions expire");
}

Test(cli_backup_room, one_repository_by_its_name_or_uuid)
{
	_cleanup_free_ char *by_uuid = hv_xasprintf("backups prune %s", uuid_of("failed"));

	types("backups prune recent", HV_OK);
	cr_assert_str_eq(last_command->backup_upkeep->uuid, uuid_of("recent"));
	cr_assert(!last_command->backup_upkeep->expire_before_s);
	types(by_uuid, HV_OK);
	must_have(types("backups prune nobody", HV_NOT_FOUND)->err, "hvcluster backups usage");
}
