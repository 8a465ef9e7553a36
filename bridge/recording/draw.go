package recording

import (
	"callboard/bridge/recording/foxglovemsg"
	"callboard/internal/mcap"
	"callboard/player"
	"callboard/player/iface"
)

// drawnChannel is a drawing of a device's messages and where it goes.
type drawnChannel struct {
	drawing *foxglovemsg.Drawing
	stream  *stream // nil until there is something to draw
}

// drawnRobots holds the drawing state of each robot, by name.
type drawnRobots map[string]*foxglovemsg.Robot

// drawKind are the drawings of one kind of message of a device.
type drawKind struct {
	subtype  uint8
	drawings []drawnChannel
	payload  any // reused by decoded
}

// decoded returns a record's payload as its struct. A body that does not decode
// stays an *iface.Raw, which has no drawing; readers report it.
func (k *drawKind) decoded(rec *Record) any {
	raw, isRaw := rec.Payload.(*iface.Raw)
	if !isRaw {
		return rec.Payload
	}
	form, known := iface.Lookup(rec.Header.Interf, player.Data, k.subtype)
	if !known || form.Empty() {
		return raw
	}
	if k.payload == nil {
		k.payload = form.New()
	}
	if form.Decode(raw.Body, k.payload) != nil {
		return raw
	}
	return k.payload
}

// draw writes what of a message can be drawn.
func (w *MCAPWriter) draw(rec *Record, c *deviceChannels, log, published uint64) error {
	kind := c.kind(rec.Header.Interf, rec.Header.Subtype)
	payload := kind.decoded(rec)
	if message, ok := payload.(*iface.TopicData); ok {
		return w.drawTopic(rec, c, message, log, published)
	}
	device := rec.Device
	if device == nil {
		device = &player.Device{Addr: rec.Header.Addr}
	}
	device, isBase := w.drawnRobot(rec).Observe(device, rec.Header.Timestamp, payload)
	context := foxglovemsg.Context{Time: log, Robot: rec.Robot, Device: device}
	for i := range kind.drawings {
		d := &kind.drawings[i]
		if d.drawing.Shared != "" && !isBase {
			continue
		}
		var something bool
		if w.json, something = d.drawing.Append(w.json[:0], &context, payload); !something {
			continue
		}
		if d.stream == nil {
			if err := w.openDrawing(rec, d); err != nil {
				return err
			}
		}
		if err := w.put(d.stream, log, published, w.json); err != nil {
			return err
		}
	}
	return nil
}

// drawnRobot returns the drawing state of a record's robot, updated with the
// record's devices. A new session resets it.
func (w *MCAPWriter) drawnRobot(rec *Record) *foxglovemsg.Robot {
	r := w.robots[rec.Robot]
	if r == nil || rec.Kind == Up && !rec.Continued {
		r = &foxglovemsg.Robot{}
		w.robots[rec.Robot] = r
	}
	for _, d := range rec.Devices {
		r.Know(d)
	}
	if rec.Kind == Known && rec.Device != nil {
		r.Know(rec.Device)
	}
	return r
}

// kind returns the drawings of a kind of message.
func (c *deviceChannels) kind(i player.Interface, subtype uint8) *drawKind {
	for k := range c.drawn {
		if c.drawn[k].subtype == subtype {
			return &c.drawn[k]
		}
	}
	n := drawKind{subtype: subtype}
	for _, d := range foxglovemsg.Of(i, subtype) {
		n.drawings = append(n.drawings, drawnChannel{drawing: d})
	}
	c.drawn = append(c.drawn, n)
	return &c.drawn[len(c.drawn)-1]
}

// openDrawing makes the channel of a drawing.
func (w *MCAPWriter) openDrawing(rec *Record, d *drawnChannel) error {
	id, err := w.schema(d.drawing.Schema, foxglovemsg.Schema(d.drawing.Schema))
	if err != nil {
		return err
	}
	name := topic(rec) + d.drawing.Topic
	if d.drawing.Shared != "" {
		name = d.drawing.Shared
		if d.stream = w.shared[name]; d.stream != nil {
			return nil
		}
	}
	d.stream, err = w.stream(mcap.Channel{Topic: name, SchemaID: id, Encoding: "json", Group: groupDrawn})
	if err == nil && d.drawing.Shared != "" {
		w.shared[name] = d.stream
	}
	return err
}
