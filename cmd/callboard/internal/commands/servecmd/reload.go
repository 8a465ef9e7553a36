package servecmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"reflect"
	"strings"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdports"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scenarios/worldmap"

	"github.com/urfave/cli/v2"

	"callboard/internal/concurrent"
)

// reloader rereads the configuration of serve.
type reloader struct {
	env    *cmdutil.Env
	flags  *cli.Context
	logger *slog.Logger
	plans  concurrent.Pointer[worldmap.Plans]
}

func (r *reloader) plan(world string) ([]byte, bool) { return r.plans.Load().Of(world) }

// run runs the broker until ctx ends, and reloads it on each signal.
func (r *reloader) run(ctx context.Context, b *bridge.Bridge, hangups <-chan os.Signal) error {
	ended := make(chan error, 1)
	go func() { ended <- b.Run(ctx) }()
	for {
		select {
		case err := <-ended:
			return err
		case <-hangups:
			r.reload(b)
		}
	}
}

func (r *reloader) reload(b *bridge.Bridge) {
	ports := b.GatewayPorts()
	var plans *worldmap.Plans
	restart, err := b.Reload(func() (settings *config.Config, err error) {
		// A pipe would now read as an empty configuration, which has no tokens.
		for _, file := range cmdconfig.ConfigFiles(r.flags) {
			if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
				return nil, fmt.Errorf("%s cannot be read again; expected a regular file", file)
			}
		}
		settings, plans, err = serveConfiguration(r.env, r.flags, r.logger)
		return settings, err
	})
	if err != nil {
		r.logFailure(err)
		return
	}
	r.plans.Store(plans)
	if len(restart) > 0 {
		r.logger.Warn("changed keys need a restart and were not applied", "keys", strings.Join(restart, ", "))
	}
	if !reflect.DeepEqual(ports, b.GatewayPorts()) {
		cmdports.PrintGateway(r.env, b.GatewayPorts())
	}
	r.logger.Info("configuration reloaded")
}

func (r *reloader) logFailure(err error) {
	lines := []string{err.Error()}
	if problems := (*cmdutil.ProblemsError)(nil); errors.As(err, &problems) {
		lines = problems.Lines
	}
	for _, line := range lines {
		r.logger.Error("configuration error", "error", line)
	}
	r.logger.Error("reload failed; the previous configuration stays in effect")
}
