// SPDX-License-Identifier: MIT

package main

import (
	"context"
	"net"
	"syscall"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"
)

// An emulated link delivers one segment at a time, and waking the Go runtime for each segment costs more CPU
// time than everything else in the node. Noise can decrypt only whole frames, so a node that is in the middle
// of a frame may sleep through several segments without delaying the frame.
const (
	noiseReadAhead = 4096  // a larger read asks for the rest of a frame
	maxLowWater    = 16384 // far below the receive window
)

// A patientConn sets SO_RCVLOWAT for each read.
type patientConn struct {
	net.Conn
	socket   syscall.RawConn
	lowWater int
}

func (c *patientConn) Read(p []byte) (int, error) {
	wanted := 1
	if len(p) > noiseReadAhead {
		wanted = min(len(p), maxLowWater)
	}
	if wanted != c.lowWater {
		var err error
		// Control fails only on a closed socket, which Read reports too.
		_ = c.socket.Control(func(fd uintptr) {
			err = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVLOWAT, wanted)
		})
		if err != nil {
			return 0, err
		}
		c.lowWater = wanted
	}
	return c.Conn.Read(p)
}

// A patientNoise runs Noise over a patientConn.
type patientNoise struct{ sec.SecureTransport }

func (t patientNoise) SecureInbound(ctx context.Context, c net.Conn, p peer.ID) (sec.SecureConn, error) {
	socket, err := c.(syscall.Conn).SyscallConn()
	if err != nil {
		return nil, err
	}
	return t.SecureTransport.SecureInbound(ctx, &patientConn{c, socket, 1}, p)
}

func (t patientNoise) SecureOutbound(ctx context.Context, c net.Conn, p peer.ID) (sec.SecureConn, error) {
	socket, err := c.(syscall.Conn).SyscallConn()
	if err != nil {
		return nil, err
	}
	return t.SecureTransport.SecureOutbound(ctx, &patientConn{c, socket, 1}, p)
}
