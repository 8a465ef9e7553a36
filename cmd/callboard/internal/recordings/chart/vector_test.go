//go:build !quick

package chart

import (
	"bytes"
	"encoding/xml"
	"io"
	"slices"
	"testing"
)

func TestAnyLabelGivesValidSVG(t *testing.T) {
	for label, want := range map[string]string{
		"a<&>ä":   "a<&>ä",
		"a\x01b":  `a\x01b`,
		"a\xffb":  "a\ufffdb",
		"a\uffff": "a\ufffd",
	} {
		s := Sweep{
			Title: label, Axis: label, Ticks: []string{label}, Series: []string{label, "other"},
			Panels: []SweepPanel{{Name: label, Points: []SweepPoint{{Mean: 1}}}},
		}
		if err := s.draw(io.Discard, false); err != nil {
			t.Errorf("%q as PNG: %v", label, err)
		}
		var out bytes.Buffer
		if err := s.draw(&out, true); err != nil {
			t.Fatal(err)
		}
		var picture struct {
			Labels []string `xml:"g>text"`
		}
		if err := xml.Unmarshal(out.Bytes(), &picture); err != nil || !slices.Contains(picture.Labels, want) {
			t.Errorf("%q: got the labels %q and the error %v, want %q", label, picture.Labels, err, want)
		}
	}
}
