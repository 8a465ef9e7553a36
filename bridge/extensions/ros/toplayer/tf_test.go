package toplayer

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"callboard/player/iface"
)

func static(parent, child string, pose f64) sent {
	m := tf(0, parent, child, pose)
	m.topic = "/tf_static"
	return m
}

func odomOf(topic string, s stamp, parent, child string, x float64) sent {
	m := odom(s)
	m.topic, m.fields[1], m.fields[2], m.fields[3] = topic, parent, child, at(x, 0, 0)
	return m
}

func odomAt(s stamp, x float64) sent { return odomOf("/odom", s, "odom", "base_link", x) }

func scanOf(topic, frame string, s stamp) sent {
	m := scan(s)
	m.topic, m.fields[1] = topic, frame
	return m
}

func surveyed(messages ...sent) (*Layout, map[string]*Topic) {
	var all []*Topic
	topics := map[string]*Topic{}
	for _, m := range messages {
		if topics[m.topic] == nil {
			topics[m.topic] = &Topic{Name: m.topic, Type: m.kind, Encoding: "cdr"}
			all = append(all, topics[m.topic])
		}
	}
	l := NewLayout(all)
	for i, m := range messages {
		l.Survey(topics[m.topic], int64(1000+i)*1e9, encode("cdr", m.fields), true)
	}
	return l, topics
}

