package rosgraph

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/extensions/ros/messages"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// correctionTimeout bounds the wait for a reading of a robot's base.
const correctionTimeout = 1500 * time.Millisecond

// awaitCorrection takes the correction from the next reading of a robot's base.
func (g *Graph) awaitCorrection(ctx context.Context, r *Robot) (player.Transform, error) {
	if r.base == nil {
		return player.Transform{}, errors.New("it has no position device")
	}
	ctx, cancel := context.WithTimeout(ctx, correctionTimeout)
	defer cancel()
	next := make(nextReading, 1)
	conn, err := g.readBase(ctx, r, next)
	defer g.disconnect(conn)
	if err != nil {
		return player.Transform{}, err
	}
	select {
	case n := <-next:
		return r.correctionIn(n.Messages)
	case <-ctx.Done():
		return player.Transform{}, fmt.Errorf("it reported no position within %v", correctionTimeout)
	}
}

// readBase subscribes to a robot's base and further devices. It uses its own connection,
// because the client may not be allowed to subscribe. Call disconnect even after an error.
func (g *Graph) readBase(ctx context.Context, r *Robot, to nextReading, devices ...string) (uint64, error) {
	broker := g.config.Broker
	conn := broker.Connect(to, "ROS goal")
	if err := broker.Hello(ctx, conn, protocol.Hello{}, everything); err != nil {
		return conn, err
	}
	return conn, broker.Subscribe(ctx, conn, protocol.Subscribe{Subscription: protocol.Subscription{
		ID: "correction", Condition: "true", Messages: true,
		Robots: []string{r.Name}, Devices: append(devices, address{r.base.Interface, r.base.Index}.String()),
	}})
}

func (g *Graph) disconnect(conn uint64) {
	g.config.Broker.Disconnect(conn, clientapi.Ending{Closed: true, Goodbye: true})
}

// correctionIn returns the correction in the messages of a reading of the base,
// or an error if it is not safe to drive by.
func (r *Robot) correctionIn(encoded []byte) (player.Transform, error) {
	var reading messages.Reading
	if err := reading.Decode(encoded); err != nil {
		return player.Transform{}, err
	}
	a, sent := reading.Annotation()
	if !sent {
		a.Source, _ = player.ParsePoseSource(r.poseSource)
		a.Pinned = r.base.known.Annotation.Pinned
	}
	switch {
	case a.Pending:
		return player.Transform{}, fmt.Errorf("its pose source (%s) has not answered yet", a.Source)
	case r.Localized() && !a.Pinned && a.Source < player.SourceLocalize:
		return player.Transform{}, errors.New("its localizer has not reported a pose yet")
	}
	return a.Correction, nil
}

// nextReading is an clientapi.Outbox that keeps the newest notifications that fit,
// and discards everything else.
type nextReading chan protocol.Notify

func (c nextReading) Notify(n protocol.Notify, _ time.Time) {
	n = protocol.Notify{Source: n.Source, Seq: n.Seq, Time: n.Time, Messages: slices.Clone(n.Messages)}
	for {
		select {
		case c <- n:
			return
		default:
		}
		select {
		case <-c:
		default:
		}
	}
}

func (c nextReading) NotifySoon(n protocol.Notify, decoded time.Time) { c.Notify(n, decoded) }
func (nextReading) Flush()                                            {}
func (nextReading) Send(any)                                          {}
func (nextReading) Close(protocol.Code, string)                       {}
