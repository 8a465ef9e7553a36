package joined

import (
	"testing"

	"callboard/player"
	"callboard/player/iface"

	"github.com/google/go-cmp/cmp"
)

func base(port uint32, index uint16) player.Addr {
	return player.Addr{Robot: port, Interf: player.InterfacePosition2D, Index: index}
}

func toServer(t testing.TB, kind player.Type, subtype uint8, payload any) player.Message {
	body, err := iface.Append(nil, payload)
	if err != nil {
		t.Fatal(err)
	}
	return player.Message{Header: player.Header{Addr: player.Addr{Interf: player.InterfacePlayer}, Type: kind, Subtype: subtype}, Body: body}
}

func withAvoider() *router {
	return newRouter(Ports{Borrowed: []Borrowed{{Address: "h:6666", Device: deviceOf(base(0, 0)), Alias: 1}}, Lent: []Device{deviceOf(base(0, 5))}})
}

func TestListHasTheHomePortAndTheBorrowedDevices(t *testing.T) {
	r := withAvoider()
	r.route(new(toServer(t, player.Request, player.PlayerDevlist, nil)))
	early, _ := r.receive(1, toServer(t, player.Ack, player.PlayerDevlist, &iface.DeviceDevlist{Devices: []player.Addr{base(6666, 0), base(6666, 2)}}))
	replies, err := r.receive(home, toServer(t, player.Ack, player.PlayerDevlist, &iface.DeviceDevlist{Devices: []player.Addr{base(6665, 0), base(6665, 5)}}))
	if len(early) != 0 || len(replies) != 1 || err != nil {
		t.Fatal(early, replies, err)
	}
	var list iface.DeviceDevlist
	if err := iface.Decode(replies[0].Body, &list); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]player.Addr{base(6665, 0), base(6665, 1)}, list.Devices); diff != "" {
		t.Error(diff)
	}
}

func TestRepliesKeepTheOrderOfTheirRequests(t *testing.T) {
	r := withAvoider()
	open := func(kind player.Type, index uint16) player.Message {
		return toServer(t, kind, player.PlayerDev, &iface.DeviceReq{Addr: base(0, index), Access: player.AccessOpen})
	}
	borrowed := open(player.Request, 1)
	if ports := r.route(&borrowed); !cmp.Equal(ports, []int{1}) || subject(borrowed).Index != 0 {
		t.Fatalf("ports %v get %v", ports, subject(borrowed))
	}
	r.route(new(open(player.Request, 0)))
	early, _ := r.receive(home, open(player.Ack, 0))
	replies, _ := r.receive(1, open(player.Ack, 0))
	if len(early) != 0 || len(replies) != 2 || subject(replies[0]).Index != 1 || subject(replies[1]).Index != 0 {
		t.Errorf("the client gets %v, and then %v", early, replies)
	}
}

func FuzzRouter(f *testing.F) {
	f.Add(encode(toServer(f, player.Ack, player.PlayerDevlist, &iface.DeviceDevlist{Devices: []player.Addr{base(6666, 0)}})))
	f.Add(encode(toServer(f, player.Nack, player.PlayerDev, nil)))
	f.Fuzz(func(t *testing.T, stream []byte) {
		r := withAvoider()
		messages, _ := player.SplitMessages(stream)
		for _, m := range messages {
			request := m
			request.Type = player.Request
			for _, port := range r.route(&request) {
				_, _ = r.receive(port, m) // it must not panic
			}
		}
	})
}
