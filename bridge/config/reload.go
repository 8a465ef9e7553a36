package config

import (
	"cmp"
	"reflect"
	"regexp"
	"slices"
	"strings"
)

// Reloaded returns the configuration that a broker running with c has after it reloads
// file. Keys that need a restart keep their values from c, and are listed if they differ.
func (c *Config) Reloaded(file *Config) (next *Config, restart []string) {
	n := *c
	n.source = file.source
	n.Zones, n.Tokens, n.Queues, n.Neighbours = file.Zones, file.Tokens, file.Queues, file.Neighbours
	n.Rules = file.Rules
	n.Broker.Origins, n.Broker.Insecure = file.Broker.Origins, file.Broker.Insecure
	// On a shared gateway port, device indexes depend on all robots.
	if c.Gateway.Listen == "" || max(len(c.RobotNames()), len(file.RobotNames())) <= MaxGatewayPorts {
		n.Players, n.Robots = file.Players, file.Robots
		n.ROS = file.ROS
	}
	if c.TLS.Cert != "" && file.TLS.Cert != "" {
		n.TLS.Cert, n.TLS.Key = file.TLS.Cert, file.TLS.Key
	}
	if c.TLS.ClientCA != "" && file.TLS.ClientCA != "" {
		n.TLS.ClientCA = file.TLS.ClientCA
	}
	restart = slices.Compact(changedKeys("", reflect.ValueOf(n), reflect.ValueOf(*file)))
	return &n, restart
}

// RobotNames returns the robots of all Player servers in configuration order.
func (c *Config) RobotNames() (names []string) {
	for _, p := range c.Players {
		names = append(names, p.Names()...)
	}
	return names
}

// changedKeys lists the keys at or below key in which a and b differ.
func changedKeys(key string, a, b reflect.Value) (keys []string) {
	if reflect.DeepEqual(a.Interface(), b.Interface()) {
		return nil
	}
	a, b = reflect.Indirect(a), reflect.Indirect(b)
	if a.Kind() != reflect.Struct || b.Kind() != reflect.Struct {
		return []string{key}
	}
	for i := range a.NumField() {
		switch field := a.Type().Field(i); {
		case field.Anonymous:
			keys = append(keys, changedKeys(key, a.Field(i), b.Field(i))...)
		case field.IsExported():
			keys = append(keys, changedKeys(join(key, keyOf(a.Type(), field.Name)), a.Field(i), b.Field(i))...)
		}
	}
	return keys
}

// irregularKeys are the keys that are not their field's name in snake case.
var irregularKeys = map[string]string{
	"Config.Fleet": "pool", "Config.Players": "player", "Config.Robots": "robot", "Config.Segments": "segment", "Adhoc.Key": "key_file",
	"NATS.Servers": "nats", "NATS.Password": "password_file", "NATS.Token": "token_file", "NATSTLS.CAFile": "ca_file",
}

var wordBoundary = regexp.MustCompile(`([a-z])([A-Z])`)

func keyOf(table reflect.Type, field string) string {
	return cmp.Or(irregularKeys[table.Name()+"."+field], strings.ToLower(wordBoundary.ReplaceAllString(field, "${1}_$2")))
}
