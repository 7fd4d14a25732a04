/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/login/lookup.h"

#include "cli/login/job.h"
#include "cli/output/notice.h"
#include "proto/message.h"
#include "resource/state/login.h"
#include "resource/state/login_directory.h"

enum hv_rc lookup_settings(struct cli *cli, Hv__ControlResponse **ret)
{
	Hv__AccessCredentialsRequest body = HV__ACCESS_CREDENTIALS_REQUEST__INIT;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_ACCESS_CREDENTIALS;
	request.access_credentials = &body;
	return cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_ACCESS_CREDENTIALS, ret);
}

Hv__LoginResult *lookup_run(Hv__LoginDirectory *d, const char *name)
{
	Hv__LoginForm form = HV__LOGIN_FORM__INIT;
	Hv__LoginJob job = HV__LOGIN_JOB__INIT;

	form.user = (char *)name;
	job.directory = d;
	job.form = name ? &form : NULL;
	return login_job_run(&job, -1);
}

enum hv_rc lookup_report(struct cli *cli, const Hv__LoginResult *result)
{
	if (result->rc == HV_OK)
		return HV_OK;
	return cli_fail(cli, (enum hv_rc)result->rc,
			result->rc == HV_TRY_AGAIN ? "hvcluster access directory show"
						   : result->hint,
			"%s", result->text);
}

enum hv_rc lookup_user(struct cli *cli, const char *name, Hv__ControlResponse **ret_settings,
		       Hv__LoginResult **ret)
{
	enum hv_rc rc;

	if (!login_name_valid(name))
		return cli_fail(cli, HV_BAD_INPUT, NULL,
				"a user's name is one line of 1 to 255 bytes");
	rc = lookup_settings(cli, ret_settings);
	if (rc != HV_OK)
		return rc;
	if (!(*ret_settings)->access_credentials->directory)
		return cli_fail(cli, HV_NOT_FOUND, "hvcluster help access directory set",
				"the cluster has no directory");
	*ret = lookup_run((*ret_settings)->access_credentials->directory, name);
	return lookup_report(cli, *ret);
}

void lookup_warn_of_primary_group(struct cli *cli, const char *grantee)
{
	const struct login_who who = login_who_read(grantee);
	Hv__AccessCredentialsRequest query = HV__ACCESS_CREDENTIALS_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *now = NULL;
	_cleanup_message_ Hv__LoginResult *result = NULL;
	Hv__LoginJob job = HV__LOGIN_JOB__INIT;

	if (who.source != SOURCE_LDAP || !who.is_group || !login_name_valid(who.name) ||
	    cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_ACCESS_CREDENTIALS, &query.base,
				 &now) != HV_OK)
		return;
	job.directory = now->access_credentials->directory;
	job.group = (char *)who.name;
	if (!job.directory || job.directory->primary_group ||
	    strcmp(job.directory->kind, DIRECTORY_AD) != 0)
		return;
	result = login_job_run(&job, -1);
	if (*result->primary_group)
		cli_notice(cli, NOTICE_COMMAND_WARNING,
			   "%s is the primary group of some users, and they get this role only "
			   "after " QUOTED_CMD("hvcluster access directory set --primary-group on"),
			   who.name);
}
