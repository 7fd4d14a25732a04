/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/daemon/redfish.h"

#include "api/daemon/answer.h"
#include "proto/redfish.h"

static const char versions[] = "{\"v1\":\"" REDFISH_ROOT "\"}\n";
static const char root[] =
    "{\"@odata.id\":\"" REDFISH_ROOT "\",\"@odata.type\":\"#ServiceRoot.v1_0_0.ServiceRoot\","
    "\"Id\":\"RootService\",\"Name\":\"hvcluster\",\"RedfishVersion\":\"1.0.0\","
    "\"Systems\":{\"@odata.id\":\"" REDFISH_SYSTEMS "\"},\"Links\":{}}\n";

bool redfish_answer_root(struct connection *c)
{
	const struct request *r = c->x.request;
	size_t depth = r->n_path - !*r->path[r->n_path - 1];
	const char *text = depth == 1 ? versions : root;

	if (!request_is_redfish(r) || !(request_is(r, "GET") || request_is(r, "HEAD")) ||
	    depth > 2 || (depth == 2 && strcmp(r->path[1], "v1") != 0))
		return false;
	answer_begin(c, 200, (int64_t)strlen(text),
		     "Content-Type: application/json\r\n" DATA_POLICY);
	answer_add(c, text, strlen(text), true, false);
	answer_end(c);
	return true;
}
