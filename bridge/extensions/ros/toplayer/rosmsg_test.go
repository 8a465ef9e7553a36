package toplayer

import (
	"encoding/binary"
	"fmt"
	"math"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
)

type (
	fields = []any
	f32    = []float32
	f64    = []float64
	stamp  uint32 // s; it starts a header
)

// encode serializes fields as "ros1", "cdr" or "cdr-big". An int is a uint32,
// and a slice has no length before it.
func encode(encoding string, all fields) []byte {
	var order binary.ByteOrder = binary.LittleEndian
	out := map[string][]byte{"cdr": {0, 1, 0, 0}, "cdr-big": {0, 0, 0, 0}}[encoding]
	cdr := out != nil
	if encoding == "cdr-big" {
		order = binary.BigEndian
	}
	aligned := func(size int, v any) {
		for cdr && (len(out)-4)%size != 0 {
			out = append(out, 0)
		}
		out, _ = binary.Append(out, order, v)
	}
	for _, field := range all {
		switch v := field.(type) {
		case stamp:
			if !cdr {
				aligned(4, uint32(7))
			}
			aligned(4, []stamp{v, 0})
		case string:
			if cdr {
				v += "\x00"
			}
			aligned(4, uint32(len(v)))
			out = append(out, v...)
		case int:
			aligned(4, uint32(v))
		case f32:
			aligned(4, v)
		case f64:
			aligned(8, v)
		case uint16:
			aligned(2, v)
		default:
			aligned(1, v)
		}
	}
	return out
}

type sent struct {
	topic, kind string
	fields      fields
}

func at(x, y, yaw float64) f64 { return f64{x, y, 0, 0, 0, math.Sin(yaw / 2), math.Cos(yaw / 2)} }

func scan(s stamp) sent {
	return sent{"/scan", "sensor_msgs/LaserScan", fields{s, "/laser", f32{1, -2, -1, 0, 0, 0.25, 8}, 3, f32{0, 2, inf}, 3, f32{-1, 47, 900}}}
}

func odom(s stamp) sent {
	return sent{"/odom", "nav_msgs/Odometry", fields{s, "odom", "base_link", at(1, 2, 0.5), make(f64, 36), f64{3, 4, 0, 0, 0, 5}, make(f64, 36)}}
}

func tf(s stamp, parent, child string, pose f64) sent {
	return sent{"/tf", "tf2_msgs/TFMessage", fields{1, s, parent, child, pose}}
}

func wantAll(*player.Device, uint8) bool { return true }

// convert reads a bag whose messages were received a second apart, from 1000 s.
func convert(t *testing.T, encoding string, messages ...sent) (out []Reading) {
	t.Helper()
	var list []*Topic
	topics := map[string]*Topic{}
	for _, m := range messages {
		if topics[m.topic] == nil {
			topics[m.topic] = &Topic{Name: m.topic, Type: m.kind, Encoding: strings.TrimSuffix(encoding, "-big")}
			list = append(list, topics[m.topic])
		}
	}
	l := NewLayout(list)
	for i, m := range messages {
		l.Survey(topics[m.topic], int64(1000+i)*1e9, encode(encoding, m.fields), true)
		if topics[m.topic].NeedsScale() {
			topics[m.topic].FindScale(encode(encoding, m.fields))
		}
	}
	l.Finish()
	c := l.NewConverter(wantAll)
	for i, m := range messages {
		data := encode(encoding, m.fields)
		_, err := c.Convert(nil, topics[m.topic], 0, data[:len(data)-1])
		if err == nil {
			t.Errorf("a truncated %s was accepted", m.kind)
		}
		if out, err = c.Convert(out, topics[m.topic], int64(1000+i)*1e9, data); err != nil {
			t.Fatal(err)
		}
	}
	return c.Flush(out)
}

func expect(t *testing.T, want string, values ...any) {
	t.Helper()
	if got := fmt.Sprintf("%.4v", values); got != "["+want+"]" {
		t.Errorf("got %s, want [%s]", got, want)
	}
}