func TestPoseByStamp(t *testing.T) {
	moved := func(s stamp, x float64) sent { return tf(s, "odom", "base_link", at(x, 0, 0)) }
	located := func(s stamp, x float64) sent { return tf(s, "map", "odom", at(x, 0, 0)) }
	for name, c := range map[string]struct {
		want     string
		messages []sent
	}{
		"interpolated":    {"12", []sent{located(1, 10), odomAt(2, 1), located(5, 14)}},
		"pending":         {"pending 11", []sent{odomAt(1, 1), located(3, 10), odomAt(3, 1), located(4, 20)}},
		"out of order":    {"25", []sent{located(1, 0), located(3, 0), located(2, 24), odomAt(2, 1)}},
		"repeated stamp":  {"11", []sent{located(1, 10), located(1, 50), located(2, 10), odomAt(1, 1)}},
		"long gap":        {"11", []sent{located(1, 10), odomAt(2, 1), located(30, 50)}},
		"tf stops":        {"5 7", []sent{moved(1, 4), moved(2, 5), odomAt(2, 1), odomAt(4, 3)}},
		"clock reset":     {"11 21", []sent{located(8, 10), odomAt(8, 1), located(9, 10), odomAt(1, 1), located(1, 20), located(8, 30)}},
		"zero stamps":     {"16", []sent{located(0, 10), odomAt(5, 1), located(0, 20)}},
		"another clock":   {"16", []sent{located(5000, 10), odomAt(5, 1), located(5002, 20)}},
		"static changes":  {"11 21", []sent{odomAt(1, 1), static("map", "odom", at(10, 0, 0)), static("map", "odom", at(20, 0, 0)), odomAt(2, 1)}},
		"sensor odometry": {"3", []sent{static("base_link", "camera", at(2, 0, 0)), odomOf("/odom", 1, "odom", "camera", 5)}},
		"carried base":    {"3 4", []sent{static("camera", "base_link", at(-2, 0, 0)), tf(1, "odom", "camera", at(5, 0, 0)), tf(2, "odom", "camera", at(6, 0, 0))}},
	} {
		var got []string
		for _, r := range convert(t, "cdr", c.messages...) {
			if a := r.Device.Annotation; a.Pending {
				got = append(got, "pending")
			} else {
				got = append(got, fmt.Sprintf("%.4g", a.Correction.Apply(planar(r.Payload.(*iface.Position2DData).Pos)).X))
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

func TestShorterArc(t *testing.T) {
	r := convert(t, "cdr", tf(1, "base_link", "laser", at(0, 0, 3)), scan(2), tf(5, "base_link", "laser", at(4, 0, -3)))
	expect(t, fmt.Sprintf("1 %.4v", 3+(2*math.Pi-6)/4), r[0].Device.Mount().X, r[0].Device.Mount().Yaw)
}

func TestRobotsFromTF(t *testing.T) {
	link := func(parent, child string) sent { return tf(1, parent, child, at(1, 0, 0)) }
	in := func(topic string, m sent) sent { m.topic = topic; return m }
	for name, c := range map[string]struct {
		want, warning string
		messages      []sent
	}{
		"one base": {"robot:0 robot:1", "", []sent{scanOf("/scan", "base_link", 1), scanOf("/filtered/scan", "base_link", 1), link("odom", "base_link")}},
		"one namespace": {"a:0 b:0", "", []sent{scanOf("/scan1", "a/base_link", 1), scanOf("/scan2", "b/base_link", 1),
			link("map", "a/base_link"), link("map", "b/base_link")}},
		"siblings":   {"robot:0 robot:0", "", []sent{scanOf("/scan", "base_footprint", 1), odomAt(1, 0), link("odom", "base_link"), link("odom", "base_footprint")}},
		"other name": {"robot:0 robot:0", "", []sent{scanOf("/a/scan", "laser", 1), odomOf("/odom", 1, "odom", "chassis", 0), static("chassis", "laser", at(1, 0, 0))}},
		"connected maps": {"a:0 b:0", "", []sent{odomOf("/a/odom", 1, "a/map", "a/base_link", 0), odomOf("/b/odom", 1, "b/map", "b/base_link", 0),
			link("a/map", "a/base_link"), link("b/map", "b/base_link"), link("world", "a/map"), link("world", "b/map")}},
		"no tf": {"a:0 b:0", "topic namespaces divide", []sent{odomOf("/a/odom", 1, "odom", "base_link", 0), odomOf("/b/odom", 1, "odom", "base_link", 0)}},
		"same frames": {"a:0 a:0 b:0 b:0", "a, b share their tf frames", []sent{scanOf("/a/scan", "base_link", 1), odomOf("/a/odom", 1, "odom", "base_link", 0),
			scanOf("/b/scan", "base_link", 1), odomOf("/b/odom", 1, "odom", "base_link", 0), link("odom", "base_link")}},
		"two trees": {"a:0 b:0", "separate tf topics", []sent{scanOf("/a/scan", "base_link", 1), scanOf("/b/scan", "base_link", 1),
			in("/a/tf", link("map", "base_link")), in("/b/tf", link("map", "base_link"))}},
		"two parents": {"robot:0", "two parents", []sent{odomAt(1, 0), link("odom", "base_link"), link("map", "base_link")}},
		"late map":    {"robot:0", "no pose for its first 8.0 s", []sent{odomAt(1, 0), tf(9, "map", "odom", at(1, 0, 0))}},
	} {
		l, topics := surveyed(c.messages...)
		l.Finish()
		var got []string
		for _, m := range c.messages {
			if d := topics[m.topic].Device; d != nil {
				got = append(got, fmt.Sprintf("%s:%d", d.Robot, d.Index))
			}
		}
		warnings := strings.Join(l.Warnings, "\n")
		if strings.Join(got, " ") != c.want || !strings.Contains(warnings, c.warning) || (warnings == "") != (c.warning == "") {
			t.Errorf("%s: got %v and %q, want %s and %q", name, got, warnings, c.want, c.warning)
		}
	}
}

func TestJoin(t *testing.T) {
	for start, shared := range map[stamp]bool{2: false, 4: true, 500: true} {
		first, _ := surveyed(static("base_link", "laser", at(1, 0, 0)), scan(1), scan(3))
		second, _ := surveyed(scan(start), scan(start+1))
		Join([]*Layout{second, first})
		if second.Finish(); (len(second.Warnings) == 0) != shared {
			t.Errorf("a bag from %d s has the warnings %q; shared should be %v", start, second.Warnings, shared)
		}
	}
}

func TestBoundedMemory(t *testing.T) {
	l, topics := surveyed(tf(1, "odom", "base_link", at(0, 0, 0)), odomAt(1, 0), tf(2, "odom", "base_link", at(1, 0, 0)))
	l.Finish()
	c := l.NewConverter(wantAll)
	var out []Reading
	for s := stamp(1); s <= 1000; s++ {
		for _, m := range []sent{tf(s, "odom", "base_link", at(float64(s), 0, 0)), odomAt(s, 0)} {
			var err error
			if out, err = c.Convert(out, topics[m.topic], int64(999+s)*1e9, encode("cdr", m.fields)); err != nil {
				t.Fatal(err)
			}
		}
	}
	if waiting, kept := len(c.queue), len(c.histories[frame{"/", "base_link"}].epochs[0]); waiting > 12 || kept > 24 || len(c.Flush(out)) != 1000 {
		t.Errorf("%d readings wait and %d transforms are kept, want those of 10 s and 20 s", waiting, kept)
	}
}
