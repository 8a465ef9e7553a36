// Package sender identifies who sent a command, from the client's connection to
// the owner of the robot's motion.
package sender

import (
	"context"
	"time"
)

// Sender is the origin of a command. The zero value is an anonymous sender.
type Sender struct {
	ID   string `json:"id,omitempty"`   // of the connection, unique in the network
	Name string `json:"name,omitempty"` // shown to users
	// Token is the name of the sender's token.
	Token string `json:"token,omitempty"`
	// Tied marks a motion that must stop when the sender's connection ends.
	Tied bool `json:"tied,omitempty"`
	// Release marks a stop that ends only this sender's own tied motion.
	Release bool `json:"release,omitempty"`
	// Program names the lease that the sender's velocities need. It is the same on all connections of one program.
	Program string `json:"program,omitempty"`
	// Lease, if set, is how long a goal lasts unless the command Renew extends it.
	Lease time.Duration `json:"lease,omitempty"`
	// Amend marks a goal that is sent only in place of this sender's own leased goal.
	Amend bool `json:"amend,omitempty"`
	// GoalsOnly marks a stop that ends the robot's goals and leaves a velocity running.
	GoalsOnly bool `json:"goals_only,omitempty"`
}

type key struct{}

// With returns a context whose commands come from s.
func With(ctx context.Context, s Sender) context.Context { return context.WithValue(ctx, key{}, s) }

// From returns the sender of the commands of a context.
func From(ctx context.Context) Sender {
	s, _ := ctx.Value(key{}).(Sender)
	return s
}
