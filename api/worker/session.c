/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/session.h"

#include "api/worker/pieces.h"
#include "api/worker/rest.h"
#include "api/worker/session_child.h"
#include "base/channel.h"
#include "base/child.h"
#include "base/file.h"
#include "base/frame_io.h"
#include "base/text.h"
#include "cli/output/document.h"
#include "proto/api.h"
#include "proto/message.h"

#include <jansson.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <sys/socket.h>

#define FIRST_MESSAGE_MS 10000
#define TURN_MS 1000
#define DROP_LINE_AND_END "\025\004" /* Ctrl-U, Ctrl-D */

struct session {
	struct call *call;
	struct session_child spec;
	struct child *child;
	int in, out, err; /* -1: closed. With a terminal, `err` is, and the others are its master */
	struct channel files;  /* to the child's descriptor 3 */
	bool files_broken;     /* the child reads no more */
	struct buffer message; /* of the client, so far */
	bool message_is_text;
	struct buffer input; /* that the child has not taken yet */
	bool input_begun, input_ended;
	bool end_typed; /* Ctrl-D on a terminal */
	struct passage passage;
	bool left; /* the caller has */
};

static void close_stream(int *fd)
{
	closep(fd);
	*fd = -1;
}

static void session_done(struct session *s)
{
	child_free(s->child);
	close_stream(&s->in);
	close_stream(&s->out);
	close_stream(&s->err);
	channel_close(&s->files);
	buffer_done(&s->message);
	buffer_done(&s->input);
}

/* An input that breaks off must not look whole. A question gets no answer. */
static void lose_caller(struct session *s)
{
	bool piped = s->passage.reads_input && s->input_begun && !s->spec.terminal;
	bool cut_off = (s->passage.needs_input || piped) && !s->input_ended && !s->end_typed;

	if (s->left)
		return;
	s->left = true;
	if (!s->passage.changes || cut_off)
		child_kill(s->child);
	else if (!s->spec.terminal)
		s->input_ended = true;
	shutdown(s->files.fd, SHUT_WR);
}

/* Takes the document. */
static void end_with(struct session *s, json_t *document)
{
	if (pieces_send_json(s->call->fd, document))
		pieces_end(s->call->fd);
	lose_caller(s);
}

/* ---- from the client */

/* 1: the message is whole; 0: not yet; -1: the caller has left, or does not follow the protocol. */
static int read_message(struct session *s, unsigned wait_ms)
{
	_cleanup_message_ Hv__ApiPiece *piece = NULL;

	if (frame_receive(s->call->fd, &hv__api_piece__descriptor, wait_ms, &piece) != HV_OK ||
	    piece->end || s->message.len + piece->data.len > CALL_JSON_MAX + 1)
		return -1;
	if (!s->message.len)
		s->message_is_text = piece->text;
	if (piece->data.len)
		buffer_add(&s->message, piece->data.data, piece->data.len);
	return !piece->more;
}

static struct winsize size_of(const json_t *terminal)
{
	return (struct winsize){
	    .ws_row = (unsigned short)json_integer_value(json_object_get(terminal, "rows")),
	    .ws_col = (unsigned short)json_integer_value(json_object_get(terminal, "columns"))};
}

static void pass_to_child(struct session *s, const char *data, size_t len, bool text)
{
	Hv__ApiPiece piece = HV__API_PIECE__INIT;

	piece.text = text;
	piece.end = !text && !len;
	do {
		piece.data = (ProtobufCBinaryData){len < API_PIECE_MAX ? len : API_PIECE_MAX,
						   (uint8_t *)data};
		channel_put(&s->files, &piece.base);
		data += piece.data.len;
		len -= piece.data.len;
	} while (len);
}

static void take_text(struct session *s)
{
	json_auto_t *message = json_loadb(s->message.data, s->message.len, 0, NULL);
	struct winsize size = size_of(json_object_get(message, "resize"));

	if (json_object_get(message, "resize"))
		ioctl(s->out, TIOCSWINSZ, &size);
	else if (json_object_get(message, "interrupt"))
		kill(child_pid(s->child), SIGINT);
	else
		pass_to_child(s, s->message.data, s->message.len, true);
}

