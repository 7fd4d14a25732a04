/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/login/user.h"

#include "api/login/claims.h"
#include "api/login/form.h"
#include "api/login/totp.h"
#include "base/text.h"
#include "cli/login/password.h"
#include "proto/message.h"
#include "resource/state/login_user.h"

#include <errno.h>
#include <qrencode.h>

/* Takes the object. */
static void set_answer(Hv__LoginResult *result, json_t *object)
{
	result->answer = json_dumps(object, JSON_COMPACT);
	hv_assert(result->answer);
	json_decref(object);
}

/* A string for each row, with "1" for a dark module. Empty if the text does not fit. */
static json_t *qr_rows(const char *text)
{
	QRcode *qr = QRcode_encodeString8bit(text, 0, QR_ECLEVEL_M);
	json_t *rows = json_array();

	for (int y = 0; qr && y < qr->width; y++) {
		_cleanup_free_ char *row = hv_xcalloc(1, (size_t)qr->width + 1);

		for (int x = 0; x < qr->width; x++)
			row[x] = qr->data[y * qr->width + x] & 1 ? '1' : '0';
		json_array_append_new(rows, json_string(row));
	}
	QRcode_free(qr);
	return rows;
}

/* Nothing is stored, so anybody may ask. */
static void offer_secret(const Hv__LoginJob *job, Hv__LoginResult *result)
{
	const char *site = text_after(job->origin, "https://");
	_cleanup_free_ char *secret = random_base32(TOTP_SECRET_LEN);
	_cleanup_free_ char *uri = totp_uri(secret, job->form->user, site ? site : "");

	set_answer(result,
		   json_pack("{ss ss so}", "secret", secret, "uri", uri, "qr", qr_rows(uri)));
}

static void add_recovery_codes(Hv__LoginResult *result)
{
	json_t *codes = json_array();
	struct buffer hashes = {0};

	for (size_t i = 0; i < RECOVERY_CODES; i++) {
		_cleanup_free_ char *code = password_random(), *hash = random_code_hash(code);

		json_array_append_new(codes, json_string(code));
		buffer_printf(&hashes, "%s", hash);
	}
	result->login->change->recovery_hashes = buffer_take(&hashes);
	set_answer(result, json_pack("{so}", "recovery_codes", codes));
}

/* The code proves that the app has the secret, so that nobody is locked out by a typing error. */
static bool enrol(const Hv__LoginJob *job, Hv__LoginResult *result)
{
	const Hv__LoginForm *form = job->form;
	Hv__AccessLoginAdd *login = result->login;

	if (job->credentials->user && job->credentials->user->second_factor)
		return login_refuse(result, HV_REFUSED, "remove that first",
				    "%s has a second factor already", form->user);
	login->code_step = totp_step_of(form->new_secret, form->code, job->credentials->date_ms);
	if (!login->code_step)
		return login_refuse(result, HV_BAD_INPUT,
				    "compare the clocks of the device and the hosts",
				    "the code does not fit the new secret");
	if (*form->setup_code) {
		login->right_setup_code =
		    recovery_number_of(job->credentials->setup_hash, form->setup_code) == 1;
		login->wrong_code = !login->right_setup_code;
	}
	login->change->second_factor = true;
	login->change->totp_secret = hv_xstrdup(form->new_secret);
	add_recovery_codes(result);
	return true;
}

static void prepare_changes(const Hv__LoginJob *job, Hv__LoginResult *result)
{
	const Hv__LoginForm *form = job->form;
	Hv__AccessLoginAdd *login = result->login;
	char *hash;

	login->change = MESSAGE_NEW(login_user);
	if (strcmp(form->second_factor, "on") == 0 && !enrol(job, result))
		return;
	if (*form->second_factor)
		MESSAGE_APPEND(login, fields, hv_xstrdup("second_factor"));
	if (!*form->new_password)
		return;
	hash = password_hash(form->new_password);
	if (!hash) {
		login_refuse(result, HV_FAILED, "", "the password cannot be hashed: %s",
			     strerror(errno));
		return;
	}
	login->change->password_hash = hash;
	MESSAGE_APPEND(login, fields, hv_xstrdup("password"));
}

void user_check(const Hv__LoginJob *job, Hv__LoginResult *result)
{
	const Hv__LoginUser *user = job->credentials->user;
	const Hv__LoginForm *form = job->form;
	bool has_factor = user && user->second_factor;
	Hv__AccessLoginAdd *login;

	if (strcmp(form->second_factor, "offer") == 0) {
		offer_secret(job, result);
		return;
	}
	if (!job->password_is_right &&
	    (!password_matches(form->password, user ? user->password_hash : "") || !user)) {
		login_refuse_password(result);
		return;
	}
	message_set(&result->user, form->user);
	result->needs_code = has_factor && !*form->code;
	result->needs_setup = !has_factor && job->credentials->factor_required &&
			      strcmp(form->second_factor, "on") != 0;
	if (result->needs_code || result->needs_setup)
		return;
	result->login = login = MESSAGE_NEW(access_login_add);
	if (has_factor) {
		login->code_step =
		    totp_step_of(user->totp_secret, form->code, job->credentials->date_ms);
		login->recovery_code = recovery_number_of(user->recovery_hashes, form->code);
		login->wrong_code = !login->code_step && !login->recovery_code;
	}
	prepare_changes(job, result);
}
