// SPDX-License-Identifier: MIT

package main

import (
	"encoding/binary"
	"log/slog"
	"strconv"

	pb "github.com/libp2p/go-libp2p-pubsub/pb"
	"github.com/libp2p/go-libp2p/core/peer"
)

// A tracer logs every copy of a message that arrives, as the contract requires. It also logs the changes of
// the mesh and the requests for messages, which explain the number of copies.
type tracer struct{}

func (tracer) Trace(e *pb.TraceEvent) {
	switch e.GetType() {
	case pb.TraceEvent_GRAFT:
		slog.Info("Grafted", "peer", peer.ID(e.GetGraft().GetPeerID()).String())
	case pb.TraceEvent_PRUNE:
		slog.Info("Pruned", "peer", peer.ID(e.GetPrune().GetPeerID()).String())
	case pb.TraceEvent_RECV_RPC:
		traceReceived(peer.ID(e.GetRecvRPC().GetReceivedFrom()), e.GetRecvRPC().GetMeta())
	}
}

func traceReceived(from peer.ID, rpc *pb.TraceEvent_RPCMeta) {
	for _, m := range rpc.GetMessages() {
		if id := m.GetMessageID(); len(id) == idBytes {
			slog.Info("Received Message", "id", strconv.FormatUint(binary.BigEndian.Uint64(id), 10),
				"from", from.String(), "topic", m.GetTopic())
		}
	}
	for range rpc.GetControl().GetIwant() {
		slog.Info("Received Iwant", "from", from.String())
	}
}
