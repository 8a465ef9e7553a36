package roslive

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gorilla/websocket"

	"callboard/internal/concurrent"
)

const (
	maxMessage   = 30 << 20 // bytes; it still fits into a Player message
	writeTimeout = 2 * time.Second

	// Pings show whether commands reach the bridge. The robot core decides whether readings are late.
	pingPeriod = 250 * time.Millisecond
	lateAfter  = 750 * time.Millisecond // since the latest answered ping was sent, beyond the usual round trip
	lateGrace  = 250 * time.Millisecond // a bridge that resumes answers pings before it relays its backlog
	deadAfter  = 10 * time.Second
)

// The first bytes of binary frames.
const (
	opMessage = 1
	opTime    = 2
)

// Channel is a topic that a bridge offers. A topic with two types has two channels.
type Channel struct {
	ID         uint32 `json:"id"`
	Topic      string `json:"topic"`
	Encoding   string `json:"encoding"`
	SchemaName string `json:"schemaName"` // "sensor_msgs/LaserScan" or "sensor_msgs/msg/LaserScan"
	Schema     string `json:"schema,omitempty"`
}

// Message is a message of a subscribed channel.
type Message struct {
	Channel  *Channel
	Received int64  // ns on the bridge's clock, which may be simulated
	Data     []byte // valid until the handler returns
	Late     bool   // it may have waited in a stalled link or bridge
}

// Handler takes what a bridge sends, on the goroutine of Conn.Run.
type Handler interface {
	// ChannelsChanged reports that Conn.Channels has changed.
	ChannelsChanged()
	// GraphChanged reports that Conn.Nodes has changed.
	GraphChanged()
	Message(m Message)
	// Problem takes a warning or error of the bridge, or the reason for skipping a frame.
	Problem(err error)
}

// Conn is one connection to a foxglove_bridge. Its methods are safe for concurrent use.
type Conn struct {
	socket *websocket.Conn
	info   serverInfo
	opened time.Time

	writing sync.Mutex
	frame   []byte // guarded by writing

	failure   concurrent.Pointer[error] // why this side has closed the socket
	answered  atomic.Int64              // when the latest answered ping was sent, since opened
	lateUntil atomic.Int64              // since opened
	quickest  atomic.Int64              // of the round trips; 0 before the first
	pingDue   chan struct{}             // holds one
	meter     meter

	mu            sync.Mutex
	channels      map[uint32]*Channel
	subscriptions map[uint32]*Channel // by subscription id
	subscribed    map[uint32]uint32   // subscription ids by channel id
	lastID        uint32              // of subscriptions and advertisements
	graph         graph
	clock         int64 // ns, from the latest time frame
	hasClock      bool
}

// Run reads until the connection fails or ctx ends, closes it and returns the cause.
func (c *Conn) Run(ctx context.Context, h Handler) error {
	ctx, cancel := context.WithCancel(ctx)
	var pinging sync.WaitGroup
	defer pinging.Wait()
	defer cancel()
	pinging.Go(func() { c.ping(ctx) })
	c.socket.SetPongHandler(c.takePong)
	var buffer []byte
	for {
		kind, frame, err := c.socket.NextReader()
		if err == nil {
			buffer, err = readFrame(frame, buffer[:0])
		}
		if cause := c.failure.Load(); cause != nil {
			return *cause
		}
		if err != nil {
			return fmt.Errorf("the connection has ended: %w", err)
		}
		switch {
		case len(buffer) > maxMessage:
			err = fmt.Errorf("%s is skipped: it has more than %d MiB", c.describe(kind, buffer), maxMessage>>20)
			buffer = nil
		case kind == websocket.BinaryMessage:
			err = c.takeBinary(buffer, h)
		default:
			err = c.takeText(buffer, h)
		}
		if err != nil {
			h.Problem(err)
		}
	}
}

// readFrame appends a frame to buffer. It stops once that exceeds maxMessage.
func readFrame(frame io.Reader, buffer []byte) ([]byte, error) {
	for len(buffer) <= maxMessage {
		buffer = slices.Grow(buffer, 512)
		n, err := frame.Read(buffer[len(buffer):cap(buffer)])
		buffer = buffer[:len(buffer)+n]
		if err == io.EOF {
			break
		}
		if err != nil {
			return nil, err
		}
	}
	return buffer, nil
}

// describe names a long frame.
func (c *Conn) describe(kind int, frame []byte) string {
	if kind == websocket.BinaryMessage && frame[0] == opMessage {
		if channel := c.channelOf(frame); channel != nil {
			return "a message of " + channel.Topic
		}
	}
	return "a frame"
}

func (c *Conn) channelOf(frame []byte) *Channel {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.subscriptions[binary.LittleEndian.Uint32(frame[1:])]
}

