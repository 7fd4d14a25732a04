/* SPDX-License-Identifier: GPL-2.0-or-later */
/* curl_trust.h - a transfer that trusts a CA from the cluster's state. For programs with libcurl. */
#ifndef HV_BASE_CURL_TRUST_H
#define HV_BASE_CURL_TRUST_H

#include "base/file.h"

#include <curl/curl.h>
#include <string.h>

/* `ca` is PEM; "": the host's CAs. If it cannot be stored, no certificate is trusted. */
static inline CURLcode curl_trust_perform(CURL *curl, const char *ca)
{
	/* libcurl 7.88 with GnuTLS takes a CA only from a file. */
	_cleanup_close_ int file = file_in_memory("ca", ca, strlen(ca));
	_cleanup_free_ char *path = hv_xasprintf("/proc/self/fd/%d", file);

	if (*ca) {
		curl_easy_setopt(curl, CURLOPT_CAINFO, path);
		curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
	}
	curl_easy_setopt(curl, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
	return curl_easy_perform(curl);
}

#endif
