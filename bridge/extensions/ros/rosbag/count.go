package rosbag

import (
	"io"
	"maps"
)

// contents is what a pass over a file shows, in place of its index.
type contents struct {
	counts    map[*Topic]int64 // of readable messages; nil if the file has an index
	unordered bool             // the topics must be merged by time
	span      Span             // of readable messages

	// An index does not show a reset of the recorder's clock.
	steady selection // the topics that are known to have none
}

// count counts the messages of a cursor. Problems are left for Next to report.
//
// A file is unordered if a topic starts or continues before the time that others have
// reached. A topic that runs backwards itself shows a reset of the recorder's clock
// instead, and only the stored order keeps the times before and after it apart.
func count(c cursor) (contents, error) {
	found := contents{counts: map[*Topic]int64{}}
	latestOf := map[*Topic]int64{}
	var latest int64
	var lags, resets bool
	for {
		m, err := c.next()
		switch {
		case err == io.EOF:
			found.unordered = lags && !resets
			return found, nil
		case err == nil:
			m.Topic.Count++
			found.span.include(Span{m.Time, m.Time})
			found.counts[m.Topic]++
			previous := latestOf[m.Topic]
			lags = lags || latest-m.Time > maxOverlap
			resets = resets || previous-m.Time > maxOverlap
			latestOf[m.Topic] = max(previous, m.Time)
			latest = max(latest, m.Time)
		case !isProblem(err):
			return found, err
		}
	}
}

// isRestart reports whether a step of a topic's time is that of a restarted simulator. An intact
// file is sorted across any other step, which may be a message that was written out of order.
func isRestart(from, to int64) bool { return from-to > maxOverlap && to <= from/2 }

// findsReset reads the wanted topics that it has not read before. It leaves errors for Next to report.
func (c *contents) findsReset(wanted selection, open opener) bool {
	if c.steady == nil {
		c.steady = selection{}
	}
	unread := selection{}
	for t := range wanted {
		if !c.steady[t] {
			unread[t] = true
		}
	}
	if len(unread) == 0 {
		return false
	}
	stored, err := open(unread, 1)
	if err == nil && runsBackwards(stored, isRestart) {
		return true
	}
	maps.Copy(c.steady, unread)
	return false
}

// inOrder opens a cursor that returns the wanted topics by time.
func (c *contents) inOrder(wanted selection, open opener) (cursor, error) {
	if c.unordered && c.counts == nil && len(wanted) > 1 {
		c.unordered = !c.findsReset(wanted, open)
	}
	if !c.unordered {
		return open(wanted, 1)
	}
	if c.counts == nil {
		return mergeTopics(wanted, open)
	}
	// Without an index each lane reads the whole file, so absent topics get none.
	merged := selection{}
	for t := range c.counts {
		if wanted[t] {
			merged[t] = true
		}
	}
	return mergeTopics(merged, open)
}
