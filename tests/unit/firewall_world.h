/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firewall_world.h - the projects red and blue, red's owner ann, and the firewall's commands in short. */
#ifndef HV_TESTS_FIREWALL_WORLD_H
#define HV_TESTS_FIREWALL_WORLD_H

#include "base/access_token.h"
#include "resource/state/firewall.h"
#include "tests/unit/replica_world.h"

#include <stdio.h>

#define MAC(last) "52:54:00:00:00:" last
#define NIC(last, bridge)                                                                          \
	"<interface type='bridge'><mac address='" MAC(last) "'/><source bridge='" bridge           \
							    "'/></interface>"
#define SENT(BODY, body) sent(HV__COMMAND__BODY_##BODY, body)
#define AS_ANN(call) (by_ann = true, (call), by_ann = false, w->rc)
#define must(call) cr_assert_eq((call), HV_OK, "%s", w->text)
#define refused(call, code, words)                                                                 \
	cr_expect((call) == (code) && strstr(w->text, words), "%s: %s", hv_rc_name(w->rc), w->text)

static bool by_ann;

static inline enum hv_rc sent(unsigned body_case, void *body)
{
	_cleanup_free_ char *hash = access_token_hash("ann");
	Hv__Command cmd = HV__COMMAND__INIT;

	cmd.body_case = body_case;
	cmd.vm_start = body; /* of a union */
	cmd.grantee = by_ann ? hash : "";
	command(w, &cmd);
	return w->rc;
}

static inline void add_part(Hv__FirewallSet *set, char *word)
{
	Hv__FirewallParts *p = *word == '-' ? set->removed : set->added;
	const char *key = strsep(&word, "=");

	key += *key == '-';
#define X(list)                                                                                    \
	if (text_starts(#list, key))                                                               \
		MESSAGE_APPEND(p, list, hv_xstrdup(word));
	FIREWALL_LISTS(X)
	X(vms)
#undef X
}

/* "add db allow=tcp/22 tag=db", "set db -vm=web1" or "replace db". The caller frees. */
static inline Hv__FirewallSet *group_command(const char *line)
{
	_cleanup_free_ char *words = hv_xstrdup(line);
	Hv__FirewallSet *set = MESSAGE_NEW(firewall_set);
	char *rest = words;
	const char *verb = strsep(&rest, " ");

	set->adds = strcmp(verb, "add") == 0;
	set->replaces = strcmp(verb, "replace") == 0;
	set->added = MESSAGE_NEW(firewall_parts);
	set->removed = MESSAGE_NEW(firewall_parts);
	message_set(&set->name, strsep(&rest, " "));
	while (rest)
		add_part(set, strsep(&rest, " "));
	return set;
}

static inline enum hv_rc firewall(const char *line)
{
	_cleanup_message_ Hv__FirewallSet *set = group_command(line);

	return SENT(FIREWALL_SET, set);
}

static inline enum hv_rc remove_group(char *name, bool force)
{
	Hv__FirewallRemove m = HV__FIREWALL_REMOVE__INIT;

	m.name = name;
	m.force = force;
	return SENT(FIREWALL_REMOVE, &m);
}

static inline enum hv_rc put(char *name, char *key, char *value)
{
	Hv__KeyValue pair = HV__KEY_VALUE__INIT, *list = &pair;
	Hv__VmSet m = HV__VM_SET__INIT;

	pair.key = key;
	pair.value = value;
	m.name = name;
	m.attributes = &list;
	m.n_attributes = 1;
	return SENT(VM_SET, &m);
}

/* The project allows the tags app, bad, db and web. */
static inline void add_project(char *name)
{
	Hv__ProjectSet m = HV__PROJECT_SET__INIT;

	m.name = name;
	m.adds = true;
	m.given = (char *[]){"tags"};
	m.n_given = 1;
	m.tags = (char *[]){"app", "bad", "db", "web"};
	m.n_tags = 4;
	must(SENT(PROJECT_SET, &m));
}

static inline enum hv_rc assign(char *name, char *project)
{
	Hv__ProjectAssign m = HV__PROJECT_ASSIGN__INIT;

	m.project = project;
	m.vms = &name;
	m.n_vms = 1;
	return SENT(PROJECT_ASSIGN, &m);
}

static inline void grant_ann(char *role, char *project, char *name)
{
	Hv__GrantSet m = HV__GRANT_SET__INIT;

	m.who = "token:ann";
	m.role = role;
	m.project = project;
	m.vm = name;
	must(SENT(GRANT_SET, &m));
}

/* Valid until the next call. */
static inline Hv__VmAdd *described(char *name, char *project, const char *nics)
{
	static char xml[4096];
	static Hv__VmAdd m;

	snprintf(xml, sizeof(xml), "<domain><devices>%s</devices></domain>", nics);
	m = definition_of(&(Hv__ReplicaWord){.name = name, .uuid = (char *)uuid_of(name)});
	m.xml = xml;
	m.project = project;
	return &m;
}

static inline void add_vm(char *name, char *project, const char *nics)
{
	must(SENT(VM_ADD, described(name, project, nics)));
}

static inline void with_projects(void)
{
	_cleanup_free_ char *hash = access_token_hash("ann");
	Hv__AccessTokenAdd token = HV__ACCESS_TOKEN_ADD__INIT;

	w = world_new(2);
	add_project("red");
	add_project("blue");
	token.name = "ann";
	token.role = "none";
	token.hash = hash;
	must(SENT(ACCESS_TOKEN_ADD, &token));
	grant_ann("owner", "red", "");
}

#endif
