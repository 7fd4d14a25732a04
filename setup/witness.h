/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * witness.h - gets the cluster's certificate from a witness, the host that runs corosync-qnetd.
 *
 * The witness needs nothing of hvcluster. It runs one shell script, which contains the certificate
 * request and prints the *answer*: the witness's CA and the signed certificate, both PEM. Neither script
 * nor answer is secret.
 */
#ifndef HV_SETUP_WITNESS_H
#define HV_SETUP_WITNESS_H

#include "setup/qdevice.h"

#define WITNESS_SCRIPT "/etc/hvcluster/witness.sh"
#define WITNESS_ANSWER QDEVICE_DB "/witness-answer.pem"

/* Replaces this host's certificate database by one with a new key, and writes WITNESS_SCRIPT. */
enum hv_rc witness_request(const char *cluster, char **ret_why);
/*
 * Runs the script by ssh, which may ask for a password, and writes WITNESS_ANSWER. `login`: USER@HOST.
 * HV_IO: no ssh connection. Messages of ssh and of the script go to standard error.
 */
enum hv_rc witness_sign(const char *login, char **ret_why);
/* Has this machine signed as that cluster's witness? It may have been replaced since. */
bool witness_was_here(const char *cluster);
/* Imports an answer into this host's certificate database. */
enum hv_rc witness_import(const char *answer_file, char **ret_why);

#endif
