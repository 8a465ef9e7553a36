package config

import (
	"path/filepath"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
)

func TestRemoteEndpointsNeedAuthentication(t *testing.T) {
	const (
		token     = "[[token]]\nname = 'lab'\nsecret_file = 'lab.token'\n"
		serverTLS = "[tls]\ncert = 'b1.crt'\nkey = 'b1.key'\n"
		mutualTLS = serverTLS + "client_ca = 'brokers.crt'\n"
		pair      = "[standby]\nside = 'A'\nouter = '10.0.0.2:8800'\n"
		localPair = pair + "inner = ['127.0.0.1:8805', 'localhost:8806']\n"
	)
	file := filepath.Join(folder(t), "b5.toml")
	for _, c := range []struct {
		key, text          string
		suffices, isNoHelp string
	}{
		{"broker.listen", "listen = ':8800'\n", token, mutualTLS},
		{"broker.url", "url = 'wss://192.0.2.1/ws'\n", token, mutualTLS},
		{"broker.links", "links = ':8801'\n", mutualTLS, token + serverTLS},
		{"neighbour[0].address", "[[neighbour]]\nid = 'b6'\naddress = '10.0.0.6:8801'\n", mutualTLS, token},
		{"neighbour[0].others", "[[neighbour]]\nid = 'b6'\naddress = '127.0.0.1:8801'\nothers = ['10.0.0.6:8801']\n", mutualTLS, token},
		{"standby.inner[0]", pair + "inner = ['0.0.0.0:8805', '127.0.0.1:8806']\n", mutualTLS, token + serverTLS},
		{"standby.inner[1]", pair + "inner = ['127.0.0.1:8805', 'other:8805']\n", mutualTLS, token + serverTLS},
		// A side dials its witness even if that has the lower ID.
		{"neighbour[0].address", "links = '127.0.0.1:8801'\n" + localPair + "witness = 'b1'\n[[neighbour]]\nid = 'b1'\naddress = '10.0.0.1:8801'\n", mutualTLS, token},
	} {
		expect := func(text string, want ...string) {
			t.Helper()
			_, problems := Parse(file, "[broker]\nid = 'b5'\n"+text, nil)
			var refused []string
			for _, p := range problems {
				if !p.Warning {
					refused = append(refused, p.Key)
				}
			}
			if diff := gocmp.Diff(want, refused); diff != "" {
				t.Errorf("refused keys (-want +got):\n%s\nin:\n%s", diff, text)
			}
		}
		expect(c.text, c.key)
		expect(c.text+c.isNoHelp, c.key)
		expect(c.text + c.suffices)
		expect("insecure = true\n" + c.text)
	}
}
