package bridge

import (
	"callboard/bridge/link"
	"callboard/bridge/robots/backlog"
	"callboard/internal/metric"
)

// segmentFigure is one number of a segment.
type segmentFigure struct {
	family *metric.Family
	value  func(*link.SegmentStats) float64
}

func segmentCounter(name, help string, value func(*link.SegmentStats) uint64) segmentFigure {
	return segmentGauge(name+"_total", help, func(s *link.SegmentStats) float64 { return float64(value(s)) })
}

func segmentGauge(name, help string, value func(*link.SegmentStats) float64) segmentFigure {
	return segmentFigure{metric.NewFamily("callboard_segment_"+name, help, "segment"), value}
}

var (
	segmentFigures = []segmentFigure{
		segmentGauge("members", "Neighbours that get this broker's stream by multicast.", func(s *link.SegmentStats) float64 { return float64(s.Members) }),
		segmentGauge("following", "Neighbours whose stream this broker gets by multicast.", func(s *link.SegmentStats) float64 { return float64(s.Following) }),
		segmentCounter("datagrams", "Data datagrams sent, excluding repairs.", func(s *link.SegmentStats) uint64 { return s.Sent.Datagrams }),
		segmentCounter("sent_bytes", "Bytes of data datagrams sent, including repairs.", func(s *link.SegmentStats) uint64 { return s.Sent.Bytes }),
		segmentCounter("repairs", "Datagrams sent again.", func(s *link.SegmentStats) uint64 { return s.Sent.Repairs }),
		segmentCounter("saved_bytes", "Bytes of readings multicast once instead of sent to each neighbour.", func(s *link.SegmentStats) uint64 { return s.Saved }),
		segmentCounter("nacks_taken", "NACKs accepted from members.", func(s *link.SegmentStats) uint64 { return s.Sent.NACKs }),
		segmentCounter("nacks_refused", "NACKs that exceeded a member's limit.", func(s *link.SegmentStats) uint64 { return s.Sent.NACKsDropped }),
		segmentCounter("nacks_duplicate", "Sequence numbers requested again while their repair was in flight.", func(s *link.SegmentStats) uint64 { return s.Sent.Duplicates }),
		segmentCounter("fills", "Datagrams sent over links because multicast did not deliver them.", func(s *link.SegmentStats) uint64 { return s.Sent.Fills }),
		segmentGauge("turn_seconds", "Length of a member's NACK time slot.", func(s *link.SegmentStats) float64 { return s.Width.Seconds() }),
		segmentGauge("rate_bits", "Current rate limit in bits per second.", func(s *link.SegmentStats) float64 { return s.Pace }),
		segmentGauge("window_used", "Datagrams retained for retransmission.", func(s *link.SegmentStats) float64 { return float64(s.Next - s.Low) }),
		segmentGauge("waiting_bytes", "Bytes waiting for a member's window or the rate limit.", func(s *link.SegmentStats) float64 { return float64(s.Waiting) }),
		segmentCounter("received_datagrams", "Data datagrams received as a member.", func(s *link.SegmentStats) uint64 { return s.Received.Datagrams }),
		segmentCounter("lost_datagrams", "Datagrams missed on first transmission.", func(s *link.SegmentStats) uint64 { return s.Received.Holes }),
		segmentGauge("repair_seconds_total", "Total time from detecting a missing datagram to receiving it.", func(s *link.SegmentStats) float64 { return s.Received.Delay.Sum.Seconds() }),
		segmentCounter("nacks_sent", "NACKs sent.", func(s *link.SegmentStats) uint64 { return s.Received.NACKs }),
		segmentCounter("nacks_suppressed", "Sequence numbers not requested because another member had requested them.", func(s *link.SegmentStats) uint64 { return s.Received.Suppressed }),
		segmentCounter("late_repairs", "Repairs of datagrams that were already received.", func(s *link.SegmentStats) uint64 { return s.Received.LateRepairs }),
		segmentCounter("socket_drops", "Datagrams dropped because the socket buffer was full.", func(s *link.SegmentStats) uint64 { return uint64(s.SocketDrops) }),
		segmentCounter("forged", "Datagrams that failed authentication.", func(s *link.SegmentStats) uint64 { return s.Sent.Forged + s.Received.Forged }),
		segmentCounter("replayed", "Datagrams that were replayed, or too old to check for replay.", func(s *link.SegmentStats) uint64 { return s.Sent.Replayed + s.Received.Replayed }),
		segmentCounter("strange", "Datagrams from an unknown stream or an unexpected address.", func(s *link.SegmentStats) uint64 { return s.Strange }),
	}
	segmentOffs = metric.NewFamily("callboard_segment_offs_total", "Members that fell back to their link, by reason.", "segment", "reason")
)

var linkBacklog = metric.NewFamily("callboard_link_backlog_bytes", "Memory of the messages that wait for a link (approximate).", "neighbour")

// measureBacklog adds how far the broker is behind. It needs nothing of the event loop.
func (b *life) measureBacklog(to *metric.Set) {
	to.Func("callboard_node_behind_seconds", "Time that readings or other inputs wait for a broker that is behind, or 0.", func() float64 {
		if status := backlog.StatusOf(b.robots); status != nil {
			return status.Seconds
		}
		return 0
	})
}

// measureLinks adds the backlog of each link.
func (b *life) measureLinks(to *metric.Set) {
	to.Add(func(scrape *metric.Scrape) {
		for _, status := range b.links.Status() {
			scrape.Give(linkBacklog, float64(status.Waiting), string(status.Neighbour.ID))
		}
	}, linkBacklog)
}

// measureSegments adds the figures of segments, if there are any.
func (b *life) measureSegments(to *metric.Set) {
	if len(b.segments) == 0 {
		return
	}
	families := []*metric.Family{segmentOffs}
	for _, f := range segmentFigures {
		families = append(families, f.family)
	}
	to.Add(func(scrape *metric.Scrape) {
		for _, s := range b.links.Segments() {
			for _, f := range segmentFigures {
				scrape.Give(f.family, f.value(&s), s.Group)
			}
			for why, n := range s.Sent.OffsBy {
				scrape.Give(segmentOffs, float64(n), s.Group, why.String())
			}
		}
	}, families...)
}
