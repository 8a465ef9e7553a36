package posefetch

import (
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/poses"
)

// heldReports are a broker's reports whose delay is not known yet. A backlog has no date, and waits
// for the batch that follows it. Dated batches wait for the first sample of the broker's clock.
// Passing them on as late instead would blind limits and cost matches on a healthy link.
type heldReports struct {
	deliveries []func(collected time.Time) // in order of arrival
	date       expiry.Date                 // of the latest batch
	isSampling bool
}

// takeBatch passes a batch to the stage as soon as its delay is known.
func (f *fetcher) takeBatch(broker string, batch *poses.Batch) {
	held := f.held[broker]
	if held == nil {
		held = &heldReports{}
		f.held[broker] = held
	}
	held.deliveries = append(held.deliveries, func(collected time.Time) {
		batch.Dates.Local = collected
		f.deliver(broker, batch)
	})
	if batch.Backlog {
		return
	}
	held.date = batch.Dates.Sender
	if !held.isSampling {
		f.release(broker, held)
	}
}

// takeAway removes a robot from the stage at once, and again after held reports that may show it.
func (f *fetcher) takeAway(broker, robot string) {
	f.stage.Away(broker, robot)
	if held := f.held[broker]; held != nil {
		held.deliveries = append(held.deliveries, func(time.Time) { f.stage.Away(broker, robot) })
	}
}

// release delivers held reports, or waits for the sample that is in flight.
func (f *fetcher) release(broker string, held *heldReports) {
	var collected time.Time
	var pending <-chan struct{}
	if held.date != (expiry.Date{}) {
		collected, pending = f.clients.LocalTime(api.BrokerID(broker), held.date)
	}
	if pending != nil {
		held.isSampling = true
		f.clients.Network.Running.Go(func() { f.releaseAfter(pending, broker, held) })
		return
	}
	delete(f.held, broker)
	for _, deliver := range held.deliveries {
		deliver(collected)
	}
}

func (f *fetcher) releaseAfter(pending <-chan struct{}, broker string, held *heldReports) {
	select {
	case <-pending:
	case <-f.ctx.Done():
		return
	}
	f.clients.Later(func() {
		if f.ctx.Err() == nil {
			f.release(broker, held)
		}
	})
}
