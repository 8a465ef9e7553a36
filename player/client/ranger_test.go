package client_test

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

// Stage crashes when it is asked for the configuration of a ranger without sensors.
func TestRangerWithoutSensors(t *testing.T) {
	empty := func(f *fake, m player.Message) { f.ack(m, &iface.RangerGeom{}) }
	for name, c := range map[string]struct {
		driver         string
		answerGeometry func(*fake, player.Message)
		wantRequests   int
		wantWarning    bool
	}{
		"no sensors":           {"stage", empty, 0, true},
		"behind a passthrough": {"passthrough", empty, 0, true},
		"another driver":       {"rangerposeinterpolator", empty, 1, false},
		"one sensor":           {"stage", func(f *fake, m player.Message) { f.ack(m, rangerAt) }, 1, false},
		"refused":              {"stage", func(f *fake, m player.Message) { f.nack(m, nil) }, 1, false},
		"unanswered":           {"stage", func(*fake, player.Message) {}, 0, false},
	} {
		prepare := func(f *fake) {
			f.on = func(f *fake, m player.Message) bool {
				switch {
				case m.Interf == player.InterfacePlayer && m.Subtype == player.PlayerDev:
					var request iface.DeviceReq
					f.decode(m, &request)
					request.DriverName = iface.CString(c.driver)
					f.ack(m, &request)
				case m.Interf == player.InterfaceRanger && m.Subtype == iface.ReqRangerGetGeom:
					c.answerGeometry(f, m)
				default:
					return false
				}
				return true
			}
		}
		t.Run(name, func(t *testing.T) {
			var log strings.Builder
			config := client.Config{Logger: slog.New(slog.NewTextHandler(&log, nil))}
			one(t, config, []player.Addr{ranger0}, prepare, func(t *testing.T, f *fake, r *running) {
				time.Sleep(time.Minute) // simulated
				synctest.Wait()
				if got := f.count(player.InterfaceRanger, player.Request, iface.ReqRangerGetConfig); got != c.wantRequests {
					t.Errorf("%d requests for the configuration, want %d", got, c.wantRequests)
				}
				if got := r.events.ups[0][0].Config; (got != nil) != (c.wantRequests > 0) {
					t.Errorf("the configuration at Up is %v", got)
				}
			})
			if strings.Contains(log.String(), "has no sensors") != c.wantWarning {
				t.Errorf("want a warning: %v; log:\n%s", c.wantWarning, &log)
			}
		})
	}
}
