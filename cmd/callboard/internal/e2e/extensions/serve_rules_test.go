//go:build unix

package extensions

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"callboard/bridge/clientapi"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

func TestStatusShowsRulesOfTheNetwork(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		links, players := r.Address(), r.Players()
		const registry = "[registry]\nmode = \"every\"\n"
		const rules = `[[rule]]
name = "touch"
when = "bumper.any"
limit = { speed = 0.1 }
[[rule]]
name = "apart"
when = 'distance_to("secret") < 1'
expect = "never"
`
		r.Serve("b", r.Address(), fmt.Sprintf("links = %q\n", links)+registry+players[0]+players[1]+rules+commandtest.NeighbourTable("a", r.Address()))
		a := r.Serve("a", r.Address(), registry+commandtest.NeighbourTable("b", links)+r.Token("admin")+r.Token("one")+"robots = [\"r1\"]\n")
		status := func(token, want string, flags ...string) (out []byte) {
			commandtest.Until(t, "status prints "+want, func() bool {
				out = r.Finish(append([]string{"status", "--broker", "ws" + a.URL[4:] + "/ws", "--token-file", filepath.Join(r.Dir, token)}, flags...)...)
				return regexp.MustCompile(want).Match(out)
			})
			return out
		}
		status("admin", `rule touch state=blind limiting=yes limit=speed=0.1 events=0 count=2 robots=r0,r1 cause="no bumper"`)
		status("admin", `"name":"touch".*"state":"blind","cause":"no bumper"`, "--json")
		status("admin", `rule apart state=blind .*cause="secret cannot be placed`)
		if out := status("one", `rule apart .* robots=r1 cause="another robot cannot be placed"`); strings.Contains(string(out), "r0") {
			t.Errorf("a token for r1 sees r0:\n%s", out)
		}
	})
}

func TestClipRoutes(t *testing.T) {
	r := commandtest.NewReloadRig(t)
	players := r.Players()
	const rules = `[[rule]]
name = "own"
robots = ["r0", "r1"]
when = "position.x > -999"
record = { before = 1, after = 0.5 }
[[rule]]
name = "near"
robots = ["r1"]
when = "nearest.distance < 999"
record = { before = 1, after = 0.5 }
`
	base := strings.Join(players, "") + rules + r.Token("admin") + r.Token("driver") + "may = [\"command\"]\n"
	b := r.Serve("b", r.Address(), base+r.Token("one")+"robots = [\"r1\"]\nmay = [\"subscribe\"]\n")
	list := func(token string) map[string]string {
		var all []clientapi.Clip
		_, body, _ := b.Request("GET", "/api/clips", token, "")
		r.Must(json.Unmarshal([]byte(body), &all))
		if strings.Contains(body, r.Dir) {
			t.Fatalf("the list reveals a path: %s", body)
		}
		names := map[string]string{}
		for _, c := range all {
			names[c.Rule+" "+c.Robot] = c.Name
		}
		return names
	}
	commandtest.Until(t, "three clips", func() bool { return len(list("admin")) == 3 })
	names := list("admin")
	own := names["own r1"]
	if got := list("one"); len(got) != 2 || got["own r0"] != "" {
		t.Errorf("a token for r1 lists %v", got)
	}
	r.WriteFile("clips/other.mcap", "not a clip")
	for _, c := range []struct {
		token, name string
		want        int
	}{
		{"", own, 401}, {"driver", own, 403}, {"one", names["own r0"], 404}, {"one", names["near r1"], 403},
		{"admin", "other.mcap", 404}, {"admin", "..%2Fadmin", 404},
	} {
		b.Get("/api/clips/" + c.name) // an earlier request with more rights changes nothing
		for _, path := range []string{"/api/clips/%s", "/clips/%s/", "/clips/%s/a/", "/clips/%s/a/ws", "/clips/%s/a/api/replay"} {
			if got, body, _ := b.Request("GET", fmt.Sprintf(path, c.name), c.token, ""); got != c.want {
				t.Errorf("%s of %s with the token %q: %d %.80q, want %d", path, c.name, c.token, got, body, c.want)
			}
		}
	}
	file, err := os.ReadFile(filepath.Join(r.Dir, "clips", own))
	r.Must(err)
	if status, body, _ := b.Request("GET", "/api/clips/"+own, "one", ""); status != 200 || body != string(file) {
		t.Errorf("the download has status %d and %d bytes, want the file's %d", status, len(body), len(file))
	}

	_, _, header := b.Request("GET", "/clips/"+own+"/", "one", "")
	opening, _, _ := strings.Cut(header.Get("Location"), "#")
	viewer := "/clips/" + own + "/" + opening
	if status, body, _ := b.Request("POST", viewer+"api/replay", "one", b.URL); status != 200 || !strings.Contains(body, `"playing":false`) {
		t.Errorf("the viewer answers %d %s", status, body)
	}
	if status, _, _ := b.Request("POST", viewer+"api/replay", "one", "https://elsewhere.example"); status != 403 {
		t.Errorf("a foreign origin gets %d, want 403", status)
	}
	b.Shows("/clips/"+names["near r1"]+"/a/api/robots", `^200 OK\n.*"r0".*"r1".*"r2"`, true)
	c := b.Dial(viewer+"ws", http.Header{"Authorization": {"Bearer one"}, "X-Real-Ip": {"192.0.2.1"}}) // the viewer has no tokens, but works behind a proxy
	c.Send(`{"op":"hello"}`)
	c.Await(1, `"broker":"clip"`)
	c.Send(`{"op":"subscribe","id":"s","condition":"position.x > -999","initial":true}`)
	c.Await(1, `"op":"notify".*"robot":"r1"`)
	c.Send(`{"op":"command","id":"c","robot":"r1","name":"velocity","args":[0.3,0,0]}`)
	c.Await(1, `"id":"c"`)
	b.Shows("/api/robots", `"driver":\{`, false)
	b.Reload(base)
	c.Await(1, "closed")
}
