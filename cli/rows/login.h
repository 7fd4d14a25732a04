/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands of users, the directory, single sign-on and logins (cli/parse/command_rows.h). */
/* clang-format off */
COMMAND("access", "user add", "NAME", "add a user who logs in to the web page with a password",
	"Without --password-file the command makes a password, and prints it once. Only a user with a grant can log in;\n"
	"grants name the user as local:NAME. Users change their passwords and set up a second factor in the page.\n\n"
	"  hvcluster access user add alice --role administrator\n"
	"  hvcluster access user add bob --role owner --project web --password-file -",
	1, 1, OPTIONS(SHOWS, OPT_LOGIN_PASSWORD, OPT_LOGIN_ROLE, OPT_GRANT_PROJECT, OPT_GRANT_VMS, OPT_LOGIN_NOTE, OPT_LOGIN_VALID),
	SENDS_COMMAND(ACCESS_USER_ADD), cmd_access_user_add, ANSWER(json_new_user))
COMMAND("access", "user list", "", "the users of the cluster, with their second factors and latest logins",
	NULL, 0, 0, OPTIONS(SHOWS), SENDS_REQUEST(ACCESS_USER_LIST), cmd_access_user_list, ANSWER(access_user_list_response))
COMMAND("access", "user set", "USER", "reset a user's password or second factor, or disable the user",
	"Each of these ends the user's logins. A reset also ends the wait after wrong passwords or codes.\n\n"
	"  hvcluster access user set alice --password-file - --no-second-factor",
	1, 1, OPTIONS(SHOWS, OPT_LOGIN_PASSWORD, OPT_NO_SECOND_FACTOR, OPT_LOGIN_DISABLE, OPT_LOGIN_ENABLE, OPT_LOGIN_NOTE, OPT_LOGIN_VALID),
	SENDS_COMMAND(ACCESS_USER_SET), cmd_access_user_set, ANSWER(json_accepted))
COMMAND("access", "user remove", "USER", "remove a user, with the user's logins and grants",
	NULL, 1, 1, OPTIONS(SHOWS), SENDS_COMMAND(ACCESS_USER_REMOVE), cmd_access_user_remove, ANSWER(json_accepted))
COMMAND("access", "factor list", "", "who has a second factor or a setup code",
	"It lists all users of the cluster, and those users of the directory who have one of the two.\n"
	"'hvcluster settings set second_factor=ROLE' requires a second factor of that role and the higher ones.",
	0, 0, OPTIONS(SHOWS), SENDS_REQUEST(ACCESS_FACTOR_LIST), cmd_access_factor_list, ANSWER(access_factor_list_response))
COMMAND("access", "factor setup-code", "WHO", "print a one-time code with which a user sets up a second factor",
	"Where a second factor is required, the password alone is not enough to set one up. WHO is local:NAME or\n"
	"ldap-user:NAME. A new code replaces the user's former one, and ends the wait after wrong codes.\n\n"
	"  hvcluster access factor setup-code ldap-user:alice",
	1, 1, OPTIONS(SHOWS, OPT_SETUP_CODE_VALID), SENDS_COMMAND(ACCESS_FACTOR_SET), cmd_access_factor_setup_code, ANSWER(json_setup_code))
COMMAND("access", "factor reset", "WHO", "remove a user's second factor, recovery codes and setup code",
	"Removing a second factor ends the user's logins. WHO is local:NAME, ldap-user:NAME, or an ID of 'access factor list'.\n"
	"The command also works while the directory is down.",
	1, 1, OPTIONS(SHOWS), SENDS_COMMAND(ACCESS_FACTOR_SET), cmd_access_factor_reset, ANSWER(json_accepted))
COMMAND("access", "directory set", "", "let the users of Active Directory or LDAP log in to the web page",
	"The command tries each server. All connections use TLS, and check the server's certificate and name. Settings that\n"
	"are not named stay as they were. Grants name users and groups as ldap-user:NAME and ldap-group:NAME.\n\n"
	"  hvcluster access directory set --kind ad --url ldaps://dc1.example.org --base dc=example,dc=org \\\n"
	"      --bind-dn hvcluster@example.org --bind-password-file - --ca-file ca.pem",
	0, 0, OPTIONS(SHOWS, OPT_DIRECTORY_URLS, OPT_DIRECTORY_KIND, OPT_DIRECTORY_BASE, OPT_GROUP_BASE, OPT_BIND_DN, OPT_BIND_PASSWORD,
		      OPT_CA_FILE, OPT_USER_ATTRIBUTE, OPT_USER_FILTER, OPT_PRIMARY_GROUP, OPT_SERVER_TIMEOUT, OPT_LOGIN_VALID, OPT_DIRECTORY_TITLE),
	SENDS_COMMAND(ACCESS_DIRECTORY_SET), cmd_access_directory_set, ANSWER(json_accepted))
COMMAND("access", "directory show", "", "the settings of the directory",
	NULL, 0, 0, OPTIONS(SHOWS), SENDS_REQUEST(ACCESS_DIRECTORY), cmd_access_directory_show, ANSWER(access_directory_response))
COMMAND("access", "directory lookup", "NAME", "find a user in the directory, and list the user's groups",
	"It spells them as grants need them. The user's password is not needed.",
	1, 1, OPTIONS(SHOWS), SENDS_REQUEST(ACCESS_CREDENTIALS), cmd_access_directory_lookup, ANSWER(json_directory_user))
COMMAND("access", "directory remove", "", "stop using the directory, and end its logins",
	"The grants of its users and groups are kept.",
	0, 0, OPTIONS(SHOWS), SENDS_COMMAND(ACCESS_DIRECTORY_REMOVE), cmd_access_directory_remove, ANSWER(json_accepted))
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
COMMAND("access", "login list", "", "who is logged in to the web page, other than by a token",
	NULL, 0, 0, OPTIONS(SHOWS), SENDS_REQUEST(ACCESS_LOGIN_LIST), cmd_access_login_list, ANSWER(access_login_list_response))
COMMAND("access", "login remove", "LOGIN", "end a login, or all logins of a user",
	"A bare name means the users of that name from all sources; local:NAME, ldap-user:NAME and user:NAME mean one.\n"
	"The user can log in again, unless that source or the lack of a grant prevents it.",
	1, 1, OPTIONS(SHOWS), SENDS_COMMAND(ACCESS_LOGIN_REMOVE), cmd_access_login_remove, ANSWER(json_accepted))
/* clang-format on */