var (
	inf     = float32(math.Inf(1))
	grid    = fields{stamp(1), "map", 0, 0, f32{0.5}, 2, 2, at(1, 2, 0), 4, []int8{-1, 0, 64, 100}}
	samples = []struct {
		sent
		want any
	}{
		{scan(1), &iface.LaserData{MinAngle: 1, MaxAngle: -1, Resolution: -1, MaxRange: 8, Ranges: f32{0, 2, inf}, Intensity: []uint8{0, 47, 255}}},
		{sent{"/echoes", "sensor_msgs/MultiEchoLaserScan", fields{stamp(1), "a", f32{0, 3, 1, 0, 0, 0.25, 8},
			4, 2, f32{3, 2}, 3, f32{float32(math.NaN()), 0.1, 5}, 0, 1, f32{0.1}, 4, 2, f32{10, 20}, 3, f32{1, 2, 30}, 0, 1, f32{40}}},
			&iface.LaserData{MaxAngle: 3, Resolution: 1, MaxRange: 8, Ranges: f32{2, 5, float32(math.NaN()), 0.1}, Intensity: []uint8{20, 30, 0, 40}}},
		{odom(1), &iface.Position2DData{Pos: iface.Pose2D{Px: 1, Py: 2, Pa: 0.5}, Vel: iface.Pose2D{Px: 3, Py: 4, Pa: 5}}},
		{sent{"/a", "sensor_msgs/Range", fields{stamp(1), "a", uint8(0), f32{1, 0.5, 4, -inf}}}, &iface.SonarData{Ranges: f32{0.5}}},
		{sent{"/a", "sensor_msgs/Range", fields{stamp(1), "a", uint8(0), f32{1, 0.5, 4, 0.1}}}, &iface.SonarData{Ranges: f32{4}}},
		{sent{"/b", "sensor_msgs/Imu", fields{stamp(1), "b", at(0, 0, 1)[3:], make(f64, 9), f64{1, 2, 3, -1}, make(f64, 8), f64{4, 5, 6}, make(f64, 9)}},
			"&{{4 5 6 NaN NaN NaN NaN NaN NaN} {0 0 1}}"},
		{sent{"/c", "sensor_msgs/NavSatFix", fields{stamp(1), "c", int8(2), uint16(1), f64{48.5, -9.25, 3, 4, 0, 0, 0, 4, 0, 0, 0, 9}, uint8(2)}},
			"&{0001 0000 485000000 -92500000 3000 NaN NaN NaN NaN 0002 0000 0000 0000 2 3}"},
		{sent{"/d", "sensor_msgs/BatteryState", fields{stamp(1), "", f32{12, 30, -2, 1, 2, 2, 0.5}, []uint8{2, 0, 0, 1}, 0, 0, "", ""}},
			&iface.PowerData{Valid: 31, Volts: 12, Percent: 50, Joules: 43200, Watts: 24, Charging: -1}},
		{sent{"/d", "sensor_msgs/BatteryState", fields{stamp(1), "", f32{12, -2, inf, 2, 2, 80}, []uint8{0, 0, 0, 1}, 0, "", ""}},
			&iface.PowerData{Valid: 11, Volts: 12, Percent: 80, Watts: 24}},
	}
)

func TestMessages(t *testing.T) {
	for _, encoding := range []string{"ros1", "cdr", "cdr-big"} {
		for _, s := range samples {
			want, ok := s.want.(string)
			if !ok {
				want = fmt.Sprintf("%.4v", s.want)
			}
			if got := fmt.Sprintf("%.4v", convert(t, encoding, s.sent)[0].Payload); got != want {
				t.Errorf("%s in %s: got %s, want %s", s.kind, encoding, got, want)
			}
		}
		if got := fmt.Sprint(Grid(encode(encoding, grid), strings.TrimSuffix(encoding, "-big"))); got != "{0.5 2 2 {1 2 0}} [0 -1 -1 1] <nil>" {
			t.Errorf("grid in %s: got %s", encoding, got)
		}
	}
}

func TestMountAndCorrection(t *testing.T) {
	r := convert(t, "cdr", scan(1), odom(2), tf(3, "base_link", "plate", at(1, 0, math.Pi/2)),
		tf(4, "plate", "laser", f64{2, 0, 0, 1, 0, 0, 0}), tf(5, "map", "odom", at(5, 6, 1)), odom(6))
	mount := r[0].Device.Mount()
	yaw, upsideDown := mount.Heading()
	expect(t, "1 2 1.571 true 0.25", mount.X, mount.Y, yaw, upsideDown, r[0].Device.MinRange())
	early, late := r[1].Device.Annotation, r[2].Device.Annotation
	expect(t, "true true {5 6 1}", early.Pending, late.Source == player.SourceLocalize, late.Correction)
}

