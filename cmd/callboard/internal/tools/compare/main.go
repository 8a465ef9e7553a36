// Compare measures the working tree against a commit. It is the program behind make compare,
// and runs in the root of the checkout.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
)

func main() {
	rounds := flag.Int("rounds", 5, "`number` of alternating runs")
	only := flag.String("only", "", "comma-separated `parts`: "+strings.Join(partNames(), ", ")+" (default all)")
	asJSON := flag.Bool("json", false, "print one JSON object per row")
	flag.Usage = func() {
		fmt.Fprintln(os.Stderr, "Usage: make compare REF=COMMIT [FLAGS='FLAG…']")
		flag.PrintDefaults()
		fmt.Fprintln(os.Stderr, "Example: make compare REF=d7d26e3 FLAGS='--only latency,sim --rounds 3'")
	}
	if flag.Parse(); flag.NArg() != 1 || flag.Arg(0) == "" || *rounds < 1 {
		flag.Usage()
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	var results table
	err := compare(ctx, flag.Arg(0), *only, *rounds, &results)
	if err = errors.Join(err, results.print(os.Stdout, *asJSON)); err != nil {
		fmt.Fprintln(os.Stderr, "compare:", err)
		os.Exit(1)
	}
}

// compare builds both sides and measures. A part that fails does not stop the others.
func compare(ctx context.Context, commit, only string, rounds int, results *table) error {
	chosen, err := choose(only)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "callboard-compare-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	p := pair{
		ref:  build{source: filepath.Join(dir, "source"), program: filepath.Join(dir, "ref")},
		tree: build{source: ".", program: filepath.Join(dir, "tree")},
	}
	if err := extract(ctx, commit, p.ref.source); err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "building %s and the working tree\n", commit)
	if err := errors.Join(p.ref.compile(ctx), p.tree.compile(ctx)); err != nil {
		return err
	}
	var failures []error
	for _, part := range chosen {
		for round := 0; round < rounds && ctx.Err() == nil; round++ {
			fmt.Fprintf(os.Stderr, "%s: round %d of %d\n", part.name, round+1, rounds)
			p.treeFirst = round%2 == 1
			if err := part.measure(ctx, p, results); err != nil {
				failures = append(failures, fmt.Errorf("%s: %w", part.name, err))
				break
			}
		}
	}
	return errors.Join(append(failures, ctx.Err())...)
}

func partNames() (names []string) {
	for _, p := range parts {
		names = append(names, p.name)
	}
	return names
}

func choose(only string) (chosen []part, err error) {
	if only == "" {
		return parts, nil
	}
	for name := range strings.SplitSeq(only, ",") {
		i := slices.Index(partNames(), name)
		if i < 0 {
			return nil, fmt.Errorf("--only: unknown part %q, expected one of %s", name, strings.Join(partNames(), ", "))
		}
		chosen = append(chosen, parts[i])
	}
	return chosen, nil
}
