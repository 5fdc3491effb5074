// SPDX-License-Identifier: MIT

// The Go probe of ../clocks.py, which describes the output. With an argument, it holds a lease of 6 s on the
// wall clock instead.
package main

import (
	"fmt"
	"os"
	"time"
)

func main() {
	origin := time.Now()
	if len(os.Args) > 1 {
		fmt.Println("granted")
		for end := origin.Round(0).Add(6 * time.Second); time.Now().Before(end); {
			time.Sleep(time.Millisecond)
		}
		fmt.Println("expired")
		return
	}
	best := time.Second
	for batch := 0; batch < 300; batch++ {
		start := time.Now()
		for i := 0; i < 1000; i++ {
			time.Now()
		}
		if length := time.Since(start); length < best {
			best = length
		}
	}
	for {
		fmt.Println(time.Now().UnixNano(), int64(time.Since(origin)), int64(best))
		time.Sleep(time.Second)
	}
}
