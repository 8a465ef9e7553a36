package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"callboard/cmd/callboard/internal/demo/pairprocess"
)

// Two network namespaces are the machines of a pair. Each has a line to this one's
// bridge of clients, and one to that between the two.
const (
	outer, inner = "outer", "inner" // the bridges, and the interfaces of each side
	linesHost    = "10.213.0.254"
	insideLines  = "CALLBOARD_BENCH_LINES"
)

var linesPlaces = []pairprocess.Place{
	{Listen: "10.213.0.1:8800", Inner: "10.213.1.1:8805", Within: []string{"ip", "netns", "exec", "A"}},
	{Listen: "10.213.0.2:8800", Inner: "10.213.1.2:8805", Within: []string{"ip", "netns", "exec", "B"}},
	{Listen: linesHost + ":8800", Inner: linesHost + ":8801"},
}

// within runs this command again in a network of its own, and returns what has come of
// it; inside: this is that one.
func within(ctx context.Context) (inside bool, err error) {
	if os.Getenv(insideLines) != "" {
		return true, nil
	}
	const script = `mkdir -p /run/netns && mount -t tmpfs none /run/netns && ip link set lo up && exec "$0" "$@"`
	program, err := os.Executable()
	if err != nil {
		return false, err
	}
	if err := exec.CommandContext(ctx, "unshare", "--net", "--mount", "sh", "-c", script, "true").Run(); err != nil {
		return false, fmt.Errorf("cannot create a network namespace, which requires root on Linux, unshare and ip: %w", err)
	}
	c := exec.CommandContext(ctx, "unshare", append([]string{"--net", "--mount", "sh", "-c", script, program}, os.Args[1:]...)...)
	c.Env, c.Stdout, c.Stderr = append(os.Environ(), insideLines+"=1"), os.Stdout, os.Stderr
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) } // it ends its brokers
	apart(c)
	return false, c.Run()
}

// makeLines makes the network of a pair, which ends with this process.
func makeLines() error {
	var setup []string
	for i, bridge := range []string{outer, inner} {
		setup = append(setup, "link add "+bridge+" type bridge", "link set "+bridge+" up")
		for k, side := range pairprocess.Names[:2] {
			if i == 0 {
				setup = append(setup, "netns add "+side, "-n "+side+" link set lo up")
			}
			end := bridge + side
			setup = append(setup, fmt.Sprintf("link add %s type veth peer name %s netns %s", end, bridge, side),
				fmt.Sprintf("link set %s master %s up", end, bridge),
				fmt.Sprintf("-n %s addr add 10.213.%d.%d/24 dev %s", side, i, k+1, bridge), fmt.Sprintf("-n %s link set %s up", side, bridge))
		}
	}
	return ip(append(setup, "addr add "+linesHost+"/24 dev outer")...)
}

// mute has a line carry nothing from a side, but all to it.
func mute(line string) fault {
	return func(s *pairprocess.Side, on bool) error {
		if on {
			return ip(fmt.Sprintf("netns exec %s tc qdisc add dev %s root pfifo limit 0", s.Name, line))
		}
		return ip(fmt.Sprintf("netns exec %s tc qdisc del dev %s root", s.Name, line))
	}
}

func ip(commands ...string) error {
	var errs []error
	for _, c := range commands {
		if out, err := exec.Command("ip", strings.Fields(c)...).CombinedOutput(); err != nil {
			errs = append(errs, fmt.Errorf("ip %s: %w: %s", c, err, out))
		}
	}
	return errors.Join(errs...)
}
