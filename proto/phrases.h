/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * phrases.h - parts of sentences by which a program recognises a text whose message has no code for it.
 *
 * Hosts of other releases send and search for the same words, so they must not change. Do not add to
 * them: a new case gets a field or a code.
 */
#ifndef HV_PROTO_PHRASES_H
#define HV_PROTO_PHRASES_H

/* In the faults of a host's setup. */
#define PHRASE_NO_STARTS "can be started here" /* follows "no VM" or "nothing" */
#define PHRASE_LACKS_NETWORK "it lacks network"
#define PHRASE_CERTIFICATE_EXPIRES "migrations then fail"

/* Begins an obstacle of a CanRunAnswer. */
#define PHRASE_BAD_DEFINITION "libvirt refuses"

/* In the text of a failed operation. A VM's name and the closing quote follow. */
#define PHRASE_EDIT_VM "use 'hvcluster vm edit "

/* Remarks on a VM of `backups restore`, which both its plan and its operation give. */
#define PHRASE_RESTORED_SINCE "it is left as it is, because another command has restored it since"
#define PHRASE_SITE_MAY_RUN "a paired site may run it"

#endif
