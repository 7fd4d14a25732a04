/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/capture.h"

#include <jansson.h>

void capture_begin(struct cli *cli, struct capture *c)
{
	*c = (struct capture){.out = cli->out, .json = cli->options.json};
	fflush(cli->out.file);
	cli->out = (struct out){.file = open_memstream(&c->text, &c->len)};
	hv_assert(cli->out.file);
	cli->options.json = true;
}

void capture_end(struct cli *cli, struct capture *c, json_t *into)
{
	json_auto_t *printed = NULL;

	fclose(cli->out.file);
	cli->out = c->out;
	cli->options.json = c->json;
	printed = json_loads(c->text, 0, NULL);
	json_object_del(printed, "answered_by");
	json_object_del(printed, "stale");
	json_object_update(into, printed);
	free(c->text);
}
