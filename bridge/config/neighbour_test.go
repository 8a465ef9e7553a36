package config

import "testing"

func TestCompressHasThreeValues(t *testing.T) {
	for line, want := range map[string][2]bool{"": {false, false}, "compress = true": {true, false}, "compress = false": {false, true}} {
		c, problems := Parse("b1.toml", exampleNeighbour+line, nil)
		if problems.Err() != nil {
			t.Fatal(problems)
		}
		if n := c.Neighbours[0]; [2]bool{n.Compress, n.Uncompressed} != want {
			t.Errorf("%q gives %+v", line, n)
		}
	}
}
