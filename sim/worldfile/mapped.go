package worldfile

import (
	"image"
	"math"
)

// MappedFloor returns nil unless the model's bitmap is a SLAM map, as ROS's map_saver writes it:
// grey 254 for free cells, and 205 for unknown ones. The function that it returns reports whether
// the map knows a point of the world, as floor or wall. Each call of MappedFloor decodes the bitmap.
func (m *Model) MappedFloor() func(x, y float64) bool {
	if m.bitmap == nil {
		return nil
	}
	pixels, err := decodeLevels(m.bitmap.data, func(grey float64, _ uint8) uint8 { return uint8(math.Round(grey)) })
	if err != nil || !isSLAMMap(pixels) { // Load has decoded the same bytes
		return nil
	}
	box := m.bitmap.info // of the solid pixels, which is stretched to the model's size
	centre := m.Global().Add(m.Origin)
	return func(x, y float64) bool {
		local := centre.Sub(Pose{X: x, Y: y})
		column := box.MinX + int(math.Floor((0.5+local.X/m.Size.X)*float64(box.MaxX-box.MinX+1)))
		row := box.MinY + int(math.Floor((0.5-local.Y/m.Size.Y)*float64(box.MaxY-box.MinY+1)))
		return image.Pt(column, row).In(pixels.Rect) && pixels.GrayAt(column, row).Y != planUnknown
	}
}

// bitmapSource is the file of a picture that has solid pixels.
type bitmapSource struct {
	info Bitmap
	data []byte
}

// isSLAMMap tolerates retouching, but not a drawing or scan in which the two levels merely occur.
func isSLAMMap(pixels *image.Gray) bool {
	var free, unknown, white, otherGrey int
	for _, level := range pixels.Pix {
		switch {
		case level == planWhite:
			free++
		case level == planUnknown:
			unknown++
		case level == math.MaxUint8:
			white++
		case level > maxSolid:
			otherGrey++
		}
	}
	return free > white+otherGrey && unknown > otherGrey
}
