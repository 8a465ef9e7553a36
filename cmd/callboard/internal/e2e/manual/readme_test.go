//go:build linux

package manual

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/phrase"
	"callboard/internal/testing/systemtest"
)

// insideReadme is set in the process of TestReadme that has a network, and an
// /etc/hosts, of its own: there the README's ports are free and its hosts known.
const insideReadme = "CALLBOARD_INSIDE_README"

// notified is a line of a notification.
const notified = `^\S+ \w+:\d+ \d`

// records is how many bytes a recording is to have: run.log has minutes of readings
// then, some of which the README leaves out.
var records = map[string]int64{"run.log": 8 << 20, "run.mcap": 1 << 17, "fleet.mcap": 1 << 18}

// TestReadme runs the shell examples of the README and the manual as written.
// See docs/contributing/writing-examples.md.
func TestReadme(t *testing.T) {
	systemtest.Require(t)
	for _, page := range commandtest.ManualPages(t) {
		blocks := manualBlocks(t, page, "sh")
		if len(blocks) == 0 {
			continue
		}
		t.Run(pageName(page), func(t *testing.T) {
			if os.Getenv(insideReadme) == "" {
				t.Parallel()
				apart(t, page)
				return
			}
			r := newReader(t)
			for _, b := range blocks {
				if b.has("checkout") || b.has("empty-folder") {
					r = newReader(t)
				}
				if b.has("checkout") {
					r.checkout(t)
				}
				t.Run("line "+strconv.Itoa(b.line), func(t *testing.T) { r.checkBlock(t, b) })
			}
		})
	}
}

// pageName returns the name of a page's subtest, such as 1-start_stage.md.
func pageName(page string) string {
	name := strings.TrimPrefix(strings.TrimLeft(filepath.ToSlash(page), "./"), "docs/")
	if name == "README.md" && strings.Contains(page, "docs") {
		return "index.md"
	}
	return strings.ReplaceAll(name, "/", "_")
}

// apart runs a page's test again in its own network namespace.
func apart(t *testing.T, page string) {
	hosts := filepath.Join(t.TempDir(), "hosts")
	if err := os.WriteFile(hosts, []byte("127.0.0.1 localhost\n127.0.1.1 lab\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	systemtest.Program(t, "node")
	path := filepath.Dir(systemtest.Python(t)) + ":" + os.Getenv("PATH")
	if strings.Contains(commandtest.ReadMarkdown(t, page), "nats-server --") {
		out, err := exec.CommandContext(t.Context(), "go", "tool", "-n", "nats-server").CombinedOutput() // it needs a network
		if err != nil {
			t.Fatalf("building nats-server: %v\n%s", err, out)
		}
		lines := strings.Split(strings.TrimSpace(string(out)), "\n")
		path += ":" + filepath.Dir(lines[len(lines)-1])
	}
	args := []string{"--net", "--mount"}
	if os.Getuid() != 0 {
		args = append(args, "--user", "--map-root-user")
	}
	if out, err := exec.Command("unshare", append(args, "ip", "link", "set", "lo", "up")...).CombinedOutput(); err != nil {
		t.Skipf("this machine has no network namespace for us: %v %s", err, out)
	}
	const enter = `mount --bind "$HOSTS" /etc/hosts && ip link set lo up && exec "$0" "$@"`
	cmd := exec.CommandContext(t.Context(), "unshare", append(args, "--", "sh", "-c", enter, os.Args[0], "-test.run=^TestReadme$/^"+regexp.QuoteMeta(pageName(page))+"$", "-test.v")...)
	cmd.Env = append(os.Environ(), insideReadme+"=1", "HOSTS="+hosts, "PATH="+path)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	out, err := cmd.CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(out), "--- PASS: TestReadme/"+pageName(page)) || strings.Contains(string(out), "--- SKIP") {
		t.Error("not all of the page's examples ran")
	}
}

// reader is somebody who types what the README says.
type reader struct {
	folder string
	env    []string
}

// newReader returns a reader in an empty folder, with callboard on the PATH.
func newReader(t *testing.T) *reader {
	t.Helper()
	program, err := exec.LookPath("callboard")
	if err != nil {
		t.Fatal(err)
	}
	library, err := filepath.Abs("../../../../../clients/python")
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Dir(program) + ":" + os.Getenv("PATH")
	return &reader{
		folder: t.TempDir(),
		env:    append(os.Environ(), "XDG_STATE_HOME="+t.TempDir(), "TMPDIR="+t.TempDir(), "PYTHONUNBUFFERED=1", "PYTHONPATH="+library, "PATH="+path),
	}
}

// checkout makes the folder look like a checkout after make build.
func (r *reader) checkout(t *testing.T) {
	t.Helper()
	here, err := filepath.Abs("../../../../..")
	if err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir(here)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		name := e.Name()
		switch from, to := filepath.Join(here, name), filepath.Join(r.folder, name); {
		case name == "build" || strings.HasPrefix(name, "."):
		case e.IsDir():
			err = errors.Join(err, os.Symlink(from, to))
		default:
			text, wrong := os.ReadFile(from)
			err = errors.Join(err, wrong, os.WriteFile(to, text, 0o600))
		}
	}
	program, found := exec.LookPath("callboard") // as TestMain has made it
	err = errors.Join(err, found, os.Mkdir(filepath.Join(r.folder, "build"), 0o755), os.Symlink(program, filepath.Join(r.folder, "build/callboard")))
	if err != nil {
		t.Fatal(err)
	}
	before := names(t, here)
	t.Cleanup(func() {
		if after := names(t, here); !slices.Equal(before, after) {
			t.Errorf("the checkout has been littered: %q, before %q", after, before)
		}
	})
}

