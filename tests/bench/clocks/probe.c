/* SPDX-License-Identifier: MIT */
/* The C probe of ../clocks.py, which describes the output. With DLSYM, it finds the clock like Java 11. */
#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <time.h>

static int (*get)(clockid_t, struct timespec *) = clock_gettime;

static long long now(clockid_t id)
{
	struct timespec t;

	get(id, &t);
	return t.tv_sec * 1000000000LL + t.tv_nsec;
}

int main(void)
{
	pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
	pthread_cond_t never = PTHREAD_COND_INITIALIZER;
	long long best = 1000000000;

#ifdef DLSYM
	*(void **)&get = dlsym(dlopen("librt.so.1", RTLD_LAZY), "clock_gettime");
#endif
	for (int batch = 0; batch < 300; batch++) {
		const long long start = now(CLOCK_MONOTONIC);

		for (int i = 0; i < 1000; i++)
			now(CLOCK_MONOTONIC);
		const long long length = now(CLOCK_MONOTONIC) - start;

		best = length < best ? length : best;
	}
	pthread_mutex_lock(&mutex);
	for (;;) {
		const long long wall = now(CLOCK_REALTIME);

		printf("%lld %lld %lld\n", wall, now(CLOCK_MONOTONIC), best);
		fflush(stdout);
		pthread_cond_timedwait(&never, &mutex,
				       &(struct timespec){ wall / 1000000000 + 1, wall % 1000000000 });
	}
}
