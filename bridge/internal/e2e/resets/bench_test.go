package resets

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"callboard/bridge"
	"callboard/bridge/config"
	callboard "callboard/clients/go"
	"callboard/sim/simtest"
	"callboard/subscribe/protocol"
)

// BenchmarkReset resets 100 robots of a simulator that runs in real time. The target is 2 s.
func BenchmarkReset(b *testing.B) {
	const count = 100
	server := config.Player{Robots: map[string][]string{}}
	var names []string
	for i := range count {
		names = append(names, fmt.Sprint("r", i))
		server.Robots[names[i]] = []string{fmt.Sprint("position2d:", i)}
	}
	server.Address = simtest.Swarm(b, names...)
	c := config.Default()
	c.Broker.Listen = "127.0.0.1:0"
	c.Broker.Data = b.TempDir()
	c.Beacon.Announce = false
	c.Players = []config.Player{server}
	c.Complete()
	broker, err := bridge.New(bridge.Config{Config: c})
	if err != nil {
		b.Fatal(err)
	}
	ended := make(chan error)
	go func() { ended <- broker.Run(b.Context()) }()
	b.Cleanup(func() { <-ended })
	client, err := callboard.Dial(b.Context(), callboard.Config{Brokers: []string{broker.URL()}})
	if err != nil {
		b.Fatal(err)
	}
	defer client.Close()
	for b.Loop() {
		var result protocol.PatternResult
		text, err := client.Command(b.Context(), callboard.Command{Robot: "*", Name: protocol.CommandReset})
		if err == nil {
			err = json.Unmarshal(text, &result)
		}
		if err != nil || len(result.Robots) != count || slices.ContainsFunc(result.Robots, func(r protocol.RobotResult) bool { return !r.OK }) {
			b.Fatalf("the reset gave %.300s, %v", text, err)
		}
	}
}
