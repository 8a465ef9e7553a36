package view

import (
	"math"

	"callboard/player"
	"callboard/player/iface"
)

// Blobfinder is the patches of colour in one image, and of the largest one all
// that the finder tells.
type Blobfinder struct {
	Count   int       `expr:"count" doc:"number of blobs"`
	ID      int       `expr:"id" doc:"the largest blob's colour id, from the driver; -1 if there is none"`
	Color   int       `expr:"color" doc:"the largest blob's colour, 0xRRGGBB; -1 if there is none"`
	Area    float64   `expr:"area" unit:"px" doc:"the largest blob's area; 0 if there is none"`
	X       float64   `expr:"x" unit:"px" doc:"the largest blob's centre; centre, edges and range are NaN if there is none"`
	Y       float64   `expr:"y" unit:"px" doc:"the largest blob's centre"`
	Left    float64   `expr:"left" unit:"px" doc:"the largest blob's edge"`
	Right   float64   `expr:"right" unit:"px" doc:"the largest blob's edge"`
	Top     float64   `expr:"top" unit:"px" doc:"the largest blob's edge"`
	Bottom  float64   `expr:"bottom" unit:"px" doc:"the largest blob's edge"`
	Range   float64   `expr:"range" unit:"m" doc:"the distance to the largest blob, if the driver reports it"`
	Largest int       `expr:"largest" doc:"the index of the largest blob, from 0; -1 if there is none"`
	Width   int       `expr:"width" unit:"px" doc:"the image size"`
	Height  int       `expr:"height" unit:"px" doc:"the image size"`
	IDs     []float64 `expr:"ids" doc:"the colour id of each blob"`
	Colors  []float64 `expr:"colors" doc:"the colour of each blob, 0xRRGGBB"`
	Areas   []float64 `expr:"areas" unit:"px" doc:"the area of each blob"`
	Xs      []float64 `expr:"xs" unit:"px" doc:"the centre of each blob"`
	Ys      []float64 `expr:"ys" unit:"px" doc:"the centre of each blob"`
	Ranges  []float64 `expr:"ranges" unit:"m" doc:"the distance to each detection"`
	Stamp
}

func (b *Blobfinder) read(m player.Reading, _ View) bool {
	d, ok := m.Payload.(*iface.BlobfinderData)
	if !ok {
		return false
	}
	b.Count, b.Width, b.Height, b.Largest = len(d.Blobs), int(d.Width), int(d.Height), -1
	b.IDs, b.Colors, b.Areas = b.IDs[:0], b.Colors[:0], b.Areas[:0]
	b.Xs, b.Ys, b.Ranges = b.Xs[:0], b.Ys[:0], b.Ranges[:0]
	for i := range d.Blobs {
		o := &d.Blobs[i]
		if b.Largest < 0 || o.Area > d.Blobs[b.Largest].Area {
			b.Largest = i
		}
		b.IDs, b.Colors, b.Areas = append(b.IDs, float64(o.ID)), append(b.Colors, float64(o.Color)), append(b.Areas, float64(o.Area))
		distance := float64(o.Range)
		if distance == 0 && !m.Device.Simulated() { // cmvision, acts and other camera drivers measure no range
			distance = math.NaN()
		}
		b.Xs, b.Ys, b.Ranges = append(b.Xs, float64(o.X)), append(b.Ys, float64(o.Y)), append(b.Ranges, distance)
	}
	nan := math.NaN()
	b.ID, b.Color, b.Area, b.X, b.Y, b.Left, b.Right, b.Top, b.Bottom, b.Range = -1, -1, 0, nan, nan, nan, nan, nan, nan, nan
	if b.Largest >= 0 {
		o := &d.Blobs[b.Largest]
		b.ID, b.Color, b.Area, b.X, b.Y = int(o.ID), int(o.Color), float64(o.Area), float64(o.X), float64(o.Y)
		b.Left, b.Right, b.Top, b.Bottom, b.Range = float64(o.Left), float64(o.Right), float64(o.Top), float64(o.Bottom), b.Ranges[b.Largest]
	}
	return true
}
