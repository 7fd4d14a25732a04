/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/daemon/call.h"

#include "api/daemon/answer.h"
#include "api/daemon/heartbeat.h"
#include "api/daemon/log.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/utf8.h"
#include "proto/api.h"
#include "proto/api.pb-c.h"

#include <strings.h>
#include <sys/epoll.h>
#include <sys/un.h>

static struct sockaddr_un runner = {.sun_family = AF_UNIX};
static int poller = -1;

bool call_setup(const char *folder, int epoll_fd)
{
	poller = epoll_fd;
	return (size_t)snprintf(runner.sun_path, sizeof(runner.sun_path), "%s/" API_RUN_SOCKET,
				folder) < sizeof(runner.sun_path);
}

/* To the worker. */

static void put_call(struct connection *c)
{
	static Hv__ApiPair pairs[QUERY_PAIRS_MAX + PASSED_HEADERS_MAX], *list[ARRAY_SIZE(pairs)];
	struct exchange *x = &c->x;
	struct request *r = x->request;
	Hv__ApiCall call = HV__API_CALL__INIT;

	for (size_t i = 0; i < r->n_query + r->n_passed; i++) {
		const struct pair *from =
		    i < r->n_query ? &r->query[i] : &r->passed[i - r->n_query];

		list[i] = &pairs[i];
		hv__api_pair__init(list[i]);
		pairs[i].name = from->name;
		pairs[i].value = from->value;
	}
	call.token = x->token ? x->token : "";
	call.login = x->login;
	if (x->login) {
		call.origin = r->origin ? r->origin : "";
		call.seed = r->seed ? r->seed : "";
		call.client = c->address;
	}
	call.method = request_is(r, "HEAD") ? "GET" : r->method;
	call.path = r->path;
	call.n_path = r->n_path;
	call.query = list;
	call.n_query = r->n_query;
	call.headers = list + r->n_query;
	call.n_headers = r->n_passed;
	call.body_bytes = r->body_bytes;
	call.chunked = r->chunked;
	call.websocket = r->websocket;
	channel_put(&x->worker, &call.base);
}

static void put_piece(struct exchange *x, const struct websocket_part *part, bool end)
{
	Hv__ApiPiece piece = HV__API_PIECE__INIT;

	piece.data = (ProtobufCBinaryData){.len = part->len, .data = part->data};
	piece.text = part->opcode == WEBSOCKET_TEXT;
	piece.more = part->more;
	piece.end = end;
	if (!x->worker_deaf)
		channel_put(&x->worker, &piece.base);
}

static void put_end(struct exchange *x)
{
	put_piece(x, &(struct websocket_part){0}, true);
}

/* False: the worker has not taken all yet. */
static bool flush(struct exchange *x)
{
	if (!x->worker_deaf && channel_write(&x->worker, SIZE_MAX) < 0)
		x->worker_deaf = true;
	return x->worker_deaf || !channel_backlog(&x->worker);
}

enum refusal call_begin(struct connection *c)
{
	struct exchange *x = &c->x;

	x->worker.fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (x->worker.fd < 0 ||
	    connect(x->worker.fd, (const struct sockaddr *)&runner, sizeof(runner)) < 0) {
		if (errno == EAGAIN)
			return REFUSAL_OVERLOADED;
		log_limited("cannot connect to %s: %s", runner.sun_path, strerror(errno));
		return REFUSAL_NO_RUNNER;
	}
	connection_enter(c, PHASE_CALL);
	x->body_moved_ms = mono_ms();
	put_call(c);
	if (!x->body_left && !x->request->websocket)
		put_end(x);
	if (x->body_left && x->request->expects_continue)
		buffer_printf(&c->out, "HTTP/1.1 100 Continue\r\n\r\n");
	return REFUSAL_NONE;
}

static void send_chunk(struct connection *c, size_t len)
{
	struct exchange *x = &c->x;
	bool is_data;
	ptrdiff_t used = chunks_read(&x->chunks, c->in.data, len, &is_data);

	if (used < 0) {
		answer_refuse(c, REFUSAL_BAD_CHUNKS);
		return;
	}
	if (is_data)
		put_piece(
		    x, &(struct websocket_part){.data = (uint8_t *)c->in.data, .len = (size_t)used},
		    false);
	if (x->chunks.state == CHUNK_DONE) {
		x->body_left = 0;
		put_end(x);
	}
	connection_drop_input(c, (size_t)used);
}

static bool send_body(struct connection *c)
{
	struct exchange *x = &c->x;
	size_t len = c->in.len < API_PIECE_MAX ? c->in.len : API_PIECE_MAX;

	if (len > x->body_left)
		len = (size_t)x->body_left;
	if (!len)
		return false;
	x->body_moved_ms = mono_ms();
	if (x->request->chunked) {
		send_chunk(c, len);
		return true;
	}
	x->body_left -= len;
	put_piece(x, &(struct websocket_part){.data = (uint8_t *)c->in.data, .len = len},
		  !x->body_left);
	connection_drop_input(c, len);
	return true;
}

