package node

import (
	"context"
	"time"

	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay/api"
	"callboard/internal/metric"
	"callboard/internal/sorting"
)

// figure is one of the state machine's own counts.
type figure struct {
	family *metric.Family
	value  func(*api.Stats) float64
}

func counter(name, help string, value func(*api.Stats) uint64) figure {
	return gauge(name+"_total", help, func(s *api.Stats) float64 { return float64(value(s)) })
}

func gauge(name, help string, value func(*api.Stats) float64) figure {
	return figure{metric.NewFamily("callboard_overlay_"+name, help), value}
}

var (
	overlayFigures = []figure{
		counter("readings", "Readings that matched at least one subscription.", func(s *api.Stats) uint64 { return s.Readings }),
		counter("notifications_given", "Sequence numbers assigned.", func(s *api.Stats) uint64 { return s.Given }),
		counter("notifications_sent", "Notifications sent, including retransmissions.", func(s *api.Stats) uint64 { return s.Notified }),
		counter("gaps", "Gaps reported to clients.", func(s *api.Stats) uint64 { return s.Gaps }),
		counter("passed", "Notifications skipped intentionally.", func(s *api.Stats) uint64 { return s.Passed }),
		counter("conflated", "Times that a newer reading replaced an older one for a subscription.", func(s *api.Stats) uint64 { return s.Conflated }),
		counter("stray", "Matches whose subscriptions had ended.", func(s *api.Stats) uint64 { return s.Stray }),
		counter("run_failures", "Conditions that failed during evaluation.", func(s *api.Stats) uint64 { return s.RunFailures }),
		counter("sessions_forgotten", "Sessions that expired before their client reconnected.", func(s *api.Stats) uint64 { return s.Forgotten }),
		counter("fetches", "Handovers started at this broker, one per key.", func(s *api.Stats) uint64 { return s.Fetches }),
		counter("renewals", "Keys resubscribed at their source after a lost route or a persistent gap.", func(s *api.Stats) uint64 { return s.Renewals }),
		counter("improved", "Keys moved to a better route because their upstream route was more expensive or unreliable.", func(s *api.Stats) uint64 { return s.Improved }),
		counter("salvaged", "Notifications resent over another route because their link stalled.", func(s *api.Stats) uint64 { return s.Salvaged }),
		counter("resent", "Notifications that this source broker sent again.", func(s *api.Stats) uint64 { return s.Resent }),
		counter("expired", "Routes that expired without a refresh.", func(s *api.Stats) uint64 { return s.Expired }),
		counter("uncounted", "Messages and records rejected for implausibly large numbers.", func(s *api.Stats) uint64 { return s.Uncounted }),
		counter("stores_behind", "Keys ended because a peer had seen higher sequence numbers than this broker's store.", func(s *api.Stats) uint64 { return s.Behind }),
		counter("subscribes", "Subscribe messages to neighbours.", func(s *api.Stats) uint64 { return s.Messages.Subscribe }),
		counter("replays", "Replay messages to neighbours.", func(s *api.Stats) uint64 { return s.Messages.Replay }),
		counter("fetch_messages", "Fetch messages to neighbours.", func(s *api.Stats) uint64 { return s.Messages.Fetch }),
		counter("refreshes", "Refresh messages to neighbours.", func(s *api.Stats) uint64 { return s.Messages.Refresh }),
		gauge("clients", "Sessions, those of absent clients included.", func(s *api.Stats) float64 { return float64(s.Clients) }),
		gauge("clients_attached", "Sessions with a connection.", func(s *api.Stats) float64 { return float64(s.Attached) }),
		gauge("subscriptions", "Subscriptions.", func(s *api.Stats) float64 { return float64(s.Subscriptions) }),
		gauge("waiting", "Notifications that are not acknowledged.", func(s *api.Stats) float64 { return float64(s.Waiting) }),
		gauge("lost_unreported", "Notifications in gaps that wait for a slow, absent or unreachable client.", func(s *api.Stats) float64 { return float64(s.Unreported) }),
		gauge("held_bytes", "Bytes of readings in all inboxes.", func(s *api.Stats) float64 { return float64(s.HeldBytes) }),
		gauge("memory_bytes", "Memory of inboxes, sessions, sets, states, connections and published robots (approximate).", func(s *api.Stats) float64 { return float64(s.Memory) }),
		gauge("memory_limit_bytes", "Value of limits.memory.", func(s *api.Stats) float64 { return float64(s.MemoryLimit) }),
		gauge("disk_bytes", "Bytes of client state in the store (approximate).", func(s *api.Stats) float64 { return float64(s.Disk) }),
		gauge("disk_limit_bytes", "Value of limits.disk.", func(s *api.Stats) float64 { return float64(s.DiskLimit) }),
	}
	overlayGaveWay = metric.NewFamily("callboard_overlay_gave_way_total", "Inboxes whose notifications were evicted, by the broker limit that was reached.", "limit")
	overlayRefused = metric.NewFamily("callboard_overlay_refused_total", "Clients and subscriptions that were refused, by the limit of the broker that they would have exceeded.", "limit")
	overlayLost    = metric.NewFamily("callboard_overlay_lost_total", "Notifications in gaps, by reason. A gap counts when its client is sent it, or when its session ends before that.", "reason")
)

// measure adds the metrics of the node and of its state machine.
func (n *Node) measure(to *metric.Set) {
	n.dropped = to.Counter("callboard_node_readings_dropped_total", "Matched readings dropped because the broker's queue was full.")
	to.Func("callboard_node_queue_length", "Inputs queued for the broker's event loop.", func() float64 { return float64(queue.Length(n.queue)) })
	families := append([]*metric.Family{overlayLost, overlayGaveWay, overlayRefused}, taskFamilies...)
	for _, f := range overlayFigures {
		families = append(families, f.family)
	}
	to.Add(n.figures, families...)
	n.blindness.Measure(to)
	n.skips.Measure(to)
}

// figures returns the state machine's present figures; a broker that does
// not answer within a second shows none.
func (n *Node) figures(to *metric.Scrape) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	var stats api.Stats
	var tasks api.TaskInfo
	var queues []api.QueueInfo
	if err := n.ask(ctx, func() { stats, tasks, queues = n.broker.Stats(), n.broker.Tasks(), n.broker.Queues() }); err != nil {
		return
	}
	giveTasks(to, &tasks, queues)
	for _, f := range overlayFigures {
		to.Give(f.family, f.value(&stats))
	}
	gaveWay, refused := stats.LimitCounts()
	for _, labelled := range []struct {
		family *metric.Family
		counts map[string]uint64
	}{{overlayLost, stats.LostBy()}, {overlayGaveWay, gaveWay}, {overlayRefused, refused}} {
		for _, label := range sorting.Keys(labelled.counts) {
			to.Give(labelled.family, float64(labelled.counts[label]), label)
		}
	}
}
