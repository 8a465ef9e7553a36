package runs

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"callboard/bridge/recording"
	"callboard/bridge/recording/search"
	"callboard/player"
	"callboard/player/iface"
)

// part is ten seconds of one robot.
type part struct {
	robot          string
	stamp, arrival int64 // s, of its first reading; an arrival of 0 is unknown
}

func (r part) source(t *testing.T) search.Source {
	path := filepath.Join(t.TempDir(), "trial.mcap")
	out, err := os.Create(path)
	must(t, err)
	defer out.Close()
	w, err := recording.NewMCAPWriter(recording.MCAPConfig{W: out})
	must(t, err)
	device := &player.Device{Robot: r.robot, Addr: player.Addr{Interf: player.InterfacePosition2D}}
	must(t, w.Write(&recording.Record{Kind: recording.Up, Robot: r.robot, Devices: []*player.Device{device}}))
	for second := range int64(11) {
		header := player.Header{Addr: device.Addr, Type: player.Data, Subtype: iface.DataPosition2DState, Timestamp: float64(r.stamp + second)}
		rec := &recording.Record{Kind: recording.Data, Robot: r.robot, Device: device, Header: header, Payload: &iface.Position2DData{}}
		if r.arrival != 0 {
			rec.Logged = time.Unix(r.arrival+second, 0)
		}
		must(t, w.Write(rec))
	}
	must(t, w.Close())
	file, err := recording.Open(path)
	must(t, err)
	t.Cleanup(func() { file.Close() })
	return search.Source{File: file}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestTrials(t *testing.T) {
	const monday, tuesday = 1_700_000_000, 1_700_086_400
	for name, c := range map[string]struct {
		files []part
		want  []int
	}{
		"parts":                         {[]part{{"a", 24, 0}, {"a", 1, 0}, {"a", 12, 0}}, []int{0, 0, 0}},
		"a pause":                       {[]part{{"a", 1, 0}, {"a", 14, 0}}, []int{0, 1}},
		"another robot bridges a pause": {[]part{{"a", 1, 0}, {"a", 20, 0}, {"b", 10, 0}}, []int{0, 0, 0}},
		"simulations on two days":       {[]part{{"a", 1, monday}, {"b", 1, tuesday}}, []int{0, 1}},
		"stamps that continue by luck":  {[]part{{"a", 1, monday}, {"a", 12, tuesday}}, []int{0, 1}},
		"two clocks in one run":         {[]part{{"a", 1, monday}, {"b", 5000, monday}}, []int{0, 0}},
		"one file lacks arrival times":  {[]part{{"a", 1, monday}, {"b", 1, 0}}, []int{0, 0}},
	} {
		var sources []search.Source
		for _, r := range c.files {
			sources = append(sources, r.source(t))
		}
		all, err := Split(t.Context(), sources, func() {})
		must(t, err)
		var got []int
		for _, source := range all[0].Sources {
			got = append(got, source.Trial)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the trials are %v, want %v", name, got, c.want)
		}
	}
}
