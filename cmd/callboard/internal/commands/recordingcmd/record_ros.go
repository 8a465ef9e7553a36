package recordingcmd

import (
	"context"
	"fmt"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/extensions/ros/roslive"
	"callboard/bridge/recording/recorder"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdutil"
)

// recordBridges adds the robots that the configuration's bridges have now to a recording. Call stop
// after the recording, even if it fails.
func recordBridges(ctx context.Context, env *cmdutil.Env, c *config.Config, r *recorder.Config, devices []string) (stop func(), err error) {
	var stops []func()
	stop = func() {
		for _, one := range stops {
			one()
		}
	}
	sources := map[string]*roslive.Source{}
	found := map[string][]string{}
	for _, table := range c.ROS {
		reading := bridge.ROSConfig(c, table)
		reading.SensorsOnly = true
		reading.Logger = r.Logger
		reading.Dial = env.Dialer()
		source, stopSource, err := cmdconfig.OpenBridge(ctx, reading)
		if err != nil {
			return stop, err
		}
		stops = append(stops, stopSource)
		sources[table.Address] = source
		found[table.Address] = source.Names()
	}
	all, refused := c.WithROSRobots(found, nil)
	if len(refused) > 0 {
		return stop, fmt.Errorf("%s", refused[0])
	}
	for _, robot := range all.Players {
		if robot.ROS != nil {
			source := sources[robot.ROS.Address]
			isSimulated := func() bool {
				_, simulated := source.Identities()
				return simulated
			}
			r.Servers = append(r.Servers, recorder.Server{
				Address: robot.Address, Robot: robot.Robot, World: robot.World, Devices: devices, Settings: all.Settings(robot),
				Dial: source.Dialer(robot.Robot), IsSimulated: isSimulated,
			})
		}
	}
	return stop, nil
}
