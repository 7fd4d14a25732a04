/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Backup targets that show a date, and changes of a target's password. */
#include "clusterd/requests/backup_gates.h"
#include "tests/unit/backup_world.h"

#define BUCKET "s3:https://s3.example.org/lab"
#define DATE_S 1700000000
#define answered(expected) cr_assert_eq(w->rc, expected, "%s", w->text)

TestSuite(backup_target, .fini = free_world);

static const struct backup_target *target(const char *name)
{
	return cluster_backup_target(w->c, name);
}

/* Returns the gate for which clusterd would not propose it. */
static enum gate view_add(char *name, char *location, uint64_t as_of_s)
{
	Hv__BackupTargetAdd add = HV__BACKUP_TARGET_ADD__INIT;
	Hv__BackupTarget t = HV__BACKUP_TARGET__INIT;
	Hv__Command c = HV__COMMAND__INIT;

	t.name = t.writer = name;
	t.location = location;
	t.as_of_s = as_of_s;
	add.target = &t;
	c.body_case = HV__COMMAND__BODY_BACKUP_TARGET_ADD;
	c.backup_target_add = &add;
	command(w, &c);
	return backup_option_closed(w->c, &c);
}

/* `password` NULL: ends the change. */
static void change(char *name, uint64_t number, char *password)
{
	Hv__BackupPassword p = HV__BACKUP_PASSWORD__INIT;

	p.target = name;
	p.change = number;
	p.password = password ? password : "";
	p.ends = !password;
	SEND(BACKUP_PASSWORD, backup_password, p);
}

static void assert_read_only(void)
{
	cr_assert(w->rc == HV_REFUSED && strstr(w->text, "read-only"), "%s", w->text);
}

Test(backup_target, both_gates_are_closed_at_level_17)
{
	w = world_of_level(3, 17);
	cr_assert_eq(view_add("then", BUCKET, DATE_S), GATE_BACKUP_VERSIONS);
	cr_assert_eq(target("then")->as_of_s, 0, "as a host of that level decides");
	change("then", 1, "new");
	cr_assert(w->rc != HV_OK && !target("then")->password_change);
}

Test(backup_target, a_view_shares_a_location_and_is_never_the_default_for_writing)
{
	w = world_with_web1(3, 2);
	cr_assert_eq(view_add("before", BUCKET, DATE_S), GATE_NONE);
	cr_assert_eq(target(""), target("before"));
	backup("web1");
	assert_read_only();
	job_add("nightly", NULL, "daily", "", 0);
	assert_read_only();

	target_add("cloud", BUCKET, PASSWORD, 0);
	view_add("earlier", BUCKET, DATE_S - 1);
	cr_assert(cluster_backup_target_count(w->c) == 3 && target("") == target("cloud"));
	target_add("twice", BUCKET, PASSWORD, 0);
	answered(HV_EXISTS);
	view_add("cloud", BUCKET, DATE_S);
	answered(HV_EXISTS);
	view_add("before", BUCKET, 0);
	answered(HV_EXISTS);
	view_add("folder", "/srv/backup", DATE_S);
	answered(HV_BAD_INPUT);
}

Test(backup_target, a_view_is_only_copied_from)
{
	Hv__BackupUpkeep u = HV__BACKUP_UPKEEP__INIT;

	with_target();
	view_add("before", BUCKET, DATE_S);
	u.name = "web1";
	u.target = "before";
	u.point = "0123abcd";
	for (size_t i = 0; i < hv__backup_work__verb__descriptor.n_values; i++) {
		u.verb = (Hv__BackupWork__Verb)hv__backup_work__verb__descriptor.values[i].value;
		SEND(BACKUP_UPKEEP, backup_upkeep, u);
		cr_assert(w->rc != HV_OK && !run_of("web1"), "verb %d", u.verb);
	}
	change("before", 1, "new");
	assert_read_only();
	u.verb = VERB(COPY);
	u.target = "nas";
	u.copy_to = "before";
	SEND(BACKUP_UPKEEP, backup_upkeep, u);
	assert_read_only();
	u.target = "before";
	u.copy_to = "nas";
	SEND(BACKUP_UPKEEP, backup_upkeep, u);
	answered(HV_OK);
	view_add("before", BUCKET, DATE_S - 1);
	answered(HV_BUSY);
	step_succeeds("web1");
	view_add("before", BUCKET, DATE_S - 1);
	cr_assert_eq(target("before")->as_of_s, DATE_S - 1);
}

Test(backup_target, hosts_get_both_passwords_until_the_change_ends)
{
	_cleanup_message_ Hv__BackupTarget *m = NULL;

	with_target();
	job_add("nightly", "web1", "daily", "", 0);
	backup("web1");
	change("nas", 5, "new");
	answered(HV_BUSY);
	step_succeeds("web1");
	step_succeeds("web1");
	change("nas", 5, "new");
	change("nas", 5, "new");
	answered(HV_OK);
	change("nas", 6, "third");
	answered(HV_BUSY);
	change("nas", 6, NULL);
	answered(HV_BUSY);
	target_add("nas", "/srv/moved", PASSWORD, 0);
	answered(HV_BUSY);
	target_add("nas", "/srv/backup", PASSWORD, 3);
	m = backup_target_message(target("nas"));
	cr_assert(strcmp(m->password, "new") == 0 && strcmp(m->former_password, PASSWORD) == 0);

	backup("web1");
	change("nas", 5, NULL);
	answered(HV_OK);
	cr_assert(!target("nas")->password_change && !target("nas")->former_password);
	cr_assert_str_eq(target("nas")->password, "new");
	cr_assert(target("nas")->configuration_due || cluster_backup_run(w->c, CONFIGURATION_UUID));
}

Test(backup_target, a_restored_configuration_brings_an_open_change_back)
{
	_cleanup_message_ Hv__BackupTargetAdd *saved = NULL;

	with_target();
	change("nas", 5, "new");
	saved = backup_target_command(target("nas"));
	target_remove("nas");
	SEND(BACKUP_TARGET_ADD, backup_target_add, *saved);
	cr_assert_eq(target("nas")->password_change, 5);
	cr_assert_str_eq(target("nas")->password, "new");
	cr_assert_str_eq(target("nas")->former_password, PASSWORD);
}

Test(backup_target, a_history_without_secrets_decides_alike)
{
	w = world_with_web1(3, 2);
	target_add("nas", "/srv/backup", "", 0);
	change("nas", 5, "");
	cr_assert_eq(target("nas")->password_change, 5);
	change("nas", 5, NULL);
	cr_assert(w->rc == HV_OK && !target("nas")->password_change);
}