func TestPositionFromTF(t *testing.T) {
	r := convert(t, "ros1", tf(1, "odom", "base_link", at(1, 0, 0)), tf(3, "odom", "base_link", at(2, 0, 1)),
		tf(4, "laser", "x", at(0, 0, 0)), tf(4, "x", "laser", at(0, 0, 0)), scan(5)) // a cycle must not hang
	p := r[1].Payload.(*iface.Position2DData)
	expect(t, "3 {2 0 1} {0.5 0 0.5} true", r[1].Time, p.Pos, p.Vel, r[1].Device.Geometry != nil)
}

func TestTimes(t *testing.T) {
	for want, messages := range map[string][]sent{
		"1000 1001":      {scan(0), scan(0)},
		"1000 1001 1002": {scan(5), scan(5), scan(5)},
		"9 7 7":          {scan(9), scan(7), scan(7)},
		"4 5 6 7":        {scan(0), odom(5), scan(0), odom(7)},
		"999 1000 1001":  {scan(3), odom(1000), scan(5)},
	} {
		var times []any
		for _, r := range convert(t, "ros1", messages...) {
			times = append(times, r.Time)
		}
		expect(t, want, times...)
	}
}

func TestNamespaces(t *testing.T) {
	for names, want := range map[string]string{
		"/b_scan /scan /a_scan":                       "robot:2 robot:0 robot:1",
		"/r1/scan /r2/scan /r2/imu/data /scan":        "r1:0 r2:0 r2:0 robot:0",
		"/front/scan /rear_laser/scan /odom /xsens/x": "robot:0 robot:1 robot:0 robot:0",
		"/scan /RosAria/odom":                         "robot:0 robot:0",
		"/left/scan /left/odom /a/b/scan /a/b/c/scan": "left:0 left:0 a-b:0 a-b:1",
		"/scan /robot/scan /r1/drive_controller/odom": "robot:0 robot-3:0 r1:0",
	} {
		var topics []*Topic
		for name := range strings.FieldsSeq(names) {
			kind := "sensor_msgs/Imu"
			if strings.HasSuffix(name, "scan") {
				kind = scan(0).kind
			} else if strings.HasSuffix(name, "odom") {
				kind = odom(0).kind
			}
			topics = append(topics, &Topic{Name: name, Type: kind, Encoding: "cdr"})
		}
		NewLayout(topics).Finish()
		var got []string
		for _, topic := range topics {
			got = append(got, fmt.Sprintf("%s:%d", topic.Device.Robot, topic.Device.Index))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, want %s", names, got, want)
		}
	}
}

// FuzzConvert reads two messages as every type.
func FuzzConvert(f *testing.F) {
	for _, encoding := range []string{"ros1", "cdr", "cdr-big"} {
		f.Add(encoding != "ros1", encode(encoding, tf(1, "base_link", "laser", at(1, 2, 3)).fields), encode(encoding, scan(1).fields))
		f.Add(encoding != "ros1", []byte{}, encode(encoding, grid))
		for _, s := range samples {
			f.Add(encoding != "ros1", encode(encoding, tf(1, "map", "base_link", at(1, 2, 3)).fields), encode(encoding, s.fields))
		}
	}
	f.Fuzz(func(t *testing.T, cdr bool, transforms, data []byte) {
		encoding := map[bool]string{false: "ros1", true: "cdr"}[cdr]
		if info, cells, err := Grid(data, encoding); err == nil && len(cells) != int(info.Width*info.Height) {
			t.Errorf("%d cells for %v", len(cells), info)
		}
		for _, s := range samples {
			tree, sensor := &Topic{Name: "/tf", Type: "tf/tfMessage", Encoding: encoding}, &Topic{Name: s.topic, Type: s.kind, Encoding: encoding}
			l := NewLayout([]*Topic{tree, sensor})
			l.Survey(tree, 1, transforms, true)
			l.Survey(sensor, 2, data, true)
			l.Finish()
			c := l.NewConverter(wantAll)
			out, _ := c.Convert(nil, tree, 1, transforms)
			out, _ = c.Convert(out, sensor, 2, data)
			for _, r := range c.Flush(out) {
				body := iface.AppendAnnotation(nil, player.Header{}, r.Device.Annotation)[player.HeaderSize:]
				if _, err := iface.ParseAnnotation(body); err != nil || r.Payload == nil {
					t.Errorf("%s: payload %v, error %v", s.kind, r.Payload, err)
				}
			}
		}
	})
}
