package rig

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"callboard/bridge"
	"callboard/bridge/benchtest"
	"callboard/bridge/config"
	"callboard/internal/testing/memnet"
)

// Broker is a broker process with a configuration file. In real time, the package's TestMain
// must call benchtest.ServeIfAsked.
type Broker struct {
	URL  string
	File string
	Log  *Log // of the current process
	// Cable unplugs or stalls the current process. It is nil in real time.
	Cable *memnet.Host
	process

	rig    *Rig
	bridge *bridge.Bridge // nil in real time
}

// process is a *Process or a *benchtest.Process.
type process interface {
	Kill()
	Terminate() error
	Signal(os.Signal) error
}

// Configure writes a configuration file, whose data directory is "data" beside it.
// The text continues the table [broker].
func (r *Rig) Configure(id, text string) (file string) {
	return r.configureAt(r.FreeAddress(), id, text)
}

func (r *Rig) configureAt(listen, id, text string) (file string) {
	const head = "[beacon]\nannounce = false\n[broker]\nid = %q\nlisten = %q\ndata = \"data\"\n"
	file = filepath.Join(r.TempDir(), "callboard.toml")
	r.Must(os.WriteFile(file, []byte(fmt.Sprintf(head, id, listen)+text), 0o600))
	return file
}

// Edit replaces the first occurrence of old in a file.
func (r *Rig) Edit(file, old, replacement string) {
	r.Helper()
	text, err := os.ReadFile(file)
	r.Must(err)
	before, after, found := strings.Cut(string(text), old)
	if !found {
		r.Fatalf("%s does not contain %q", file, old)
	}
	r.Must(os.WriteFile(file, []byte(before+replacement+after), 0o600))
}

// Broker configures a broker and starts it.
func (r *Rig) Broker(id, text string) *Broker {
	r.Helper()
	return r.Serve(r.Configure(id, text))
}

// Serve starts a broker with a configuration file.
func (r *Rig) Serve(file string) *Broker {
	r.Helper()
	b := &Broker{rig: r, File: file}
	b.Start()
	return b
}

// NewBridge is bridge.New on a host of the rig, for a test that needs the broker's Go API.
func (r *Rig) NewBridge(c bridge.Config) (*bridge.Bridge, error) {
	if c.Logger == nil {
		c.Logger = r.NewLog("broker " + c.Config.Broker.ID).Logger()
	}
	if r.IsSimulated() {
		c.Config.Beacon.Announce = false // beacons need a real socket
		c.Host = r.NewHost()
		r.Must(redate(c.Config.Broker.Data, time.Now()))
	}
	return bridge.New(c)
}

// Start starts a new process, after Kill or Stop.
func (b *Broker) Start() {
	r := b.rig
	r.Helper()
	b.Log = r.NewLog(b.File)
	if r.IsSimulated() {
		r.Must(b.startSimulated())
		return
	}
	p, err := benchtest.StartProcess(b.File, b.Log)
	r.Must(err)
	r.Cleanup(p.Kill)
	b.process = p
	b.URL = p.URL
}

func (b *Broker) startSimulated() error {
	c, err := b.load()
	if err != nil {
		return err
	}
	built := make(chan *bridge.Bridge)
	p := b.rig.Spawn(c.Broker.Data, func(ctx context.Context, p *Process) error {
		made, err := bridge.New(bridge.Config{Config: c, Host: p.Host, Logger: b.Log.Logger()})
		built <- made
		if err != nil {
			return err
		}
		return made.Run(ctx)
	})
	b.bridge = <-built
	if b.bridge == nil {
		return p.Wait()
	}
	b.process = p
	b.Cable = p.Cable
	b.URL = b.bridge.URL()
	return nil
}

func (b *Broker) load() (*config.Config, error) {
	c, problems := config.Load(b.File, func(c *config.Config) { c.Beacon.Announce = false })
	return c, problems.Err()
}

// Stop sends SIGTERM, and expects a clean exit.
func (b *Broker) Stop() {
	b.rig.Helper()
	b.rig.Must(b.Terminate())
}

// Reload applies the current configuration file.
func (b *Broker) Reload() {
	b.rig.Helper()
	if b.bridge == nil {
		logged := len(b.Log.String())
		b.rig.Must(b.Signal(syscall.SIGHUP))
		b.rig.Until("the broker has reloaded", func() bool { return strings.Contains(b.Log.String()[logged:], "SIGHUP: reloaded") })
		return
	}
	_, err := b.bridge.Reload(b.load)
	b.rig.Must(err)
}

// DataDir returns the data directory. Call it after each Kill, before you read or change the
// files: it waits until they are as the kill left them.
func (b *Broker) DataDir() string {
	b.rig.Helper()
	c, err := b.load()
	b.rig.Must(err)
	b.rig.awaitRestore(c.Broker.Data)
	return c.Broker.Data
}

// Pid returns the id of a real process.
func (b *Broker) Pid() int { return b.process.(*benchtest.Process).Pid() }

// Address returns the HOST:PORT of URL.
func (b *Broker) Address() string {
	_, address, _ := strings.Cut(b.URL, "://")
	return address
}

// WebSocketURL returns the URL for clients.
func (b *Broker) WebSocketURL() string { return "ws" + strings.TrimPrefix(b.URL, "http") + "/ws" }

// AwaitRobots waits until the broker lists at least so many robots as up.
func (b *Broker) AwaitRobots(count int) {
	b.rig.Helper()
	b.rig.Until(fmt.Sprintf("%d robots are up", count), func() bool { return b.rig.RobotsUp(b.URL) >= count })
}
