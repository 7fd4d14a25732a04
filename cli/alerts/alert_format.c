/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/alerts/alert_format.h"

#include "base/text.h"

#include <fnmatch.h>

/* The first row that matches counts. */
static const struct {
	const char *host, *path, *format;
} services[] = {
    {"*.webhook.office.com", "*", "teams"},
    {"*.logic.azure.com", "*", "teams"},
    {"*.logic.azure.us", "*", "teams"},
    {"*.api.powerplatform.com", "*", "teams"},
    {"hooks.slack.com", "/services/*", "slack"}, /* its workflows take any keys */
    {"hooks.slack-gov.com", "/services/*", "slack"},
    {"*", "/api*/webhooks/*/slack", "slack"}, /* Discord's imitation */
    {"discord.com", "/api/*", "discord"},
    {"*.discord.com", "/api/*", "discord"},
    {"discordapp.com", "/api/*", "discord"},
    {"ntfy.*", "*", "ntfy"},
};

const char *alert_format_guess(const char *server, const char *url)
{
	const char *scheme_end = strstr(url, "://"), *rest = scheme_end ? scheme_end + 3 : "";
	const char *behind_host = rest + strcspn(rest, "/?#");
	_cleanup_free_ char *host = hv_xstrndup(server, strcspn(server, ":"));
	_cleanup_free_ char *path = hv_xstrndup(behind_host, strcspn(behind_host, "?#"));
	const char *format = NULL;

	for (size_t i = 0; i < ARRAY_SIZE(services) && !format; i++)
		if (fnmatch(services[i].host, host, FNM_CASEFOLD) == 0 &&
		    fnmatch(services[i].path, path, 0) == 0)
			format = services[i].format;
	explicit_bzero(path, strlen(path));
	return format;
}
