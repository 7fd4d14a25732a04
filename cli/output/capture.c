/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/capture.h"

#include "cli/output/document.h"

#include <jansson.h>

void capture_begin(struct cli *cli, struct capture *c)
{
	document_flush(cli);
	*c = (struct capture){.out = cli->out, .json = cli->options.json};
	c->notices = steal_ptr(cli->notices);
	fflush(cli->out.file);
	cli->out = (struct out){.file = open_memstream(&c->text, &c->len)};
	hv_assert(cli->out.file);
	cli->options.json = true;
}

/* A reader of the whole document finds every warning in one place. */
static void pass_warnings_on(struct cli *cli, const json_t *notices, json_t *vm)
{
	for (size_t i = 0; i < json_array_size(notices); i++) {
		json_auto_t *copy = json_copy(json_array_get(notices, i));

		if (strcmp(json_string_value(json_object_get(copy, "level")), "warning") != 0)
			continue;
		if (!cli->notices)
			cli->notices = json_array();
		json_object_set(copy, "vm", vm);
		json_array_append(cli->notices, copy);
	}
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
	if (c->json)
		pass_warnings_on(cli, given, json_object_get(into, "name"));
	free(c->text);
}
