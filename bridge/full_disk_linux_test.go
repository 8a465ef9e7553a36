package bridge_test

import (
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/internal/testing/systemtest"
	"callboard/subscribe/protocol"
)

// rerunWithOwnMounts runs the test again in a mount namespace. It reports false in that process.
func rerunWithOwnMounts(t *testing.T) bool {
	const variable = "CALLBOARD_OWN_MOUNTS"
	if os.Getenv(variable) != "" {
		return false
	}
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), variable+"=1")
	child.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	output, err := child.CombinedOutput()
	if errors.Is(err, syscall.EPERM) {
		t.Skip("needs permission to create a mount namespace")
	}
	if err != nil {
		t.Errorf("%v:\n%s", err, output)
	}
	return true
}

func TestFullDiskIsOneState(t *testing.T) {
	systemtest.Require(t)
	if rerunWithOwnMounts(t) {
		return
	}
	rig.Simulate(t, func(t *testing.T) {
		const diskBytes = 8 << 20
		r := rig.Of(t)
		file := r.Configure("b1", r.Player(&rig.Robot{Lasers: 1}).Table("r0"))
		data := filepath.Join(filepath.Dir(file), "data")
		r.Must(os.Mkdir(data, 0o700))
		r.Must(unix.Mount("tmpfs", data, "tmpfs", 0, "size=8m"))
		defer func() { r.Must(unix.Unmount(data, unix.MNT_DETACH)) }()
		b := r.Serve(file)
		defer b.Stop()
		b.AwaitRobots(1)
		c, err := r.Connect(t.Context(), callboard.Config{Client: "w", Brokers: []string{b.WebSocketURL()}, Handle: func(callboard.Event) {}})
		r.Must(err)
		defer c.Close()
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "scans", Condition: "laser.count > 0"})
		time.Sleep(time.Second)

		filler, err := os.Create(filepath.Join(data, "filler"))
		r.Must(err)
		defer filler.Close()
		block := make([]byte, diskBytes)
		keepFull := func(period time.Duration, check func()) {
			for range period / (70 * time.Millisecond) {
				if _, err := filler.Write(block); !errors.Is(err, syscall.ENOSPC) {
					t.Fatalf("the disk is not full: %v", err)
				}
				time.Sleep(70 * time.Millisecond)
				check()
			}
		}
		expectOutage := func() { expectDiskState(t, b, false) }
		keepFull(time.Second, func() {})
		keepFull(10*time.Second, expectOutage)
		c.Close()
		time.Sleep(time.Second)
		failures, err := r.Metric(b.URL, "callboard_spool_failures_total")
		r.Must(err)
		for range 20 { // an idle store, whose last writes fitted
			time.Sleep(time.Second)
			expectOutage()
		}
		if later, err := r.Metric(b.URL, "callboard_spool_failures_total"); err != nil || later <= failures {
			t.Errorf("the failures went from %v to %v: %v", failures, later, err)
		}

		r.Must(filler.Truncate(0))
		time.Sleep(7 * time.Second)
		expectDiskState(t, b, true)
		for _, line := range []string{"the store cannot write", "the store can write again"} {
			if got := strings.Count(b.Log.String(), line); got != 1 {
				t.Errorf("the log has %q %d times", line, got)
			}
		}
	})
}

func expectDiskState(t *testing.T, b *rig.Broker, isWritable bool) {
	t.Helper()
	r := rig.Of(t)
	answer, err := r.HTTP().Get(b.URL + "/readyz")
	r.Must(err)
	r.Must(answer.Body.Close())
	var brokers []node.Broker
	r.Must(r.GetJSON(b.URL+"/api/brokers", &brokers))
	isReady := answer.StatusCode == http.StatusOK
	if isReady != isWritable || (brokers[0].DiskError == "") != isWritable {
		t.Fatalf("/readyz says %s, and disk_error is %q; expected writable: %v", answer.Status, brokers[0].DiskError, isWritable)
	}
}
