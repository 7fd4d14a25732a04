/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/login/flow.h"

#include "api/login/claims.h"
#include "base/refusal_text.h"
#include "base/sha256.h"
#include "base/utf8.h"
#include "proto/api.h"
#include "proto/message.h"
#include "resource/state/grant.h"
#include "resource/state/login.h"

#include <ctype.h>
#include <nettle/base64.h>

#define DOWN_HINT "later, or log in with an access token"
#define REASON_MAX 300
#define AUTH_METHODS "token_endpoint_auth_methods_supported"

struct flow {
	const Hv__LoginJob *job;
	const Hv__LoginProvider *provider;
	login_fetch_fn *fetch;
	void *user;
	json_t *discovery;
	Hv__LoginResult *result;
};

/* ---- encodings */

/* SHA-256 in base64url without padding, as PKCE has it (RFC 7636, 4.2). */
static char *digest_of(const char *text)
{
	char *encoded = hv_xcalloc(2, SHA256_DIGEST_SIZE);
	uint8_t digest[SHA256_DIGEST_SIZE];
	struct base64_encode_ctx encoder;
	size_t len;

	sha256_of(text, strlen(text), digest);
	base64url_encode_init(&encoder);
	len = base64_encode_update(&encoder, encoded, sizeof(digest), digest);
	base64_encode_final(&encoder, encoded + len);
	encoded[strcspn(encoded, "=")] = '\0';
	return encoded;
}

/* With the issuer, so that a former provider's code is never sent to the present one. */
static char *from_seed(const struct flow *f, const char *purpose)
{
	_cleanup_free_ char *text =
	    hv_xasprintf("%s %s %s", purpose, f->provider->issuer, f->job->seed);

	return digest_of(text);
}

void login_add_escaped(struct buffer *b, const char *text)
{
	for (const unsigned char *at = (const unsigned char *)text; *at; at++)
		if (isalnum(*at) || strchr("-._~", *at))
			buffer_add(b, at, 1);
		else
			buffer_printf(b, "%%%02X", *at);
}

static void add_pair(struct buffer *form, const char *name, const char *value)
{
	buffer_join(form, "&", "%s=", name);
	login_add_escaped(form, value);
}

static void add_redirect(const struct flow *f, struct buffer *form)
{
	add_pair(form, "redirect_uri", f->job->origin);
	login_add_escaped(form, "/");
}

/* ---- the provider */

static const char *returned(const struct flow *f, const char *name)
{
	for (size_t i = 0; i < f->job->n_query; i++)
		if (strcmp(f->job->query[i]->name, name) == 0)
			return f->job->query[i]->value;
	return "";
}

/* For the log and for administrators. The description may quote the request, with its secrets. */
static void keep_reason(struct flow *f, const struct login_request *request, const char *error,
			const char *description)
{
	_cleanup_free_ char *said =
	    hv_xasprintf("%s%s%s", error, *description ? ": " : "", description);
	_cleanup_buffer_ struct buffer secrets = {0};
	_cleanup_free_ char *text = NULL, *reason = NULL;

	if (!*said)
		return;
	buffer_printf(&secrets, "%s\n", f->provider->client_secret);
	login_add_escaped(&secrets, f->provider->client_secret);
	buffer_printf(&secrets, "\n%s\n%s", request->authorization ? request->authorization : "",
		      returned(f, "code"));
	text = refusal_text(said, secrets.data, REASON_MAX);
	reason = hv_xasprintf("the provider has said: %s", text);
	message_set(&f->result->reason, reason);
}

/* NULL: refused. */
static json_t *fetch_object(struct flow *f, const struct login_request *request)
{
	_cleanup_buffer_ struct buffer body = {0};
	long status = f->fetch(f->user, request, &body);
	const char *text = body.data ? body.data : "";
	json_auto_t *object = json_loadb(text, body.len, JSON_REJECT_DUPLICATES, NULL);
	const char *error = claim_text(object, "error");

	if (status == 200 && json_is_object(object))
		return json_incref(object);
	if (status == LOGIN_PROXY_FAILED)
		message_set(&f->result->reason, text);
	else
		keep_reason(f, request, error, claim_text(object, "error_description"));
	if (status <= 0)
		login_refuse(f->result, HV_TRY_AGAIN, DOWN_HINT,
			     "the login provider cannot be asked at %.200s: %.256s", request->url,
			     status ? "the connection has failed" : text);
	else if (request->form && strcmp(error, "invalid_client") == 0)
		login_refuse(f->result, HV_BAD_TOKEN, LOGIN_SETTINGS_HINT,
			     "the provider does not accept the cluster's client id or secret");
	else if (request->form && status / 100 == 4) /* its description may quote the secret */
		login_refuse(f->result, HV_BAD_TOKEN, LOGIN_AGAIN_HINT,
			     "the provider has refused the login's code: %.40s", error);
	else
		login_refuse(f->result, HV_TRY_AGAIN, DOWN_HINT,
			     "the login provider answers at %.200s with HTTP status %ld%s",
			     request->url, status, status == 200 ? ", but no JSON object" : "");
	return NULL;
}