static void take_input(struct session *s, const char *data, size_t len)
{
	s->input_begun = true;
	s->end_typed = s->end_typed || (s->spec.terminal && memchr(data, CEOF, len));
	s->input_ended = s->input_ended || (!len && !s->spec.terminal);
	if (len && s->in >= 0)
		buffer_add(&s->input, data, len);
}

static void hear_client(struct session *s)
{
	int whole = read_message(s, PIECE_WAIT_MS);
	const struct buffer *m = &s->message;

	if (whole < 0)
		lose_caller(s);
	if (whole <= 0 || !m->len)
		return;
	if (s->spec.bare)
		take_input(s, m->data, m->len);
	else if (s->message_is_text)
		take_text(s);
	else if (*m->data == CHANNEL_INPUT)
		take_input(s, m->data + 1, m->len - 1);
	else if (*m->data == CHANNEL_FILE)
		pass_to_child(s, m->data + 1, m->len - 1, false);
	s->message.len = 0;
}

static void feed_child(struct session *s)
{
	ssize_t n = s->input.len ? write(s->in, s->input.data, s->input.len) : 0;

	if (n < 0 && errno != EAGAIN && errno != EINTR)
		n = (ssize_t)s->input.len;
	if (n > 0) {
		s->input.len -= (size_t)n;
		memmove(s->input.data, s->input.data + n, s->input.len);
	}
	if (!s->input.len && s->input_ended)
		close_stream(&s->in);
	if (channel_backlog(&s->files) && channel_write(&s->files, SIZE_MAX) < 0 && !s->left)
		s->files_broken = true;
}

/* ---- from the child */

static void pass_output(struct session *s, int *fd, enum session_channel channel)
{
	char data[API_PIECE_MAX - 1];
	ssize_t n = read(*fd, data, sizeof(data));
	bool sent = true;

	if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
		close_stream(fd);
	if (n <= 0 || s->left)
		return;
	if (!s->spec.bare)
		sent = channel_message_send(s->call->fd, channel, data, (size_t)n);
	else if (channel == CHANNEL_OUTPUT)
		sent = pieces_send_message(s->call->fd, data, (size_t)n, false);
	if (!sent)
		lose_caller(s);
}

static void hear_child(struct session *s)
{
	_cleanup_message_ Hv__ApiPiece *piece = NULL;
	json_auto_t *message = NULL;
	const json_t *passed;

	if (frame_receive(s->files.fd, &hv__api_piece__descriptor, PIECE_WAIT_MS, &piece) !=
	    HV_OK) {
		channel_close(&s->files);
		return;
	}
	message = piece->text ? json_loadb((const char *)piece->data.data, piece->data.len, 0, NULL)
			      : NULL;
	passed = json_object_get(message, "passed");
	if (passed)
		s->passage = (struct passage){json_is_true(json_object_get(passed, "changes")),
					      json_is_true(json_object_get(passed, "reads_input")),
					      json_is_true(json_object_get(passed, "needs_input"))};
	else if (!s->left && !frame_send(s->call->fd, &piece->base, PIECE_WAIT_MS))
		lose_caller(s);
	/* The client sends no input unless it is asked to. */
	if (passed && !s->passage.reads_input && !s->spec.terminal)
		s->input_ended = true;
}

/* ---- the session */

static void look_at_login(struct session *s)
{
	json_t *refusal;

	client_done(&s->call->login);
	refusal = call_log_in(s->call);
	if (refusal)
		end_with(s, refusal);
}

