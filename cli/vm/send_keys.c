/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm send-keys`. All keys are worked out first, so that a mistake presses none. */
#include "base/text_decode.h"
#include "cli/file.h"
#include "cli/query.h"
#include "cli/vm/keyboard.h"

#include <jansson.h>

#define HELP "hvcluster help vm send-keys"
#define TEXT_BYTES_MAX 65536

static enum hv_rc add_text(struct cli *cli, struct keyboard *k, char **ret_why)
{
	const char *given = cli->options.typed_text;
	char *text = NULL;
	size_t len = strlen(given);
	enum hv_rc rc = HV_OK;

	if (strcmp(given, "-") == 0)
		rc = file_read(given, cli->in, TEXT_BYTES_MAX, &text, &len, ret_why);
	else
		text = hv_xstrdup(given);
	if (rc != HV_OK)
		return rc;
	text_normalize(&text, &len);
	if (strlen(text) == len) {
		rc = keyboard_type(k, text, ret_why);
	} else {
		*ret_why = hv_xstrdup("standard input is no text");
		rc = HV_BAD_INPUT;
	}
	secret_free(text);
	return rc;
}

static enum hv_rc read_keys(struct cli *cli, struct keyboard *k)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = keyboard_init(k, cli->options.layout ? cli->options.layout : "us", &why);
	const char *about = "--layout";

	if (rc == HV_OK && cli->options.typed_text) {
		about = "--text";
		rc = add_text(cli, k, &why);
	}
	for (size_t i = 1; rc == HV_OK && i < cli->n_args; i++) {
		about = "KEYS";
		rc = keyboard_press(k, cli->args[i], &why);
	}
	if (rc != HV_OK)
		return cli_fail(cli, rc, HELP, ABOUT("%s") "no key was pressed: %s", about, why);
	return k->presses ? HV_OK
			  : cli_fail(cli, HV_USAGE, HELP, "name KEYS, or give a " OPT("--text"));
}

enum hv_rc cmd_vm_send_keys(struct cli *cli)
{
	_cleanup_(keyboard_done) struct keyboard k = {0};
	_cleanup_replies_ struct host_replies r = {0};
	Hv__KeyPresses request = HV__KEY_PRESSES__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_SEND_KEYS, .request = &request.base, .vm = cli->args[0]};
	enum hv_rc rc = read_keys(cli, &k);

	request.codes = (ProtobufCBinaryData){k.len, k.codes};
	if (rc == HV_OK)
		rc = cli_query_one(cli, &query, &r);
	if (rc != HV_OK)
		return rc;
	if (cli->options.json)
		json_show(cli, r.response,
			  json_pack("{s:s,s:s,s:i}", "vm", query.vm, "node", r.at[0].node,
				    "presses", (int)k.presses),
			  false);
	else
		out_printf(&cli->out, PLAIN, "vm %s: %zu %s pressed\n", query.vm, k.presses,
			   k.presses == 1 ? "key" : "keys");
	return HV_OK;
}
