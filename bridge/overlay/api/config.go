package api

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"callboard/subscribe/protocol"
)

// Config says how a broker behaves. Zero values are the defaults.
type Config struct {
	ID            BrokerID             // this broker's name in the network; required
	Heartbeat     Duration             // the period of heartbeats and refreshing; default 1 s
	Brokers       []protocol.BrokerURL // what welcome tells of where clients can attach
	URL           string               // where clients reach this broker: told to the others
	Mode          Mode                 // where the registry is; default ModeOne
	Registry      BrokerID             // with ModeOne the broker that holds it; default ID
	Subscriptions int                  // of one client; default 10,000
	Clients       int                  // sessions kept, absent ones included; default 100,000
	Window        int                  // notifications of a source that go out unacknowledged; default 1,024
	WindowBytes   int                  // and their bytes; default and at most 1 MiB
	Inbox         Limits               // of each inbox
	SetBytes      int                  // of the texts of a client's subscriptions; default 1 MiB
	Memory        int64                // bytes of all that is kept, about; default 2 GiB
	Disk          int64                // bytes of what of it is stored, about; default 8 GB
	Queues        []QueueConfig        // that live here, with or without servers
	Neighbours    bool                 // it is to have some: no queue begins here before they have had the time to say which there are
	// ElectsRegistry says that, in ModeOne, the configuration names no broker, so the brokers choose one (G5).
	ElectsRegistry bool
	// Fleet says that robots come to this broker and go on to others, in turns.
	Fleet       bool
	ReplayBytes int // of notifications that a replay message carries, about; default ReplayBytes
	Comparisons int // of states with beliefs that an edge makes in 5 ms, about; default 5,000
}

// Mode says where the registry of a network is. It is one for the whole network.
type Mode string

// Modes of the registry.
const (
	ModeOne   Mode = "one"   // at one broker, which the others ask
	ModeEvery Mode = "every" // at each broker: what a broker advertises is flooded
)

// Limits bound an inbox: what is kept for one client of one source broker.
type Limits struct {
	Count int      // notifications; default 10,000
	Bytes int      // default 16 MiB
	Keep  Duration // how long one waits, and how long a session lives without its client; default 600 s
}

const MaxWindowBytes = 1 << 20

func CompleteConfig(c *Config) error {
	if c.ID == "" {
		return errors.New("overlay: a broker needs an id")
	}
	switch c.Mode = cmp.Or(c.Mode, ModeOne); {
	case c.Mode != ModeOne && c.Mode != ModeEvery:
		return fmt.Errorf("overlay: the mode is %q; expected %q or %q", c.Mode, ModeOne, ModeEvery)
	case c.Mode == ModeEvery && c.Registry != "":
		return fmt.Errorf("overlay: broker %q cannot hold the registry in mode %q, where each does", c.Registry, c.Mode)
	case c.Mode == ModeOne && c.Registry == "":
		c.Registry = c.ID
	}
	for _, d := range []struct {
		value *int
		name  string
		def   int
	}{
		{&c.Subscriptions, "Subscriptions", 10_000},
		{&c.Clients, "Clients", 100_000},
		{&c.Window, "Window", 1024},
		{&c.WindowBytes, "WindowBytes", MaxWindowBytes},
		{&c.Inbox.Count, "Inbox.Count", 10_000},
		{&c.Inbox.Bytes, "Inbox.Bytes", 16 << 20},
		{&c.ReplayBytes, "ReplayBytes", ReplayBytes},
		{&c.Comparisons, "Comparisons", 5000},
		{&c.SetBytes, "SetBytes", 1 << 20},
	} {
		if *d.value < 0 {
			return fmt.Errorf("overlay: %s is %d; expected 1 or more", d.name, *d.value)
		}
		if *d.value == 0 {
			*d.value = d.def
		}
	}
	if err := c.completeQueues(); err != nil {
		return err
	}
	for _, d := range []struct {
		value *int64
		name  string
		def   int64
	}{{&c.Memory, "Memory", 2 << 30}, {&c.Disk, "Disk", 8_000_000_000}} {
		if *d.value < 0 {
			return fmt.Errorf("overlay: %s is %d bytes; expected 1 or more", d.name, *d.value)
		}
		if *d.value == 0 {
			*d.value = d.def
		}
	}
	for _, d := range []struct {
		value *Duration
		name  string
		def   Duration
	}{{&c.Heartbeat, "Heartbeat", Second}, {&c.Inbox.Keep, "Inbox.Keep", 600 * Second}} {
		if *d.value < 0 {
			return fmt.Errorf("overlay: %s is %d µs; expected more than 0", d.name, *d.value)
		}
		if *d.value == 0 {
			*d.value = d.def
		}
	}
	return nil
}

