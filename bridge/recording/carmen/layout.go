package carmen

import (
	"cmp"
	"errors"
	"io"
	"math"
	"slices"
	"strings"

	"callboard/internal/problem"
	"callboard/player"
)

const (
	headSize     = 2 << 20 // bytes that ReadLayout examines
	degree       = math.Pi / 180
	rounding     = 0.02 // m and rad; poses this close are the same
	maxMount     = 3.0  // m; a laser farther from its robot has a corrected pose
	defaultRange = 81.0 // m; a SICK LMS reports about 81.9 without an echo
)

// Layout is what the beginning of a log says about the robot. It is immutable.
type Layout struct {
	Lasers   []string // tags, in device order
	Position bool     // the log has poses
	Untimed  bool     // neither timestamp can time the scans, so times are generated

	params     map[string]float64
	lasers     map[string]*laser
	primary    string  // tag of the scans that supply the robot's pose
	odometry   bool    // the log has ODOM lines
	loggerTime bool    // only logger_timestamp advances
	start      float64 // s, of the first scan, or else of the first ODOM line
}

// laser summarizes the first scans with one tag.
type laser struct {
	first        *Message
	scans        int
	rigid        bool // its pose relative to the robot is constant
	sent, logged clock
	farthest     float32
	atFarthest   int
}

// ReadLayout examines the beginning of a log. It leaves errors to the Reader.
func ReadLayout(r io.Reader) *Layout {
	in := newLines(io.LimitReader(r, headSize), "")
	l := &Layout{params: in.params, lasers: map[string]*laser{}}
	var odometryClock clock
	for {
		m, err := in.next()
		if errors.As(err, new(*problem.Problem)) {
			continue
		} else if err != nil {
			break
		}
		if m.Scan == nil {
			l.odometry = true
			odometryClock.add(m.sent)
			continue
		}
		if l.lasers[m.Tag] == nil {
			l.lasers[m.Tag] = &laser{first: m, rigid: m.Scan.posed}
		}
		l.lasers[m.Tag].add(m)
	}
	l.Lasers = slices.DeleteFunc(slices.Clone(laserTags), func(tag string) bool { return l.lasers[tag] == nil })
	l.start = odometryClock.first
	if len(l.Lasers) > 0 {
		s := l.lasers[l.Lasers[0]]
		if s.first.Scan.posed {
			l.primary = s.first.Tag
		}
		l.Untimed = s.scans > 1 && !s.sent.runs() && !s.logged.runs()
		l.loggerTime = !s.sent.runs() && s.logged.runs()
		if l.start = s.sent.first; l.loggerTime {
			l.start = s.logged.first
		}
	}
	l.Position = l.odometry || l.primary != ""
	return l
}

func (l *Layout) timestamp(m *Message) float64 {
	if l.loggerTime {
		return m.logged
	}
	return m.sent
}

func (s *laser) add(m *Message) {
	s.scans++
	s.rigid = s.rigid && near(relative(m), relative(s.first), rounding)
	s.sent.add(m.sent)
	s.logged.add(m.logged)
	for _, r := range m.Scan.Ranges {
		if r > s.farthest {
			s.farthest, s.atFarthest = r, 1
		} else if r == s.farthest {
			s.atFarthest++
		}
	}
}

// relative returns a scan's laser pose in the frame of its robot pose.
func relative(m *Message) player.Transform { return m.Robot.Inverse().Apply(m.Scan.pose) }

// near reports whether two poses differ by at most limit, in m and in rad.
func near(a, b player.Transform, limit float64) bool {
	return math.Hypot(a.X-b.X, a.Y-b.Y) <= limit && math.Abs(math.Remainder(a.Yaw-b.Yaw, 2*math.Pi)) <= limit
}

// side returns the word that names a laser in parameters, or "".
func side(tag string) string {
	switch {
	case tag == "RLASER", strings.HasSuffix(tag, "2"):
		return "rear"
	case strings.ContainsAny(tag, "345"):
		return ""
	}
	return "front"
}

// Size returns the robot's size, or zero if the log does not state it.
func (l *Layout) Size() player.Size {
	width := max(l.params["robot_width"], 0)
	return player.Size{W: width, L: cmp.Or(max(l.params["robot_length"], 0), width)}
}

// Mount returns a laser's pose on the robot: the constant offset between the
// two poses of its lines, or else the offset in the parameters.
func (l *Layout) Mount(tag string) player.Transform {
	if s := l.lasers[strings.Replace(tag, "RAW", "ROBOT", 1)]; s != nil && s.rigid {
		at := relative(s.first)
		if math.Hypot(at.X, at.Y) < maxMount && !near(at, player.Transform{}, 1e-6) {
			if tag == "RLASER" && math.Abs(at.Yaw) < rounding { // the line has the robot's heading
				at.Yaw = math.Pi
			}
			return at
		}
	}
	prefix := "robot_" + side(tag) + "laser_"
	yaw, turned := l.params[prefix+"angular_offset"]
	at := player.Transform{X: l.params[prefix+"offset"], Y: l.params[prefix+"side_offset"], Yaw: yaw}
	if side(tag) == "rear" && !turned {
		at.X, at.Yaw = -math.Abs(at.X), math.Pi
	}
	return at
}

// complete adds the angles and the limit that FLASER and RLASER lines omit.
func (l *Layout) complete(tag string, s *Scan) {
	n := len(s.Ranges)
	step, fov := l.angles(side(tag), n)
	s.Start, s.Step = -fov/2*degree, step*degree
	s.MaxRange = cmp.Or(max(l.params["robot_"+side(tag)+"_laser_max"], 0), defaultRange)
	// These values mean "no echo" in a SICK's millimetre modes and in CARMEN's simulator.
	if seen := l.lasers[tag]; seen != nil && seen.atFarthest >= 10 && slices.Contains([]float32{8.183, 8.191, 32.767, 50}, seen.farthest) {
		s.MaxRange = min(s.MaxRange, float64(seen.farthest))
	}
}

// angles returns the resolution and field of view of n beams, in degrees. The
// beam counts of a SICK LMS override a resolution parameter, which is often
// stale. An even count lacks the last beam.
func (l *Layout) angles(side string, n int) (step, fov float64) {
	param := func(name string) float64 {
		numbered := "laser_laser1_"
		if side == "rear" {
			numbered = "laser_laser2_"
		}
		return cmp.Or(l.params["laser_"+side+"_laser_"+name], l.params[numbered+name])
	}
	step, fov = param("resolution"), param("fov")
	if fov <= 2*math.Pi+rounding { // some versions use radians
		fov /= degree
	}
	gaps, even := float64(max(n-1, 1)), float64(n&^1)
	switch {
	case step > 0 && fov > 0 && math.Abs(step*gaps-fov) < 1.5*step:
		return step, fov
	case even == 180 || even == 360:
		return 180 / even, 180
	case even == 400:
		return 0.25, 100
	case step > 0 && step*gaps <= 360:
	case fov > 0:
		step = fov / gaps
	case even == 540 || even == 1080: // SICK S300, Hokuyo UTM
		return 270 / even, 270
	case even == 682 || even == 768: // Hokuyo URG
		step = 360.0 / 1024
	default:
		step = 180 / gaps
	}
	return step, step * gaps
}
