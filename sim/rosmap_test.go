package sim_test

import (
	"bytes"
	"image"
	"image/png"
	"io/fs"
	"math"
	"strings"
	"testing"

	"callboard/internal/problem"
	"callboard/sim"
	"callboard/sim/worldfile"
)

const rosMapHead = "image: m.pgm\nresolution: 0.5\norigin: [10, 20, 0]\n"

func loadROSMap(text, picture string) (*worldfile.World, problem.List) {
	return worldfile.Load(func(name string) ([]byte, error) {
		if data, ok := map[string]string{"maps/m": text, "maps/m.pgm": picture}[name]; ok {
			return []byte(data), nil
		}
		return nil, fs.ErrNotExist
	}, "maps/m")
}

func TestROSMap(t *testing.T) {
	const grey = "P2 3 2 255  0 128 128  100 128 254\n"
	wideHead := strings.Join(strings.Split("%YAML 1.2\n---\n"+rosMapHead, ""), "\x00")
	var alpha bytes.Buffer
	if err := png.Encode(&alpha, &image.NRGBA{Pix: []byte{0, 0, 0, 9, 255, 0, 0, 255}, Stride: 8, Rect: image.Rect(0, 0, 2, 1)}); err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		text, picture string
		want          [4]float64
	}{
		"plain":     {rosMapHead, grey, [4]float64{10, 20.5, 10.5, 21}},
		"OpenCV":    {"%YAML:1.0\n" + rosMapHead, grey, [4]float64{10, 20.5, 10.5, 21}},
		"YAML 1.2":  {"\ufeff%YAML 1.2\r\n---\r\n" + rosMapHead, grey, [4]float64{10, 20.5, 10.5, 21}},
		"UTF-16LE":  {"\xff\xfe" + wideHead + "\x00", grey, [4]float64{10, 20.5, 10.5, 21}},
		"UTF-16BE":  {"\xfe\xff\x00" + wideHead, grey, [4]float64{10, 20.5, 10.5, 21}},
		"negate":    {rosMapHead + "negate: 1", grey, [4]float64{11, 20, 11.5, 20.5}},
		"threshold": {rosMapHead + "occupied_thresh: 0.55", grey, [4]float64{10, 20, 10.5, 21}},
		"raw":       {rosMapHead + "mode: raw", grey, [4]float64{10, 20, 10.5, 20.5}},
		"yaw":       {strings.Replace(rosMapHead, " 0]", " 1.570796327]", 1), grey, [4]float64{9, 20, 9.5, 20.5}},
		"colour":    {rosMapHead, "P6 2 1 255\n\x00\xff\xff\xff\x00\x00", [4]float64{10.5, 20, 11, 20.5}},
		"alpha":     {rosMapHead + "mode: scale", alpha.String(), [4]float64{10.5, 20, 11, 20.5}},
		"noisy":     {rosMapHead, "P1 401 401 " + strings.Repeat("10", 401*201), [4]float64{10, 20, 211, 221}},
	} {
		file, problems := loadROSMap(tt.text, tt.picture)
		if file == nil {
			t.Fatalf("%s: %v", name, problems)
		}
		w, err := sim.New(sim.Config{World: file})
		if err != nil {
			t.Fatal(err)
		}
		low, high := w.Bounds()
		if math.Hypot(low.X-tt.want[0], low.Y-tt.want[1])+math.Hypot(high.X-tt.want[2], high.Y-tt.want[3]) > 1e-6 {
			t.Errorf("%s: occupied from %v to %v, want %v", name, low, high, tt.want)
		}
	}
	for text, want := range map[string]string{
		"\x00" + wideHead:                            "maps/m:1:1: found a NUL byte",
		"\xff\xfe" + wideHead:                        "maps/m:5:20: found an invalid UTF-16 character",
		"image: m.pgm":                               "resolution is missing",
		"image: a\nimage: b":                         "line 2: expected keys such as image",
		rosMapHead + "mode: odd":                     "maps/m:4:7: invalid mode",
		strings.Replace(rosMapHead, "0.5", "0,5", 1): "maps/m:2:13: invalid resolution",
		strings.Replace(rosMapHead, "m.pgm", "x", 1): `maps/m:1:8: image "x"`,
	} {
		if _, problems := loadROSMap(text, grey); !strings.Contains(strings.Join(problems.Lines(false), "\n"), want) {
			t.Errorf("%q: got %v, want %s", text, problems, want)
		}
	}
}

func FuzzROSMap(f *testing.F) {
	f.Add(rosMapHead+"negate: 0\nmode: scale", "P5 2 1 255\n\x00\xff")
	f.Fuzz(func(t *testing.T, text, picture string) {
		if w, problems := loadROSMap(text, picture); (w == nil) != (problems.First() != nil) {
			t.Errorf("world %v with problems %v", w, problems)
		}
	})
}
