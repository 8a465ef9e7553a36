package worldfile

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"callboard/internal/charset"
	"callboard/internal/problem"

	"go.yaml.in/yaml/v4"
)

// MaxROSMap is the maximum size of a ROS map's YAML file, in bytes.
const MaxROSMap = 64 << 10

// rosMapKey matches a line that starts with a key of a map.
var rosMapKey = regexp.MustCompile(`(^|[\r\n])[ \t{"']*(image|resolution|origin|negate|mode|occupied_thresh|free_thresh)["']?[ \t]*:`)

// yamlVersion matches a version directive. The YAML library accepts only
// "%YAML 1.1", and OpenCV writes "%YAML:1.0".
var yamlVersion = regexp.MustCompile(`(?m)^%YAML[: ] *1\.\d`)

// IsROSMap reports whether a file's content is the YAML description of a ROS map.
func IsROSMap(text []byte) bool {
	return len(text) <= MaxROSMap && rosMapKey.Match(charset.Convert(text))
}

// rosMap is the description of a map, as map_server reads it.
type rosMap struct {
	image      string
	imageAt    problem.Place
	resolution float64    // m per pixel
	origin     [3]float64 // x, y and yaw of the lower left corner
	threshold  float64    // occupied_thresh
	free       float64    // free_thresh
	negate     bool
	mode       string
}

func parseROSMap(name string, data []byte) (m rosMap, problems problem.List) {
	text, invalid := charset.Decode(name, data)
	if invalid != nil {
		return m, problem.List{*invalid}
	}
	var keys map[string]yaml.Node
	if err := yaml.Unmarshal(yamlVersion.ReplaceAll(text, []byte("#")), &keys); err != nil {
		cause := strings.Join(strings.Fields(err.Error()), " ")
		if wrong, ok := errors.AsType[*yaml.LoadErrors](err); ok {
			cause = fmt.Sprintf("line %d: expected keys such as image, resolution and origin, each once", wrong.Errors[0].Mark.Line)
		}
		problems.Errorf(problem.Place{File: name}, "invalid ROS map: %s", cause)
		return m, problems
	}
	for _, key := range []string{"image", "resolution", "origin"} {
		if _, ok := keys[key]; !ok {
			problems.Errorf(problem.Place{File: name}, "%s is missing; a ROS map needs image, resolution and origin", key)
		}
	}
	read := func(key, expected string, valid func(*yaml.Node) bool) {
		if n, ok := keys[key]; ok && !valid(&n) {
			problems.Errorf(problem.Place{File: name, Line: n.Line, Column: n.Column}, "invalid %s; expected %s", key, expected)
		}
	}
	m.threshold = 0.65
	m.free = 0.196
	read("image", "a file name", func(n *yaml.Node) bool {
		m.image, m.imageAt = yamlText(n), problem.Place{File: name, Line: n.Line, Column: n.Column}
		return m.image != ""
	})
	read("resolution", "metres per pixel, such as 0.05", func(n *yaml.Node) bool { return yamlNumber(n, &m.resolution, 1e-6, 1e3) })
	read("origin", "three numbers: [x, y, yaw]", func(n *yaml.Node) bool {
		if n.Kind != yaml.SequenceNode || len(n.Content) != 3 {
			return false
		}
		// map_saver writes nan as the yaw of a map whose quaternion is all zeros.
		noYaw := strings.TrimLeft(yamlText(n.Content[2]), "-.") == "nan"
		return yamlNumber(n.Content[0], &m.origin[0], -1e9, 1e9) && yamlNumber(n.Content[1], &m.origin[1], -1e9, 1e9) &&
			(noYaw || yamlNumber(n.Content[2], &m.origin[2], -math.MaxFloat64, math.MaxFloat64))
	})
	read("occupied_thresh", "a number from 0 to 1", func(n *yaml.Node) bool { return yamlNumber(n, &m.threshold, 0, 1) })
	read("free_thresh", "a number from 0 to 1", func(n *yaml.Node) bool { return yamlNumber(n, &m.free, 0, 1) })
	read("negate", "0, 1, false or true", func(n *yaml.Node) bool {
		var err error
		m.negate, err = strconv.ParseBool(yamlText(n))
		return err == nil || n.Decode(&m.negate) == nil
	})
	read("mode", "trinary, scale or raw", func(n *yaml.Node) bool {
		m.mode = strings.ToLower(yamlText(n))
		return m.mode == "trinary" || m.mode == "scale" || m.mode == "raw"
	})
	return m, problems
}

// yamlText returns the text of a scalar, or "" for other nodes.
func yamlText(n *yaml.Node) string {
	if n.Alias != nil {
		return n.Alias.Value
	}
	return n.Value
}

// yamlNumber stores a number, quoted or not, and reports whether it is within the limits.
func yamlNumber(n *yaml.Node, to *float64, low, high float64) bool {
	v, err := strconv.ParseFloat(yamlText(n), 64)
	*to = v
	return err == nil && v >= low && v <= high
}
