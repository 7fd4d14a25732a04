/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the values of a request, and other helpers of plans. */
#include "base/size.h"
#include "hypervisor/change/plan.h"
#include "proto/message.h"

#include <string.h>
#include <sys/random.h>

const char *change_setting(const Hv__VmChange *change, const char *key)
{
	for (size_t i = change->n_settings; i-- > 0;)
		if (strcmp(change->settings[i]->key, key) == 0)
			return change->settings[i]->value;
	return NULL;
}

static bool is_among(const char *word, const char *words)
{
	_cleanup_free_ char *one = hv_xasprintf(" %s ", word), *all = hv_xasprintf(" %s ", words);

	return *word && !strchr(word, ' ') && strstr(all, one);
}

bool plan_keys(struct plan *p, const char *keys)
{
	for (size_t i = 0; i < p->change->n_settings; i++)
		if (!is_among(p->change->settings[i]->key, keys))
			return plan_refuse(p, HV_BAD_INPUT,
					   "'%s' has no setting " SUBJECT_CUT(64) ", only: %s",
					   p->change->verb, p->change->settings[i]->key, keys);
	return true;
}

bool plan_size(struct plan *p, const char *text, uint64_t *ret_bytes)
{
	_cleanup_free_ char *why = NULL;

	return hv_parse_size(text, ret_bytes, &why) ||
	       plan_refuse(p, HV_BAD_INPUT, ABOUT("%s") "%s", text, why);
}

bool plan_number(struct plan *p, const char *key, int64_t min, int64_t max, const char *zero,
		 uint64_t *value)
{
	const char *text = change_setting(p->change, key);
	int64_t number = 0;

	if (!text)
		return true;
	if ((!zero || strcmp(text, zero) != 0) && !hv_parse_number(text, min, max, &number))
		return plan_refuse(
		    p, HV_BAD_INPUT,
		    TYPED("%s") " is a number from %lld to %lld%s%s, not " SUBJECT_CUT(64), key,
		    (long long)min, (long long)max, zero ? " or " : "", zero ? zero : "", text);
	*value = (uint64_t)number;
	return true;
}

bool plan_rate(struct plan *p, const char *key, uint64_t *value)
{
	const char *text = change_setting(p->change, key);

	return !text || plan_size(p, strcmp(text, "unlimited") == 0 ? "0" : text, value);
}

bool plan_word(struct plan *p, const char *key, const char *words, const char **value)
{
	const char *text = change_setting(p->change, key);

	if (text && !is_among(text, words))
		return plan_refuse(p, HV_BAD_INPUT,
				   TYPED("%s") " cannot be " SUBJECT_CUT(64) ", only: %s", key,
				   text, words);
	if (text)
		*value = text;
	return true;
}

void plan_note(struct plan *p, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	message_set(&p->change->note, text);
}

xmlNodePtr plan_add_device(struct plan *p, const char *name)
{
	return tree_add(tree_ensure(xmlDocGetRootElement(p->doc), "devices"), name);
}

uint32_t plan_random24(void)
{
	uint32_t bits;

	hv_assert(getrandom(&bits, sizeof(bits), 0) == sizeof(bits));
	return bits & 0xffffff;
}
