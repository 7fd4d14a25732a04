/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any bytes as a service's refusal: what is shown is one short line without the secret. Also as a URL and a proxy. */
#include "base/refusal_text.h"

#include "base/utf8.h"
#include "clusterd/alerts/alert_chat.h"
#include "proto/proxy.h"
#include "tests/fuzz/fuzz.h"

#define SECRET "sesame-4711"
#define MOST 200

static void check_shown(const char *said)
{
	_cleanup_free_ char *shown = refusal_text(said, "other\n" SECRET, MOST);
	_cleanup_free_ char *clean = utf8_line(shown, MOST);

	hv_assert(strcmp(shown, clean) == 0 && !strstr(shown, SECRET));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *text = hv_xstrndup(size ? (const char *)data : "", size);
	_cleanup_free_ char *said = chat_error_text("discord", text);
	Hv__Proxy proxy = HV__PROXY__INIT;

	check_shown(text);
	check_shown(said ? said : "");
	proxy.url = text;
	proxy.exceptions = &text;
	/* A valid proxy stands between quotes in curl's configuration. */
	hv_assert(proxy_fault(&proxy) || !strpbrk(text, "\"\\\n\f"));
	proxy.n_exceptions = 1;
	hv_assert(!proxy_takes(&proxy, text) || !url_is_loopback(text));
	return 0;
}
