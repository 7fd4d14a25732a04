/* SPDX-License-Identifier: GPL-2.0-or-later */
/* openapi.h - the description of the routes (OpenAPI 3.1), made from the same tables as they are. */
#ifndef HV_API_WORKER_OPENAPI_H
#define HV_API_WORKER_OPENAPI_H

struct json_t;

struct json_t *openapi_description(void);

#endif
