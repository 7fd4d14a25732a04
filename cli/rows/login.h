/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands of single sign-on (cli/command_rows.h). */
/* clang-format off */
COMMAND("access", "provider set", "", "let users log in to the web page by OpenID Connect",
	"The command checks the provider's discovery document. Settings that are not named stay as they were.\n"
	"Another issuer, client or claim ends all logins. Only a user with a grant can log in.\n\n"
	"  hvcluster access provider set --issuer https://id.example.org --client-id hvcluster --client-secret-file -",
	0, 0, OPTIONS(SHOWS, OPT_ISSUER, OPT_CLIENT_ID, OPT_CLIENT_SECRET, OPT_CA_FILE, OPT_USER_CLAIM, OPT_GROUPS_CLAIM, OPT_SCOPES,
		      OPT_LOGIN_VALID, OPT_LOGIN_TITLE),
	SENDS_COMMAND(ACCESS_PROVIDER_SET), cmd_access_provider_set, ANSWER(json_provider))
COMMAND("access", "provider show", "", "the login provider, and the redirect URIs to register there",
	NULL, 0, 0, OPTIONS(SHOWS), SENDS_REQUEST(ACCESS_PROVIDER), cmd_access_provider_show, ANSWER(json_provider))
COMMAND("access", "provider remove", "", "end single sign-on and all its logins",
	"The grants of users and groups are kept.",
	0, 0, OPTIONS(SHOWS), SENDS_COMMAND(ACCESS_PROVIDER_REMOVE), cmd_access_provider_remove, ANSWER(json_accepted))
COMMAND("access", "login list", "", "who is logged in through the provider",
	NULL, 0, 0, OPTIONS(SHOWS), SENDS_REQUEST(ACCESS_LOGIN_LIST), cmd_access_login_list, ANSWER(access_login_list_response))
COMMAND("access", "login remove", "LOGIN", "end a login, or all logins of a user",
	"The user can log in again, unless the provider or the lack of a grant prevents it.",
	1, 1, OPTIONS(SHOWS), SENDS_COMMAND(ACCESS_LOGIN_REMOVE), cmd_access_login_remove, ANSWER(json_accepted))
/* clang-format on */
