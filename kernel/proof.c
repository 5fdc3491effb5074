/* SPDX-License-Identifier: MIT */
/* Prints, one on each line, the values through which the machine could reach a program in virtual time. */
#include <cpuid.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>
#include <x86intrin.h>

enum { THREADS = 3, STEPS = 100 };

/* The bytes of RDTSC, as an operand and as a table among the code. Neither may be rewritten. */
__asm__(".text\n"
	"operand: mov $0x310f, %eax\n ret\n"
	"table: .byte 0xe7, 0x9a, 0x07, 0x0f, 0x31, 0xd6, 0xea, 0x1e\n");
unsigned operand(void);
extern const volatile unsigned char table[];

static char order[THREADS * STEPS + 1];
static _Atomic int n_steps;

static void *step(void *letter)
{
	for (int i = 0; i < STEPS; i++) {
		getppid();
		order[n_steps++] = *(char *)letter;
	}
	return NULL;
}

static void print_instructions(void)
{
	unsigned long long value = 0;
	unsigned a, b, c, d;

	printf("varies rdtsc %llu\n", __rdtsc());
	value = __rdtscp(&a);
	printf("varies rdtscp %llu %u\n", value, a);
	if (__get_cpuid(1, &a, &b, &c, &d) && c & bit_RDRND && _rdrand64_step(&value))
		printf("varies rdrand %llu\n", value);
	if (__get_cpuid_count(7, 0, &a, &b, &c, &d) && b & bit_RDSEED && _rdseed32_step(&a))
		printf("varies rdseed %u\n", a);
	printf("data %x %x%x\n", operand(), table[3], table[4]);
}

int main(void)
{
	static char letters[] = "abc";
	pthread_t threads[THREADS];
	unsigned long random;
	struct timespec now;
	struct statvfs fs;
	struct stat dir;

	print_instructions();
	if (getrandom(&random, sizeof(random), 0) < 0 || statvfs("/usr", &fs) || stat(".", &dir))
		return 1;
	clock_gettime(CLOCK_REALTIME, &now);
	printf("varies getrandom %lu\nvaries stack %p\n", random, (void *)&now);
	printf("varies time %ld.%09ld\n", now.tv_sec, now.tv_nsec);
	printf("files %lu %ld %lu\n", fs.f_bfree, dir.st_mtim.tv_nsec, dir.st_nlink);
	printf("memory %ld\n", sysconf(_SC_PHYS_PAGES));
	for (int i = 0; i < THREADS; i++)
		pthread_create(&threads[i], NULL, step, letters + i);
	for (int i = 0; i < THREADS; i++)
		pthread_join(threads[i], NULL);
	printf("varies threads %s\n", order);
	return 0;
}
