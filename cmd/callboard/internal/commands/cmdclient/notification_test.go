package cmdclient

import (
	"encoding/json"
	"math"
	"strings"
	"testing"

	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

func TestFitFields(t *testing.T) {
	s := cmdutil.Style{On: true}
	fields := []string{s.Bold("r0"), s.Dim("laser:0"), "1.000", s.Dim("min=") + "0.4"}
	for width, want := range map[int]string{0: "r0 laser:0 1.000 min=0.4", 24: "r0 laser:0 1.000 min=0.4", 23: "r0 laser:0 1.000 …", 18: "r0 laser:0 1.000 …", 17: "r0 laser:0 …", 4: "r0 …", 2: "r0", 1: "…"} {
		if got := colouring.ReplaceAllString(fitFields(fields, width), ""); got != want {
			t.Errorf("%d: %q, expected %q", width, got, want)
		}
	}
	if got := fitFields(fields, 0); got != strings.Join(fields, " ") {
		t.Errorf("%q", got)
	}
}

func TestNotificationLine(t *testing.T) {
	yes := true
	for name, c := range map[string]struct {
		notify protocol.Notify
		want   string
	}{
		"laser": {protocol.Notify{
			Robot: "r0", Interface: "laser", Index: 1, Time: 12.3456, Subscriptions: []protocol.Matched{{ID: "watch"}},
			Reading: json.RawMessage(`{"ranges":[1,2],"count":2,"min":0.4200001,"max":8,"bearing":-1.5707963,"front":null,"left":1e-7,"right":12345678901,"max_range":8,"time":12.3}`),
		}, "r0 laser:1 12.346 min=0.42 bearing=-1.571 front=null left=1e-07 right=12345678901"},
		"position": {protocol.Notify{
			Robot: "r0", Interface: "position2d", Time: 1, Subscriptions: []protocol.Matched{{ID: "watch", State: &yes}},
			Reading: json.RawMessage(`{"x":1,"y":-2.5,"yaw":0,"vx":0.5,"vy":0,"vyaw":0,"speed":0.5,"stall":false,"time":1,"index":0}`),
		}, "r0 position2d:0 1.000 true x=1 y=-2.5 yaw=0 vyaw=0 speed=0.5 stall=false"},
		"a correction without a reading": {protocol.Notify{
			Robot: "r0", Interface: "laser", Time: 1, Subscriptions: []protocol.Matched{{ID: "watch", State: new(false)}},
		}, "r0 laser:0 1.000 false"},
		"marks": {protocol.Notify{
			Robot: "r0", Interface: "fiducial", Time: 1, Subscriptions: []protocol.Matched{{ID: "watch"}},
			Reading: protocol.JSON(protocol.Seal(view.AppendText(nil, &view.Fiducial{Count: 2, ID: 5, Range: 1.5, Bearing: math.NaN(), X: 1, IDs: []float64{5, 6}}))),
		}, "r0 fiducial:0 1.000 count=2 id=5 range=1.5 bearing=null x=1 y=0"},
		"a mark whose id is not known": {protocol.Notify{
			Robot: "r0", Interface: "fiducial", Time: 1, Subscriptions: []protocol.Matched{{ID: "watch", Values: json.RawMessage(`{"ids":[4294967295,-2147483648],"id":4294967295,"all":9007199254740991,"more":1e16,"far":1234567890.5}`)}},
		}, "r0 fiducial:0 1.000 ids=[4294967295 -2147483648] id=4294967295 all=9007199254740991 more=1e+16 far=1.235e+09"},
		"bumpers": {protocol.Notify{
			Robot: "r0", Interface: "bumper", Time: 1, Subscriptions: []protocol.Matched{{ID: "watch"}},
			Reading: json.RawMessage(view.AppendText(nil, &view.Bumper{Any: true, Pressed: 1, First: 2, Count: 3})),
		}, "r0 bumper:0 1.000 any=true pressed=1 first=2 count=3"},
		"selected": {protocol.Notify{
			Robot: "r0", Interface: "laser", Time: 1,
			Subscriptions: []protocol.Matched{{ID: "watch", Values: json.RawMessage(`{"laser.min < 1":true,"all":[1.23456,2,3,4,5,6,7],"few":[1,2,3,4,5,6],"word":"a b","o":{"a": 1},"n":null}`)}},
		}, `r0 laser:0 1.000 "laser.min < 1"=true all=[1.235 2 3 4 5 … 7] few=[1 2 3 4 5 6] word="a b" o={"a":1} n=null`},
	} {
		printer := &NotificationPrinter{}
		if got := printer.Line(&callboard.Notification{Notify: c.notify}); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
}

func TestNotificationOnTerminal(t *testing.T) {
	printer := &NotificationPrinter{Style: cmdutil.Style{On: true}}
	line := func(robot string) string {
		return printer.Line(&callboard.Notification{Notify: protocol.Notify{Robot: robot, Interface: "laser", Reading: json.RawMessage(`{"min":1}`)}})
	}
	long, short := line("robot-ä"), line("r0")
	if want := "\x1b[1mrobot-ä\x1b[0m \x1b[2mlaser:0\x1b[0m 0.000 \x1b[2mmin=\x1b[0m1"; long != want {
		t.Errorf("got %q", long)
	}
	if want := "\x1b[1mr0     \x1b[0m \x1b[2mlaser:0\x1b[0m"; !strings.HasPrefix(short, want) {
		t.Errorf("got %q", short)
	}
}
