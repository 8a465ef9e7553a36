// Command callboard stands between Player/Stage robots and the programs that
// act on them; see README.md.
package main

import (
	"os"

	"callboard/cmd/callboard/internal/program"
)

func main() { os.Exit(program.Execute()) }
