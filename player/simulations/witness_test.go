package simulations

import (
	"bytes"
	"net"
	"testing"

	"callboard/player"
	"callboard/player/iface"
)

// scripted is a connection whose server sends fixed bytes.
type scripted struct {
	net.Conn
	replies *bytes.Reader
}

func (s scripted) Read(b []byte) (int, error)  { return s.replies.Read(b) }
func (s scripted) Write(b []byte) (int, error) { return len(b), nil }

func FuzzIdentify(f *testing.F) {
	base := player.Addr{Interf: player.InterfacePosition2D}
	h := player.Header{Addr: player.Addr{Interf: player.InterfacePlayer}, Type: player.Ack, Subtype: player.PlayerDevlist}
	replies, _ := iface.AppendMessage(make([]byte, player.BannerSize), h, &iface.DeviceDevlist{Devices: []iface.DevAddr{base}})
	h.Subtype = player.PlayerDriverinfo
	replies, _ = iface.AppendMessage(replies, h, &iface.DeviceDriverinfo{Addr: base, DriverName: iface.CString(stageDriver)})
	f.Add(replies)
	f.Fuzz(func(t *testing.T, sent []byte) {
		w := &witness{conn: scripted{replies: bytes.NewReader(sent)}}
		if err := w.identify(); bytes.Equal(sent, replies) && (err != nil || !w.isSimulated) {
			t.Errorf("Stage is not recognized: %v", err)
		}
	})
}

func TestDoubtfulClocks(t *testing.T) {
	first := &witness{address: "lab:7000", hasSimulationDevice: true, clocks: []float64{1, 1.1}}
	second := &witness{address: "lab:7010", hasSimulationDevice: true, clocks: []float64{1, 1}}
	together := groupsOf([]*witness{first, second})
	known := places{}.after(together)
	if !together[0].isDoubtful() || known.isSplit() {
		t.Fatalf("clocks that may be one give %v", known)
	}
	first.clocks = append(first.clocks, 1.1)
	second.clocks = append(second.clocks, 1)
	known = known.after(groupsOf([]*witness{first, second}))
	if known = known.after(together); known[first.address].world != "" || known[second.address].world != "lab-7010" {
		t.Fatalf("after a proof, and a restart of both, the places are %v", known)
	}
	second.hasSimulationDevice = false
	if known = known.after(together); known.isSplit() {
		t.Errorf("the ports of one Stage have the places %v", known)
	}
}
