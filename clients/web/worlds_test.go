package web_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"callboard/sim/simdriver"
	"callboard/sim/simtest"
	"callboard/worlds"
)

// testWorlds checks that the map and its list of worlds follow the selected robot.
func testWorlds(t *testing.T, chromium context.Context) {
	text := "[broker]\nid = \"lab\"\nlisten = \"127.0.0.1:0\"\ndata = \"data\"\nheartbeat = 5\n"
	for _, world := range []string{"cave", "patrol"} {
		address := simtest.Serve(t, worlds.Open, world+".world", simdriver.Config{Speed: 1}, "r0")[0]
		text += fmt.Sprintf("[[player]]\naddress = %q\nrobot = %q\nmodel = \"r0\"\nworld = %q\n", address, world+"-r0", world)
	}
	file := filepath.Join(t.TempDir(), "callboard.toml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	url := start(t, file).URL
	p := visit(t, chromium, url+"/#robot=patrol-r0")
	p.look(1100, 640, 1, false)
	p.until(`window.callboard?.map.world === "patrol"`)
	p.until(`callboard.robots.length === 2 && callboard.robots.every((r) => r.x !== undefined)`)
	for _, world := range []string{"cave", "patrol"} {
		p.choose(world + "-r0")
		p.until(fmt.Sprintf(`callboard.map.world === %q`, world))
		if listed := value[string](p, `document.querySelector("#world-select").value`); listed != world {
			t.Errorf("the map shows %s, and its list says %s", world, listed)
		}
		p.until(`callboard.map.plan`)
		p.until(fmt.Sprintf(`location.hash.includes("world=%s")`, world))
	}
	shared := visit(t, chromium, url+"/#world=patrol")
	shared.until(`window.callboard?.map.world === "patrol"`)
}
