package hosting

import (
	"context"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/overlay/api"
)

func (s *Service) isRemoteDate(edge api.BrokerID, date expiry.Date) bool {
	return edge != s.config.ID && date != (expiry.Date{})
}

// addTransitDelay adds the time that a forwarded parcel has taken to the delays of its readings.
func (s *Service) addTransitDelay(ctx context.Context, p *parcel) {
	if !s.isRemoteDate(p.Edge, p.Date) {
		return
	}
	sentAt, pending := s.network.LocalTime(p.Edge, p.Date)
	if pending != nil {
		select {
		case <-pending:
		case <-ctx.Done():
		}
		sentAt, _ = s.network.LocalTime(p.Edge, p.Date)
	}
	for _, x := range p.Readings {
		x.Delay += time.Since(sentAt)
	}
}

// refreshClock keeps the clock of a publisher's broker sampled. The allowance for drift would
// otherwise make an event late that follows hours of quiet.
func (s *Service) refreshClock(one *publisher) {
	if s.isRemoteDate(one.edge, one.date) {
		s.network.LocalTime(one.edge, one.date)
	}
}
