/* SPDX-License-Identifier: MIT */
/* A planted race: threads check the stock, write to a journal, and only then take a ticket. With the variable
 * LOG, they also print what they do. */
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static _Atomic int stock = 1, sold;
static int journal;

static void log_step(const char *step)
{
	struct timespec now;

	if (getenv("LOG") && !clock_gettime(CLOCK_REALTIME, &now))
		fprintf(stderr, "%ld [%d] %s with %d in stock\n", now.tv_nsec, getpid(), step, stock);
}

static void take_ticket(void)
{
	if (write(journal, "take\n", 5) < 0 || --stock < 0)
		abort();
	sold++;
	log_step("sold");
	if (write(journal, "return\n", 7) > 0)
		stock++;
}

static void *sell(void *unused)
{
	while (!usleep(100000 + arc4random_uniform(300))) {
		log_step("looking");
		if (stock > 0)
			take_ticket();
	}
	return unused;
}

int main(void)
{
	pthread_t other;

	journal = open("/var/lib/journal", O_WRONLY | O_CREAT | O_APPEND, 0644);
	for (int i = 0; i < 3; i++)
		pthread_create(&other, NULL, sell, NULL);
	pause();
}
