package view

import (
	"math/rand/v2"
	"testing"

	"callboard/player"
)

func TestDeviceTableAgreesWithMap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	edges := []uint16{0, 1, 2, 6, 255, 256, 65535}
	pick := func() player.Addr {
		return player.Addr{Interf: player.Interface(edges[random.IntN(len(edges))]), Index: edges[random.IntN(len(edges))]}
	}
	var table deviceTable
	want := map[player.Addr]*device{}
	for range 60 {
		a := pick()
		want[a] = new(device)
		table.put(a, want[a])
		for range 20 {
			if a := pick(); table.get(a) != want[a] {
				t.Fatalf("%v: got %p, want %p", a, table.get(a), want[a])
			}
		}
	}
}
