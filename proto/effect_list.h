/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * effect_list.h - the kinds of effects that a change can have, and their topics. Pure.
 *
 * Each topic has one function that compares two states (resource/effects/comparison.h). Scripts match on
 * the codes, so a code is never renamed. doc/internals/recipes.md says how to add a kind.
 */
#ifndef HV_PROTO_EFFECT_LIST_H
#define HV_PROTO_EFFECT_LIST_H

#include "base/base.h"
#include "proto/effects.pb-c.h"
#include "proto/log.pb-c.h"

/* clang-format off */
/*        NAME, name, for people */
#define EFFECT_TOPICS(X) \
	X(VMS,        vms,        "running VMs") \
	X(PROTECTION, protection, "the VMs' protection") \
	X(BACKUPS,    backups,    "backups") \
	X(RULES,      rules,      "rules") \
	X(PROJECTS,   projects,   "projects") \
	X(REPLICAS,   replicas,   "replication") \
	X(TIES,       ties,       "what a VM from the trash belonged to") \
	X(FIREWALL,   firewall,   "the firewall") \
	X(DATA,       data,       "data and room") \
	X(ROLES,      roles,      "roles")

/*
 * A sentence is the VMs' names, the words for one VM or for several, and the detail. In the words '@'
 * stands for the object, and '#' for the bytes. The rows are in the order in which people read them.
 */
/*        NAME, code, topic, weight, words for one VM or none, words for several */
#define EFFECT_KINDS(X) \
	X(VM_STOPS,              "vm-stops",              VMS,        GRAVE,   "stops", "stop") \
	X(VM_RESTARTS,           "vm-restarts",           VMS,        GRAVE,   "restarts on @", "restart on @") \
	X(VM_CANNOT_START,       "vm-cannot-start",       VMS,        WARNING, "cannot start", "cannot start") \
	X(VM_STUCK,              "vm-stuck",              VMS,        WARNING, "cannot leave @", "cannot leave @") \
	X(VM_REMOVED,            "vm-removed",            VMS,        WARNING, "is removed", "are removed") \
	X(PORT_OPENS,            "port-opens",            FIREWALL,   GRAVE,   "becomes OPEN", "become OPEN") \
	X(VM_STAYS_OPEN,         "vm-stays-open",         FIREWALL,   WARNING, "stays OPEN to everybody", "stay OPEN to everybody") \
	X(GUARD_GOES,            "guard-goes",            FIREWALL,   WARNING, "loses a guard", "lose a guard") \
	X(DATA_DELETED,          "data-deleted",          DATA,       WARNING, "loses data for good", "lose data for good") \
	X(VM_UNPROTECTED,        "vm-unprotected",        PROTECTION, WARNING, "is no longer protected", "are no longer protected") \
	X(SURVIVE_BROKEN,        "survive-broken",        PROTECTION, WARNING, "the setting survive no longer holds", "") \
	X(VM_LOSES_BACKUPS,      "vm-loses-backups",      BACKUPS,    WARNING, "is no longer backed up by any job", "are no longer backed up by any job") \
	X(RETENTION_SHORTER,     "retention-shorter",     BACKUPS,    WARNING, "keeps fewer restore points on @", "keep fewer restore points on @") \
	X(VM_LEAVES_REPLICATION, "vm-leaves-replication", REPLICAS,   WARNING, "is no longer replicated to @", "are no longer replicated to @") \
	X(PORT_CLOSES,           "port-closes",           FIREWALL,   WARNING, "becomes closed", "become closed") \
	X(VM_LEAVES_GROUP,       "vm-leaves-group",       FIREWALL,   WARNING, "leaves firewall group @", "leave firewall group @") \
	X(VM_LEAVES_JOB,         "vm-leaves-job",         BACKUPS,    WARNING, "leaves backup job @", "leave backup job @") \
	X(VM_LEAVES_RULE,        "vm-leaves-rule",        RULES,      WARNING, "leaves rule @", "leave rule @") \
	X(VM_LEAVES_PROJECT,     "vm-leaves-project",     PROJECTS,   WARNING, "leaves project @", "leave project @") \
	X(VM_STAYS_OUT,          "vm-stays-out",          TIES,       WARNING, "comes back without @", "come back without @") \
	X(VM_REJOINS,            "vm-rejoins",            TIES,       NOTE,    "has @ again", "have @ again") \
	X(ROLE_LOST,             "role-lost",             ROLES,      NOTE,    "@ loses a role", "") \
	X(ROLE_GAINED,           "role-gained",           ROLES,      NOTE,    "@ gains a role", "") \
	X(VM_MOVES,              "vm-moves",              VMS,        NOTE,    "moves to @", "move to @") \
	X(VM_STARTS,             "vm-starts",             VMS,        NOTE,    "starts on @", "start on @") \
	X(VM_ADOPTED,            "vm-adopted",            VMS,        NOTE,    "is adopted on @, where it runs already", "are adopted on @, where they run already") \
	X(DATA_SET_ASIDE,        "data-set-aside",        DATA,       NOTE,    "has data moved to the trash", "have data moved to the trash") \
	X(ROOM_NEEDED,           "room-needed",           DATA,       NOTE,    "needs # on @", "need # on @")
/* clang-format on */

enum effect_topic {
#define X(NAME, ...) TOPIC_##NAME,
	EFFECT_TOPICS(X)
#undef X
	    N_TOPICS
};

enum effect_kind {
#define X(NAME, ...) EFFECT_##NAME,
	EFFECT_KINDS(X)
#undef X
	    N_EFFECT_KINDS
};

/* With the setting confirm_effects a terminal asks before a GRAVE effect. */
enum effect_weight { WEIGHT_NOTE, WEIGHT_WARNING, WEIGHT_GRAVE };

/* Members of sets. */
#define TOPIC(NAME) (UINT32_C(1) << TOPIC_##NAME)
#define EFFECT(NAME) (UINT32_C(1) << EFFECT_##NAME)

struct effect_kind_info {
	const char *code;
	enum effect_topic topic;
	enum effect_weight weight;
	const char *of_one, *of_several;
};

const struct effect_kind_info *effect_kind_info(enum effect_kind kind);
/* A later release's kind counts as a warning about running VMs. */
const struct effect_kind_info *effect_kind_of(const Hv__Effect *e);
uint32_t effect_kinds_of_topic(enum effect_topic topic);
/* The topic's words for people; the name itself if it is not known. */
const char *effect_topic_words(const char *name);

/* ---- lists. All messages are on the heap. */

/* Adds each topic of the set to `not_computed`, once. */
void effects_not_computed(Hv__Effects *all, uint32_t topics);
/* Counts and cuts the VMs of an effect that has all of them, and writes its text. */
void effect_word(Hv__Effect *e);
/* Words all effects, and cuts the list to what an answer can hold. */
void effects_word(Hv__Effects *all);
/* Drops the effects for which `keeps` is false. */
void effects_filter(Hv__Effects *all, bool (*keeps)(const void *user, Hv__Effect *e),
		    const void *user);
/* Is it a reason to ask first? An open port is one even if the command has asked for it. */
bool effect_needs_consent(const Hv__Effect *e);

/* ---- effect_rows.c */

struct effect_row {
	uint32_t topics; /* that the command can affect; no others are compared */
	uint32_t asked;	 /* kinds that are its purpose: for its VM if it has one, else for all */
};
struct effect_row effect_row_of(Hv__Command__BodyCase body);
/* The one VM that the command is about, or NULL. */
const char *effect_subject_of(const Hv__Command *cmd);

#endif
