package worldfile

import (
	"bytes"
	"image"
	"image/color"
	"path/filepath"
	"strings"

	"callboard/internal/charset"
	"callboard/internal/filekind"
	"callboard/internal/problem"
)

// Grey levels of ReadPlan.
const (
	planOccupied    = 0
	planUnknown     = 205
	planWhite       = 254
	planTransparent = 255
)

// ReadPlan reads a floor plan: a picture, or the YAML file of a ROS map. The pixels are
// nil if any of the problems is an error.
//
// A picture gives its brightness on white paper, from 0 to 254, and 255 where it is
// transparent. Its resolution is 0. A ROS map gives 0 for occupied, 205 for unknown and 254
// for free cells, their side in metres, and the pose of its lower left corner.
func ReadPlan(open Open, name string) (pixels *image.Gray, resolution float64, origin Pose, problems problem.List) {
	at := problem.Place{File: name}
	data, err := open(name)
	switch {
	case err != nil:
		problems.Errorf(at, "%s", problem.OfFile(err))
	case isBlank(data):
		problems.Errorf(at, "the file is empty; expected a picture, or a ROS map with image, resolution and origin")
	case !isPicture(data) && (IsROSMap(data) || IsYAMLName(name)):
		return readROSPlan(open, name, data)
	default:
		if pixels, err = decodeLevels(data, brightness); err != nil {
			problems.Errorf(at, "the file %v", err)
		}
	}
	return pixels, 0, Pose{}, problems
}

func readROSPlan(open Open, name string, text []byte) (*image.Gray, float64, Pose, problem.List) {
	m, data, problems := openROSMap(open, name, text)
	if problems.First() != nil {
		return nil, 0, Pose{}, problems
	}
	pixels, err := decodeLevels(data, m.level)
	if err != nil {
		problems.Errorf(m.imageAt, "image %q %v", problem.Short(m.image), err)
	}
	return pixels, m.resolution, Pose{X: m.origin[0], Y: m.origin[1], A: NormalizeAngle(m.origin[2])}, problems
}

// brightness is the level of a picture's pixel.
func brightness(grey float64, alpha uint8) uint8 {
	if alpha == 0 {
		return planTransparent
	}
	onWhite := 255 - (255-grey)*float64(alpha)/255
	return uint8(min(onWhite+0.5, planWhite))
}

// level is the level of a map's cell.
func (m *rosMap) level(grey float64, alpha uint8) uint8 {
	occupancy := (255 - grey) / 255
	if m.mode == "raw" {
		occupancy = grey / 100
	} else if m.negate {
		occupancy = grey / 255
	}
	// map_saver writes 205 for unknown, also beside a free_thresh that would make it free.
	savedAsUnknown := grey == planUnknown && !m.negate && (m.mode == "" || m.mode == "trinary")
	switch {
	case m.mode == "scale" && alpha < 255:
		return planUnknown
	case m.occupied(grey):
		return planOccupied
	case occupancy <= m.free && !savedAsUnknown:
		return planWhite
	}
	return planUnknown
}

// decodeLevels reads a picture, and converts each pixel from the mean of its colour channels and its alpha.
func decodeLevels(data []byte, level func(grey float64, alpha uint8) uint8) (*image.Gray, error) {
	var levels []uint8
	size, isPNM, err := decodePNM(data, func(_ int, mean float64) bool {
		levels = append(levels, level(mean, 255))
		return false
	})
	if err != nil {
		return nil, err
	}
	if isPNM {
		return &image.Gray{Pix: levels, Stride: size.width, Rect: image.Rect(0, 0, size.width, size.height)}, nil
	}
	img, err := decodeImage(data)
	if err != nil {
		return nil, err
	}
	b := img.Bounds()
	pixels := image.NewGray(image.Rect(0, 0, b.Dx(), b.Dy()))
	for y := range b.Dy() {
		for x := range b.Dx() {
			c := color.NRGBAModel.Convert(img.At(b.Min.X+x, b.Min.Y+y)).(color.NRGBA)
			pixels.Pix[y*pixels.Stride+x] = level((float64(c.R)+float64(c.G)+float64(c.B))/3, c.A)
		}
	}
	return pixels, nil
}

// refuseOtherFile returns an error for a picture, or an empty or undecodable YAML file, that
// was given as a world.
func refuseOtherFile(name string, data []byte) (problems problem.List) {
	at := problem.Place{File: name}
	if cause := filekind.Explain(data); cause != "" {
		problems.Errorf(at, "the file %s", cause)
		return problems
	}
	if isPicture(data) {
		problems.Errorf(at, "this is a picture, not a world; to make a world from it, use callboard init DIR --plan FILE --scale METRES_PER_PIXEL")
		return problems
	}
	if !IsYAMLName(name) {
		return nil
	}
	if _, invalid := charset.Decode(name, data); invalid != nil {
		return problem.List{*invalid}
	}
	if isBlank(data) {
		problems.Errorf(at, "the file is empty; a ROS map needs image, resolution and origin")
	}
	return problems
}

// isPicture reports whether data starts like a picture of a known format.
func isPicture(data []byte) bool {
	if len(data) > 2 && data[0] == 'P' && data[1] >= '1' && data[1] <= '6' {
		header := &pnm{data: data, at: 2}
		width := header.number()
		height := header.number()
		return width > 0 && height > 0
	}
	_, format, err := image.DecodeConfig(bytes.NewReader(data))
	if format == "bmp" { // its signature is only two letters
		return err == nil
	}
	return format != ""
}

func isBlank(data []byte) bool { return len(bytes.Trim(charset.Convert(data), " \t\r\n")) == 0 }

// IsYAMLName reports whether a file name ends in .yaml or .yml.
func IsYAMLName(name string) bool {
	extension := strings.ToLower(filepath.Ext(name))
	return extension == ".yaml" || extension == ".yml"
}
