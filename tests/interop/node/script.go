// SPDX-License-Identifier: MIT

package main

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	pb "github.com/libp2p/go-libp2p-pubsub/pb"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
)

const (
	idBytes     = 8        // a message begins with its ID, in big-endian order
	maxRPCBytes = 17 << 20 // above gossipnet's largest payload
	queueLength = 1024     // the default of 32 would drop messages in a burst
)

// An instruction has the fields of all types of instruction.
type instruction struct {
	Type             string
	GossipSubParams  json.RawMessage
	ConnectTo        []int
	NodeID           int
	Instruction      *instruction
	ElapsedSeconds   float64
	TopicID          string
	Partial          bool
	DelaySeconds     float64
	MessageID        uint64
	MessageSizeBytes int
}

type node struct {
	number  int
	started time.Time
	host    host.Host
	router  *pubsub.PubSub
	topics  map[string]*pubsub.Topic
}

func seconds(s float64) time.Duration {
	return time.Duration(s * float64(time.Second))
}

func (n *node) execute(i *instruction) error {
	switch i.Type {
	case "initGossipSub":
		return n.startRouter(i.GossipSubParams)
	case "connect":
		return n.connect(i.ConnectTo)
	case "ifNodeIDEquals":
		if i.Instruction == nil {
			return errors.New("ifNodeIDEquals needs an instruction")
		}
		if i.NodeID != n.number {
			return nil
		}
		return n.execute(i.Instruction)
	case "waitUntil":
		time.Sleep(time.Until(n.started.Add(seconds(i.ElapsedSeconds))))
		return nil
	case "subscribeToTopic":
		return n.onTopic(i, subscribe)
	case "setTopicValidationDelay":
		return n.onTopic(i, n.delayValidation)
	case "publish":
		return n.onTopic(i, publish)
	}
	return fmt.Errorf("the type %q is not supported", i.Type)
}

func messageID(m *pb.Message) string {
	return string(m.Data[:min(idBytes, len(m.Data))])
}

func (n *node) startRouter(overrides json.RawMessage) (err error) {
	params := pubsub.DefaultGossipSubParams()
	if overrides != nil {
		if err := json.Unmarshal(overrides, &params); err != nil {
			return err
		}
	}
	n.topics = map[string]*pubsub.Topic{}
	n.router, err = pubsub.NewGossipSub(context.Background(), n.host,
		pubsub.WithGossipSubParams(params),
		pubsub.WithMessageIdFn(messageID),
		pubsub.WithMessageSignaturePolicy(pubsub.StrictNoSign),
		pubsub.WithNoAuthor(),
		pubsub.WithMaxMessageSize(maxRPCBytes),
		pubsub.WithPeerOutboundQueueSize(queueLength),
		pubsub.WithValidateQueueSize(queueLength),
		pubsub.WithEventTracer(tracer{}))
	return err
}

// connect dials the peers concurrently and waits for all of them.
func (n *node) connect(peers []int) (err error) {
	results := make(chan error)
	for _, number := range peers {
		go func() { results <- dial(n.host, number) }()
	}
	for range peers {
		err = errors.Join(err, <-results)
	}
	return err
}

// onTopic applies an action to the instruction's topic, whose handle the router gives out only once.
func (n *node) onTopic(i *instruction, action func(*pubsub.Topic, *instruction) error) error {
	if n.router == nil {
		return fmt.Errorf("initGossipSub must precede %s", i.Type)
	}
	if n.topics[i.TopicID] == nil {
		topic, err := n.router.Join(i.TopicID)
		if err != nil {
			return err
		}
		n.topics[i.TopicID] = topic
	}
	return action(n.topics[i.TopicID], i)
}

// subscribe joins the topic's mesh. The tracer reports the messages, so the node need not read them.
func subscribe(topic *pubsub.Topic, i *instruction) error {
	if i.Partial {
		return errors.New("partial messages are not supported")
	}
	_, err := topic.Relay()
	return err
}

func (n *node) delayValidation(topic *pubsub.Topic, i *instruction) error {
	return n.router.RegisterTopicValidator(topic.String(), func(context.Context, peer.ID, *pubsub.Message) bool {
		time.Sleep(seconds(i.DelaySeconds))
		return true
	})
}

func publish(topic *pubsub.Topic, i *instruction) error {
	if i.MessageSizeBytes < idBytes {
		return fmt.Errorf("a message needs at least %d bytes", idBytes)
	}
	data := make([]byte, i.MessageSizeBytes)
	binary.BigEndian.PutUint64(data, i.MessageID)
	log.Printf("Publishing message %d", i.MessageID)
	return topic.Publish(context.Background(), data)
}
