package cmdports

import (
	"net"
	"slices"
	"syscall"
	"testing"
)

func TestTakenPortIsReplacedOnlyIfAllowed(t *testing.T) {
	for mayReplace, want := range map[bool][]string{false: {"lab:6667"}, true: {"lab:6667", "lab:0"}} {
		var tried []string
		taken := func(address string) (net.Listener, error) {
			tried = append(tried, address)
			return nil, syscall.EADDRINUSE
		}
		_, err := ListenNext(taken, "lab:6665", 2, mayReplace)
		if err == nil || !slices.Equal(tried, want) {
			t.Errorf("tried %q with error %v; expected %q and an error", tried, err, want)
		}
	}
}
