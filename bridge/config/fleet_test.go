package config

import (
	"slices"
	"testing"
)

func TestReloadNamesThePoolAsWritten(t *testing.T) {
	parse := func(table, name string) *Config {
		c, problems := Parse("b.toml", "["+table+"]\nnats = ['nats://a']\nname = '"+name+"'", nil)
		if problems != nil {
			t.Fatal(problems)
		}
		return c
	}
	for _, table := range []string{"pool", "fleet"} {
		if _, restart := parse(table, "a").Reloaded(parse(table, "b")); !slices.Equal(restart, []string{table + ".name"}) {
			t.Errorf("a new name in [%s] needs a restart for %q", table, restart)
		}
	}
	if _, restart := parse("fleet", "a").Reloaded(parse("pool", "a")); len(restart) > 0 {
		t.Errorf("renaming the table needs a restart for %q", restart)
	}
}
