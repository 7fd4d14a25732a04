/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/condition.h"

#include "base/utf8.h"
#include "proto/ids.h"
#include "proto/message.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>

/* A misspelt word in the table does not compile. */
#define SEVERITY_warning "warning"
#define SEVERITY_error "error"
#define UNPROTECTS_none "none"
#define UNPROTECTS_vms "vms"
#define UNPROTECTS_guests "guests" /* is reported as "none", with the VMs' names */
#define UNPROTECTS_host "host"
#define UNPROTECTS_cluster "cluster"

static const struct row {
	const char *code, *severity, *unprotects, *sentence, *remedy;
} rows[] = {
#define X(id, code, severity, unprotects, sentence, remedy)                                        \
	{code, SEVERITY_##severity, UNPROTECTS_##unprotects, sentence, remedy},
    CONDITION_LIST(X)
#undef X
};

struct subject {
	struct subject *next; /* ascending name */
	char *name, *cause;
	uint64_t stamp;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct subject *raised[ARRAY_SIZE(rows)];

void condition_raise(enum condition_id id, const char *subject, const char *fmt, ...)
{
	struct subject **at = &raised[id];
	va_list ap;

	pthread_mutex_lock(&lock);
	while (*at && strcmp((*at)->name, subject) < 0)
		at = &(*at)->next;
	if (!*at || strcmp((*at)->name, subject) != 0) {
		struct subject *s = hv_xcalloc(1, sizeof(*s));

		*s = (struct subject){.next = *at, .name = hv_xstrdup(subject)};
		*at = s;
	}
	free((*at)->cause);
	va_start(ap, fmt);
	(*at)->cause = hv_xvasprintf(fmt, ap);
	va_end(ap);
	pthread_mutex_unlock(&lock);
}

void condition_stamp(enum condition_id id, const char *subject, uint64_t stamp)
{
	pthread_mutex_lock(&lock);
	for (struct subject *s = raised[id]; s; s = s->next)
		if (strcmp(s->name, subject) == 0)
			s->stamp = stamp;
	pthread_mutex_unlock(&lock);
}

void condition_clear_if(enum condition_id id,
			bool (*gone)(const char *subject, uint64_t stamp, const void *user),
			const void *user)
{
	pthread_mutex_lock(&lock);
	for (struct subject **at = &raised[id]; *at;) {
		struct subject *s = *at;

		if (!gone(s->name, s->stamp, user)) {
			at = &s->next;
			continue;
		}
		*at = s->next;
		free(s->name);
		free(s->cause);
		free(s);
	}
	pthread_mutex_unlock(&lock);
}

static bool is_named(const char *subject, uint64_t stamp _unused_, const void *name)
{
	return !name || strcmp(subject, name) == 0;
}

void condition_clear(enum condition_id id, const char *subject)
{
	condition_clear_if(id, is_named, subject);
}

void condition_set(enum condition_id id, const char *subject, const char *cause)
{
	if (cause)
		condition_raise(id, subject, "%s", cause);
	else
		condition_clear(id, subject);
}

/* "SENTENCE: web1 (and 2 more): CAUSE", as one line of valid UTF-8. */
static char *text_of(const struct row *row, const struct subject *first)
{
	_cleanup_free_ char *whole = NULL;
	char others[40] = "", text[HV_TEXT_MAX];
	size_t more = 0;

	for (const struct subject *s = first->next; s; s = s->next)
		more++;
	if (more)
		snprintf(others, sizeof(others), " (and %zu more)", more);
	whole = hv_xasprintf("%s%s%s%s%s%s", row->sentence, *first->name ? ": " : "", first->name,
			     others, *first->cause ? ": " : "", first->cause);
	utf8_copy_lines(text, sizeof(text), whole, strlen(whole));
	hv_text_flatten(text);
	return hv_xstrdup(text);
}

/* If not all VMs can be named, none of the host's counts as protected. */
static void name_vms(Hv__Condition *to, const struct subject *first)
{
	for (const struct subject *s = first; s; s = s->next) {
		if (to->n_vms < HV_MAX_CONDITION_VMS && hv_name_valid(s->name))
			MESSAGE_APPEND(to, vms, hv_xstrdup(s->name));
		else
			message_set(&to->unprotects, UNPROTECTS_host);
	}
}

static Hv__Condition *condition_of(const struct row *row, const struct subject *first)
{
	Hv__Condition *it = MESSAGE_NEW(condition);
	bool of_guests = strcmp(row->unprotects, UNPROTECTS_guests) == 0;

	it->code = hv_xstrdup(row->code);
	it->severity = hv_xstrdup(row->severity);
	it->unprotects = hv_xstrdup(row->unprotects);
	it->text = text_of(row, first);
	it->remedy = hv_xstrdup(row->remedy);
	if (of_guests || strcmp(row->unprotects, UNPROTECTS_vms) == 0)
		name_vms(it, first);
	if (of_guests)
		message_set(&it->unprotects, UNPROTECTS_none);
	return it;
}

Hv__Conditions *conditions_raised(void)
{
	Hv__Conditions *all = MESSAGE_NEW(conditions);

	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if (raised[i])
			MESSAGE_APPEND(all, items, condition_of(&rows[i], raised[i]));
	pthread_mutex_unlock(&lock);
	return all;
}

bool condition_same(const Hv__Condition *a, const Hv__Condition *b)
{
	bool same = a->n_vms == b->n_vms && strcmp(a->code, b->code) == 0 &&
		    strcmp(a->severity, b->severity) == 0 &&
		    strcmp(a->unprotects, b->unprotects) == 0 && strcmp(a->text, b->text) == 0 &&
		    strcmp(a->remedy, b->remedy) == 0;

	for (size_t i = 0; same && i < a->n_vms; i++)
		same = strcmp(a->vms[i], b->vms[i]) == 0;
	return same;
}
