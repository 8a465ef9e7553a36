package rules

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
)

func tokenTables(r *rig.Rig, names ...string) (text string) {
	for _, name := range names {
		file := filepath.Join(r.TempDir(), name)
		r.Must(os.WriteFile(file, []byte(name), 0o600))
		text += fmt.Sprintf("[[token]]\nname = %q\nsecret_file = %q\n", name, file)
	}
	return text
}

func TestReleaseLeavesTheLockoutOfAnotherToken(t *testing.T) {
	for _, c := range []struct {
		ada, bob string   // what each locks out
		releases []string // of ada
		last     string   // who then names the robot
	}{
		{"r0", "r0", []string{"r0"}, "bob"},
		{"r0", "r*", []string{"r0"}, "eve"},
		{"r*", "r0", []string{"r*"}, "eve"},
		{"r*", "r*", []string{"r*"}, "bob"},
		{"r*", "r*", []string{"r0"}, "ada"},
		{"r0", "r*", []string{"r*", "r0"}, "bob"},
	} {
		simulateStop(t, fmt.Sprint(c), func(t *testing.T) {
			r := rig.Of(t)
			robot := &rig.Robot{}
			tokens := tokenTables(r, "ada", "bob", "eve")
			brokers := r.Row(r.Player(robot).Table("r0")+tokens, tokens)
			connect := func(token string, broker int) *callboard.Client {
				client, err := r.Connect(t.Context(), callboard.Config{Brokers: []string{brokers[broker].URL}, Token: token})
				r.Must(err)
				t.Cleanup(client.Close)
				return client
			}
			crash := func() {
				brokers[0].Kill()
				brokers[0].Start()
				time.Sleep(5 * time.Second)
			}
			time.Sleep(3 * time.Second)
			_, err := connect("ada", 0).LockOut(t.Context(), c.ada, "wheel")
			r.Must(err)
			_, err = connect("bob", 1).LockOut(t.Context(), c.bob, "battery")
			r.Must(err)
			crash()
			for _, robots := range c.releases {
				_, err = connect("ada", 1).Release(t.Context(), robots)
			}
			kept, ended, _ := strings.Cut(fmt.Sprint(err), "has ended only")
			if !strings.Contains(kept, "battery") || !strings.Contains(ended, "wheel") {
				t.Errorf("the reply is %v", err)
			}
			crash()
			last := connect(c.last, 0)
			refusal := fmt.Sprint(rig.Drive(last, "r0", 0.5, time.Second))
			if robot.HasMoved() || !strings.Contains(refusal, "battery") || strings.Contains(refusal, "wheel") {
				t.Errorf("the refusal is %s", refusal)
			}
			_, err = last.Release(t.Context(), "r0")
			r.Must(err)
			r.Must(rig.Drive(last, "r0", 0.5, time.Second))
			r.Until("the robot drives", robot.HasMoved)
		})
	}
}
