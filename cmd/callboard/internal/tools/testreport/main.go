// Command testreport runs go test, and prints its results with every test that was skipped.
//
//	go run ./cmd/callboard/internal/tools/testreport -skips .ci/skips.txt -- go test -json ./...
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"
)

func main() {
	skips := flag.String("skips", "", "`FILE` that lists the allowed skips; any other skip fails the run")
	complete := flag.String("complete", "", "`FILE` to write, which lists the tests that passed and that -short has not shortened")
	flag.Usage = func() {
		fmt.Fprintln(os.Stderr, "Example: testreport -skips .ci/skips.txt -- go test -json ./...")
		flag.PrintDefaults()
	}
	flag.Parse()
	if flag.NArg() == 0 {
		flag.Usage()
		os.Exit(2)
	}
	if err := run(*skips, *complete, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "testreport:", err)
		os.Exit(1)
	}
}

func run(skipsFile, completeFile string, args []string) error {
	r := newReport(os.Stdout)
	r.isShort = slices.Contains(args, "-short")
	if skipsFile != "" {
		text, err := os.ReadFile(skipsFile)
		if err != nil {
			return err
		}
		r.allowOnly(string(text))
	}
	// A signal ends go test first, so that the output of running tests is still printed.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	command := exec.CommandContext(ctx, args[0], args[1:]...)
	command.Stderr = os.Stderr
	events, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	if err := command.Start(); err != nil {
		return err
	}
	readErr := r.read(events)
	events.Close()
	exitErr := command.Wait()
	if err := errors.Join(readErr, r.summarize(), r.requirePackages(args), exitErr); err != nil || completeFile == "" {
		return err
	}
	return os.WriteFile(completeFile, []byte(r.completeTests()), 0o644)
}
