package initcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scaffold/authority"
	"callboard/cmd/callboard/internal/scaffold/netplan"
	"callboard/cmd/callboard/internal/scenarios/scenario"

	"github.com/urfave/cli/v2"
)

// initNetwork writes the folder of --brokers.
func initNetwork(ctx context.Context, env *cmdutil.Env, c *cli.Context, args []string) error {
	if len(args) == 0 || args[0] == "" || strings.EqualFold(filepath.Ext(args[0]), ".toml") {
		return cmdutil.Usagef("--brokers writes several files; expected a folder, as in callboard init net --brokers 3")
	}
	if c.IsSet("gateway") {
		return cmdutil.Usagef("--brokers and --gateway cannot be combined; add [gateway] to the file of each broker that needs one")
	}
	folder := args[0]
	network, err := netplan.New(c.String("brokers"), c.String("listen"))
	if err != nil {
		return cmdutil.Usagef("%v", err)
	}
	sources := &plan{file: filepath.Join(folder, "b1.toml")}
	if err := addFlaggedSources(ctx, env, c, sources); err != nil {
		return err
	}
	tables := sources.sourceTables()
	for i, table := range tables {
		network.Brokers[i%len(network.Brokers)].Sources += table
	}
	for i := len(tables); i < len(network.Brokers); i++ {
		network.Brokers[i].Sources = examplePlayerTable
	}
	playerFiles, err := sources.playerFiles(len(network.Brokers))
	if err != nil {
		return err
	}
	now := time.Now()
	files, err := network.Files(now)
	if err != nil {
		return err
	}
	if err := writeFolder(env, c, folder, files); err != nil {
		return err
	}
	if len(tables) == 0 {
		fmt.Fprintln(env.Stderr, "No broker reads robots yet. Add [[player]] to a file, or --player-cfg to its command.")
	}
	explainNetwork(env, folder, network, playerFiles, now)
	return nil
}

// playerFiles returns, for each broker, the files that its Player configurations need, relative
// to the network's folder. The sources go to the brokers in the order of sourceTables.
func (l *plan) playerFiles(brokers int) ([][]string, error) {
	files := make([][]string, brokers)
	for i, server := range l.servers {
		if server.player.CFG == "" {
			continue
		}
		paths, err := scenario.FilesOfPlayerConfig(server.givenCFG)
		if err != nil {
			return nil, err
		}
		broker := (len(l.bridges) + i) % brokers
		for _, path := range paths {
			relative, err := pathFromFile(l.file, path)
			if err != nil {
				return nil, err
			}
			if word := cmdutil.ShellPath(relative); !slices.Contains(files[broker], word) {
				files[broker] = append(files[broker], word)
			}
		}
	}
	return files, nil
}

// writeFolder writes nothing if one of the files exists, unless --force is set.
func writeFolder(env *cmdutil.Env, c *cli.Context, folder string, files []netplan.File) error {
	for _, file := range files {
		if err := checkOverwrite(c, filepath.Join(folder, file.Name)); err != nil {
			return err
		}
	}
	for _, file := range files {
		path := filepath.Join(folder, file.Name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return fmt.Errorf("creating the folder: %w", err)
		}
		if err := recreateFile(path, file.Content, file.Mode); err != nil {
			return fmt.Errorf("writing the network's files: %w", err)
		}
		if _, err := fmt.Fprintln(env.Stdout, path); err != nil {
			return err
		}
	}
	return nil
}

// recreateFile removes an existing file first, so that a secret does not inherit its mode.
func recreateFile(path string, content []byte, mode fs.FileMode) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.WriteFile(path, content, mode)
}

// explainNetwork prints the commands that start a network and connect to it.
func explainNetwork(env *cmdutil.Env, folder string, network *netplan.Network, playerFiles [][]string, created time.Time) {
	path := func(name string) string { return cmdutil.ShellPath(filepath.Join(folder, name)) }
	if network.HasTLS {
		fmt.Fprintf(env.Stderr, "Copy each broker's .toml, .crt and .key to its host, with %s and %s.\n", netplan.AuthorityFile, netplan.TokenFile)
		for i, broker := range network.Brokers {
			if len(playerFiles[i]) > 0 {
				fmt.Fprintf(env.Stderr, "%[1]s on %[2]s also needs, relative to %[1]s.toml: %[3]s\n", broker.ID, broker.Host, strings.Join(playerFiles[i], " "))
			}
		}
		fmt.Fprintf(env.Stderr, "Keep %s off the hosts: its holder can add a broker.\n", netplan.AuthorityKeyFile)
		fmt.Fprintf(env.Stderr, "The brokers' certificates expire on %s.\n", created.Add(authority.BrokerLifetime).Format(time.DateOnly))
	}
	fmt.Fprintln(env.Stderr, "Start the brokers, in any order:")
	for _, broker := range network.Brokers {
		fmt.Fprintf(env.Stderr, "  callboard serve --config %s &   # %s\n", path(broker.ID+".toml"), broker.URL)
	}
	flags := "--broker " + cmdutil.ShellPath(network.Brokers[0].URL)
	if network.HasTLS {
		flags += " --ca " + path(netplan.AuthorityFile)
	}
	if network.HasToken {
		flags += " --token-file " + path(netplan.TokenFile)
	}
	fmt.Fprintf(env.Stderr, "Then connect to any of them:\n  callboard status %s\n", flags)
}
