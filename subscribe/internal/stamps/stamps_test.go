package stamps

import (
	"testing"

	"callboard/player"
	"callboard/subscribe/input"
	"callboard/subscribe/view"
)

func TestFindWhileTheLogGrows(t *testing.T) {
	var own, delayed Log
	var record input.Record
	var ids []ID
	for index := range uint16(3 * fewDevices) {
		d := &player.Device{Addr: player.Addr{Interf: player.InterfaceLaser, Index: index}}
		record.Add(input.Of(d))
		a := &view.Arrival{Device: d, Name: d.Addr.String(), Kind: view.KindLaser}
		if found := own.Find(IDOf(a)); found != nil {
			t.Fatalf("found %v before the first reading of %s", found.ID, a.Name)
		}
		own.Take(a, &record)
		delayed.Follow(&own)
		ids = append(ids, IDOf(a))
		for i, id := range ids {
			if own.Find(id) != &own.Devices[i] || delayed.Find(id) != &delayed.Devices[i] {
				t.Fatalf("device %d of %d is not found", i, len(ids))
			}
		}
	}
}
