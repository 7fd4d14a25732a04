/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster settings set: changes the cluster's settings. */
#include "cli/cli.h"
#include "cli/dry_run.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/host/zones.h"
#include "resource/state/setting.h"

#include <grp.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#define SURVIVE_ZONE "survive_zone=on"

/* No error, because the group may exist on other hosts only. */
static void note_unknown_group(struct cli *cli, const char *key, const char *value)
{
	if ((strcmp(key, "viewers") == 0 || strcmp(key, "operators") == 0 ||
	     strcmp(key, "guest_admins") == 0) &&
	    *value && !getgrnam(value))
		cli_notice(cli, NOTICE_UNKNOWN_GROUP,
			   "there is no group '%s' on this host yet: groupadd makes it", value);
}

static char *key_of(const char *word)
{
	return hv_xstrndup(word, strcspn(word, "="));
}

static char *done_text(const char *key, const char *value)
{
	char buf[FORMAT_LEN];

	if (!*value)
		return hv_xstrdup(setting_limited_work(key) ? "set to its default, no limit"
							    : "set to its default");
	if (!value[strspn(value, "0123456789")] && *value != '0')
		value = format_by_key(buf, key, strtoull(value, NULL, 10));
	return hv_xasprintf("set to %s", value);
}

static enum hv_rc set_one(struct cli *cli, const char *word, const char *value)
{
	_cleanup_free_ char *key = key_of(word), *subject = hv_xasprintf("setting %s", key);
	_cleanup_free_ char *done = done_text(key, value);
	Hv__Command command = HV__COMMAND__INIT;
	Hv__SettingSet set = HV__SETTING_SET__INIT;
	enum hv_rc rc;

	set.key = key;
	set.value = (char *)value;
	command.body_case = HV__COMMAND__BODY_SETTING_SET;
	command.setting_set = &set;
	rc = cli_command(
	    cli, &command,
	    &(struct request_words){subject, done, "hvcluster settings list", NULL, NULL});
	if (dry_run_go_on(rc) == HV_OK)
		note_unknown_group(cli, key, value);
	if (rc == HV_OK && strcmp(word, SURVIVE_ZONE) == 0)
		zones_warn(cli, NULL);
	return dry_run_go_on(rc);
}

/* Each setting is a command of its own, so a mistake in any must be found before the first. */
static enum hv_rc check_pair(struct cli *cli, const char *word)
{
	_cleanup_free_ char *key = key_of(word);
	const char *value = strchr(word, '=') + 1, *help = NULL;
	enum hv_rc rc = setting_check(key, value, &help);

	if (rc == HV_NOT_FOUND)
		return cli_fail(cli, rc, "hvcluster settings list",
				"there is no setting " SUBJECT_CUT(64) "; nothing was changed",
				key);
	if (rc != HV_OK)
		return cli_fail(cli, rc, "hvcluster settings list",
				TYPED("%s") ": " SUBJECT_CUT(
				    80) " is not a valid value: %s; nothing was changed",
				key, value, help);
	return HV_OK;
}

enum hv_rc cmd_set(struct cli *cli)
{
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; i < cli->n_args; i++)
		if (!strchr(cli->args[i], '='))
			return cli_fail(
			    cli, HV_USAGE, "hvcluster help settings set",
			    "'settings set' needs KEY VALUE, or KEY=VALUE for each setting");
	/* Programs read `survive` as a number, so the zones have a key of their own. */
	for (size_t i = 0; i < cli->n_args; i++)
		if (strcmp(cli->args[i], "survive=zone") == 0)
			cli->args[i] = SURVIVE_ZONE;
	for (size_t i = 0; rc == HV_OK && cli->n_args > 1 && i < cli->n_args; i++)
		rc = check_pair(cli, cli->args[i]);
	cli->json_held = json_array();
	for (size_t i = 0; rc == HV_OK && i < cli->n_args; i++) {
		rc = set_one(cli, cli->args[i], strchr(cli->args[i], '=') + 1);
		if (rc != HV_OK && i > 0)
			cli_notice(cli, NOTICE_PARTLY_DONE,
				   "the settings before '%s' are changed, the others are not",
				   cli->args[i]);
	}
	return json_release(cli, rc);
}