// names lists the files of the folders that commands name.
func names(t *testing.T, top string) (all []string) {
	t.Helper()
	for _, pattern := range []string{"*", "worlds/*", "clients/*/*", "cmd/callboard/*"} {
		found, err := filepath.Glob(filepath.Join(top, pattern))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, found...)
	}
	return all
}

// expected returns the patterns that a command's output must match.
func (b manualBlock) expected(t *testing.T, command string) (patterns []string) {
	for _, directive := range b.directives["expect"] {
		text, pattern, ok := strings.Cut(directive, " => ")
		if !ok || !strings.Contains(b.text, text) {
			t.Fatalf("expect: %s: applies to no command", directive)
		}
		if strings.Contains(command, text) {
			patterns = append(patterns, pattern)
		}
	}
	if patterns == nil && strings.Contains(command, "callboard watch") {
		return []string{notified}
	}
	return patterns
}

// runBlock types the commands of a block, one after the other, and returns the output of the last.
func (r *reader) runBlock(t *testing.T, b manualBlock) (output []string) {
	for _, command := range b.directives["given"] {
		r.begin(t, command).stays()
	}
	began, commands := time.Now(), 0
	defer func() { t.Logf("%s, %.1f s", phrase.Plural(commands, "command"), time.Since(began).Seconds()) }()
	for _, command := range splitCommands(t, b.text) {
		output = r.runCommand(t, b, command)
		commands++
	}
	return output
}

// splitCommands splits a script into commands, each of one or more lines.
func splitCommands(t *testing.T, script string) (commands []string) {
	command := ""
	for line := range strings.Lines(script) {
		command += line
		// An unfinished here-document is only a warning.
		if out, err := exec.Command("bash", "-n", "-c", command).CombinedOutput(); err != nil || len(out) > 0 || strings.HasSuffix(line, "\\\n") {
			continue // it goes on in the next line
		}
		commands = append(commands, strings.TrimSpace(command))
		command = ""
	}
	if command != "" {
		t.Errorf("this is no command: %s", command)
	}
	return commands
}

var backgroundJob = regexp.MustCompile(`& *(done)?$`)

// goesOn reports whether the test has to interrupt a command: it has no
// count, no duration of a few seconds, and no command of its own.
func goesOn(command string) bool {
	return regexp.MustCompile(`^(make demo|(build/)?callboard (demo|serve|sim|replay|view|watch|relay|record))\b`).MatchString(command) &&
		!regexp.MustCompile(`--count |--duration \ds| -- `).MatchString(command)
}

