//go:build unix

package experiment

import (
	"bytes"
	"os"
	"testing"
	"time"

	"callboard/internal/mcap"
)

func TestRecordingHasDisplayMessages(t *testing.T) {
	c := atWall(t, "")
	c.Duration = 600 * time.Millisecond
	c.RecordFailures = t.TempDir()
	c.RecordPasses = true
	result, _ := runOne(t, c)
	content, err := os.ReadFile(result.Recording)
	must(err)
	summary, err := mcap.ReadSummary(bytes.NewReader(content), int64(len(content)), "")
	must(err)
	counts := map[string]uint64{}
	for id, channel := range summary.Channels() {
		counts[summary.Schema(channel.SchemaID).Name] += summary.Statistics.ChannelMessages[id]
	}
	if counts["foxglove.LaserScan"] != 6 || counts["foxglove.FrameTransform"] != 6 {
		t.Errorf("the messages by schema are %v, want 6 scans and 6 transforms", counts)
	}
	if files, _ := os.ReadDir(c.RecordFailures); len(files) != 1 {
		t.Errorf("the folder has %v, want only the recording", files)
	}
}
