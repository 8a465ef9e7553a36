package config

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"callboard/internal/problem"
	"callboard/internal/safefile"
	"callboard/internal/sorting"
)

// ROS is one [[ros]]: a foxglove_bridge to read.
type ROS struct {
	Address    string // ws:// or wss://
	Robot      string // the name of its only robot; "": its robots are named as in a bag
	Namespace  string // selects the robot, such as "/r1"; it needs Robot, for which a file has a default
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
			return r, errors.New(what)
		}
	}
	if what := bridgeAddressProblem(r.Address); what != "" {
		return r, errors.New(what)
	}
	return r, nil
}

// TLS returns the configuration for wss://, or nil for the default one.
func (r ROS) TLS() (*tls.Config, error) {
	if r.CAFile == "" {
		return nil, nil
	}
	text, err := safefile.ReadText(r.CAFile, safefile.MaxPEM)
	if err != nil {
		return nil, err
	}
	trusted := x509.NewCertPool()
	if !trusted.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s has no certificate; expected PEM", r.CAFile)
	}
	return &tls.Config{RootCAs: trusted}, nil
}

// WithROSRobots returns a copy of c whose Players end with one for each ROS robot. found has the
// names of robots by the address of their bridge, for the tables that name none. A found name that
// is invalid or taken is refused. A robot in running keeps its name against other found ones.
func (c *Config) WithROSRobots(found map[string][]string, running []Player) (next *Config, refused []string) {
	next = new(*c)
	next.Players = slices.DeleteFunc(slices.Clone(c.Players), func(p Player) bool { return p.ROS != nil })
	add := func(r ROS, address, name string) {
		added := Player{Address: address, Robot: name, World: r.World, Devices: []string{"*"}, ROS: &r}
		if i := slices.IndexFunc(c.Players, func(p Player) bool { return p.Address == address }); i >= 0 {
			added.Settings = c.Players[i].Settings // with the start pose
		}
		next.Players = append(next.Players, added)
	}
	for _, r := range c.ROS {
		if r.Robot != "" {
			add(r, r.Address, r.Robot)
		}
	}
	owners := map[string]string{} // the address of each name's bridge; "": the name is configured
	for _, p := range running {
		if p.ROS != nil && slices.Contains(found[p.ROS.Address], p.Robot) {
			owners[p.Robot] = p.ROS.Address
		}
	}
	for _, name := range next.RobotNames() {
		owners[name] = ""
	}
	for _, r := range c.ROS {
		for _, name := range found[r.Address] {
			owner, taken := owners[name]
			switch what := nameProblem(name); {
			case r.Robot != "":
			case what != "":
				refused = append(refused, fmt.Sprintf("a robot of %s is skipped: %s", r.Address, what))
			case taken && owner != r.Address:
				refused = append(refused, fmt.Sprintf("the robot %q of %s is skipped, because another has that name; set robot in [[ros]]", name, r.Address))
			default:
				owners[name] = r.Address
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
	t.text("namespace", &r.Namespace)
	if r.Namespace != "" {
		r.Namespace = "/" + strings.Trim(r.Namespace, "/")
	}
	if isNamespace(r.Namespace) {
		r.Robot = cmp.Or(r.Robot, strings.ReplaceAll(r.Namespace[1:], "/", "-"), "robot")
	}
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
			k.say(key+".address", fmt.Sprintf("%q is listed twice; expected one [[ros]] for a bridge, even for different namespaces: leave out robot and namespace to read all its robots", r.Address))
		}
		addresses = append(addresses, r.Address)
		if r.Robot != "" {
			k.say(key+".robot", nameProblem(r.Robot))
			if slices.Contains(names, r.Robot) {
				k.say(key+".robot", fmt.Sprintf("robot %q is defined twice; expected a unique name", r.Robot))
			}
			names = append(names, r.Robot)
		}
		if r.Namespace != "" && !isNamespace(r.Namespace) {
			k.say(key+".namespace", fmt.Sprintf(`%q is not a ROS namespace; expected a name such as "/r1", or "/"`, problem.Short(r.Namespace)))
		} else if r.Namespace != "" && r.Robot == "" {
			k.say(key+".namespace", "selects a robot without a name; expected robot too")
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

func isNamespace(name string) bool {
	return name == "/" || strings.HasPrefix(name, "/") && topicProblem(name) == ""
}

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

const noPoseTopic = "has no effect on this robot; expected it only for the robot of a [[ros]] or a ROS bag"

// IsPlayerRobot reports whether a robot belongs to a [[player]].
func (c *Config) IsPlayerRobot(name string) bool {
	return slices.ContainsFunc(c.Players, func(p Player) bool { return p.ROS == nil && slices.Contains(p.Names(), name) })
}

// PoseTopicWarnings warns about each pose_topic in the file for which isROS reports false.
func (c *Config) PoseTopicWarnings(isROS func(robot string) bool) problem.List {
	k := &checks{c: c}
	for _, name := range sorting.Keys(c.Robots) {
		if key := join("robot", name) + ".pose_topic"; c.Sets(key) && !isROS(name) {
			k.warn(key, noPoseTopic)
		}
	}
	return k.problems
}
