//go:build unix

package mainjob

import (
	"syscall"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
)

func TestReloadRereadsEveryConfigFile(t *testing.T) {
	r := commandtest.NewReloadRig(t)
	r.WriteFile("rules.toml", commandtest.RecordingRule("first", "position.stall", ""))
	r.WriteFile("lab.toml", "broker.data = 'data'\nbeacon.announce = false\n"+r.Players()[0])
	process, log := r.Start("serve", "--config", "rules.toml", "--config", "lab.toml", "--listen", "127.0.0.1:0")
	b := &commandtest.Reloadable{ReloadRig: r, URL: log.Await(1, `(?m)^(http\S+)\n`)}
	b.Shows("/api/robots", `"name":"first"`, true)

	r.WriteFile("rules.toml", "broker.data = 'other'\n")
	r.Must(process.Signal(syscall.SIGHUP))
	log.Await(1, `lab.toml:1:1.* conflicts with rules.toml:1:1`)
	b.Shows("/api/robots", `"name":"first"`, true)

	r.WriteFile("rules.toml", commandtest.RecordingRule("second", "position.stall", ""))
	r.Must(process.Signal(syscall.SIGHUP))
	b.Shows("/api/robots", `"name":"second"`, true)
}
