package config

import (
	"slices"
	"testing"
)

func TestReloadNamesThePoolAsWritten(t *testing.T) {
	parse := func(name string) *Config {
		c, problems := Parse("b.toml", "[pool]\nnats = ['nats://a']\nname = '"+name+"'", nil)
		if problems != nil {
			t.Fatal(problems)
		}
		return c
	}
	if _, restart := parse("a").Reloaded(parse("b")); !slices.Equal(restart, []string{"pool.name"}) {
		t.Errorf("a new name needs a restart for %q", restart)
	}
}