// QueueConfig declares a queue that lives at this broker, with or without servers.
// Zero values are the defaults.
type QueueConfig struct {
	Name  string
	Count int // tasks that wait; default 10,000
	Bytes int // of their bodies; default 64 MiB
	Tries int // how often a task may come back from servers; default 3
}

// CompleteQueue fills in the defaults.
func CompleteQueue(c *QueueConfig) error {
	if wrong := checkQueue(c.Name); wrong != "" {
		return fmt.Errorf("overlay: a queue's name %s", wrong)
	}
	for _, v := range []struct {
		value *int
		name  string
		def   int
	}{{&c.Count, "Count", 10_000}, {&c.Bytes, "Bytes", 64 << 20}, {&c.Tries, "Tries", 3}} {
		if *v.value < 0 {
			return fmt.Errorf("overlay: %s of the queue %q is %d; expected 1 or more", v.name, c.Name, *v.value)
		}
		if *v.value == 0 {
			*v.value = v.def
		}
	}
	return nil
}

// completeQueues fills in the defaults of all.
func (c *Config) completeQueues() error {
	c.Queues = slices.Clone(c.Queues)
	seen := map[string]bool{}
	for i := range c.Queues {
		if err := CompleteQueue(&c.Queues[i]); err != nil {
			return err
		}
		if name := c.Queues[i].Name; seen[name] {
			return fmt.Errorf("overlay: the queue %q is declared twice", name)
		}
		seen[c.Queues[i].Name] = true
	}
	return nil
}

// checkQueue returns what is wrong with a queue's name, "" if nothing.
func checkQueue(name string) string {
	if wrong := CheckText("is", name, 4*maxQueueName); wrong != "" {
		return wrong
	}
	if n := len([]rune(name)); n > maxQueueName {
		return fmt.Sprintf("has %d characters; expected up to %d", n, maxQueueName)
	}
	return ""
}

// CheckText returns what is wrong with a name that a client chose, "" if nothing.
func CheckText(verb, text string, most int) string {
	switch {
	case text == "":
		return verb + " empty; expected text"
	case len(text) > most:
		return fmt.Sprintf("%s too long; expected up to %d bytes", verb, most)
	case strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r == 0x7f || r == '\uFFFD' }):
		return "has control characters, or is not UTF-8"
	}
	return ""
}

// Reconfigure replaces the declared queues of a broker, before or after Start.
type Reconfigure struct {
	queues     []QueueConfig
	neighbours bool
}

func (*Reconfigure) input() {}

// NewReconfigure validates new values for Config.Queues and Config.Neighbours.
func NewReconfigure(queues []QueueConfig, neighbours bool) (*Reconfigure, error) {
	c := Config{Queues: queues}
	if err := c.completeQueues(); err != nil {
		return nil, err
	}
	return &Reconfigure{c.Queues, neighbours}, nil
}

// ApplyReconfigure copies the new values into c.
func ApplyReconfigure(c *Config, r *Reconfigure) { c.Queues, c.Neighbours = r.queues, r.neighbours }

// Fixed limits.
const (
	MaxID        = 256  // bytes of a client or subscription id
	MaxWord      = 512  // bytes of a session identifier, source identifier or robot name
	maxQueueName = 200  // characters
	MaxBrokers   = 4096 // in the known topology
)

// ReplayBytes is about how much a replay message carries, and a part of a frame
// with replays. Each broker on the way sends a part on while the next one comes;
// much smaller, and a part would cost more than what is in it.
const ReplayBytes = 64 << 10

// LeasePeriods is how many periods a route or tombstone lives without a
// refresh; three do not suffice.
const LeasePeriods = 4
