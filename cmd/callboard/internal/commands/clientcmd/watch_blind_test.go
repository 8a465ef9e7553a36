package clientcmd

import (
	"slices"
	"strings"
	"testing"

	callboard "callboard/clients/go"
)

func TestBlindChanges(t *testing.T) {
	before := []callboard.BlindCause{{Message: "no bumper", Robots: []string{"a", "b", "c"}}}
	now := []callboard.BlindCause{
		{Message: "no bumper", Robots: []string{"a"}},
		{Message: "the robot is away", Robots: strings.Fields("b r1 r10 r2 r3 r4 r5")},
	}
	want := []string{"blind for b, r1, r2, r3, r4 and 2 more: the robot is away", "no longer blind for c"}
	if got := blindChanges(before, now); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
