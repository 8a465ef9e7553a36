package natsstore

import (
	"errors"
	"fmt"

	"callboard/internal/metric"

	"github.com/nats-io/nats.go"
)

// Status is how a process stands with its stream, at /api/store.
type Status struct {
	Stream   string `json:"stream"`
	Active   bool   `json:"active"`           // this process is the broker
	Holder   string `json:"holder,omitempty"` // where the process that holds the lease serves
	Sequence uint64 `json:"sequence"`         // of the last message that this process has
	Bytes    uint64 `json:"bytes"`            // of the stream, at the last look
	Error    string `json:"error,omitempty"`  // why the stream cannot be read or written now
}

// Status returns how the process stands now.
func (s *Stream) Status() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.status
}

func (s *Stream) update(change func(*Status)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.status)
}

// trouble notes why the stream cannot be used, or with nil that it can. The log has the
// beginning and the end of a trouble.
func (s *Stream) trouble(err error) {
	var before, text string
	if errors.Is(err, nats.ErrReconnectBufExceeded) { // as nats.go says it
		err = fmt.Errorf("no NATS server answers at %s", s.config.Store.NATS)
	}
	if err != nil {
		text = err.Error()
	}
	s.update(func(now *Status) { before, now.Error = now.Error, text })
	switch {
	case before == "" && text != "":
		s.log.Warn("the store cannot be used; trying again", "error", err)
	case before != "" && text == "":
		s.log.Info("the store can be used again")
	}
}

// counts are the metrics that Status does not have.
type counts struct {
	terms, steppedDown, messages, bytes, retries, snapshots *metric.Counter
	ack                                                     *metric.Histogram
}

func (s *Stream) measure(to *metric.Set) {
	const p = "callboard_store_"
	s.counts = counts{
		terms:       to.Counter(p+"terms_total", "Times that this process became the broker."),
		steppedDown: to.Counter(p+"stepped_down_total", "Times that this process stepped down."),
		messages:    to.Counter(p+"messages_total", "Messages written to the stream."),
		bytes:       to.Counter(p+"written_bytes_total", "Bytes written to the stream."),
		retries:     to.Counter(p+"retries_total", "Times that a message was not acknowledged."),
		snapshots:   to.Counter(p+"snapshots_total", "Snapshots created."),
		ack:         to.Histogram(p+"ack_seconds", "Time from writing a message to its acknowledgement.", []float64{.00025, .0005, .001, .0025, .005, .01, .025, .1, .25, 1}),
	}
	to.Func(p+"active", "1 if this process is the broker.", func() float64 { return metric.Bool(s.Status().Active) })
	to.Func(p+"up", "1 if the stream can be read and written.", func() float64 { return metric.Bool(s.Status().Error == "") })
	to.Func(p+"sequence", "Sequence number of the last stream message that this process has.", func() float64 { return float64(s.Status().Sequence) })
	to.Func(p+"stream_bytes", "Size of the stream.", func() float64 { return float64(s.Status().Bytes) })
}
