package replay

// onTimeline converts a timestamp that only a world with a later clock has. It returns others unchanged.
func (r *Replay) onTimeline(timestamp float64) float64 {
	best := timestamp
	found := false
	for _, s := range r.cfg.Sources {
		covers := func(time float64) bool {
			return s.Survey.First-cueRounding <= time && time <= s.Survey.Last-s.Survey.Skew+cueRounding
		}
		if covers(timestamp) {
			return timestamp
		}
		for _, offset := range s.Survey.ClockOffsets {
			if shifted := timestamp - offset; covers(shifted) && (!found || shifted < best) {
				best = shifted
				found = true
			}
		}
	}
	return best
}
