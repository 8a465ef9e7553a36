package heaptune

import "testing"

func TestOnlyCodeAndSmallHeapsAreCollapsed(t *testing.T) {
	for mapping, want := range map[string][2]uint64{
		"00400000-01a31000 r-xp 00000000 fe:00 12 /usr/bin/callboard\n":     {0x400000, 0x1a00000},
		"01a31000-03101000 r--p 01631000 fe:00 12 /usr/bin/callboard\n":     {0x1c00000, 0x3000000},
		"c000000000-c001000000 rw-p 00000000 00:00 0 \n":                    {0xc000000000, 0xc001000000},
		"c000000000-c020000000 rw-p 00000000 00:00 0 \n":                    {},
		"c001000000-c004000000 ---p 00000000 00:00 0 \n":                    {},
		"7f0000000000-7f0001000000 r--s 00000000 fe:00 13 /data/spool.db\n": {},
		"00400000-01a31000 r-xp\n":                                          {},
	} {
		if from, to := collapsibleRange(mapping); [2]uint64{from, to} != want {
			t.Errorf("%q gives %x-%x, expected %x", mapping, from, to, want)
		}
	}
}
