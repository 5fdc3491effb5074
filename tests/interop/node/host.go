// SPDX-License-Identifier: MIT

package main

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/binary"
	"fmt"
	"net"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"
	basichost "github.com/libp2p/go-libp2p/p2p/host/basic"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"
	"github.com/libp2p/go-libp2p/p2p/host/peerstore/pstoremem"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/libp2p/go-libp2p/p2p/net/upgrader"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	"github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

const (
	hostName = "node%d"
	port     = 9000
)

// identity derives a node's Ed25519 key from its number, so that every node knows all peer IDs.
func identity(number int) (crypto.PrivKey, peer.ID, error) {
	var seed [ed25519.SeedSize]byte
	binary.LittleEndian.PutUint32(seed[:], uint32(number))
	key, _, err := crypto.GenerateEd25519Key(bytes.NewReader(seed[:]))
	if err != nil {
		return nil, "", err
	}
	id, err := peer.IDFromPrivateKey(key)
	return key, id, err
}

// addTransport lets the swarm use TCP with Noise and yamux, each with its default settings.
func addTransport(s *swarm.Swarm, key crypto.PrivKey) error {
	muxers := []upgrader.StreamMuxer{{ID: yamux.ID, Muxer: yamux.DefaultTransport}}
	security, err := noise.New(noise.ID, key, muxers)
	if err != nil {
		return err
	}
	layers, err := upgrader.New([]sec.SecureTransport{patientNoise{security}}, muxers, nil, nil, nil)
	if err != nil {
		return err
	}
	transport, err := tcp.NewTCPTransport(layers, nil, nil, tcp.DisableReuseport())
	if err != nil {
		return err
	}
	return s.AddTransport(transport)
}

// newHost assembles a listening host from its parts, because libp2p.New() would link QUIC and WebRTC too.
func newHost(number int) (host.Host, error) {
	key, id, err := identity(number)
	if err != nil {
		return nil, err
	}
	peers, err := pstoremem.NewPeerstore()
	if err != nil {
		return nil, err
	}
	if err := peers.AddPrivKey(id, key); err != nil {
		return nil, err
	}
	bus := eventbus.NewBus()
	s, err := swarm.NewSwarm(id, peers, bus)
	if err != nil {
		return nil, err
	}
	if err := addTransport(s, key); err != nil {
		return nil, err
	}
	h, err := basichost.NewHost(s, &basichost.HostOpts{EventBus: bus})
	if err != nil {
		return nil, err
	}
	h.Start()
	return h, s.Listen(multiaddr.StringCast(fmt.Sprintf("/ip4/0.0.0.0/tcp/%d", port)))
}

func dial(h host.Host, number int) error {
	_, id, err := identity(number)
	if err != nil {
		return err
	}
	resolved, err := net.ResolveTCPAddr("tcp4", fmt.Sprintf(hostName+":%d", number, port))
	if err != nil {
		return err
	}
	address, err := manet.FromNetAddr(resolved)
	if err != nil {
		return err
	}
	return h.Connect(context.Background(), peer.AddrInfo{ID: id, Addrs: []multiaddr.Multiaddr{address}})
}
