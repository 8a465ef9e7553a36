package iface_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"testing"

	"callboard/player"
	"callboard/player/iface"
)

// packed encodes ints as u32 and floats as f64.
func packed(values ...any) (b []byte) {
	for _, v := range values {
		if n, isInt := v.(int); isInt {
			b = binary.BigEndian.AppendUint32(b, uint32(n))
		} else {
			b = binary.BigEndian.AppendUint64(b, math.Float64bits(v.(float64)))
		}
	}
	return b
}

func headerOf(i player.Interface, t player.Type, subtype uint8) player.Header {
	return player.Header{Addr: player.Addr{Interf: i}, Type: t, Subtype: subtype}
}

var tileReply = headerOf(player.InterfaceMap, player.Ack, 2)

// bodies30 follow the interface definitions of Player 3.0.2.
var bodies30 = []struct {
	header player.Header
	body   []byte
	want   string
}{
	{headerOf(player.InterfaceMap, player.Request, 2), packed(1, 2, 3, 4, 0, 0), "&{1 2 3 4 1 []}"},
	{tileReply, packed(1, 2, 3, 1, 3, 3, 0x01ff0000), "&{1 2 3 1 1 [1 -1 0]}"},
	{tileReply, packed(1, 2, 1, 1, 1, 1, 0), "&{1 2 1 1 1 [0]}"},
	{headerOf(player.InterfacePlanner, player.Ack, 1), packed(0, 0), "&{NaN []}"},
	{headerOf(player.InterfacePlanner, player.Ack, 1), packed(2, 2, 0., 2., 3., 4., 5., 6.), "&{NaN [{0 2 3} {4 5 6}]}"},
	{headerOf(player.InterfaceLocalize, player.Data, 1), packed(7, 8., 0, 0), "&{7 8 []}"},
	{headerOf(player.InterfaceLocalize, player.Data, 1), packed(7, 8., 2, 2, 1., 2., 3., 4., 5., 6., .75, 6., 5., 4., 3., 2., 1., .25),
		"&{7 8 [{{1 2 3} [4 5 6 NaN NaN NaN] 0.75} {{6 5 4} [3 2 1 NaN NaN NaN] 0.25}]}"},
	{headerOf(player.InterfaceLocalize, player.Request, 1), packed(1., 2., 3., 4., 5., 6.), "&{{1 2 3} [4 5 6 0 0 0]}"},
	{headerOf(player.InterfaceGPS, player.Data, 1), packed(1, 2, 3, 4, 5, 6., 7., 8, 9, 10, 11, 12., 13.), "&{1 2 3 4 5 NaN NaN 6 7 8 9 10 11 12 13}"},
}

func TestPlayer30Layouts(t *testing.T) {
	for _, tt := range bodies30 {
		m, _ := iface.Lookup(tt.header.Interf, tt.header.Type, tt.header.Subtype)
		var payload any
		for _, decode := range []func([]byte, any) error{m.Decode, iface.Decode} {
			payload = m.New()
			if err := decode(tt.body, payload); err != nil || fmt.Sprint(payload) != tt.want {
				t.Errorf("%s: %v, %v; want %s", m, payload, err, tt.want)
			}
		}
		body31, _ := m.Append(nil, payload)
		for _, from := range [][]byte{tt.body, body31} {
			for version, want := range map[iface.Version][]byte{iface.Version30: tt.body, iface.Version31: body31, "": from} {
				if got, err := version.Translate(tt.header, from); err != nil || !bytes.Equal(got, want) {
					t.Errorf("%s: %x for %q is %x, %v; want %x", m, from, version, got, err, want)
				}
			}
		}
	}
}

func TestPlayer30TileHasUnitCells(t *testing.T) {
	tile := &iface.MapData{Width: 5, Height: 1, DataRange: 100}
	if err := tile.SetCells([]int8{-100, -3, 0, 3, 100}); err != nil {
		t.Fatal(err)
	}
	body, _ := iface.Append(nil, tile)
	translated, err := iface.Version30.Translate(tileReply, body)
	if err != nil || iface.Decode(translated, tile) != nil {
		t.Fatalf("%x, %v", translated, err)
	}
	if cells, err := tile.Cells(nil); !slices.Equal(cells, []int8{-1, -1, 0, 1, 1}) {
		t.Errorf("cells %v, %v", cells, err)
	}
	if _, err := iface.Version30.Translate(tileReply, packed(0, 0, 5, 1, 4, 100, 4, 0)); err == nil {
		t.Error("a damaged tile was translated")
	}
}

// Translation leaves its input alone, is idempotent, and loses nothing of a body from 3.0.
func FuzzVersions(f *testing.F) {
	for i, tt := range bodies30 {
		body31, _ := iface.Version31.Translate(tt.header, tt.body)
		f.Add(uint8(i), tt.body)
		f.Add(uint8(i), body31)
	}
	f.Fuzz(func(t *testing.T, kind uint8, body []byte) {
		h := bodies30[int(kind)%len(bodies30)].header
		m, _ := iface.Lookup(h.Interf, h.Type, h.Subtype)
		original := bytes.Clone(body)
		for _, version := range []iface.Version{iface.Version30, iface.Version31} {
			once, err := version.Translate(h, body)
			if !bytes.Equal(body, original) {
				t.Fatal("the input was modified")
			}
			if err != nil || bytes.Equal(once, body) {
				continue
			}
			if m.Decode(body, m.New()) != nil || m.Decode(once, m.New()) != nil {
				t.Fatalf("%x became %x, and one does not decode", body, once)
			}
			if twice, _ := version.Translate(h, once); !bytes.Equal(twice, once) {
				t.Fatalf("%x became %x, then %x", body, once, twice)
			}
			if back, _ := iface.Version30.Translate(h, once); version == iface.Version31 && !bytes.Equal(back, body) {
				t.Fatalf("%x came back as %x", body, back)
			}
		}
	})
}