/* The discovery document has this list, but not the item. */
static bool rules_out(const struct flow *f, const char *list, const char *item)
{
	return json_object_get(f->discovery, list) && !claim_has(f->discovery, list, item);
}

static const char *discovery_fault(const struct flow *f)
{
	const char *userinfo = claim_text(f->discovery, "userinfo_endpoint");

	if (!login_url_valid(claim_text(f->discovery, "authorization_endpoint")) ||
	    !login_url_valid(claim_text(f->discovery, "token_endpoint")) ||
	    (*userinfo && !login_url_valid(userinfo)))
		return "its endpoints by https";
	if (rules_out(f, "response_types_supported", "code"))
		return "the authorization code flow";
	if (rules_out(f, "code_challenge_methods_supported", "S256"))
		return "PKCE with S256";
	if (rules_out(f, AUTH_METHODS, "client_secret_basic") &&
	    rules_out(f, AUTH_METHODS, "client_secret_post"))
		return "client_secret_basic or client_secret_post";
	return NULL;
}

static bool discover(struct flow *f)
{
	const char *issuer = f->provider->issuer, *fault;
	_cleanup_free_ char *url = hv_xasprintf("%s%s.well-known/openid-configuration", issuer,
						text_ends(issuer, "/") ? "" : "/");

	f->discovery = fetch_object(f, &(struct login_request){.url = url});
	if (!f->discovery)
		return false;
	if (strcmp(claim_text(f->discovery, "issuer"), issuer) != 0)
		return login_refuse(f->result, HV_BAD_INPUT, LOGIN_SETTINGS_HINT,
				    "the provider calls its issuer '%.200s', not '%.200s'",
				    claim_text(f->discovery, "issuer"), issuer);
	fault = discovery_fault(f);
	return !fault || login_refuse(f->result, HV_BAD_INPUT, LOGIN_SETTINGS_HINT,
				      "the provider does not offer %s", fault);
}

static void warn_of_addresses(struct flow *f)
{
	if (strcmp(f->provider->user_claim, "email") == 0 &&
	    rules_out(f, "claims_supported", "email_verified"))
		message_set(&f->result->warning,
			    "the provider does not list the claim email_verified. Unless it sends "
			    "it all the same, "
			    "nobody can log in by an address; Entra ID needs --user-claim oid");
}

/* ---- to the provider */

/* Some providers refuse a scope that they do not know, and "groups" is in no standard. */
static char *scopes_of(const struct flow *f)
{
	const Hv__LoginProvider *p = f->provider;
	_cleanup_free_ char *given = hv_xstrdup(p->scopes);
	struct buffer scopes = {0};

	buffer_printf(&scopes, "openid");
	for (char *rest = given, *one; (one = strsep(&rest, ", "));)
		if (*one && strcmp(one, "openid") != 0)
			buffer_printf(&scopes, " %s", one);
	if (!*p->scopes)
		buffer_printf(
		    &scopes, "%s%s%s", rules_out(f, "scopes_supported", "email") ? "" : " email",
		    rules_out(f, "scopes_supported", "profile") ? "" : " profile",
		    *p->groups_claim && claim_has(f->discovery, "scopes_supported", "groups")
			? " groups"
			: "");
	return buffer_take(&scopes);
}

static void begin(struct flow *f)
{
	const char *endpoint = claim_text(f->discovery, "authorization_endpoint");
	_cleanup_free_ char *state = from_seed(f, "state"), *nonce = from_seed(f, "nonce");
	_cleanup_free_ char *verifier = from_seed(f, "verifier"), *challenge = digest_of(verifier);
	_cleanup_free_ char *scopes = scopes_of(f);
	struct buffer url = {0};

	buffer_printf(&url, "%s%sresponse_type=code", endpoint, strchr(endpoint, '?') ? "&" : "?");
	add_pair(&url, "client_id", f->provider->client_id);
	add_redirect(f, &url);
	add_pair(&url, "scope", scopes);
	add_pair(&url, "state", state);
	add_pair(&url, "nonce", nonce);
	add_pair(&url, "code_challenge", challenge);
	add_pair(&url, "code_challenge_method", "S256");
	f->result->url = buffer_take(&url);
}

/* ---- back from the provider */

