/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/site/callers.h"

#include <string.h>

/* One IPv6 host may have a whole /64. */
static bool same_source(const struct in6_addr *a, const struct in6_addr *b)
{
	return memcmp(a, b, IN6_IS_ADDR_V4MAPPED(a) ? sizeof(*a) : sizeof(*a) / 2) == 0;
}

static size_t count_from(struct site_caller *const *list, size_t n, const struct in6_addr *from)
{
	size_t count = 0;

	for (size_t i = 0; i < n; i++)
		count += same_source(&list[i]->from, from);
	return count;
}

/* The oldest of the source that has the most. Equal sources do not evict each other's handshakes. */
static struct site_caller *choose_evicted(struct site_caller *const *strangers, size_t n,
					  const struct in6_addr *from)
{
	size_t own = count_from(strangers, n, from), most = 0;
	struct site_caller *chosen = NULL;

	for (size_t i = 0; i < n; i++) {
		size_t count = count_from(strangers, n, &strangers[i]->from);

		if (!chosen || count > most ||
		    (count == most && strangers[i]->number < chosen->number)) {
			most = count;
			chosen = strangers[i];
		}
	}
	return !own || most > own + 1 ? chosen : NULL;
}

struct site_caller *site_callers_admit(struct site_callers *s, const struct in6_addr *from,
				       pid_t *ret_evicted)
{
	struct site_caller *strangers[SITE_CALLERS_MAX], *place = NULL;
	size_t n = 0;

	*ret_evicted = 0;
	for (struct site_caller *c = s->at; c < s->at + s->max; c++)
		if (!c->pid)
			place = place ? place : c;
		else if (!c->known && !c->evicted && n < s->strangers_max)
			strangers[n++] = c;
	if (!place)
		return NULL;
	if (n == s->strangers_max) {
		struct site_caller *evicted = choose_evicted(strangers, n, from);

		if (!evicted)
			return NULL;
		evicted->evicted = true;
		*ret_evicted = evicted->pid;
	}
	*place = (struct site_caller){.from = *from, .number = ++s->taken};
	return place;
}

void site_callers_ended(struct site_callers *s, pid_t pid)
{
	for (size_t i = 0; i < SITE_CALLERS_MAX; i++)
		if (s->at[i].pid == pid)
			s->at[i].pid = 0;
}
