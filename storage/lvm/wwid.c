/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/lvm/wwid.h"

#include "base/text.h"

#include <ctype.h>

#define WWID_MIN 8
#define WWID_MAX 127 /* multipath's */
#define HEX "0123456789abcdefABCDEF"
#define CHARACTERS HEX "ghijklmnopqrstuvwxyzGHIJKLMNOPQRSTUVWXYZ._-"

static bool skip(const char **text, const char *prefix)
{
	bool has = strncasecmp(*text, prefix, strlen(prefix)) == 0;

	*text += has ? strlen(prefix) : 0;
	return has;
}

/* In small letters, without the colons that some arrays show. NULL: it has other characters. */
static char *hex_digits(const char *text)
{
	_cleanup_buffer_ struct buffer digits = {0};

	if (text[strspn(text, HEX ":")])
		return NULL;
	for (; *text; text++)
		if (*text != ':')
			buffer_printf(&digits, "%c", tolower((unsigned char)*text));
	return digits.len >= WWID_MIN ? buffer_take(&digits) : NULL;
}

char *wwid_normalize(const char *text)
{
	static const char *const links[] = {"dm-uuid-mpath-", "scsi-", "wwn-", "nvme-"};
	_cleanup_free_ char *hex = NULL;
	bool naa, eui;

	for (size_t i = 0; i < ARRAY_SIZE(links); i++)
		skip(&text, links[i]);
	if (strlen(text) < WWID_MIN || strlen(text) > WWID_MAX)
		return NULL;
	naa = skip(&text, "naa.") || skip(&text, "0x");
	eui = !naa && skip(&text, "eui.");
	hex = hex_digits(text);
	if (!hex)
		return naa || eui || text[strspn(text, CHARACTERS)] ? NULL : hv_xstrdup(text);
	if (eui)
		return hv_xasprintf("eui.%s", hex);
	naa |= strlen(hex) == 16 || (strlen(hex) == 32 && *hex == '6');
	/* Multipath puts the designator's type before its 8 or 16 bytes, and 3 is NAA. */
	return hv_xasprintf("%s%s", naa ? "3" : "", hex);
}

bool wwid_matches(const char *wwid, const char *text)
{
	_cleanup_free_ char *plain = wwid_normalize(text);
	const char *eui = plain ? text_after(plain, "eui.") : NULL;

	/* NVMe keeps the word, where SCSI has the type 2. */
	if (eui && *wwid == '2' && strcmp(wwid + 1, eui) == 0)
		return true;
	return strcmp(wwid, text) == 0 || (plain && strcmp(wwid, plain) == 0);
}

bool wwid_listed(const char *source, const char *wwid)
{
	_cleanup_free_ char *all = hv_xasprintf(",%s,", source), *one = hv_xasprintf(",%s,", wwid);

	return strstr(all, one) != NULL;
}
