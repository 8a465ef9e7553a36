// Command callboard stands between Player/Stage robots and the programs that
// act on them; see README.md.
package main

import (
	"os"

	"callboard/clients/web"
	"callboard/clients/web/bundle"
	"callboard/cmd/callboard/internal/program"
)

func main() { os.Exit(program.Execute(bundle.Of(web.FS()))) }
