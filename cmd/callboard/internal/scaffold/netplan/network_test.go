package netplan

import (
	"slices"
	"testing"

	"github.com/BurntSushi/toml"
)

// Whatever the flags are, an accepted network has valid TOML and no port twice.
func FuzzNew(f *testing.F) {
	f.Add("3", "127.0.0.1:8800")
	f.Add("lab1, lab2.example.org,::1", ":65530")
	f.Add("a,a", "[::1]:1")
	f.Add("2", "\x01:8800")
	f.Add("a\",b", ":8800")
	f.Fuzz(func(t *testing.T, brokers, listen string) {
		n, err := New(brokers, listen)
		if err != nil {
			return
		}
		var listeners []string
		for _, broker := range n.Brokers {
			var file struct {
				Broker    struct{ Listen, Links string }
				Neighbour []struct{ ID string }
			}
			if err := toml.Unmarshal(n.configuration(broker), &file); err != nil {
				t.Fatal(err)
			}
			if len(file.Neighbour) != len(n.Brokers)-1 {
				t.Errorf("%s has the neighbours %v", broker.ID, file.Neighbour)
			}
			listeners = append(listeners, file.Broker.Listen, file.Broker.Links)
		}
		slices.Sort(listeners)
		if len(slices.Compact(listeners)) != 2*len(n.Brokers) {
			t.Errorf("listeners repeat: %v", listeners)
		}
	})
}
