package config_test

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge/config"
)

func TestDialectKeys(t *testing.T) {
	const text = "[broker]\nid = 'b1'\ndata = 'd'\nrequire_pongs = true\n[[player]]\naddress = 'localhost:6665'\n[gateway]\nplayer_version = "
	c, problems := config.Parse("c.toml", text+"'3.0'", nil)
	if len(problems) > 0 || !c.Broker.RequirePongs || c.Gateway.PlayerVersion != "3.0" {
		t.Fatalf("%+v, %v", c, problems)
	}
	for value, want := range map[string]string{"'2.1'": `expected "3.0" or "3.1"`, "3.0": "a string"} {
		_, problems := config.Parse("c.toml", text+value, nil)
		if got := fmt.Sprint(problems); !strings.Contains(got, want) || !strings.Contains(got, "c.toml:8") {
			t.Errorf("%s: %s; want %s in line 8", value, got, want)
		}
	}
}
