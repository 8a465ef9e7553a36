package config

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"callboard/player/problem"
	"callboard/player/regular"
)

// ROS is one [[ros]]: a foxglove_bridge to read.
type ROS struct {
	Address    string // ws:// or wss://
	Robot      string // the name of its only robot; "": its robots are named as in a bag
	World      string // "" if not known
	CAFile     string // PEM certificates to trust for wss://; "": those of the system
	Output     string // the topic that the base obeys; "": the robots are read-only
	Input      string // the topic whose velocities pass through the rules; "": none
	OutputType string // "Twist" or "TwistStamped"; "": the type that the bridge lists
}

// ParseROS parses the value of a flag, [NAME=]URL.
func ParseROS(text string) (ROS, error) {
	r := ROS{Address: text}
	if name, address, named := strings.Cut(text, "="); named && !strings.Contains(name, "://") {
		r = ROS{Address: address, Robot: name}
		if what := nameProblem(name); what != "" {
			return r, fmt.Errorf("the robot's name %s", what)
		}
	}
	if what := bridgeAddressProblem(r.Address); what != "" {
		return r, fmt.Errorf("%s", what)
	}
	return r, nil
}

// TLS returns the configuration for wss://, or nil for the default one.
func (r ROS) TLS() (*tls.Config, error) {
	if r.CAFile == "" {
		return nil, nil
	}
	text, err := regular.ReadText(r.CAFile, regular.MaxPEM)
	if err != nil {
		return nil, err
	}
	trusted := x509.NewCertPool()
	if !trusted.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s has no certificate; expected PEM", r.CAFile)
	}
	return &tls.Config{RootCAs: trusted}, nil
}

// WithROSRobots returns a copy of c whose Players end with one for each ROS robot. found has
// the names of robots by the address of their bridge, for the tables that name none. It leaves
// out a found name that is invalid or taken, and returns the reason by address.
func (c *Config) WithROSRobots(found map[string][]string) (next *Config, refused map[string][]string) {
	next = new(*c)
	next.Players = slices.DeleteFunc(slices.Clone(c.Players), func(p Player) bool { return p.ROS != nil })
	add := func(r ROS, address, name string) {
		next.Players = append(next.Players, Player{Address: address, Robot: name, World: r.World, Devices: []string{"*"}, ROS: &r})
	}
	for _, r := range c.ROS {
		if r.Robot != "" {
			add(r, r.Address, r.Robot)
		}
	}
	refused = map[string][]string{}
	for _, r := range c.ROS {
		for _, name := range found[r.Address] {
			switch what := nameProblem(name); {
			case r.Robot != "":
			case what != "":
				refused[r.Address] = append(refused[r.Address], "a robot is skipped: its name "+what)
			case slices.Contains(next.RobotNames(), name):
				refused[r.Address] = append(refused[r.Address], fmt.Sprintf("the robot %q is skipped, because another has that name; set robot in [[ros]]", name))
			default:
				add(r, r.Address+"#"+name, name) // holds and owed stops are stored by address
			}
		}
	}
	return next, refused
}

// FindsRobots reports whether some robots' names are unknown until a broker runs.
func (c *Config) FindsRobots() bool {
	return c.Fleet != nil || slices.ContainsFunc(c.ROS, func(r ROS) bool { return r.Robot == "" })
}

func (t *table) ros() (r ROS) {
	t.text("address", &r.Address)
	t.text("robot", &r.Robot)
	t.text("world", &r.World)
	t.filePath("ca_file", &r.CAFile)
	t.text("output", &r.Output)
	t.text("input", &r.Input)
	t.text("output_type", &r.OutputType)
	return r
}

func (k *checks) rosBridges() {
	var names, addresses []string
	for _, p := range k.c.Players {
		if p.ROS == nil {
			names = append(names, p.Names()...)
		}
	}
	for i, r := range k.c.ROS {
		key := element("ros", i)
		k.say(key+".address", bridgeAddressProblem(r.Address))
		if r.Address != "" && slices.Contains(addresses, r.Address) {
			k.say(key+".address", fmt.Sprintf("%q is listed twice; expected one [[ros]] for all robots of a bridge", r.Address))
		}
		addresses = append(addresses, r.Address)
		if r.Robot != "" {
			k.say(key+".robot", nameProblem(r.Robot))
			if slices.Contains(names, r.Robot) {
				k.say(key+".robot", fmt.Sprintf("robot %q is defined twice; expected a unique name", r.Robot))
			}
			names = append(names, r.Robot)
		}
		if _, err := r.TLS(); err != nil {
			k.say(key+".ca_file", err.Error())
		} else if r.CAFile != "" && !strings.HasPrefix(r.Address, "wss:") {
			k.say(key+".ca_file", "has no effect without TLS; expected an address with wss://")
		}
		k.rosDriving(key, r)
	}
}

func (k *checks) rosDriving(key string, r ROS) {
	k.say(key+".output", topicProblem(r.Output))
	k.say(key+".input", topicProblem(r.Input))
	switch {
	case r.Input != "" && r.Output == "":
		k.say(key+".input", "has no output to go to; expected output, the topic that the base obeys")
	case r.Input != "" && strings.TrimPrefix(r.Input, "/") == strings.TrimPrefix(r.Output, "/"):
		k.say(key+".input", `equals output, so the base would obey it without the rules; expected another topic: remap the base to an output such as "cmd_vel_safe"`)
	}
	switch {
	case r.OutputType == "":
	case r.OutputType != "Twist" && r.OutputType != "TwistStamped":
		k.say(key+".output_type", fmt.Sprintf(`is %q; expected "Twist" or "TwistStamped"`, problem.Short(r.OutputType)))
	case r.Output == "":
		k.say(key+".output_type", "has no effect; expected output, the topic that the base obeys")
	}
}

var topicName = regexp.MustCompile(`^/?[A-Za-z_]\w*(/\w+)*$`)

func topicProblem(name string) string {
	if name == "" || len(name) <= 255 && topicName.MatchString(name) {
		return ""
	}
	return fmt.Sprintf(`%q is not a ROS topic; expected a name such as "cmd_vel" or "/r1/cmd_vel"`, problem.Short(name))
}

func bridgeAddressProblem(address string) string {
	const expected = "expected the URL of a foxglove_bridge, such as ws://robot:8765"
	u, err := url.Parse(address)
	switch {
	case address == "":
		return "is missing; " + expected
	case err == nil && u.User != nil:
		return "has a user name, which a bridge does not check; " + expected
	case err != nil || u.Hostname() == "" || u.Fragment != "" || u.Scheme != "ws" && u.Scheme != "wss":
		return fmt.Sprintf("%q is not a WebSocket address; %s", problem.Short(address), expected)
	case u.Port() != "":
		return addressProblem(u.Host, false)
	}
	return ""
}

// unusedPoseTopics warns about each pose_topic of a Player server's robot.
func (c *Config) unusedPoseTopics() problem.List {
	k := &checks{c: c}
	for i, p := range c.Players {
		for _, name := range p.Names() {
			if p.ROS != nil || p.Replay || c.Robot(name).PoseTopic == "" {
				continue
			}
			key := join("robot", name)
			if c.Robots[name].PoseTopic == "" {
				key = element("player", i)
			}
			k.warn(key+".pose_topic", fmt.Sprintf("has no effect, because %s is the robot of a Player server; expected a ROS robot", name))
		}
	}
	return k.problems
}
