package worldfile

import (
	"bytes"
	"fmt"
	"image/color"
	"math"
	"strings"

	"callboard/internal/problem"
)

// maxMapCorners keeps a ROS map within what Player's map interface can serve as
// lines. A map with more corners is loaded at a lower resolution.
const maxMapCorners = 200_000

// loadROSMap loads a map_server map as a world with one model: its occupied cells.
func loadROSMap(open Open, name string, text []byte) (*World, problem.List) {
	m, data, problems := openROSMap(open, name, text)
	if problems.First() != nil {
		return nil, problems
	}
	cells, err := m.decode(data)
	if err != nil {
		problems.Errorf(m.imageAt, "image %q %v", problem.Short(m.image), err)
		return nil, problems
	}
	size := m.resolution
	var box Bitmap
	for {
		box = Bitmap{}
		cells.crop(&box)
		if _, fits := cells.trace(&box, maxMapCorners); fits {
			break
		}
		cells, size = cells.halved(), 2*size
	}
	if size != m.resolution {
		problems.Warnf(m.imageAt, "the map has more than %d corners; using cells of %g m", maxMapCorners, size)
	}
	world := "resolution 0.02\n"
	if box.Solid == 0 {
		problems.Warnf(m.imageAt, "image %q has no occupied cell; check negate, mode and occupied_thresh", problem.Short(m.image))
	} else {
		// A model's bitmap is cropped to its solid pixels and centred on its pose.
		x, y := float64(box.MinX+box.MaxX+1)/2*size, float64(2*cells.height-box.MinY-box.MaxY-1)/2*size
		sin, cos := math.Sincos(m.origin[2])
		world += fmt.Sprintf(`model ( name "map" color "gray30" bitmap "occupied.pbm" size [ %.9f %.9f 1 ] pose [ %.9f %.9f 0 %.9f ] )`,
			float64(box.MaxX-box.MinX+1)*size, float64(box.MaxY-box.MinY+1)*size,
			m.origin[0]+x*cos-y*sin, m.origin[1]+x*sin+y*cos, math.Atan2(sin, cos)*180/math.Pi)
	}
	w, more := loadStage(func(file string) ([]byte, error) {
		if strings.HasSuffix(file, "occupied.pbm") {
			return cells.pbm(), nil
		}
		return []byte(world), nil
	}, name, nil)
	for _, p := range more {
		p.Place = problem.Place{File: name} // lines of the generated text mean nothing to the user
		problems = append(problems, p)
	}
	if w != nil && box.Solid == 0 {
		w.MissingObstacles.Errorf(m.imageAt, "image %q has no occupied cell", problem.Short(m.image))
	}
	return w, problems
}

// openROSMap parses a map's description and reads the file of its image.
func openROSMap(open Open, name string, text []byte) (rosMap, []byte, problem.List) {
	m, problems := parseROSMap(name, text)
	if problems.First() != nil {
		return m, nil, problems
	}
	var data []byte
	_, err := locate(name, m.image, m.imageAt, &problems, func(try string) (err error) {
		data, err = open(try)
		return err
	})
	if err != nil {
		problems.Errorf(m.imageAt, "image %q: %s", problem.Short(m.image), problem.OfFile(err))
	}
	return m, data, problems
}

// decode returns the occupied cells of the map's image.
func (m *rosMap) decode(data []byte) (*mask, error) {
	if cells, ok, err := decodePNM(data, func(_ int, mean float64) bool { return m.occupied(mean) }); ok {
		return cells, err
	}
	img, err := decodeImage(data)
	if err != nil {
		return nil, err
	}
	b := img.Bounds()
	cells := &mask{width: b.Dx(), height: b.Dy(), solid: newBits(b.Dx() * b.Dy())}
	for y := range cells.height {
		for x := range cells.width {
			c := color.NRGBAModel.Convert(img.At(b.Min.X+x, b.Min.Y+y)).(color.NRGBA)
			unknown := m.mode == "scale" && c.A < 255
			if !unknown && m.occupied((float64(c.R)+float64(c.G)+float64(c.B))/3) {
				cells.solid.set(y*cells.width + x)
			}
		}
	}
	return cells, nil
}

// occupied classifies a grey value from 0 to 255.
func (m *rosMap) occupied(grey float64) bool {
	switch {
	case m.mode == "raw": // a percentage; higher values are unknown
		return grey <= 100 && grey/100 > m.threshold
	case m.negate:
		return grey/255 > m.threshold
	}
	return (255-grey)/255 > m.threshold
}

// halved merges blocks of 2 × 2 pixels, keeping the lower left corner in place.
func (m *mask) halved() *mask {
	out := &mask{width: (m.width + 1) / 2, height: (m.height + 1) / 2}
	out.solid = newBits(out.width * out.height)
	for y := range m.height {
		for x := range m.width {
			if m.at(x, y) {
				out.solid.set((y+m.height%2)/2*out.width + x/2)
			}
		}
	}
	return out
}

// pbm encodes the mask as a binary PBM image.
func (m *mask) pbm() []byte {
	var out bytes.Buffer
	fmt.Fprintf(&out, "P4 %d %d\n", m.width, m.height)
	row := make([]byte, (m.width+7)/8)
	for y := range m.height {
		clear(row)
		for x := range m.width {
			if m.at(x, y) {
				row[x/8] |= 0x80 >> (x % 8)
			}
		}
		out.Write(row)
	}
	return out.Bytes()
}