static bool send_message(struct connection *c)
{
	struct exchange *x = &c->x;
	struct websocket_part part;
	ptrdiff_t used;

	/* Pongs must not pile up. */
	if (!c->in.len || c->out.len > 2 * API_PIECE_MAX)
		return false;
	used = websocket_read(&x->frames, (uint8_t *)c->in.data, c->in.len, API_PIECE_MAX, &part);
	if (!used)
		return false;
	if (used < 0) {
		websocket_put_close(&c->out, WEBSOCKET_BROKEN);
		connection_end_exchange(c);
		return true;
	}
	if (part.opcode == WEBSOCKET_CLOSE) {
		put_end(x);
		flush(x);
		answer_end(c);
		return true;
	}
	if (part.opcode == WEBSOCKET_PING)
		websocket_put(&c->out, WEBSOCKET_PONG, true, part.data, part.len);
	else if (part.opcode != WEBSOCKET_PONG && (part.len || !part.more))
		put_piece(x, &part, false);
	connection_drop_input(c, (size_t)used);
	return true;
}

/* From the worker. */

static void note_login(struct connection *c, unsigned status)
{
	if (c->x.token ? status == 401 : status / 100 == 4) {
		if (c->x.login != HV__LOGIN_STEP__LOGIN_PASSWORD) /* see api/worker/login_brake.h */
			peer_login_failed(c->peer, c->x.token);
		log_limited("failed login from %s", c->address);
	} else if (c->x.token && (status < 400 || status == 403))
		peer_token_accepted(c->x.token);
}

static bool begin_answer(struct connection *c, const Hv__ApiPiece *head)
{
	_cleanup_buffer_ struct buffer lines = {0};
	int64_t length = LENGTH_UNKNOWN;
	bool says_caching = false;

	if (head->status == 101 ? !c->x.request->websocket
				: head->status < 200 || head->status > 599)
		return false;
	for (size_t i = 0; i < head->n_headers; i++) {
		const char *name = head->headers[i]->name, *value = head->headers[i]->value;

		if (!*name || strpbrk(name, "\r\n: ") || strpbrk(value, "\r\n"))
			return false;
		says_caching |= strcasecmp(name, "cache-control") == 0;
		if (strcasecmp(name, "content-type") == 0)
			c->x.filler = heartbeat_filler(value);
		if (strcasecmp(name, "content-length") != 0)
			buffer_printf(&lines, "%s: %s\r\n", name, value);
		else if (!hv_parse_number(value, 0, INT64_MAX, &length))
			return false;
	}
	buffer_printf(&lines, "%s" DATA_POLICY, says_caching ? "" : "Cache-Control: no-store\r\n");
	/* nginx would hold a stream back until its buffer is full. */
	if (length == LENGTH_UNKNOWN)
		buffer_printf(&lines, "X-Accel-Buffering: no\r\n");
	note_login(c, head->status);
	if (*head->log_line)
		log_limited("%s (client %s)", utf8_clean(head->log_line), c->address);
	answer_begin(c, head->status, length, lines.data);
	return true;
}

/* False: the worker does not follow the protocol. */
static bool take_piece(struct connection *c, const Hv__ApiPiece *piece)
{
	/* Only a piece that says nothing else is an empty message. */
	bool has_data =
	    piece->data.len || piece->text || c->x.in_message || !(piece->status || piece->end);

	if (piece->data.len > API_PIECE_MAX ||
	    (c->x.status ? piece->status : !begin_answer(c, piece)))
		return false;
	if (has_data && !answer_add(c, piece->data.data, piece->data.len, piece->text, piece->more))
		return false;
	if (piece->data.len)
		c->x.in_line = piece->data.data[piece->data.len - 1] != '\n';
	/* HEAD does not wait for the end of a stream. */
	if (piece->end || request_is(c->x.request, "HEAD"))
		answer_end(c);
	return true;
}

static void give_up(struct connection *c, const char *why)
{
	log_limited("the worker for a request from %s %s", c->address, why);
	answer_refuse(c, REFUSAL_WORKER_GONE);
}

static bool receive_piece(struct connection *c)
{
	const uint8_t *frame;
	Hv__ApiPiece *piece;
	size_t len;
	int found = channel_next(&c->x.worker, &frame, &len);

	if (!found) {
		if (!channel_read(&c->x.worker)) {
			give_up(c, "has ended early");
			return true;
		}
		found = channel_next(&c->x.worker, &frame, &len);
	}
	if (!found)
		return false;
	piece = found > 0 ? hv__api_piece__unpack(NULL, len, frame) : NULL;
	if (!piece || !take_piece(c, piece))
		give_up(c, "does not follow the protocol");
	if (piece)
		hv__api_piece__free_unpacked(piece, NULL);
	return true;
}

bool call_step(struct connection *c)
{
	if (flush(&c->x) && (c->x.status == 101 ? send_message(c) : send_body(c)))
		return true;
	return connection_wants_output(c) && receive_piece(c);
}

void call_watch(struct connection *c)
{
	struct exchange *x = &c->x;
	struct epoll_event event = {.data.ptr = c};

	if (connection_wants_output(c))
		event.events |= EPOLLIN;
	if (!x->worker_deaf && channel_backlog(&x->worker))
		event.events |= EPOLLOUT;
	if (event.events == x->watched)
		return;
	/* Without events it leaves the set, which would report a hang-up again and again. */
	if (epoll_ctl(poller,
		      !event.events ? EPOLL_CTL_DEL
		      : x->watched  ? EPOLL_CTL_MOD
				    : EPOLL_CTL_ADD,
		      x->worker.fd, &event) < 0)
		give_up(c, "cannot be watched");
	else
		x->watched = event.events;
}
