//go:build unix

package main

import (
	"syscall"
	"testing"
)

func TestReloadRereadsEveryConfigFile(t *testing.T) {
	r := newReloadRig(t)
	r.write("rules.toml", recordingRule("first", "position.stall", ""))
	r.write("lab.toml", "broker.data = 'data'\nbeacon.announce = false\n"+r.players()[0])
	process, log := r.start("serve", "--config", "rules.toml", "--config", "lab.toml", "--listen", "127.0.0.1:0")
	b := &reloadable{reloadRig: r, url: log.await(1, `(?m)^(http\S+)\n`)}
	b.shows("/api/robots", `"name":"first"`, true)

	r.write("rules.toml", "broker.data = 'other'\n")
	r.must(process.Signal(syscall.SIGHUP))
	log.await(1, `lab.toml:1:1.* conflicts with rules.toml:1:1`)
	b.shows("/api/robots", `"name":"first"`, true)

	r.write("rules.toml", recordingRule("second", "position.stall", ""))
	r.must(process.Signal(syscall.SIGHUP))
	b.shows("/api/robots", `"name":"second"`, true)
}
