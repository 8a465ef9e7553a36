package main

import (
	"flag"

	"github.com/urfave/cli/v2"
)

// sharedFlag is a flag that several commands may parse at once. A cli.BoolFlag writes to itself then.
type sharedFlag struct{ *cli.BoolFlag }

func (f sharedFlag) Apply(set *flag.FlagSet) error {
	own := *f.BoolFlag
	return own.Apply(set)
}

// shareHelpFlag lets simulated processes start together. The help flag is a global of its library.
func shareHelpFlag() { cli.HelpFlag = sharedFlag{cli.HelpFlag.(*cli.BoolFlag)} }
