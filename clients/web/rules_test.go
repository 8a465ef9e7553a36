package web_test

import (
	"bufio"
	"context"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"callboard/bridge/recording"
)

const testedRules = `[[rule]]
name = "turning"
robots = ["r0"]
when = "abs(position.vyaw) > 0.3"
limit = { forward = 0 }
record = { before = 2, after = 1 }
[[rule]]
name = "touch"
robots = ["r1", "r2"]
when = "bumper.any"
limit = { speed = 0.1 }
`

// command starts callboard in a directory, and returns the first lines that it prints.
func command(t *testing.T, dir string, lines int, args ...string) (printed []string) {
	t.Helper()
	cmd := exec.Command(filepath.Join(dir, "callboard"), args...)
	cmd.Dir, cmd.Stderr, cmd.Env = dir, t.Output(), append(os.Environ(), "TMPDIR="+dir)
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	for s := bufio.NewScanner(stdout); len(printed) < lines; printed = append(printed, s.Text()) {
		if !s.Scan() {
			t.Fatalf("callboard %s ended", args[0])
		}
	}
	return printed
}

// testRules drives a robot into a rule at a real broker with a token, and opens the clip.
func testRules(t *testing.T, chromium context.Context) {
	dir := built(t)
	configuration := testedRules + "[beacon]\nannounce = false\n[[token]]\nname = \"page\"\nsecret_file = \"token\"\n"
	for _, line := range command(t, dir, 3, "sim", "cave", "--listen", "127.0.0.1:0") {
		address, robot, _ := strings.Cut(strings.TrimPrefix(line, "player://"), " ")
		configuration += fmt.Sprintf("[[player]]\naddress = %q\nrobot = %q\n", address, robot)
	}
	for name, text := range map[string]string{"callboard.toml": configuration, "rules.toml": testedRules, "token": "secret"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	url := command(t, dir, 1, "serve", "--config", "callboard.toml", "--listen", "127.0.0.1:0", "--data", "data")[0]
	p := open(t, chromium, strings.Replace(url, "://", "://any:secret@", 1))
	says := p.says
	key := func(event, key string) {
		p.do(fmt.Sprintf(`document.querySelector("#drive-pad").dispatchEvent(new KeyboardEvent(%q, {key: %q}))`, event, key))
	}
	p.until(`callboard.robots.length === 3`)
	p.choose("r1")
	says("#drive-limit", "Limited by touch (blind: no bumper; speed ≤ 0.1 m/s)")
	says("#robot-rules", "blind (no bumper), limiting")
	says(`#robots [data-robot="r1"]`, "limited")
	p.shot("rules-robot")

	p.choose("r0")
	p.look(390, 800, 1, true)
	says("#drive-limit", "No limit applies.")
	p.do(`document.querySelector("#drive-pad").scrollIntoView({block: "center"})`)
	const padTop = `document.querySelector("#drive-pad").getBoundingClientRect().top`
	before := value[float64](p, padTop)
	key("keydown", "ArrowLeft")
	key("keydown", "ArrowUp")
	says("#drive-answer", "requested; reduced by turning")
	says("#drive-limit", "Limited by turning (forward ≤ 0 m/s)")
	says("#drive-driver", "Reduced by turning.")
	if after := value[float64](p, padTop); after != before {
		t.Errorf("the pad moved from %v to %v under the finger", before, after)
	}
	p.shot("rules-drive-phone")
	key("keyup", "ArrowUp")
	key("keyup", "ArrowLeft")
	says("#drive-limit", "No limit applies.")

	p.click("#tab-rules")
	says(`#rules [data-rule="touch"]`, "blind (no bumper), limitingr1r2")
	says("#clips li", "r0 turning")
	p.until(`document.documentElement.scrollWidth <= innerWidth`)
	p.do(`document.querySelector("#clips").scrollIntoView({block: "end"})`)
	p.shot("rules-phone")
	p.look(1100, 640, 1, false)
	p.shot("rules")
	p.accessible("rules and clips")
	p.fill("#rules-filter", "r2")
	p.until(`document.querySelectorAll("#rules > li").length === 1 && document.querySelectorAll("#rules button").length === 1 && !document.querySelector("#clips li")`)
	p.fill("#rules-filter", "")
	// On a busy machine the velocity may lapse, so that the robot turns twice. Close clips share a button.
	const oldest = `document.querySelector("#clips li:last-child")`
	path := filepath.Join(dir, "clips", value[string](p, oldest+`.dataset.clip`))
	p.until(`document.querySelector(".state-clips a")?.href === ` + oldest + `.querySelector("a").href ||
		document.querySelectorAll("#clips li").length > 1 && document.querySelector(".state-clips button") !== null`)
	session := value[string](p, `callboard.client.id`)

	p.run(chromedp.Navigate(value[string](p, oldest+`.querySelector("a").href`)))
	p.until(`window.callboard?.connection === "attached" && callboard.replay?.playing === false && callboard.robots[0]?.scans === 1`)
	p.until(`callboard.plot?.rows[2]?.lines[1]?.name === "r0 commanded" && callboard.plot.rows[2].lines[1].samples.some((s) => s.value === Math.PI / 4)`)
	p.until(`callboard.map.width / callboard.map.scale < 8 && Math.hypot(callboard.map.x - callboard.robots[0].x, callboard.map.y - callboard.robots[0].y) < 0.01`)
	p.until(`!["#hold-all", ".board"].some((s) => document.querySelector(s).checkVisibility())`)
	p.until(`((plot, slider) => plot.height >= 100 && Math.abs(plot.left - slider.left - 8) + Math.abs(slider.right - plot.right - 8) < 2)
		(...[".u-over", "#replay-at"].map((s) => document.querySelector(s).getBoundingClientRect()))`)
	p.click("#sidebars")
	says("#drive-limit", "Would be limited by turning (forward")
	says("#failure", "Rule turning became true for r0")
	p.until(`callboard.plot?.rows[0]?.lines[0]?.samples.length > 1 && callboard.paths.r0?.length > 0`)
	event := eventOf(t, path)
	if at := value[float64](p, `callboard.replay.start + callboard.replay.at`); math.Abs(at-event) > 0.01 {
		t.Errorf("the clip opens at %v, want its event at %v", at, event)
	}
	if id := value[string](p, `callboard.client.id`); id == session {
		t.Error("the viewer took the live page's session")
	}
	p.until(`performance.now() > 3000`) // a pause is not a silent input
	says("#robot-rules", "active, the limit would apply")
	p.shot("rules-clip")
	p.look(390, 800, 1, false)
	p.shot("rules-clip-phone")
	p.click("#replay-play")
	p.until(`callboard.replay.ended`)

	p.run(chromedp.Navigate(command(t, dir, 1, "view", path, "--at", fmt.Sprint(event), "--config", "rules.toml", "--listen", "127.0.0.1:0")[0] + "/#view=robot&robot=r0"))
	says("#legend", "1 would be limited")
	says("#drive-limit", "Would be limited by turning (forward")
}

func eventOf(t *testing.T, path string) float64 {
	t.Helper()
	file, err := recording.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	clip, err := file.Clip()
	if clip == nil {
		t.Fatalf("%s is no clip: %v", path, err)
	}
	return clip.Events[0]
}
