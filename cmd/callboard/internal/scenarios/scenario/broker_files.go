package scenario

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"

	"callboard/bridge/config"

	"github.com/BurntSushi/toml"
)

// brokerFileHead starts the files that WriteBrokerFiles may replace.
const brokerFileHead = "# Written by callboard replay, which may overwrite it. Put your own settings in another --config file.\n"

// playerTable is a [[player]] table.
type playerTable struct {
	Address string              `toml:"address"`
	Robot   string              `toml:"robot,omitempty"`
	World   string              `toml:"world,omitempty"`
	Robots  map[string][]string `toml:"robots,omitempty"`
}

// WriteBrokerFiles writes a configuration for each broker that reads a replay of the recordings.
// The brokers take turns at the worlds, because ticks wait for a replay only within one broker.
func (s *Scenario) WriteBrokerFiles(paths []string, players []config.Player) error {
	if err := checkBrokerPaths(paths); err != nil {
		return err
	}
	var worlds []string
	shares := make([][]config.Player, len(paths))
	for _, p := range players {
		if !slices.Contains(worlds, p.World) {
			worlds = append(worlds, p.World)
		}
		broker := slices.Index(worlds, p.World) % len(paths)
		shares[broker] = append(shares[broker], p)
	}
	if len(worlds) < len(paths) {
		return fmt.Errorf("got %d files; expected at most %d, one for each recorded world", len(paths), len(worlds))
	}
	for i, path := range paths {
		text, err := s.brokerFile(shares[i])
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		if err := os.WriteFile(path, text, 0o666); err != nil {
			return err
		}
	}
	return nil
}

func checkBrokerPaths(paths []string) error {
	seen := map[string]bool{}
	for _, path := range paths {
		if path == "" {
			return errors.New("the file name is empty")
		}
		absolute, err := filepath.Abs(path)
		if err != nil {
			return err
		}
		if seen[absolute] {
			return fmt.Errorf("%s is given twice; expected one file for each broker", path)
		}
		seen[absolute] = true
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		old, err := ReadFile(path)
		if err != nil {
			return err
		}
		if len(old) > 0 && !bytes.HasPrefix(old, []byte(brokerFileHead)) {
			return fmt.Errorf("%s exists, and replay did not write it; choose another name", path)
		}
	}
	return nil
}

func (s *Scenario) brokerFile(players []config.Player) ([]byte, error) {
	c := config.Default()
	c.Players = players
	s.Configure(c)
	stored, err := c.Scenario().Text()
	if err != nil {
		return nil, err
	}
	var document map[string]any
	if err := toml.Unmarshal(stored, &document); err != nil {
		return nil, err
	}
	delete(document, "version") // only a stored scenario has one
	var tables []playerTable
	for _, p := range players {
		tables = append(tables, playerTable{Address: dialAddress(p.Address), Robot: p.Robot, World: p.World, Robots: p.Robots})
	}
	document["player"] = tables
	text := bytes.NewBufferString(brokerFileHead)
	encoder := toml.NewEncoder(text)
	encoder.Indent = ""
	err = encoder.Encode(document)
	return text.Bytes(), err
}

// dialAddress returns an address at which this machine reaches one of its listeners.
func dialAddress(listening string) string {
	host, port, err := net.SplitHostPort(listening)
	if err == nil && net.ParseIP(host).IsUnspecified() {
		return net.JoinHostPort("localhost", port)
	}
	return listening
}
