/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/login/form.h"

#include "api/login/claims.h"
#include "api/login/totp.h"
#include "base/text.h"
#include "cli/login/job.h"
#include "cli/login/password.h"
#include "proto/message.h"
#include "resource/state/login.h"

#include <ctype.h>

#define FORM_HINT "{\"user\": NAME, \"password\": PASSWORD}"

bool login_refuse_password(Hv__LoginResult *result)
{
	return login_refuse(result, HV_BAD_TOKEN, "", LOGIN_WRONG_TEXT);
}

static bool has_known_keys(json_t *object)
{
	static char *const known[] = {"user",	      "password",      "source", "code",
				      "new_password", "second_factor", "secret", "setup_code"};
	const char *key;
	json_t *value;

	json_object_foreach(object, key, value)
	{
		if (!json_is_string(value) || !texts_have(known, ARRAY_SIZE(known), key))
			return false;
	}
	return json_is_object(object);
}

/* Phones begin a name with a capital, and end it with a space. */
static char *user_of(const char *typed, enum login_source source)
{
	char *name = hv_xstrdup(typed + strspn(typed, " "));

	for (size_t len = strlen(name); len && name[len - 1] == ' ';)
		name[--len] = '\0';
	for (char *at = name; source == SOURCE_LOCAL && *at; at++)
		*at = (char)tolower((unsigned char)*at);
	return name;
}

static const char *change_fault(const Hv__LoginForm *form, bool changes_password)
{
	static char *const known[] = {"", "offer", "on", "off"};

	if (form->source != SOURCE_LOCAL && changes_password)
		return "only a user of the cluster has a password to change here";
	if (*form->setup_code && strcmp(form->second_factor, "on") != 0)
		return "a setup code only serves to set up a second factor";
	if (!texts_have(known, ARRAY_SIZE(known), form->second_factor))
		return "second_factor is offer, on or off";
	if (strcmp(form->second_factor, "on") == 0 && !totp_secret_valid(form->new_secret))
		return "the second factor's secret is malformed";
	return changes_password ? password_fault(form->new_password) : NULL;
}

bool form_read(ProtobufCBinaryData body, Hv__LoginResult *result)
{
	json_auto_t *object = json_loadb(body.len ? (const char *)body.data : "", body.len,
					 JSON_REJECT_DUPLICATES, NULL);
	_cleanup_message_ Hv__LoginForm *form = MESSAGE_NEW(login_form);
	const char *source = claim_text(object, "source"), *fault;

	if (!has_known_keys(object))
		return login_refuse(result, HV_BAD_INPUT, FORM_HINT,
				    "the body is no JSON object of strings, or has an unknown key");
	form->source =
	    strcmp(source, login_source_name(SOURCE_LDAP)) == 0 ? SOURCE_LDAP : SOURCE_LOCAL;
	if (*source && strcmp(source, login_source_name(form->source)) != 0)
		return login_refuse(result, HV_BAD_INPUT, "", "the source is local or ldap");
	form->user = user_of(claim_text(object, "user"), form->source);
	form->password = hv_xstrdup(claim_text(object, "password"));
	form->code = hv_xstrdup(claim_text(object, "code"));
	form->new_password = hv_xstrdup(claim_text(object, "new_password"));
	form->second_factor = hv_xstrdup(claim_text(object, "second_factor"));
	form->new_secret = hv_xstrdup(claim_text(object, "secret"));
	form->setup_code = hv_xstrdup(claim_text(object, "setup_code"));
	fault = change_fault(form, json_object_get(object, "new_password") != NULL);
	if (fault)
		return login_refuse(result, HV_BAD_INPUT, "", "%s", fault);
	if (!login_name_valid(form->user) ||
	    (!*form->password && strcmp(form->second_factor, "offer") != 0))
		return login_refuse_password(result);
	result->form = steal_ptr(form);
	return true;
}
