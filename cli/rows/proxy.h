/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rows of command_rows.h: the HTTP proxy through which hosts reach the outside. */
/* clang-format off */
COMMAND("proxy", "show", "", "the proxy, and which receivers, provider and buckets pass it",
	NULL, 0, 0, OPTIONS(SHOWS), SENDS_REQUEST(PROXY), cmd_proxy_show, ANSWER(proxy_response))
COMMAND("proxy", "set", "[PROXY_URL]", "reach webhooks, the login provider, buckets and downloads through a proxy",
	"Settings that are not named stay as they were. The command names the servers that change their way.\n"
	"Mail, the directory, fence devices, paired sites and loopback never pass the proxy.\n\n"
	"  hvcluster proxy set http://proxy.example.org:3128 --except example.org,10.0.0.0/8\n"
	"  hvcluster proxy set --user hvcluster --password-file -",
	0, 1, OPTIONS(SHOWS, OPT_PROXY_EXCEPT, OPT_PROXY_USER, OPT_PROXY_PASSWORD),
	SENDS_COMMAND(PROXY_SET), cmd_proxy_set, ANSWER(json_accepted))
COMMAND("proxy", "test", "[URL]", "does this host reach a server, and does the proxy let it through?",
	"Without a URL it tries each server of 'proxy show'. It sends one HEAD request for the server's root, and no alert.\n"
	"Any answer of the server counts, also an error or a certificate that this host does not trust.",
	0, 1, OPTIONS(SHOWS), SENDS_REQUEST(PROXY_ACCESS), cmd_proxy_test, ANSWER(proxy_trials))
COMMAND("proxy", "remove", "", "reach all servers directly again",
	NULL, 0, 0, OPTIONS(SHOWS), SENDS_COMMAND(PROXY_REMOVE), cmd_proxy_remove, ANSWER(json_accepted))
/* clang-format on */
