/* SPDX-License-Identifier: GPL-2.0-or-later */
/* trial_world.h - trials on the world of brain_world.h, made as the forecast's process makes them. */
#ifndef HV_TESTS_TRIAL_WORLD_H
#define HV_TESTS_TRIAL_WORLD_H

#include "clusterd/effects/shown.h"
#include "clusterd/effects/trial_answer.h"
#include "proto/message.h"
#include "resource/effects/comparison.h"
#include "tests/unit/brain_world.h"

static Hv__TryResponse *tried;	   /* the latest answer, not worded */
static Hv__HostFindings *findings; /* for the next trials; may be NULL */

/* The commands are taken as prepared. */
static inline Hv__TryResponse *try_all(const Hv__Command *commands, size_t count, uint32_t topics)
{
	_cleanup_message_ Hv__ForecastTrial *q = MESSAGE_NEW(forecast_trial);
	struct image *state = brain_encode(w->c);

	q->proposer = 1;
	q->topics = topics;
	q->with_survive = true;
	q->findings = findings ? message_copy(&findings->base) : NULL;
	for (size_t i = 0; i < count; i++) {
		Hv__TrialCommand *item = MESSAGE_NEW(trial_command);

		item->command = message_copy(&commands[i].base);
		item->prepared = item->in_turn = true;
		MESSAGE_APPEND(q, commands, item);
	}
	message_freep(&tried);
	tried = trial_answer(q, state);
	image_unref(state);
	return tried;
}

/* As in the answer to a real command. */
static inline Hv__Effects *told_effects(const Hv__Command *cmd)
{
	Hv__Effects *effects = try_all(cmd, 1, effects_beyond(w->c, cmd))->effects;

	effects_keep_unasked(effects);
	effects_word(effects);
	return effects;
}

/* A line for each effect, with "! " before those that were not asked for. */
static inline const char *lines_of(Hv__Effects *effects)
{
	static char text[4096];
	size_t len = 0;

	*text = '\0';
	effects_word(effects);
	for (size_t i = 0; i < effects->n_effects && len < sizeof(text); i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s\n",
					effects->effects[i]->asked ? "" : "! ",
					effects->effects[i]->text);
	return text;
}

static inline Hv__Command command_of(unsigned body_case, void *body)
{
	Hv__Command cmd = HV__COMMAND__INIT;

	cmd.body_case = body_case;
	cmd.vm_start = body; /* of a union */
	cmd.actor = "root@host1";
	return cmd;
}

static inline const char *try_body(unsigned body_case, void *body, uint32_t topics)
{
	const Hv__Command cmd = command_of(body_case, body);

	return lines_of(try_all(&cmd, 1, topics)->effects);
}
#define TRIED(BODY, body) try_body(HV__COMMAND__BODY_##BODY, body, ~TOPIC(PROTECTION))

#endif