static void turn(struct session *s)
{
	bool sends = channel_backlog(&s->files) && !s->files_broken && !s->left;
	struct pollfd p[] = {
	    {.fd = s->files.fd, .events = (short)(POLLIN | (sends ? POLLOUT : 0))},
	    {.fd = s->out, .events = POLLIN},
	    {.fd = s->err, .events = POLLIN},
	    {.fd = s->left ? -1 : s->call->fd,
	     .events = s->input.len || sends || s->files_broken ? POLLRDHUP : POLLIN},
	    {.fd = s->left ? -1 : s->call->login.fd, .events = POLLIN},
	    {.fd = s->input.len ? s->in : -1, .events = POLLOUT},
	};

	if (poll(p, ARRAY_SIZE(p), TURN_MS) == 0 && s->left && s->spec.terminal)
		take_input(s, DROP_LINE_AND_END, strlen(DROP_LINE_AND_END));
	if (p[0].revents & ~POLLOUT) /* first: the verdict of the gate decides about the rest */
		hear_child(s);
	if (p[1].revents)
		pass_output(s, &s->out, CHANNEL_OUTPUT);
	if (p[2].revents)
		pass_output(s, &s->err, CHANNEL_ERRORS);
	if (p[3].revents & POLLIN)
		hear_client(s);
	else if (p[3].revents)
		lose_caller(s);
	if (p[4].revents && !s->left)
		look_at_login(s);
	feed_child(s);
}

/* `terminal` may be NULL. False: errno. */
static bool start(struct session *s, const json_t *terminal)
{
	struct winsize size = size_of(terminal);
	int in[2] = {-1, -1}, out[2] = {-1, -1}, err[2] = {-1, -1}, files[2] = {-1, -1};
	bool ok = socketpair(AF_UNIX, SOCK_STREAM, 0, files) == 0 &&
		  (terminal ? openpty(&out[0], &out[1], NULL, NULL, &size) == 0
			    : pipe(in) == 0 && pipe(out) == 0 && pipe(err) == 0);

	s->spec.call = s->call;
	s->spec.terminal = terminal != NULL;
	s->in = terminal ? dup(out[0]) : in[1];
	s->out = out[0];
	s->err = err[0];
	s->files = (struct channel){.fd = files[0]};
	if (ok)
		s->child = child_start(&(struct child_spec){.function = session_child_run,
							    .user = &s->spec,
							    .in = terminal ? out[1] : in[0],
							    .out = out[1],
							    .err = terminal ? out[1] : err[1],
							    .fd3 = files[1]});
	closep(&in[0]);
	closep(&out[1]);
	closep(&err[1]);
	closep(&files[1]);
	if (ok)
		errno = child_start_error(s->child);
	return ok && !errno && fcntl(s->in, F_SETFL, O_NONBLOCK) == 0 &&
	       fcntl(s->files.fd, F_SETFL, O_NONBLOCK) == 0;
}

static void run(struct session *s, const json_t *terminal)
{
	const struct child_result *result;

	if (!start(s, terminal)) {
		if (pieces_send_json(s->call->fd, document_of_error(HV_TRY_AGAIN, strerror(errno),
								    "another host, or later")))
			pieces_end(s->call->fd);
		return;
	}
	while (s->out >= 0 || s->err >= 0 || s->files.fd >= 0)
		turn(s);
	result = child_wait(s->child, CHILD_FOREVER);
	if (!s->left &&
	    (s->spec.bare ||
	     pieces_send_json(s->call->fd, json_pack("{si}", "exit_status", result->status))))
		pieces_end(s->call->fd);
}

#define SESSION_OF(of) {.call = (of), .in = -1, .out = -1, .err = -1, .files.fd = -1}

void session_of_line(struct call *call, const char *const *words)
{
	_cleanup_(session_done) struct session s = SESSION_OF(call);

	s.spec = (struct session_child){.words = words, .bare = true};
	if (call_begin(call, 101, NULL))
		run(&s, NULL);
}

void session_of_client(struct call *call)
{
	_cleanup_(session_done) struct session s = SESSION_OF(call);
	_cleanup_free_ const char **words = NULL;
	json_auto_t *request = NULL;
	const json_t *terminal;
	int whole = call_begin(call, 101, NULL) ? 0 : -1;

	while (whole == 0)
		whole = read_message(&s, FIRST_MESSAGE_MS);
	request = whole > 0 ? json_loadb(s.message.data, s.message.len, 0, NULL) : NULL;
	s.message.len = 0;
	s.spec.words = words = run_words(request);
	terminal = json_object_get(request, "terminal");
	if (words)
		run(&s, json_is_object(terminal) ? terminal : NULL);
	else if (pieces_send_json(
		     call->fd,
		     document_of_error(HV_USAGE, RUN_WORDS_FAULT,
				       "a first message such as {\"words\": [\"status\"]}")))
		pieces_end(call->fd);
}
