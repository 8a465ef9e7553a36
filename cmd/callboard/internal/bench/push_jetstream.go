package bench

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"

	"callboard/bridge/benchtest"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// jetStreamRelay is the peer that keeps messages across a crash, as a broker does for a client with
// an ID: a file stream, with a durable consumer for each subscriber.
//
// It speaks the NATS protocol itself, because the library's goroutines would add to the peer's latency.
type jetStreamRelay struct {
	server     *broker
	clock      clock
	template   messageTemplate
	publishers []net.Conn
	conns      []net.Conn // the publishers and subscribers
	reading    sync.WaitGroup
	failures   chan error
}

func newJetStreamRelay(ctx context.Context, c crowding, path, dir string, sample []byte, time0 clock, to *delays) (_ *jetStreamRelay, err error) {
	r := &jetStreamRelay{clock: time0, failures: make(chan error, c.robots+c.subscribers)}
	if r.template, err = newMessageTemplate(sample); err != nil {
		return nil, err
	}
	if r.server, err = startNATS(ctx, path, dir); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, r.stop())
		}
	}()
	for range c.robots {
		conn, err := r.connect(ctx, "", to)
		if err != nil {
			return nil, err
		}
		r.publishers = append(r.publishers, conn)
	}
	for i := range c.subscribers {
		if _, err := r.connect(ctx, fmt.Sprintf("SUB deliver.%d 1\r\n", i), to); err != nil {
			return nil, err
		}
	}
	return r, r.createStream(ctx, c.subscribers)
}

func (r *jetStreamRelay) createStream(ctx context.Context, consumers int) error {
	conn, err := nats.Connect(r.server.url)
	if err != nil {
		return err
	}
	defer conn.Close()
	api, err := jetstream.New(conn)
	if err != nil {
		return err
	}
	stream, err := api.CreateStream(ctx, jetstream.StreamConfig{Name: "robots", Subjects: []string{"robots.*"}, Storage: jetstream.FileStorage})
	if err != nil {
		return err
	}
	for i := range consumers {
		config := jetstream.ConsumerConfig{Durable: fmt.Sprint("subscriber-", i), DeliverSubject: fmt.Sprint("deliver.", i), AckPolicy: jetstream.AckAllPolicy}
		if _, err := stream.CreatePushConsumer(ctx, config); err != nil {
			return err
		}
	}
	return nil
}

// connect opens a connection, sends its subscription if it has one, and reads it until stop.
func (r *jetStreamRelay) connect(ctx context.Context, subscription string, to *delays) (net.Conn, error) {
	conn, err := benchtest.DialStamped(ctx, "tcp", strings.TrimPrefix(r.server.url, "nats://"))
	if err != nil {
		return nil, err
	}
	r.conns = append(r.conns, conn)
	r.reading.Go(func() {
		if err := r.receive(conn, to); !errors.Is(err, net.ErrClosed) {
			r.failures <- fmt.Errorf("a connection to JetStream: %w", err)
		}
	})
	_, err = io.WriteString(conn, "CONNECT {\"verbose\":false}\r\n"+subscription)
	return conn, err
}

// receive measures and acknowledges messages, and answers pings.
func (r *jetStreamRelay) receive(conn net.Conn, to *delays) error {
	const messagesPerAck = 64 // as for benchtest.Subscriber; one acknowledges all before it
	in := bufio.NewReaderSize(conn, 64<<10)
	for count := 0; ; {
		line, err := in.ReadString('\n')
		if err != nil {
			return err
		}
		var reply string
		switch fields := strings.Fields(line); {
		case strings.HasPrefix(line, "-ERR"):
			return errors.New(strings.TrimSpace(line))
		case strings.HasPrefix(line, "PING"):
			reply = "PONG\r\n"
		case len(fields) == 5 && fields[0] == "MSG": // subject, subscription, subject of the acknowledgement, size
			body, err := readNATSBody(in, fields[4])
			if err != nil {
				return err
			}
			to.take(r.clock, conn, body)
			count++
			if count%messagesPerAck == 0 {
				reply = "PUB " + fields[3] + " 0\r\n\r\n"
			}
		}
		if reply == "" {
			continue
		}
		if _, err := io.WriteString(conn, reply); err != nil {
			return err
		}
	}
}

func readNATSBody(in io.Reader, sizeText string) ([]byte, error) {
	size, err := strconv.ParseUint(sizeText, 10, 24)
	if err != nil {
		return nil, err
	}
	body := make([]byte, size+uint64(len("\r\n")))
	_, err = io.ReadFull(in, body)
	return body[:size], err
}

func (r *jetStreamRelay) publish(robot int) error {
	text := r.template.appendMessage(nil, r.clock)
	_, err := fmt.Fprintf(r.publishers[robot], "PUB robots.r%d %d\r\n%s\r\n", robot, len(text), text)
	return err
}

func (r *jetStreamRelay) stop() error {
	for _, conn := range r.conns {
		conn.Close()
	}
	r.reading.Wait()
	close(r.failures)
	err := r.server.stop()
	for failure := range r.failures {
		err = errors.Join(err, failure)
	}
	return err
}

// messageTemplate is a notification around its time.
type messageTemplate struct{ head, tail []byte }

func newMessageTemplate(notification []byte) (messageTemplate, error) {
	at := bytes.Index(notification, []byte(`"time":`)) + len(`"time":`)
	end := bytes.IndexByte(notification[at:], ',')
	if end < 0 {
		return messageTemplate{}, fmt.Errorf("no time in %.80s", notification)
	}
	return messageTemplate{head: notification[:at], tail: notification[at+end:]}, nil
}

// appendMessage appends the notification with the present time.
func (t messageTemplate) appendMessage(text []byte, c clock) []byte {
	text = append(text, t.head...)
	text = strconv.AppendFloat(text, c.seconds(), 'f', -1, 64)
	return append(text, t.tail...)
}
