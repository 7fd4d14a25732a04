/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/stats/screen.h"

#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

/* Alternate screen, cursor and line wrap (XTerm's private modes). */
#define ENTER "\033[?1049h\033[?25l\033[?7l"
#define LEAVE "\033[?7h\033[?25h\033[?1049l"

static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP, SIGWINCH};
static volatile sig_atomic_t quit, suspend;
static struct termios saved;
static FILE *input, *output;
static bool has_keys;

static void on_signal(int number)
{
	if (number == SIGTSTP)
		suspend = true;
	else if (number != SIGWINCH)
		quit = true;
}

static void handle_signals(void (*handler)(int))
{
	const struct sigaction action = {.sa_handler = handler, .sa_flags = SA_RESTART};

	for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
		sigaction(signals[i], &action, NULL);
}

void screen_open(FILE *in, FILE *out)
{
	input = in;
	output = out;
	handle_signals(on_signal);
	has_keys = tcgetattr(fileno(in), &saved) == 0;
	if (has_keys) {
		struct termios raw = saved;

		raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
		raw.c_cc[VMIN] = 1;
		tcsetattr(fileno(in), TCSANOW, &raw);
	}
	fputs(ENTER, out);
}

void screen_close(void)
{
	fputs(LEAVE, output);
	fflush(output);
	if (has_keys)
		tcsetattr(fileno(input), TCSANOW, &saved);
	handle_signals(SIG_DFL);
}

static unsigned screen_rows(void)
{
	struct winsize size;

	return ioctl(fileno(output), TIOCGWINSZ, &size) == 0 && size.ws_row ? size.ws_row : 24;
}

void screen_draw(const char *text)
{
	unsigned rows = screen_rows();

	for (unsigned row = 1; row <= rows; row++) {
		size_t len = strcspn(text, "\n");

		fprintf(output, "\033[%u;1H\033[K%.*s", row, (int)len, text);
		text += len + (text[len] != '\0');
	}
	fflush(output);
}

int screen_key(int ms)
{
	struct pollfd keys = {.fd = has_keys ? fileno(input) : -1, .events = POLLIN};
	unsigned char key = 0;

	if (!quit && !suspend && poll(&keys, 1, ms) > 0 && read(keys.fd, &key, 1) != 1)
		return EOF;
	if (suspend) {
		suspend = false;
		screen_close();
		raise(SIGTSTP);
		screen_open(input, output);
	}
	return quit || key == 'q' ? EOF : key;
}