/* The state comes first, so that no stranger's link puts its words on the login screen. */
static bool check_return(struct flow *f)
{
	_cleanup_free_ char *state = from_seed(f, "state");

	if (strlen(f->job->seed) != API_TOKEN_LEN || strcmp(returned(f, "state"), state) != 0)
		return login_refuse(f->result, HV_BAD_TOKEN, LOGIN_AGAIN_HINT,
				    "the login's state is wrong: it was begun in another browser "
				    "or tab, or has taken too long");
	if (*returned(f, "iss") &&
	    strcmp(returned(f, "iss"), f->provider->issuer) != 0) /* RFC 9207 */
		return login_refuse(f->result, HV_BAD_TOKEN, LOGIN_AGAIN_HINT,
				    "the login comes from another issuer, '%.200s'",
				    returned(f, "iss"));
	keep_reason(f, &(struct login_request){0}, returned(f, "error"),
		    returned(f, "error_description"));
	if (*returned(f, "error"))
		return login_refuse(
		    f->result, HV_BAD_TOKEN, LOGIN_AGAIN_HINT,
		    "the provider has refused the login: %.300s",
		    returned(f, *returned(f, "error_description") ? "error_description" : "error"));
	return *returned(f, "code") || login_refuse(f->result, HV_BAD_TOKEN, LOGIN_AGAIN_HINT,
						    "the provider has sent no code");
}

/* RFC 6749, 2.3.1: both parts are escaped first. */
static char *basic_authorization(const Hv__LoginProvider *p)
{
	_cleanup_buffer_ struct buffer pair = {0};
	_cleanup_free_ char *encoded = NULL;

	login_add_escaped(&pair, p->client_id);
	buffer_printf(&pair, ":");
	login_add_escaped(&pair, p->client_secret);
	encoded = hv_xcalloc(1, BASE64_ENCODE_RAW_LENGTH(pair.len) + 1);
	base64_encode_raw(encoded, pair.len, (const uint8_t *)pair.data);
	return hv_xasprintf("Basic %s", encoded);
}

static json_t *redeem_code(struct flow *f)
{
	_cleanup_free_ char *verifier = from_seed(f, "verifier"), *authorization = NULL;
	_cleanup_buffer_ struct buffer form = {0};

	add_pair(&form, "grant_type", "authorization_code");
	add_pair(&form, "code", returned(f, "code"));
	add_redirect(f, &form);
	add_pair(&form, "code_verifier", verifier);
	if (rules_out(f, AUTH_METHODS, "client_secret_basic")) {
		add_pair(&form, "client_id", f->provider->client_id);
		add_pair(&form, "client_secret", f->provider->client_secret);
	} else {
		authorization = basic_authorization(f->provider);
	}
	return fetch_object(f, &(struct login_request){claim_text(f->discovery, "token_endpoint"),
						       authorization, form.data});
}

static json_t *fetch_userinfo(struct flow *f, const char *url, const char *token)
{
	_cleanup_free_ char *authorization = hv_xasprintf("Bearer %s", token);

	if (*token && !strpbrk(token, "\r\n"))
		return fetch_object(f, &(struct login_request){url, authorization, NULL});
	login_refuse(f->result, HV_BAD_TOKEN, "",
		     "the provider's access token is missing or malformed");
	return NULL;
}

/* Groups only add rights, so a user whom the ID token names can do without them. */
static void go_on_without_groups(Hv__LoginResult *result)
{
	_cleanup_free_ char *why = utf8_line(result->text, GRANTEE_MAX);

	message_set(&result->warning, why);
	message_set(&result->text, "");
	message_set(&result->hint, "");
	result->rc = HV_OK;
}

static void finish(struct flow *f, uint64_t date_s)
{
	const char *url = claim_text(f->discovery, "userinfo_endpoint");
	_cleanup_free_ char *nonce = from_seed(f, "nonce");
	json_auto_t *tokens = redeem_code(f), *claims = NULL, *userinfo = NULL;

	if (tokens)
		claims = claims_of_id_token(claim_text(tokens, "id_token"), f->provider, nonce,
					    date_s, f->result);
	if (claims && *url && !claims_are_complete(claims, f->provider))
		userinfo = fetch_userinfo(f, url, claim_text(tokens, "access_token"));
	if (claims && f->result->rc != HV_OK && claims_name_user(claims, f->provider))
		go_on_without_groups(f->result);
	if (f->result->rc == HV_OK)
		claims_identify(claims, userinfo, f->provider, f->result);
}

Hv__LoginResult *login_flow(const Hv__LoginJob *job, uint64_t date_s, login_fetch_fn *fetch,
			    void *user)
{
	struct flow f = {job, job->provider, fetch, user, .result = MESSAGE_NEW(login_result)};

	if (job->step == HV__LOGIN_STEP__LOGIN_FINISH) {
		if (check_return(&f) && discover(&f))
			finish(&f, date_s);
	} else if (discover(&f)) {
		if (job->step == HV__LOGIN_STEP__LOGIN_BEGIN)
			begin(&f);
		else
			warn_of_addresses(&f);
	}
	json_decref(f.discovery);
	return f.result;
}
