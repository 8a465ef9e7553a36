package filekind

import (
	"strings"
	"testing"
)

var causes = map[string]string{
	"\xfd7zXZ\x00\x00":     "xz -d",
	"\x28\xb5\x2f\xfd\x00": "zstd -d",
	"PK\x03\x04\x14":       "zip archive",
	"version https://git-lfs.github.com/spec/v1\r\n":  "git lfs pull",
	"<?xml version=\"1.0\"?>\n<sdf version=\"1.6\">":  "Gazebo",
	"\ufeff\r\n<!-- a yard -->\n<sdf version='1.9'>":  "Gazebo",
	"\xff\xfe<\x00s\x00d\x00f\x00>\x00":               "Gazebo",
	"<?xml version=\"1.0\"?>\n<launch/>":              "",
	"":                                                "",
	"# <sdf> was converted\nposition ( name \"r0\" )": "",
	"## Player version 3.0.2\n":                       "",
}

func TestExplain(t *testing.T) {
	for head, want := range causes {
		got := Explain([]byte(head))
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("Explain(%q) = %q, want %q", head, got, want)
		}
	}
}

func FuzzExplain(f *testing.F) {
	for head := range causes {
		f.Add([]byte(head))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if got := Explain(data); got != "" && !strings.HasPrefix(got, "is ") {
			t.Errorf("Explain(%q) = %q", data, got)
		}
	})
}
