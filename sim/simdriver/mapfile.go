package simdriver

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	imagecolor "image/color"
	"sync"

	"callboard/internal/problem"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/sim/internal/nav"
	"callboard/sim/worldfile"
)

var mapfileServices = map[player.Interface]service{
	player.InterfaceMap: {
		make:     func(b *binding) endpoint { return mapfileEndpoint{b.standIn.image} },
		requests: []uint8{iface.ReqMapGetInfo, iface.ReqMapGetData},
	},
}

func (p *planner) mapfile(o *options, s *standIn) error {
	o.used["filename"] = true
	if o.Len("filename") == 0 || o.Len("resolution") == 0 {
		return errors.New("expected the options filename and resolution")
	}
	name := problem.Short(o.Text("filename", 0, ""))
	data, err := p.file.ReadFile(o.FileName("filename", 0, ""))
	if err != nil {
		return fmt.Errorf("image %q: %s", name, problem.OfFile(err))
	}
	m := &nav.Map{Scale: o.length("resolution", 0, positive, 1)}
	if m.Width, m.Height, m.Cells, err = worldfile.DecodeOccupancy(data, o.number("negate", 0, 1, 0, 0) != 0); err != nil {
		return fmt.Errorf("image %q %w", name, err)
	}
	if c, _, err := image.DecodeConfig(bytes.NewReader(data)); err == nil && (c.ColorModel == imagecolor.NRGBAModel || c.ColorModel == imagecolor.NRGBA64Model) {
		p.Warnf(o.Field("filename").Pos, "the simulator's mapfile ignores the alpha channel of %q; Player averages it with the colours", name)
	}
	m.Origin.X = o.length("origin", 0, -maxOption, -float64(m.Width)*m.Scale/2)
	m.Origin.Y = o.length("origin", 1, -maxOption, -float64(m.Height)*m.Scale/2)
	if o.turn("origin", 2, -maxOption, 0) != 0 {
		p.Warnf(o.Field("origin").Pos, "mapfile ignores the angle of origin")
	}
	s.image, s.services = m, mapfileServices
	s.grid = sync.OnceValue(func() *nav.Grid { return nav.NewGrid(m) })
	return nil
}

// mapfileEndpoint serves an image as a map.
type mapfileEndpoint struct{ *nav.Map }

func (mapfileEndpoint) publish(float64) {}

func (e mapfileEndpoint) handle(c *server.Call) {
	if c.Header.Subtype == iface.ReqMapGetInfo {
		c.Ack(&iface.MapInfo{Scale: float32(e.Scale), Width: uint32(e.Width), Height: uint32(e.Height), Origin: iface.Pose2D{Px: e.Origin.X, Py: e.Origin.Y}})
		return
	}
	req, ok := c.Payload.(*iface.MapData)
	if !ok || uint64(req.Width)*uint64(req.Height) > iface.MaxTile {
		c.Nack(nil)
		return
	}
	// As in Player, the tile's corner is signed, and cells off the map are unknown.
	cells := make([]int8, req.Width*req.Height)
	for i := range cells {
		col := int(int32(req.Col)) + i%int(req.Width)
		row := int(int32(req.Row)) + i/int(req.Width)
		if col >= 0 && col < e.Width && row >= 0 && row < e.Height {
			cells[i] = e.Cells[row*e.Width+col]
		}
	}
	tile := &iface.MapData{Col: req.Col, Row: req.Row, Width: req.Width, Height: req.Height, DataRange: mapOccupied}
	if tile.SetCells(cells) != nil {
		c.Nack(nil)
		return
	}
	c.Ack(tile)
}
