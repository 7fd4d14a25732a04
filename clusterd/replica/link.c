/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/replica/link.h"

#include "base/frame_io.h"
#include "clusterd/helper.h"
#include "clusterd/replica/offer.h"
#include "proto/message.h"
#include "proto/sitewire.pb-c.h"
#include "resource/controller/replica/query.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define ASK_US (SITE_ASK_S * HV_US_PER_S)
#define PROBLEM_US (60 * HV_US_PER_S) /* the cause of an outage may differ with each attempt */
#define HUNG_US (300 * HV_US_PER_S)   /* site-link has shorter limits for each step */

enum question { ASKS_NOTHING, ASKS_WORD, ASKS_OFFER };

struct link {
	const struct replica_world *world;
	char *site;
	ProtobufCBinaryData ca;
	struct helper program;
	struct inbox answers;
	enum question question;
	uint64_t asked_at, asked_us; /* the state's index, and the time, of that question */
	uint64_t word_due_us;
	uint32_t problem_rc; /* of the latest problem that was proposed; 0: a word has come since */
	uint64_t problem_us;
	uint64_t mark;	    /* of the latest news */
	Hv__SiteWord *word; /* the latest, until its offers are answered */
	char after[HV_UUID_LEN +
		   1]; /* the latest offer that was fetched: one that fails starves no other */
	struct offer offer;
};

struct link *link_new(const struct replica_world *world, const Hv__ReplicaPeer *peer)
{
	struct link *l = hv_xcalloc(1, sizeof(*l));

	l->world = world;
	l->site = hv_xstrdup(peer->name);
	l->ca = (ProtobufCBinaryData){peer->ca.len, hv_xmemdup(peer->ca.data, peer->ca.len)};
	l->program.path = helper_beside(world->hypervisord, "site-link");
	return l;
}

bool link_leads_to(const struct link *l, const Hv__ReplicaPeer *peer)
{
	return strcmp(l->site, peer->name) == 0 && l->ca.len == peer->ca.len &&
	       memcmp(l->ca.data, peer->ca.data, l->ca.len) == 0;
}

static void stop_program(struct link *l)
{
	inbox_done(&l->answers);
	helper_stop(&l->program);
}

void link_free(struct link *l)
{
	if (!l)
		return;
	stop_program(l);
	offer_done(&l->offer);
	message_freep(&l->word);
	free(l->program.path);
	free(l->ca.data);
	free(l->site);
	free(l);
}

/* ---- questions */

static void start_program(struct link *l)
{
	int ends[2];

	stop_program(l);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return;
	helper_start(&l->program, ends[1], 0);
	close(ends[1]);
	inbox_open(&l->answers, l->world, ends[0], &hv__site_response__descriptor);
}

/* The socket is empty and a question is small, so sending never waits. */
static void ask(struct link *l, const struct replica_moment *m, Hv__ReplicaPeer *peer,
		const char *offer)
{
	Hv__SiteQuestion question = HV__SITE_QUESTION__INIT;

	if (!l->answers.world)
		start_program(l);
	question.peer = peer;
	question.offer = (char *)offer;
	l->question = *offer ? ASKS_OFFER : ASKS_WORD;
	l->asked_at = cluster_index(m->c);
	l->asked_us = m->now_us;
	if (l->answers.world && !frame_send(l->answers.channel.fd, &question.base, 0))
		stop_program(l);
}

static void ask_next_offer(struct link *l, const struct replica_moment *m, Hv__ReplicaPeer *peer)
{
	for (size_t i = 0; i < l->word->n_vms; i++) {
		const Hv__ReplicaWord *vm = l->word->vms[i];
		_cleanup_message_ Hv__KeepDuty *grant = NULL;

		if (hv_uuid_valid(vm->uuid) && strcmp(vm->uuid, l->after) > 0)
			grant = replica_wanted(m->c, l->site, vm);
		if (grant) {
			snprintf(l->after, sizeof(l->after), "%s", vm->uuid);
			ask(l, m, peer, l->after);
			return;
		}
	}
	*l->after = '\0';
	message_freep(&l->word);
	l->word = NULL;
}

/* ---- answers */

static void take_word(struct link *l, const struct replica_moment *m, Hv__SiteResponse *answer)
{
	const char *problem = answer ? answer->text : "site-link has ended on this site";
	_cleanup_message_ Hv__SiteHeard *news = NULL;
	Hv__Event ev = HV__EVENT__INIT;
	uint32_t rc;

	message_freep(&l->word);
	l->word = answer && answer->rc == HV_OK ? steal_ptr(answer->word) : NULL;
	l->word_due_us = m->now_us + ASK_US;
	rc = l->word ? HV_OK : answer ? answer->rc : HV_INTERNAL;
	if (rc != HV_OK && rc == l->problem_rc && m->now_us < l->problem_us + PROBLEM_US)
		return;
	l->problem_rc = HV_OK;
	news = site_news(m->c, l->site, l->asked_at, l->word, l->word ? NULL : problem);
	if (!news)
		return;
	ev.body_case = HV__EVENT__BODY_SITE_HEARD;
	ev.site_heard = news;
	l->mark = l->world->ops.propose(l->world->user, &ev);
	l->problem_rc = l->mark ? rc : HV_OK;
	l->problem_us = m->now_us;
}

static void take_answer(struct link *l, const struct replica_moment *m)
{
	_cleanup_message_ Hv__SiteResponse *answer = steal_ptr(l->answers.message);

	if (!answer && l->answers.world && m->now_us < l->asked_us + HUNG_US)
		return;
	if (!answer)
		stop_program(l);
	if (l->question == ASKS_WORD)
		take_word(l, m, answer);
	else if (answer && answer->rc == HV_OK && answer->offer && answer->offer->word)
		offer_begin(&l->offer, l->world, m, l->site, steal_ptr(answer->offer));
	l->question = ASKS_NOTHING;
}

uint64_t link_look(struct link *l, const struct replica_moment *m, Hv__ReplicaPeer *peer)
{
	bool may_fetch;

	if (l->question != ASKS_NOTHING)
		take_answer(l, m);
	may_fetch = offer_look(&l->offer, l->world, m, l->site);
	if (l->question != ASKS_NOTHING || l->world->ops.pending(l->world->user, l->mark))
		return m->now_us + ASK_US;
	if (m->now_us >= l->word_due_us)
		ask(l, m, peer, "");
	else if (may_fetch && l->word)
		ask_next_offer(l, m, peer);
	return l->question == ASKS_NOTHING ? l->word_due_us : m->now_us + ASK_US;
}
