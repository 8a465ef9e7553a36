package extensions

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/systemtest"
)

func TestWorkCarriesBytes(t *testing.T) {
	broker := commandtest.NewBroker(t)
	commandtest.StartWorker(t, broker, "echo", "--", "cat")
	commandtest.StartWorker(t, broker, "exact", "--binary", "--", "cat")
	commandtest.StartWorker(t, broker, "skip", "--", "tail", "-c", "+2")
	noise := make([]byte, 785_000)
	rand.NewChaCha8([32]byte{}).Read(noise)
	for args, bodies := range map[string][]string{
		"echo -":           {"\x89PNG\xff", "\xff\n", "\x00", "\x00\n", "\x1b[1mtext\n", string(noise), strings.Repeat("\x00", 300_000)},
		"exact - --binary": {"", "text", "\n\n", ` "json" `, `{"$bytes":"AA=="}`},
	} {
		for _, body := range bodies {
			cmd := commandtest.Against(t, broker, "request", strings.Fields(args)...)
			cmd.Stdin = strings.NewReader(body)
			if got, err := cmd.CombinedOutput(); err != nil || string(got) != body {
				t.Errorf("%s: sent %.20q, got %.100q, %v", args, body, got, err)
			}
		}
	}
	t.Run("python", func(t *testing.T) {
		wantPNG(t, "python", systemtest.Python(t), "-c", `
import asyncio, sys, callboard
async def main():
    async with callboard.Client(sys.argv[1]) as client:
        result = await client.request("skip", callboard.encode_bytes(b"-\x89PNG\xff"))
        print(callboard.decode_bytes(result).hex())
asyncio.run(main())`, broker)
	})
	t.Run("js", func(t *testing.T) {
		wantPNG(t, "js", systemtest.Node(t).Path, "--input-type=module", "-e", `
import { Client, decodeBytes, encodeBytes } from "./callboard.js";
const client = new Client({ brokers: [process.argv[1]] });
await client.connect();
const result = await client.request("skip", encodeBytes(Buffer.from("0089504e47ff", "hex")));
console.log(Buffer.from(decodeBytes(result)).toString("hex"));
await client.close();`, broker)
	})
}

// wantPNG runs a program in a client's folder and checks the bytes that it prints in hex.
func wantPNG(t *testing.T, client, name string, args ...string) {
	ctx, cancel := context.WithTimeout(t.Context(), commandtest.Patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir, cmd.Stderr = "../../../../../clients/"+client, t.Output()
	if got, err := cmd.Output(); err != nil || string(got) != "89504e47ff\n" {
		t.Errorf("got %q, %v", got, err)
	}
}

// The command's child holds a FIFO open, so the end of the FIFO is the end of the child.
func TestWorkEndsProcessGroup(t *testing.T) {
	systemtest.Require(t)
	const (
		polite   = `(trap 'echo term; exit' TERM; (echo up; exec sleep 60) & wait) > "$0" & wait`
		stubborn = `trap '' TERM; (echo up; sleep 60) > "$0" & wait`
		detached = `(echo up; read line < "$0.gate"; echo alive) > "$0" 2>&1 &`
	)
	broker := commandtest.NewBroker(t)
	for name, c := range map[string]struct{ script, ttl, want string }{
		"expired": {polite, "2", "term\n"}, "cancelled": {polite, "60", "term\n"}, "stopped": {polite, "60", "term\n"},
		"stubborn": {stubborn, "60", ""}, "killed": {stubborn, "60", ""}, "finished": {detached, "60", "alive\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(t.TempDir(), "fifo")
			keepOpen, gate := newFIFO(t, path), newFIFO(t, path+".gate")
			child, err := os.Open(path)
			if err != nil {
				t.Fatal(err)
			}
			defer child.Close()
			worker := commandtest.StartWorker(t, broker, name, "--", "sh", "-c", c.script, path)
			request := commandtest.Against(t, broker, "request", name, "--ttl", c.ttl)
			if err := request.Start(); err != nil {
				t.Fatal(err)
			}
			child.SetReadDeadline(time.Now().Add(commandtest.Patience))
			if _, err := io.ReadFull(child, make([]byte, len("up\n"))); err != nil {
				t.Fatal(err)
			}
			keepOpen.Close()
			switch name {
			case "cancelled":
				request.Process.Signal(os.Interrupt)
			case "stopped", "stubborn":
				worker.Process.Signal(syscall.SIGTERM)
			case "killed":
				awaitWatchdog(t, worker.Process.Pid)
				worker.Process.Kill()
			case "finished":
				request.Wait()
				gate.WriteString("\n")
			}
			if got, err := io.ReadAll(child); err != nil || string(got) != c.want {
				t.Errorf("the child wrote %q, %v; want %q", got, err, c.want)
			}
		})
	}
}

// awaitWatchdog waits for a worker's second shell, which starts just after the command.
func awaitWatchdog(t *testing.T, worker int) {
	t.Helper()
	child := regexp.MustCompile(fmt.Sprintf(`\(sh\) . %d `, worker))
	for deadline := time.Now().Add(commandtest.Patience); time.Now().Before(deadline); {
		shells := 0
		paths, _ := filepath.Glob("/proc/[0-9]*/stat")
		for _, path := range paths {
			if stat, _ := os.ReadFile(path); child.Match(stat) {
				shells++
			}
		}
		if shells == 2 {
			return
		}
	}
	t.Error("the worker started no watchdog")
}

func newFIFO(t *testing.T, path string) *os.File {
	t.Helper()
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f
}
