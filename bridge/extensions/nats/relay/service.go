package relay

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"callboard/bridge/extensions/taskbody"
	callboard "callboard/clients/go"
	"callboard/subscribe/protocol"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/micro"
)

// maxAtOnce bounds what is under way at once; more is refused.
const maxAtOnce = 1000

// Headers of a request.
const (
	headerTTL = "Callboard-TTL" // s
	headerKey = "Callboard-Key"
)

// maxWait is how long a command may take beyond its own time to live.
const maxWait = 10 * time.Second

// service answers what comes from NATS: relays of one prefix share it.
type service struct {
	ctx     context.Context
	conn    *nats.Conn
	client  *callboard.Client
	prefix  string
	places  chan struct{} // one for each that is under way
	turns   turns
	working sync.WaitGroup
}

// serve takes commands and requests until it is stopped.
func serve(ctx context.Context, r *relay, client *callboard.Client) (stop func(), err error) {
	ctx, cancel := context.WithCancel(ctx)
	s := &service{ctx: ctx, conn: r.conn, client: client, prefix: r.Prefix, places: make(chan struct{}, maxAtOnce)}
	all, err := micro.AddService(r.conn, micro.Config{
		Name: "callboard-relay", Version: "1.0.0", Description: "robot commands and task requests for a Callboard broker",
		Metadata: map[string]string{"client": r.Client.Client},
	})
	if err != nil {
		cancel()
		return nil, fmt.Errorf("subscribing to commands from NATS: %w", err)
	}
	stop = func() {
		_ = all.Stop()
		cancel()
		s.working.Wait()
	}
	for name, do := range map[string]func(micro.Request, string) job{
		"command": s.queueCommand,
		"request": func(q micro.Request, queue string) job {
			return func() (json.RawMessage, error) { return s.request(s.ctx, q, queue) }
		},
	} {
		if err == nil {
			err = all.AddEndpoint(name, s.beside(name, do), micro.WithEndpointSubject(r.Prefix+"."+name+".*"))
		}
	}
	if err != nil {
		stop()
		return nil, fmt.Errorf("subscribing to commands from NATS at %s.>: %w", r.Prefix, err)
	}
	return stop, nil
}

// job produces the answer to a message from NATS.
type job func() (json.RawMessage, error)

// queueCommand puts a command after those that arrived earlier for its robot.
func (s *service) queueCommand(q micro.Request, robot string) job {
	arrived, inTurn := time.Now(), s.turns.take(robot)
	return func() (answer json.RawMessage, err error) {
		inTurn(func() {
			if err = s.ctx.Err(); err == nil {
				answer, err = s.command(s.ctx, q, robot, time.Since(arrived).Truncate(time.Millisecond))
			}
		})
		return answer, err
	}
}

// beside answers each beside the others. What is named is the last word of its subject.
func (s *service) beside(name string, prepare func(micro.Request, string) job) micro.HandlerFunc {
	return func(q micro.Request) {
		select {
		case s.places <- struct{}{}:
		default:
			_ = q.Error(string(protocol.Overloaded), fmt.Sprintf("the relay has %d requests in flight", maxAtOnce), nil)
			return
		}
		do := prepare(q, word(strings.TrimPrefix(q.Subject(), s.prefix+"."+name+".")))
		s.working.Go(func() {
			defer func() { <-s.places }()
			answer, err := do()
			s.reply(q.Reply(), answer, err)
		})
	}
}

// reply answers after the handler has returned. The request's own methods must not be used then,
// because the NATS library reads what they write.
func (s *service) reply(subject string, answer json.RawMessage, err error) {
	message := nats.NewMsg(subject)
	var failed *callboard.Error
	switch {
	case err == nil && len(answer) == 0:
		message.Data = []byte("null")
	case err == nil:
		message.Data = answer
	case errors.As(err, &failed):
		message.Header.Set(micro.ErrorCodeHeader, string(failed.Code))
		message.Header.Set(micro.ErrorHeader, failed.Message)
	default:
		message.Header.Set(micro.ErrorCodeHeader, string(protocol.Unknown))
		message.Header.Set(micro.ErrorHeader, err.Error())
	}
	_ = s.conn.PublishMsg(message) // nobody waits for the answer any more
}

// errBody is a body that makes no command.
func errBody(format string, words ...any) error {
	return &callboard.Error{Code: protocol.BadMessage, Message: fmt.Sprintf(format, words...)}
}

// command has a robot do what the body says: the protocol's command object, or words
// as `callboard send` takes them.
func (s *service) command(ctx context.Context, q micro.Request, robot string, waited time.Duration) (json.RawMessage, error) {
	command := callboard.Command{}
	if body := bytes.TrimSpace(q.Data()); bytes.HasPrefix(body, []byte("{")) {
		d := json.NewDecoder(bytes.NewReader(body))
		d.DisallowUnknownFields()
		if err := d.Decode(&command); err != nil {
			return nil, errBody(`invalid command: %v; expected an object such as {"name":"velocity","args":[0.5,0,0]}`, err)
		}
	} else {
		words := strings.Fields(string(body))
		if len(words) == 0 {
			return nil, errBody("empty command; example: velocity 0.5 0 0")
		}
		command.Name = words[0]
		for _, text := range words[1:] {
			if number, err := strconv.ParseFloat(text, 64); err == nil && number-number == 0 {
				command.Args = append(command.Args, number)
			} else {
				command.Args = append(command.Args, text)
			}
		}
	}
	if command.Robot != "" && command.Robot != robot {
		return nil, errBody("a command for %q was sent to the subject of %q", command.Robot, robot)
	}
	if !(command.TTL >= 0 && command.TTL <= protocol.MaxTTL) {
		return nil, errBody("ttl %g, expected seconds, up to %d", command.TTL, protocol.MaxTTL)
	}
	if command.Name == protocol.CommandTake {
		return nil, errBody("take is not available through a relay, because all its users share one connection; expected hold")
	}
	command.Robot = robot
	command.Detach = command.Name == "velocity" // the relay cannot tell when the sender ends
	if command.Key == "" {
		command.Key = q.Headers().Get(headerKey)
	}
	// With a key, the broker may hold the answer to an earlier attempt.
	if lifetime, limited := command.Lifetime(); limited && waited >= lifetime && command.Key == "" {
		return nil, &callboard.Error{Code: protocol.Unavailable, Message: "the command expired while waiting for earlier ones and was dropped"}
	}
	command = command.After(waited)
	ctx, cancel := context.WithTimeout(ctx, maxWait+time.Duration(command.TTL*float64(time.Second)))
	defer cancel()
	return s.client.Command(ctx, command)
}

// request has a program that serves a queue do a task. The body is JSON, text or bytes.
func (s *service) request(ctx context.Context, q micro.Request, queue string) (json.RawMessage, error) {
	r := callboard.Request{Queue: queue, Key: q.Headers().Get(headerKey)}
	if body := q.Data(); len(body) > 0 {
		r.Body = taskbody.Encode(body)
	}
	if text := q.Headers().Get(headerTTL); text != "" {
		ttl, err := strconv.ParseFloat(text, 64)
		if err != nil || !(ttl > 0 && ttl <= protocol.MaxTTL) {
			return nil, errBody("%s: %q, expected seconds, up to %d", headerTTL, text, protocol.MaxTTL)
		}
		r.TTL = time.Duration(ttl * float64(time.Second))
	}
	return s.client.Request(ctx, r)
}
