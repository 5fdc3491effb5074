#!/bin/bash
# SPDX-License-Identifier: MIT
# Programs that strain the guest kernel run in virtual time, or their failure is explained.
. "$(dirname "$0")/lib"

# With a second argument, every other page becomes read-only, so that no two share a mapping of the machine.
cat >heap.c <<'END'
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>

int main(int argc, char **argv)
{
	const size_t pages = atol(argv[1]);
	size_t (*heap)[512] = mmap(NULL, pages * 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	size_t wrong = 0;

	for (size_t i = 0; i < pages; i++)
		heap[i * 7919 % pages][0] = i * 7919 % pages;
	for (size_t i = 0; argc > 2 && i < pages; i += 2)
		mprotect(heap[i], 4096, PROT_READ);
	for (size_t i = 0; i < pages; i++)
		wrong += heap[i][0] != i;
	printf("%zu wrong\n", wrong);
}
END
cc -O2 -o heap heap.c
pair './heap 131072; exec sleep 9' >scattered.yaml
virtual scattered scattered.yaml
same "a scattered heap of 512 MiB" "$? $(output scattered)" "0 0 wrong"
pair './heap 70000 striped; exec sleep 9' >striped.yaml
virtual striped striped.yaml
same "more mappings than vm.max_map_count allows by default" "$? $(output striped)" "0 0 wrong"

# shellcheck disable=SC2016
pair 'x=parent; (x=child; echo $x); for i in $(seq 50); do (exit $i) || n=$((n + $?)); done; echo $x $n; exec sleep 9' >forks.yaml
virtual forks forks.yaml
same "a child's memory is its own" "$(output forks | xargs)" "child parent 1275"

cat >random.go <<'END'
package main

import (
	"crypto/rand"
	"fmt"
	"time"
)

func main() {
	fmt.Println(rand.Text())
	time.Sleep(time.Hour)
}
END
if go build -o random random.go 2>/dev/null && GOEXPERIMENT=boringcrypto go build -o boring random.go; then
	pair 'GODEBUG=fips140=on exec ./random' >fips.yaml
	virtual fips fips.yaml
	has "Go's FIPS mode finds entropy" "$? $(output fips)" '^0 [A-Z2-7]{26}$'
	replays "Go's FIPS mode" fips
	pair 'exec ./boring' >boring.yaml
	virtual boring-run boring.yaml
	has "the crash of BoringCrypto is explained" "$(<boring-run.log)" "node a: BoringCrypto's integrity test"
else
	echo "# Go's FIPS modes are not tested, because they need Go 1.24 or later"
fi
finish
