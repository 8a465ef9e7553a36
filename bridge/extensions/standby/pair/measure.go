package pair

import (
	"callboard/bridge/extensions/standby"
	"callboard/bridge/overlay/api"
	"callboard/internal/metric"
)

// families are the numbers that follow from how a side stands.
var families = struct {
	term, stands, active, lag, lagBytes, silence, asked, stoodStill, terms, voices, snapshots, other, outer, witness *metric.Family
}{
	metric.NewFamily("callboard_standby_term", "The newest term of the pair that this side knows."),
	metric.NewFamily("callboard_standby_stands", "1 for this side's state in the term: both, alone, in or out.", "stands"),
	metric.NewFamily("callboard_standby_active", "1 if this side is active."),
	metric.NewFamily("callboard_standby_lag_batches", "Batches whose outputs wait for the standby."),
	metric.NewFamily("callboard_standby_lag_bytes", "Bytes of batches whose outputs wait for the standby."),
	metric.NewFamily("callboard_standby_silence_seconds", "Longest completed silence of the other side while in sync, by line.", "line"),
	metric.NewFamily("callboard_standby_asked_total", "Times that the other side was silent for a heartbeat and was probed."),
	metric.NewFamily("callboard_standby_stood_still_total", "Times that this process stalled."),
	metric.NewFamily("callboard_standby_terms_total", "Terms that this side has started, by how they started.", "way"),
	metric.NewFamily("callboard_standby_voices_total", "Claims of the other side, by the answer.", "answer"),
	metric.NewFamily("callboard_standby_snapshots_total", "Times that the other side needed a full resynchronization."),
	metric.NewFamily("callboard_standby_other_up", "1 if the other side is reachable."),
	metric.NewFamily("callboard_standby_outer_up", "1 if a host answers on this side's client network."),
	metric.NewFamily("callboard_standby_witness_up", "1 if the witness answers and knows the pair."),
}

// bounds are those of the histograms of waiting, in s: close around a round trip of the inner line.
var bounds = []float64{50e-6, 75e-6, 100e-6, 125e-6, 150e-6, 175e-6, 200e-6, 250e-6, 300e-6, 500e-6, 750e-6, 1e-3, 1.5e-3, 2e-3, 3e-3, 5e-3, 0.01, 0.02, 0.05, 0.1, 1}

// measure adds what a side counts.
func (p *Pair) measure(to *metric.Set) {
	p.acks.took = to.Histogram("callboard_standby_ack_seconds", "Time from storing a batch until the standby acknowledges it.", bounds)
	p.holds.took = to.Histogram("callboard_standby_held_seconds", "Time from storing a batch until its outputs are released.", bounds)
	f := &families
	to.Add(func(give *metric.Scrape) {
		now, _ := p.Status()
		give.Give(f.term, float64(now.Term))
		for _, stands := range []standby.Stands{standby.Out, standby.Both, standby.Alone, standby.In} {
			give.Give(f.stands, metric.Bool(now.Stands == stands), stands.String())
		}
		give.Give(f.active, metric.Bool(now.Active))
		give.Give(f.lag, float64(now.Waiting))
		give.Give(f.lagBytes, float64(now.WaitingBytes))
		for line, silence := range now.Stats.Silence {
			give.Give(f.silence, seconds(silence), name(standby.Line(line)))
		}
		give.Give(f.asked, float64(now.Stats.Asked))
		give.Give(f.stoodStill, float64(now.Stats.StoodStill))
		for _, way := range []standby.Kind{standby.TakeOver, standby.GoOn, standby.LostStart, standby.Joined} {
			give.Give(f.terms, float64(now.Stats.Terms[way]), way.String())
		}
		give.Give(f.voices, float64(now.Stats.Given), "given")
		give.Give(f.voices, float64(now.Stats.Refused), "refused")
		give.Give(f.snapshots, float64(now.Stats.Snapshots))
		give.Give(f.other, metric.Bool(now.Other))
		give.Give(f.outer, metric.Bool(now.Outer))
		if p.cfg.Witness != nil {
			give.Give(f.witness, metric.Bool(now.Witness))
		}
	}, f.term, f.stands, f.active, f.lag, f.lagBytes, f.silence, f.asked, f.stoodStill, f.terms, f.voices, f.snapshots, f.other, f.outer, f.witness)
}

func seconds(length api.Instant) float64 { return float64(length) / float64(api.Second) }

// stopwatch times batches, one at a time.
type stopwatch struct {
	took  *metric.Histogram
	batch uint64 // 0: none is timed
	since api.Instant
}

func (w *stopwatch) start(batch uint64, now api.Instant) {
	if w.batch == 0 {
		w.batch, w.since = batch, now
	}
}

// reached says that all batches up to one have come as far as is timed.
func (w *stopwatch) reached(batch uint64, now api.Instant) {
	if w.batch != 0 && batch >= w.batch {
		w.batch = 0
		w.took.Update(seconds(now - w.since))
	}
}
