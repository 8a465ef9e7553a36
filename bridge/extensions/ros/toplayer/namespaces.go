package toplayer

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"unicode"

	"callboard/player"
)

// parts are the words in namespaces such as /imu and /front_laser, which name a
// part of a robot.
var parts = strings.Fields(`back base battery bottom camera front gnss gps hokuyo imu ir laser left lidar mavros
	mobile navsat odom odometry ouster platform range rear right rplidar scan scanner sensor sensors sick sonar
	top ultrasonic velodyne wheel zed`)

func isPart(segment string) bool {
	words := strings.FieldsFunc(strings.ToLower(segment), func(r rune) bool { return !unicode.IsLetter(r) })
	other := func(word string) bool { return !slices.Contains(parts, word) }
	return slices.Contains(words, "controller") || len(words) > 0 && !slices.ContainsFunc(words, other)
}

// namespace returns a topic's namespace, which starts with a slash.
func namespace(topic string) string { return path.Dir(path.Clean("/" + topic)) }

// contents says which of a robot's main topics a namespace has.
type contents struct{ scan, odometry bool }

func contentsOf(topics []*Topic) map[string]contents {
	all := map[string]contents{}
	for _, t := range topics {
		c := all[t.namespace]
		all[t.namespace] = contents{c.scan || t.interf == player.InterfaceLaser, c.odometry || t.interf == player.InterfacePosition2D}
	}
	return all
}

// group sets the namespace of each sensor topic to that of its robot.
func group(topics []*Topic) {
	for _, t := range topics {
		t.namespace = namespace(t.Name)
	}
	has := contentsOf(topics)
	for _, t := range topics {
		for ns := t.namespace; ns != "/" && has[ns] != (contents{true, true}); ns = path.Dir(ns) {
			if isPart(path.Base(ns)) {
				t.namespace = path.Dir(ns)
			}
		}
	}
	has = contentsOf(topics)
	outer := func(ns string) string { // the closest enclosing robot
		for ns != "/" {
			if ns = path.Dir(ns); has[ns] != (contents{}) {
				return ns
			}
		}
		return ""
	}
	inner := map[string]int{}
	for ns, c := range has {
		if c != (contents{}) {
			inner[outer(ns)]++
		}
	}
	for _, t := range topics {
		for ns := outer(t.namespace); ns != ""; ns = outer(ns) {
			own, other := has[t.namespace], has[ns]
			completes := inner[ns] == 1 && own.scan != other.scan && own.odometry != other.odometry // /scan and /RosAria/pose
			if own != (contents{}) && !completes && (ns == "/" || own.scan && own.odometry) {
				break
			}
			t.namespace = ns
		}
	}
}

// robotName returns the name of the robot in a namespace.
func robotName(ns string) string {
	return cmp.Or(strings.Map(func(r rune) rune {
		if r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) {
			return r
		}
		return '-'
	}, ns[1:]), "robot")
}
