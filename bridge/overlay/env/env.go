// Package env gives the network, registry and task packages access to the broker's current step.
package env

import (
	"fmt"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// Env points to state that the broker owns. Copies share that state.
type Env struct {
	Config *api.Config
	Stats  *api.Stats

	now       *api.Instant
	networked *bool
	outputs   *[]api.Output
	records   *[]api.Record
}

// New returns an Env for the given variables.
func New(config *api.Config, stats *api.Stats, now *api.Instant, networked *bool, outputs *[]api.Output, records *[]api.Record) Env {
	return Env{config, stats, now, networked, outputs, records}
}

// Now returns the time of the step.
func (e *Env) Now() api.Instant { return *e.now }

// Lease returns when a lease that starts now expires.
func (e *Env) Lease() api.Instant { return *e.now + api.LeasePeriods*api.Instant(e.Config.Heartbeat) }

// Networked reports whether the broker has ever had a neighbour.
func (e *Env) Networked() bool { return *e.networked }

// SetNetworked notes that the broker has a neighbour.
func (e *Env) SetNetworked() { *e.networked = true }

// Outputs returns the outputs that the runtime has not taken yet.
func (e *Env) Outputs() []api.Output { return *e.outputs }

// Put adds an output.
func (e *Env) Put(o api.Output) { *e.outputs = append(*e.outputs, o) }

// Record adds a record for the store.
func (e *Env) Record(r api.Record) { *e.records = append(*e.records, r) }

// Send sends a message to a client.
func (e *Env) Send(c api.Conn, m any) { e.Put(&api.Send{Conn: c, Message: m}) }

// Fail sends an error to a client.
func (e *Env) Fail(c api.Conn, id string, code protocol.Code, format string, args ...any) {
	e.Send(c, &protocol.Error{Op: protocol.OpError, ID: id, Code: code, Message: fmt.Sprintf(format, args...)})
}
