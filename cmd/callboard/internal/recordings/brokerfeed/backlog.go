package brokerfeed

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"callboard/bridge/node"
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

const (
	tolerableDelay = 2               // s by which readings may fall behind without a warning
	leastBacklog   = 16 << 10        // bytes
	resendTime     = 5 * time.Second // by which the first reading follows the end of an outage
	backlogTimeout = 3 * time.Second // for the lists; a command has 5 s to stop after Ctrl-C
)

// delay follows how far a robot's readings have fallen behind real time. Its first reading counts
// as taken when the recording of the robot began, because stamps cannot show how long it has waited.
type delay struct {
	since     float64   // see beginDelay
	began     time.Time // zero until the robot has been up
	arrivedAt time.Time // of the latest reading; zero before the first
	stamp     float64   // of that reading
	leastLag  float64   // s from a stamp to its arrival, plus a constant
}

// take takes the stamp of a reading that has just arrived.
func (d *delay) take(stamp float64) {
	if d.arrivedAt.IsZero() {
		d.leastLag = -stamp
	}
	d.arrivedAt = time.Now()
	d.stamp = stamp
	d.leastLag = min(d.leastLag, d.arrivedAt.Sub(d.began).Seconds()-stamp)
}

// at returns how many seconds the latest reading is behind at some time.
func (d *delay) at(now time.Time) float64 {
	return now.Sub(d.began).Seconds() - d.stamp - d.leastLag
}

// isLate reports whether the latest reading was late when it arrived.
func (d *delay) isLate() bool {
	return !d.arrivedAt.IsZero() && d.at(d.arrivedAt) > tolerableDelay
}

// isOf reports whether the delay belongs to the connection that began at since. That time
// stays the same if the robot has only been unreachable.
func (d *delay) isOf(since float64) bool {
	return !d.began.IsZero() && math.Abs(since-d.since) < 1e-3
}

// beginDelay takes the Unix time of its broker's clock since which a robot has been up.
func (b *brokerSource) beginDelay(r *brokerRobot, since float64) {
	if r.delay.isOf(since) {
		return
	}
	upFor := max(0, time.Since(time.UnixMilli(int64(since*1000))))
	r.delay = delay{since: since, began: time.Now().Add(-min(upFor, time.Since(b.startedAt)))}
}

// noteAttachment starts resendTime for every broker when the client has reconnected.
func (b *brokerSource) noteAttachment() {
	if !b.isDetached {
		return
	}
	b.isDetached = false
	for _, r := range b.robots {
		b.returnedAt[r.broker] = time.Now()
	}
}

// brokerOf returns the ID of a source's broker, which outlasts the loss of its store.
func brokerOf(source string) string {
	id, _, _ := api.ParseSourceWord(source)
	return string(id)
}

// warnOfLosses follows the end of the recording. A slow simulator or an idle robot falls behind too,
// so a warning needs a broker that has a backlog, does not answer, or has only just returned.
func (b *brokerSource) warnOfLosses(ctx context.Context) {
	endedAt := time.Now()
	suspects := slices.DeleteFunc(slices.Collect(maps.Values(b.robots)), func(r *brokerRobot) bool {
		return r.delay.began.IsZero() || r.delay.at(endedAt) <= tolerableDelay
	})
	if len(suspects) == 0 && len(b.unheard) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), backlogTimeout)
	defer cancel()
	brokers := b.answeringBrokers(ctx)
	answers := func(id string) bool {
		return slices.ContainsFunc(brokers, func(broker node.Broker) bool { return broker.ID == id })
	}
	upRobots := sync.OnceValue(func() map[string]bool { return b.upRobots(ctx) })
	perSecond := float64(b.notifications) / endedAt.Sub(b.startedAt).Seconds()
	isAnyBacklogged := slices.ContainsFunc(brokers, func(broker node.Broker) bool { return hasBacklog(broker, perSecond) })
	silentBrokers := slices.DeleteFunc(slices.Collect(maps.Keys(b.unheard)), func(id string) bool { return answers(id) && !isAnyBacklogged })
	var late []*brokerRobot
	for _, r := range suspects {
		mayResend := b.isDetached || endedAt.Sub(b.returnedAt[r.broker]) < resendTime
		isHeldUp := r.delay.isLate() && isAnyBacklogged
		switch {
		case r.isAway && !answers(r.broker): // it may have left, or only be unreachable
			silentBrokers = append(silentBrokers, r.broker)
		case r.isAway && !upRobots()[r.name]: // it has left
		case r.isAway, !answers(r.broker), mayResend, isHeldUp:
			late = append(late, r)
		}
	}
	b.warnOfLateRobots(late, endedAt)
	b.warnOfSilentBrokers(silentBrokers)
}

func (b *brokerSource) warnOfLateRobots(late []*brokerRobot, endedAt time.Time) {
	if len(late) == 0 {
		return
	}
	latest := slices.MaxFunc(late, func(x, y *brokerRobot) int { return cmp.Compare(x.delay.at(endedAt), y.delay.at(endedAt)) })
	b.log.Warn("the recording may lack the last readings, because a broker or link is slow or down; see callboard status",
		"robot", latest.name, "missing_seconds", math.Round(latest.delay.at(endedAt)))
}

func (b *brokerSource) warnOfSilentBrokers(ids []string) {
	if len(ids) == 0 {
		return
	}
	slices.Sort(ids)
	b.log.Warn("the recording may lack the robots of a broker that is slow or unreachable; see callboard status",
		"brokers", strings.Join(slices.Compact(ids), " "))
}

// answeringBrokers returns the brokers that answer in time.
func (b *brokerSource) answeringBrokers(ctx context.Context) []node.Broker {
	answer, err := b.client.List(ctx, "brokers")
	var brokers []node.Broker
	if err != nil || json.Unmarshal(answer, &brokers) != nil {
		return nil
	}
	return slices.DeleteFunc(brokers, func(broker node.Broker) bool { return broker.Error != "" })
}

// upRobots returns the robots that the brokers list as up in time.
func (b *brokerSource) upRobots(ctx context.Context) map[string]bool {
	answer, err := b.client.List(ctx, "robots")
	var robots []node.Robot
	if err != nil || json.Unmarshal(answer, &robots) != nil {
		return nil
	}
	isUp := map[string]bool{}
	for _, r := range robots {
		if r.State == protocol.RobotUp {
			isUp[r.Robot.Robot] = true
		}
	}
	return isUp
}

// hasBacklog reports whether a broker is behind with its readings, its links or its clients. Some notifications
// always await their acknowledgement, but fewer than the recorder gets in a second.
func hasBacklog(broker node.Broker, perSecond float64) bool {
	isBehind := broker.Behind != nil && broker.Behind.Seconds > 0
	hasCongestedLink := slices.ContainsFunc(broker.Neighbours, func(link node.Neighbour) bool { return link.Waiting > leastBacklog })
	hasSlowClient := broker.Bytes > leastBacklog && float64(broker.Waiting) > perSecond
	return isBehind || hasCongestedLink || hasSlowClient
}
