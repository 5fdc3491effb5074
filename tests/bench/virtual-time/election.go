// SPDX-License-Identifier: MIT

// A planted race: a node claims to lead after a random timeout, unless it has heard another claim. Two claims
// can cross. With the variable LOG, the nodes also log what they do.
package main

import (
	"log"
	"math/rand"
	"net"
	"os"
	"strings"
	"time"
)

func debug(words ...any) {
	if os.Getenv("LOG") != "" {
		log.Println(words...)
	}
}

func main() {
	debug("starting as", os.Getenv("NAME"))
	socket, err := net.ListenUDP("udp", &net.UDPAddr{Port: 7000})
	if err != nil {
		log.Fatal(err)
	}
	claims := make(chan net.Addr)
	go func() {
		for {
			_, from, _ := socket.ReadFrom(make([]byte, 8))
			debug("claim from", from)
			claims <- from
		}
	}()
	select {
	case <-claims:
		time.Sleep(time.Hour)
	case <-time.After(time.Duration(150+rand.Intn(150)) * time.Millisecond):
	}
	for _, peer := range strings.Fields(os.Getenv("GROUP_IPS")) {
		if peer != os.Getenv("IP") {
			debug("claim to", peer)
			socket.WriteTo([]byte("claim"), &net.UDPAddr{IP: net.ParseIP(peer), Port: 7000})
		}
	}
	log.Fatal("a second leader: ", <-claims)
}
