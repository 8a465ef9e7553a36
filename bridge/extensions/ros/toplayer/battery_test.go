package toplayer

import (
	"strings"
	"testing"

	"callboard/player/iface"
)

func TestBatteryScale(t *testing.T) {
	for _, c := range []struct {
		percentages   f32
		want, warning string
	}{
		{f32{1, 0.5, -1, inf}, "100 50 NaN NaN", ""},
		{f32{0.9, 1, 2, 40}, "0.9 1 2 40", "read as 0 to 100."},
		{f32{1.02, 0.5}, "102 50", "read as 0 to 1."},
	} {
		var messages []sent
		topic := &Topic{Encoding: "cdr"}
		for _, p := range c.percentages {
			m := sent{"/b", "sensor_msgs/BatteryState", fields{stamp(1), "", f32{12, 30, -2, 1, 2, 2, p}, []uint8{2, 0, 0, 1}, 0, 0, "", ""}}
			messages = append(messages, m)
			topic.FindScale(encode("cdr", m.fields))
		}
		var got []any
		for _, r := range convert(t, "cdr", messages...) {
			_, _, _, percent := r.Payload.(*iface.PowerData).Measured()
			got = append(got, percent)
		}
		expect(t, c.want, got...)
		if w := topic.ScaleWarning(); !strings.Contains(w, c.warning) || (w == "") != (c.warning == "") {
			t.Errorf("%v: got the warning %q, want %q", c.percentages, w, c.warning)
		}
	}
}