func (r *reader) runCommand(t *testing.T, b manualBlock, command string) []string {
	c := r.begin(t, command)
	wanted := b.expected(t, command)
	switch {
	case backgroundJob.MatchString(command):
		c.stays(wanted...)
	case goesOn(command):
		if output := regexp.MustCompile(`-o (\S+)`).FindStringSubmatch(command); output != nil {
			c.grows(filepath.Join(r.folder, output[1]), records[output[1]])
		} else if wanted == nil {
			wanted = []string{"."}
		}
		c.says(wanted...)
		c.stop()
	default:
		c.says(wanted...)
		c.ends(!b.mustFail(t, command))
	}
	return c.said
}

// typed is a command that was typed.
type typed struct {
	t       *testing.T
	command string
	cmd     *exec.Cmd
	lines   chan string
	said    []string
	ended   chan struct{}
}

func (r *reader) begin(t *testing.T, command string) *typed {
	t.Helper()
	script := command
	if backgroundJob.MatchString(command) {
		script += "\nwait" // as a terminal goes on
	}
	c := &typed{t: t, command: command, cmd: exec.Command("bash", "-c", script), lines: make(chan string, 1<<16), ended: make(chan struct{})}
	c.cmd.Dir, c.cmd.Env = r.folder, r.env
	c.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	read, write := io.Pipe()
	c.cmd.Stdout, c.cmd.Stderr = write, write
	if err := c.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(c.lines)
		for s := bufio.NewScanner(read); s.Scan(); {
			c.lines <- s.Text()
		}
		io.Copy(io.Discard, read)
	}()
	go func() {
		defer close(c.ended)
		c.cmd.Wait()
		write.Close()
	}()
	t.Cleanup(func() {
		syscall.Kill(-c.cmd.Process.Pid, syscall.SIGKILL)
		<-c.ended
	})
	return c
}

// stays waits until it serves, and lets it run until the block ends; what does not
// serve has ended.
func (c *typed) stays(patterns ...string) {
	c.t.Helper()
	if goesOn(c.command) {
		c.says(append(patterns, `^(https?|player)://`)...)
		return
	}
	c.says(patterns...)
	if !backgroundJob.MatchString(c.command) {
		c.ends(true)
	}
}

// says waits for lines, in whatever order.
func (c *typed) says(patterns ...string) {
	c.t.Helper()
	patterns = slices.Clone(patterns)
	late := time.After(6 * commandtest.Patience) // a study prints nothing until its last run
	for len(patterns) > 0 {
		select {
		case line, open := <-c.lines:
			if !open {
				c.t.Fatalf("%s\nhas ended; expected %q, and it said:\n%s", c.command, patterns, strings.Join(c.said, "\n"))
			}
			c.said = append(c.said, line)
			patterns = slices.DeleteFunc(patterns, func(p string) bool { return regexp.MustCompile(p).MatchString(line) })
		case <-late:
			c.t.Fatalf("%s\ndoes not say %q, but:\n%s", c.command, patterns, strings.Join(c.said, "\n"))
		}
	}
}

// grows waits for a recording.
func (c *typed) grows(file string, size int64) {
	c.t.Helper()
	size = cmp.Or(size, 1)
	for late := time.After(3 * commandtest.Patience); ; {
		if info, err := os.Stat(file); err == nil && info.Size() >= size {
			return
		}
		select {
		case <-late:
			c.t.Fatalf("%s\nwrites no %d bytes", c.command, size)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// stop interrupts it, as Ctrl-C does, and waits for its end.
func (c *typed) stop() {
	c.t.Helper()
	if err := syscall.Kill(-c.cmd.Process.Pid, syscall.SIGINT); err != nil {
		c.t.Error(err)
	}
	c.ends(!strings.HasPrefix(c.command, "make ")) // make tells that it was interrupted
}

// ends waits for its end, which is as expected.
func (c *typed) ends(well bool) {
	c.t.Helper()
	for late := time.After(3 * commandtest.Patience); ; {
		select {
		case line, open := <-c.lines:
			if open {
				c.said = append(c.said, line)
				continue
			}
			<-c.ended
			if c.cmd.ProcessState.Success() != well {
				c.t.Errorf("%s\nended with %v:\n%s", c.command, c.cmd.ProcessState, strings.Join(c.said, "\n"))
			}
			return
		case <-late:
			c.t.Fatalf("%s\ndoes not end; it said:\n%s", c.command, strings.Join(c.said, "\n"))
		}
	}
}
