package building

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"image/png"
	"strconv"
	"strings"
)

// Grey levels of worldfile.ReadPlan.
const (
	unknownCell = 205
	freeCell    = 254
	transparent = 255
)

// minContrast separates light grey walls from the noise of paper or JPEG.
const minContrast = 12

// Levels is a range of grey levels, from 0 for black to 255 for white.
type Levels struct{ Low, High uint8 }

// darkLevels are those that Stage takes for solid.
var darkLevels = Levels{0, 127}

// ParseLevels reads a range such as 0-200.
func ParseLevels(text string) (Levels, error) {
	from, to, _ := strings.Cut(text, "-")
	low, lowErr := strconv.ParseUint(from, 10, 8)
	high, highErr := strconv.ParseUint(to, 10, 8)
	if lowErr != nil || highErr != nil || low > high {
		return Levels{}, errors.New("expected a range of grey levels from 0 (black) to 255 (white), such as 0-200")
	}
	return Levels{uint8(low), uint8(high)}, nil
}

func (l Levels) String() string { return fmt.Sprintf("%d-%d", l.Low, l.High) }

// contains is false for a transparent pixel. White arrives as 254.
func (l Levels) contains(level uint8) bool {
	return level != transparent && level >= min(l.Low, transparent-1) && level <= l.High
}

// find returns the box and the number of the pixels that have these levels.
func (l Levels) find(pixels *image.Gray) (box image.Rectangle, count int) {
	for i, level := range pixels.Pix {
		if l.contains(level) {
			x := i % pixels.Stride
			y := i / pixels.Stride
			box = box.Union(image.Rect(x, y, x+1, y+1))
			count++
		}
	}
	return box, count
}

// lightLevels returns the levels of light grey walls. It splits the light pixels in two
// classes by Otsu's method, and reports whether these differ enough.
func lightLevels(pixels *image.Gray) (Levels, bool) {
	var histogram [256]float64
	var count, sum float64
	for _, level := range pixels.Pix {
		if level > darkLevels.High {
			histogram[level]++
			count++
			sum += float64(level)
		}
	}
	var best Levels
	var bestVariance, darkerCount, darkerSum float64
	for level, n := range histogram {
		darkerCount += n
		darkerSum += n * float64(level)
		if n == 0 || darkerCount == count {
			continue
		}
		darkerMean := darkerSum / darkerCount
		contrast := (sum-darkerSum)/(count-darkerCount) - darkerMean
		variance := darkerCount * (count - darkerCount) * contrast * contrast
		if contrast >= minContrast && variance > bestVariance {
			bestVariance = variance
			best.High = uint8(darkerMean + contrast/2)
		}
	}
	return best, bestVariance > 0
}

// isSavedMap reports whether a picture is the image of a SLAM map, given without its YAML file:
// it has only map_saver's three levels, and most of its border is unknown.
func isSavedMap(pixels *image.Gray) bool {
	interior := pixels.Rect.Inset(1)
	var border, unknownBorder int
	for i, level := range pixels.Pix {
		if level != 0 && level != unknownCell && level != freeCell {
			return false
		}
		if !image.Pt(i%pixels.Stride, i/pixels.Stride).In(interior) {
			border++
			if level == unknownCell {
				unknownBorder++
			}
		}
	}
	return 2*unknownBorder > border && bytes.IndexByte(pixels.Pix, freeCell) >= 0
}

// wallsPNG returns the walls in black on white. It has no margin, because Stage and the
// world reader stretch the box of the black pixels to the model's size. A SLAM map keeps its
// levels for free and unknown cells, by which --scatter finds the mapped floor.
func (b *Building) wallsPNG() ([]byte, error) {
	cleaned := image.NewGray(b.box)
	for y := b.box.Min.Y; y < b.box.Max.Y; y++ {
		for x := b.box.Min.X; x < b.box.Max.X; x++ {
			switch level := b.plan.Pixels.GrayAt(x, y).Y; {
			case b.Walls.contains(level):
			case b.IsMapped:
				cleaned.Pix[cleaned.PixOffset(x, y)] = level
			default:
				cleaned.Pix[cleaned.PixOffset(x, y)] = 255
			}
		}
	}
	var out bytes.Buffer
	err := png.Encode(&out, cleaned)
	return out.Bytes(), err
}
