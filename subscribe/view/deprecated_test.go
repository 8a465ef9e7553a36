package view

import (
	"encoding/json"
	"math"
	"strings"
	"testing"
)

func TestDeprecatedAppendJSONWritesNull(t *testing.T) {
	laser := Laser{Ranges: []float64{1.5, math.NaN(), math.Inf(1)}}
	got := append(laser.AppendJSON([]byte("[")), ']')
	if !json.Valid(got) || !strings.Contains(string(got), `"ranges":[1.5,null,null]`) {
		t.Errorf("got %s, want JSON with null for NaN and infinity", got)
	}
}
