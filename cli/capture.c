/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/capture.h"

#include "cli/document.h"

#include <jansson.h>

void capture_begin(struct cli *cli, struct capture *c)
{
	document_flush(cli);
	*c = (struct capture){
	    .out = cli->out, .json = cli->options.json, .notices = steal_ptr(cli->notices)};
	fflush(cli->out.file);
	cli->out = (struct out){.file = open_memstream(&c->text, &c->len)};
	hv_assert(cli->out.file);
	cli->options.json = true;
}

void capture_end(struct cli *cli, struct capture *c, json_t *into)
{
	json_auto_t *printed = NULL, *given = steal_ptr(cli->notices);

	document_flush(cli);
	cli->notices = c->notices;
	fclose(cli->out.file);
	cli->out = c->out;
	cli->options.json = c->json;
	printed = json_loads(c->text, 0, NULL);
	json_object_del(printed, "answered_by");
	json_object_del(printed, "stale");
	json_object_del(printed, "notices");
	json_object_update(into, printed);
	if (!json_object_get(into, "notices"))
		json_object_set_new(into, "notices", json_array());
	json_array_extend(json_object_get(into, "notices"), given);
	free(c->text);
}
