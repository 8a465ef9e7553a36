package mainjob

import (
	"fmt"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
)

// newCommuterSite has three scanners at each end of the radio, and a reader of all on the edge's machine.
// The scans of one end take 70 % of the radio, so the reader falls behind while it is connected to the source.
func newCommuterSite(t *testing.T) (*radioSite, *scanReader) {
	s := &radioSite{Rig: rig.Of(t)}
	reader := &scanReader{site: s, name: "commuter"}
	texts := make([]string, 2)
	for i := range 6 {
		name := fmt.Sprint("s", i)
		texts[i%2] += s.Player(&wideScanner{Robot: rig.Robot{Lasers: 1}}).Table(name)
		reader.robots = append(reader.robots, name)
	}
	row := s.Row(texts...)
	s.source = row[0]
	s.beforeRadio = row[0]
	s.edge = row[1]
	s.edge.AwaitRobots(len(reader.robots))
	s.source.Cable.SetPath(s.edge.Cable, memnet.Path{Kbit: 1500, Delay: 10 * time.Millisecond})
	host := rig.Host{Cable: s.edge.Cable}
	client, err := s.Connect(s.Context(), callboard.Config{Brokers: []string{s.edge.URL}, Client: reader.name, Dial: host.DialContext, Handle: reader.log.add})
	s.Must(err)
	s.Cleanup(client.Close)
	reader.client = client
	_, err = client.Subscribe(s.Context(), callboard.Subscription{ID: "scans", Condition: "laser.count > 0"})
	s.Must(err)
	return s, reader
}

// scansOf returns how many scans of a robot the reader has.
func (r *scanReader) scansOf(robot string) (count int) {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	for _, a := range r.log.arrivals {
		if a.robot == robot {
			count++
		}
	}
	return count
}

func TestFrequentMovesDoNotStarveARemoteSource(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		const stay = 5 * time.Second
		const producedPerStay = 50
		s, reader := newCommuterSite(t)
		s.Must(reader.client.Move(s.Context(), s.source.WebSocketURL()))
		time.Sleep(30 * time.Second) // a backlog grows
		for visit := range 4 {
			s.Must(reader.client.Move(s.Context(), s.source.WebSocketURL()))
			time.Sleep(stay)
			s.Must(reader.client.Move(s.Context(), s.edge.WebSocketURL()))
			before := reader.scansOf("s0")
			time.Sleep(stay)
			if got := reader.scansOf("s0") - before; got <= producedPerStay {
				t.Errorf("stay %d at the edge brought %d scans of a remote robot, want more than the %d new ones", visit, got, producedPerStay)
			}
		}
		reader.expectEachScanOnce()
	})
}
