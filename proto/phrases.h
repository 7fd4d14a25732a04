/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * phrases.h - reads the sentences that come without codes (code_list.h): those of releases up to
 * 0.19.0, and of logs and states from below level 20. Pure.
 *
 * No other file searches our own sentences (tests/structure/sentences.py). Do not add a phrase: a new
 * case gets a code.
 */
#ifndef HV_PROTO_PHRASES_H
#define HV_PROTO_PHRASES_H

#include "proto/code_list.h"

#include <stdbool.h>

/*
 * Below level 20 the hosts go by these words, and by HV_WARNING (ids.h). So a sentence that has one
 * keeps it, as long as a cluster can be upgraded from there.
 */
#define PHRASE_MISSING "does not exist"		      /* follows the file's name */
#define PHRASE_CHANGED "has changed since the import" /* likewise */
#define PHRASE_BAD_DEFINITION "libvirt refuses"
#define PHRASE_NO_STARTS "can be started here" /* follows "no VM" or "nothing" */
#define PHRASE_LACKS_NETWORK "it lacks network"
#define PHRASE_CERTIFICATE_EXPIRES "migrations then fail"
#define PHRASE_UNCHANGED "it was so already"
#define PHRASE_IN_DOUBT "data may be lost"
#define PHRASE_SILENCE "waiting for an answer from"
#define PHRASE_VERIFY "verify the backups on "
#define PHRASE_NO_ROOM "free some space"
#define PHRASE_NO_FAILOVER "no automatic failover: "
#define PHRASE_BY_DEVICE "fence device"
#define PHRASE_BY_WATCHDOG "its watchdog"
#define PHRASE_OFFLINE "the host is not online"

/* Which of the `wanted` codes hold? `text`, which may be NULL, counts only without CODE_KNOWN. */
uint32_t codes_among(uint32_t codes, uint32_t wanted, const char *text);

/* ---- of texts without codes */

/* Does a verdict name an obstacle of this file, other than a change? */
bool phrases_lacks_file(const char *verdict, const char *file);
/* Does an obstacle have this subject? */
bool phrases_is_about(const char *obstacle, const char *subject);
/* Of a start's result, only the beginning counts. `text` may be NULL. */
bool phrases_begins_with_warning(const char *text);
/* The part of HostSetup.lacking_networks behind the guests that are cut off, or NULL. */
const char *phrases_lacking_networks(const char *text);
/* Does a replica's problem say that the VM's own disk cannot be read? */
bool phrases_source_is_unreadable(const char *problem);
/* Does the hint of a refusal from below level 19 ask to remove the VM's replica first? */
bool phrases_replica_is_obstacle(const char *hint);
/* Does this warning of release 0.1.0 say that the cluster is disarmed? */
bool phrases_is_disarmed(const char *warning);
/* The level in the output of `clusterd --version`. */
unsigned phrases_level(const char *version);
/* Turns each "host" into the word of the releases below level 18. */
void phrases_say_node(char *text);

/* ---- of texts of every release. These only choose what is shown, and have a harmless default */

/* In the text of a failed operation. A VM's name and the closing quote follow. */
#define PHRASE_EDIT_VM "use 'hvcluster vm edit "
/* A cause of the condition disk-witness. */
#define PHRASE_UNSHARED "the other host's writes do not show there in time"

/* The command that follows PHRASE_EDIT_VM, or NULL. Malloc'ed. */
char *phrases_edit_command(const char *text);
bool phrases_is_unshared(const char *cause);
/* The length of the words "the same command" at the text's beginning, or 0. */
size_t phrases_same_command(const char *text);
/* Does a cause that declares nothing (wording.h) quote this value, or name this path or option? */
bool phrases_repeats(const char *cause, const char *value);
/* Does a remedy begin with a command, which must not get a capital? */
bool phrases_is_command(const char *remedy);
/* The text without HV_WARNING in front. */
const char *phrases_after_warning(const char *text);
/* The cause in a condition's text (base/condition.h), or NULL if it has another subject. */
const char *phrases_cause(const char *text, const char *subject);
/* Cuts "FAULT; REMEDY" or "FAULT: REMEDY" in two, and returns the second part, or NULL. */
const char *phrases_cut_remedy(char *text);
/* An error from the file's name on, or NULL. */
const char *phrases_from_file(const char *error, const char *path);
/* Does a reason's text quote libvirt's error for a disk that it cannot open? `text` may be NULL. */
bool phrases_libvirt_lacks_disk(const char *text);

#endif