func (c *Conn) takeBinary(frame []byte, h Handler) error {
	const messageHead, timeSize = 13, 9
	switch {
	case len(frame) >= messageHead && frame[0] == opMessage:
		if channel := c.channelOf(frame); channel != nil { // otherwise it was in flight during Unsubscribe
			received := int64(binary.LittleEndian.Uint64(frame[5:]))
			h.Message(Message{Channel: channel, Received: received, Data: frame[messageHead:], Late: c.Late()})
		}
	case len(frame) >= timeSize && frame[0] == opTime:
		c.mu.Lock()
		defer c.mu.Unlock()
		c.clock = int64(binary.LittleEndian.Uint64(frame[1:]))
		c.hasClock = true
	case len(frame) == 0 || frame[0] == opMessage || frame[0] == opTime:
		return fmt.Errorf("a malformed frame is skipped: it has only %d bytes", len(frame))
	default:
		return fmt.Errorf("a frame with the unknown opcode %d is skipped", frame[0])
	}
	return nil
}

// ping sends pings until ctx ends or they stay unanswered, and then closes the socket.
func (c *Conn) ping(ctx context.Context) {
	ticker := time.NewTicker(pingPeriod)
	defer ticker.Stop()
	c.pingSoon()
	for {
		select {
		case <-ctx.Done():
			c.fail(ctx.Err())
			return
		case <-ticker.C:
		case <-c.pingDue:
		}
		now := time.Since(c.opened)
		if now-time.Duration(c.answered.Load()) > deadAfter {
			c.fail(fmt.Errorf("the bridge has not answered for %v", deadAfter))
			return
		}
		if c.meter.backlogSpan() > longestBacklog {
			c.fail(fmt.Errorf("the bridge's messages have been late for %v; reduce its traffic, or use a faster link", longestBacklog))
			return
		}
		// A failed write shows as a missing pong.
		_ = c.socket.WriteControl(websocket.PingMessage, binary.LittleEndian.AppendUint64(nil, uint64(now)), time.Now().Add(writeTimeout))
	}
}

func (c *Conn) pingSoon() {
	select {
	case c.pingDue <- struct{}{}:
	default:
	}
}

func (c *Conn) takePong(payload string) error {
	if len(payload) != 8 {
		return nil
	}
	now := time.Since(c.opened)
	sent := time.Duration(binary.LittleEndian.Uint64([]byte(payload)))
	if int64(sent) <= c.answered.Load() || sent > now {
		return nil
	}
	took := now - sent
	if quickest := c.quickest.Load(); quickest == 0 || int64(took) < quickest {
		c.quickest.Store(int64(took))
	}
	if c.isUnanswered(now) {
		c.lateUntil.Store(int64(now + lateGrace))
	}
	c.answered.Store(int64(sent))
	c.meter.takePong(c.opened.Add(now), took, time.Duration(c.quickest.Load()))
	return nil
}

// isUnanswered reports whether a pong is overdue at a time since opened.
func (c *Conn) isUnanswered(now time.Duration) bool {
	usual := min(time.Duration(c.quickest.Load()), lateAfter)
	return now-time.Duration(c.answered.Load()) > usual+lateAfter
}

// Late reports whether the link or the bridge is stalled, or is delivering the backlog of a stall.
// It misses a backlog that pongs overtake.
func (c *Conn) Late() bool {
	now := time.Since(c.opened)
	return c.isUnanswered(now) || now < time.Duration(c.lateUntil.Load())
}

// Time returns the latest simulated time in ns. It reports false unless the bridge relays /clock.
func (c *Conn) Time() (ns int64, simulated bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.clock, c.hasClock
}

// Close ends the connection at once.
func (c *Conn) Close() { c.fail(errors.New("the connection is closed")) }

func (c *Conn) fail(cause error) {
	c.failure.CompareAndSwap(nil, &cause)
	c.socket.Close()
}

// Publish sends a message on a channel from Advertise. The bridge does not acknowledge it.
// A write that fails, or blocks for 2 s, ends the connection.
func (c *Conn) Publish(channel uint32, data []byte) error {
	c.writing.Lock()
	defer c.writing.Unlock()
	c.frame = binary.LittleEndian.AppendUint32(append(c.frame[:0], opMessage), channel)
	c.frame = append(c.frame, data...)
	return c.write(websocket.BinaryMessage, c.frame)
}

func (c *Conn) send(operation map[string]any) error {
	text, err := json.Marshal(operation)
	if err != nil {
		return err
	}
	c.writing.Lock()
	defer c.writing.Unlock()
	return c.write(websocket.TextMessage, text)
}

func (c *Conn) write(kind int, frame []byte) error {
	_ = c.socket.SetWriteDeadline(time.Now().Add(writeTimeout)) // it cannot fail
	err := c.socket.WriteMessage(kind, frame)
	if err != nil {
		err = fmt.Errorf("writing to the bridge: %w", err)
		c.fail(err)
	}
	return err
}
