/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The remote API's settings. */
#include "clusterd/requests/views.h"
#include "proto/message.h"
#include "resource/state/api.h"

enum hv_rc view_api(const struct view *v, const Hv__ApiRequest *req, Hv__ControlResponse *r)
{
	r->body_case = HV__CONTROL_RESPONSE__BODY_API;
	r->api = MESSAGE_NEW(api_response);
	r->api->settings = MESSAGE_NEW(api_settings);
	r->api->settings->enabled = cluster_api(v->c)->enabled;
	return HV_OK;
}
