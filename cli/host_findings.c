/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/host_findings.h"

#include "base/clock.h"
#include "cli/output/notice.h"
#include "cli/query.h"
#include "proto/effect_list.h"
#include "proto/message.h"
#include "proto/move_obstacles.h"

#include <string.h>
#include <unistd.h>

#define ANSWER_MS 5000 /* the page waits for a dry run while its user types */
#define SURVEY_MS 10000

/* The hosts and clusterd parse the XML. A wrong match here only misses a finding. The caller frees. */
static char *text_of_element(const char *xml, const char *tag)
{
	const char *text = strstr(xml, tag);

	if (!text)
		return hv_xstrdup("");
	text += strlen(tag);
	text += strspn(text, " \t\r\n");
	return hv_xstrndup(text, strcspn(text, " \t\r\n<"));
}

static const Hv__VmAdd *add_of(const Hv__TryRequest *held)
{
	return held->command->body_case == HV__COMMAND__BODY_VM_ADD ? held->command->vm_add : NULL;
}

static bool is_late(struct cli *cli, uint64_t end_ms, const char *question)
{
	if (mono_ms() < end_ms)
		return false;
	cli_notice(cli, NOTICE_NOT_CHECKED,
		   "there was no time to ask the hosts for every VM whether it %s", question);
	return true;
}

/* ---- guests that run already */

static void find_guest(struct cli *cli, char *uuid, Hv__HostFindings *to)
{
	Hv__DomainQuery request = HV__DOMAIN_QUERY__INIT;
	const struct host_query query = {.kind = HV_QUERY_FIND_DOMAIN,
					 .request = &request.base,
					 .all = true,
					 .quiet = true,
					 .timeout_ms = ANSWER_MS};
	_cleanup_replies_ struct host_replies hosts = {0};

	request.uuid = uuid;
	if (cli_query(cli, &query, &hosts) != HV_OK)
		return;
	for (const struct host_reply *h = hosts.at; h < hosts.at + hosts.count; h++) {
		const Hv__DomainFound *found = h->body;
		Hv__FoundGuest *guest;

		if (!found || !found->running)
			continue;
		guest = MESSAGE_NEW(found_guest);
		guest->uuid = text_of_element(found->xml, "<uuid>"); /* in the usual spelling */
		guest->node = hv_xstrdup(h->node);
		guest->paused = found->paused;
		MESSAGE_APPEND(to, guests, guest);
	}
}

void host_findings_add_guests(struct cli *cli, Hv__TryRequest *const *held, size_t count,
			      Hv__HostFindings *to)
{
	const uint64_t end_ms = mono_ms() + SURVEY_MS;

	for (size_t i = 0; i < count; i++) {
		const Hv__VmAdd *add = add_of(held[i]);
		_cleanup_free_ char *uuid = text_of_element(add ? add->xml : "", "<uuid>");

		if (!*uuid)
			continue;
		if (is_late(cli, end_ms, "runs already"))
			return;
		find_guest(cli, uuid, to);
	}
}

/* ---- starts that would fail */

/* NULL: these commands do not add the VM. */
static char *new_definition(Hv__TryRequest *const *held, size_t count, const char *vm)
{
	for (size_t i = 0; i < count; i++) {
		const Hv__VmAdd *add = add_of(held[i]);
		_cleanup_free_ char *in_xml = add ? text_of_element(add->xml, "<name>") : NULL;

		if (add && strcmp(*add->name ? add->name : in_xml, vm) == 0)
			return add->xml;
	}
	return NULL;
}

static void add_obstacle(Hv__MoveObstacles *to, const char *vm, const char *node, const char *text)
{
	move_obstacles_add(to, vm, node, text);
	if (geteuid() != 0 &&
	    move_obstacles_within(to, MOVE_OBSTACLES_USER_BYTES).n_items < to->n_items)
		message_freep(&to->items[--to->n_items]);
}

/* `xml` is NULL for a VM of the cluster. */
static void check_start(struct cli *cli, const char *vm, char *xml, Hv__MoveObstacles *to)
{
	Hv__CanRunQuery request = HV__CAN_RUN_QUERY__INIT;
	const struct host_query query = {.kind = xml ? HV_QUERY_CAN_RUN : HV_QUERY_CAN_START,
					 .request = xml ? &request.base : NULL,
					 .vm = xml ? NULL : vm,
					 .all = true,
					 .quiet = true,
					 .timeout_ms = ANSWER_MS};
	_cleanup_replies_ struct host_replies hosts = {0};

	request.xml = xml;
	request.starts = true;
	if (cli_query(cli, &query, &hosts) != HV_OK)
		return;
	for (const struct host_reply *h = hosts.at; h < hosts.at + hosts.count; h++) {
		const Hv__CanRunAnswer *answer = h->body;

		if (answer && answer->n_obstacles)
			add_obstacle(to, vm, h->node, answer->obstacles[0]->text);
	}
}

/* The hosts see the present files and definitions, which a task may replace before the start. */
static bool may_change_files(Hv__TryRequest *const *held, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (effect_row_of(held[i]->command->body_case).topics & TOPIC(DATA))
			return true;
	return false;
}

static bool boots(const Hv__Effect *e)
{
	return effect_kind_of(e) == effect_kind_info(EFFECT_VM_STARTS) ||
	       effect_kind_of(e) == effect_kind_info(EFFECT_VM_RESTARTS);
}

bool host_findings_add_starts(struct cli *cli, Hv__TryRequest *const *held, size_t count,
			      const Hv__Effects *effects, Hv__HostFindings *to)
{
	const uint64_t end_ms = mono_ms() + SURVEY_MS;
	bool late = false;

	if (!effects || may_change_files(held, count))
		return false;
	to->starts = MESSAGE_NEW(move_obstacles);
	for (size_t i = 0; i < effects->n_effects && !late; i++) {
		const Hv__Effect *e = effects->effects[i];

		for (size_t k = 0; boots(e) && k < e->n_vms && !late; k++) {
			late = is_late(cli, end_ms, "can start");
			if (!late)
				check_start(cli, e->vms[k], new_definition(held, count, e->vms[k]),
					    to->starts);
		}
	}
	return to->starts->n_items;
}
