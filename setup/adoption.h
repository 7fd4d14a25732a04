/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * adoption.h - makes a host of an existing corosync cluster a member. corosync and its files stay as
 * they are.
 *
 * Tokens need the replicated log, which works only when most hosts are members. So hosts prove
 * themselves with the secret that they share already, corosync's key: the certificate request and the
 * answer each carry an HMAC under that key. The host with the lowest node id makes the CA, so hosts that
 * are adopted at the same time cannot make two.
 */
#ifndef HV_SETUP_ADOPTION_H
#define HV_SETUP_ADOPTION_H

#include "setup/corosync_conf.h"
#include "setup/join_ask.h"
#include "setup/member.h"

#define ADOPTION_MAC_LEN 32

bool adoption_begun(const char *root);
/* Does this host have the cluster's CA already? */
bool adoption_has_ca(const char *root);
/* corosync's key file. The caller frees. */
char *adoption_key_file(const char *root, const struct ring_conf *conf);
/* HMAC-SHA256 of a request (`ca` ""), or of the answer to it (`ca`: the CA's certificate). */
enum hv_rc adoption_mac(const char *key_file, const Hv__JoinAdopt *request, const char *ca,
			uint8_t ret[ADOPTION_MAC_LEN], char **ret_why);
bool adoption_mac_equal(const ProtobufCBinaryData *received, const uint8_t mac[ADOPTION_MAC_LEN]);

/* For the host that makes the CA, and for the others. Each list ends with a NULL. */
extern const struct member_step adoption_first_steps[], adoption_further_steps[];

#endif
