package brokerfeed

import (
	"context"
	"encoding/json"
	"maps"
	"math"
	"slices"
	"time"

	"callboard/bridge/recording"
	callboard "callboard/clients/go"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/player/iface"
)

// customSubtype is that of every custom reading.
const customSubtype = 1

func hasCurrentEvent(d *player.Device) bool {
	return d.Interf == player.InterfaceCustom && d.Annotation.Declared.Events && !d.Annotation.Silent
}

// askForCurrentEvents asks for the latest readings, if a device may send no other for hours.
// A subscription to messages cannot begin with them.
func (b *brokerSource) askForCurrentEvents(ctx context.Context) error {
	for _, r := range b.robots {
		if r.up && slices.ContainsFunc(slices.Collect(maps.Values(r.devices)), hasCurrentEvent) {
			_, err := b.client.Subscribe(ctx, callboard.Subscription{
				ID: "current", Condition: "true", Robots: b.asked[0].Robots, Devices: b.asked[0].Devices,
				Initial: true,
			})
			return err
		}
	}
	return nil
}

// takeCurrentEvent records a custom reading from before the recording, unless a newer one has come.
func (b *brokerSource) takeCurrentEvent(r *brokerRobot, n *callboard.Notification) {
	d := b.device(r, player.InterfaceCustom, n.Index)
	if !hasCurrentEvent(d) || r.heard[d.Addr.String()] {
		return
	}
	var fields map[string]any
	if err := json.Unmarshal(n.Reading, &fields); err != nil {
		b.log.Warn("a device's current reading is not recorded", "robot", r.name, "err", err)
		return
	}
	r.heard[d.Addr.String()] = true
	header := player.Header{Addr: d.Addr, Type: player.Data, Subtype: customSubtype, Timestamp: n.Time}
	r.current = append(r.current, recording.Record{Kind: recording.Data, Device: d, Header: header, Payload: customData(fields)})
	if r.player != "" { // its next message shows its clock
		return
	}
	now := n.Time
	if isUnixTime := n.Time > 1e9; isUnixTime {
		now = max(now, float64(time.Now().UnixMicro())/1e6)
	}
	b.recordCurrentEvents(r, now)
}

// recordCurrentEvents stamps them with the robot's present time, or a replay would wait out their age.
func (b *brokerSource) recordCurrentEvents(r *brokerRobot, now float64) {
	for _, record := range r.current {
		record.Device = r.devices[record.Device.Addr.String()]
		record.Header.Timestamp = now
		if hasCurrentEvent(record.Device) {
			b.tell(r, record)
		}
	}
	r.current = nil
}

func customData(fields map[string]any) *iface.CustomData {
	data := &iface.CustomData{}
	for _, name := range sorting.Keys(fields) {
		if !iface.ValidCustomName(name) { // the time or the index
			continue
		}
		field := iface.CustomField{Name: name, Type: iface.CustomNumber}
		switch value := fields[name].(type) {
		case bool:
			field.Type = iface.CustomBool
			if value {
				field.Number = 1
			}
		case string:
			field.Type = iface.CustomText
			field.Text = value
		case float64:
			field.Number = value
		default:
			field.Number = math.NaN()
		}
		data.Fields = append(data.Fields, field)
	}
	return data
}
