//go:build unix

package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"callboard/bridge/rigtest"
	"callboard/bridge/robots"
)

func TestStatusShowsRulesOfTheNetwork(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		links, players := r.address(), r.players()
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
		r.serve("b", r.address(), fmt.Sprintf("links = %q\n", links)+registry+players[0]+players[1]+rules+neighbourTable("a", r.address()))
		a := r.serve("a", r.address(), registry+neighbourTable("b", links)+r.token("admin")+r.token("one")+"robots = [\"r1\"]\n")
		status := func(token, want string, flags ...string) (out []byte) {
			until(t, "status prints "+want, func() bool {
				out = r.finish(append([]string{"status", "--broker", "ws" + a.url[4:] + "/ws", "--token-file", filepath.Join(r.dir, token)}, flags...)...)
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

// request returns the status and body, without following redirects.
func (b *reloadable) request(method, path, token, origin string) (int, string, http.Header) {
	b.Helper()
	request, err := http.NewRequest(method, b.url+path, strings.NewReader("{}"))
	b.must(err)
	if token != "" {
		request.SetBasicAuth("", token)
	}
	if origin != "" {
		request.Header.Set("Origin", origin)
	}
	response, err := (&http.Transport{DialContext: rigtest.Of(b.T).DialContext, DisableKeepAlives: true}).RoundTrip(request)
	b.must(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	b.must(err)
	return response.StatusCode, string(body), response.Header
}

func TestClipRoutes(t *testing.T) {
	r := newReloadRig(t)
	players := r.players()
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
	base := strings.Join(players, "") + rules + r.token("admin") + r.token("driver") + "may = [\"command\"]\n"
	b := r.serve("b", r.address(), base+r.token("one")+"robots = [\"r1\"]\nmay = [\"subscribe\"]\n")
	list := func(token string) map[string]string {
		var all []robots.Clip
		_, body, _ := b.request("GET", "/api/clips", token, "")
		r.must(json.Unmarshal([]byte(body), &all))
		if strings.Contains(body, r.dir) {
			t.Fatalf("the list reveals a path: %s", body)
		}
		names := map[string]string{}
		for _, c := range all {
			names[c.Rule+" "+c.Robot] = c.Name
		}
		return names
	}
	until(t, "three clips", func() bool { return len(list("admin")) == 3 })
	names := list("admin")
	own := names["own r1"]
	if got := list("one"); len(got) != 2 || got["own r0"] != "" {
		t.Errorf("a token for r1 lists %v", got)
	}
	r.write("clips/other.mcap", "not a clip")
	for _, c := range []struct {
		token, name string
		want        int
	}{
		{"", own, 401}, {"driver", own, 403}, {"one", names["own r0"], 404}, {"one", names["near r1"], 403},
		{"admin", "other.mcap", 404}, {"admin", "..%2Fadmin", 404},
	} {
		b.get("/api/clips/" + c.name) // an earlier request with more rights changes nothing
		for _, path := range []string{"/api/clips/%s", "/clips/%s/", "/clips/%s/a/", "/clips/%s/a/ws", "/clips/%s/a/api/replay"} {
			if got, body, _ := b.request("GET", fmt.Sprintf(path, c.name), c.token, ""); got != c.want {
				t.Errorf("%s of %s with the token %q: %d %.80q, want %d", path, c.name, c.token, got, body, c.want)
			}
		}
	}
	file, err := os.ReadFile(filepath.Join(r.dir, "clips", own))
	r.must(err)
	if status, body, _ := b.request("GET", "/api/clips/"+own, "one", ""); status != 200 || body != string(file) {
		t.Errorf("the download has status %d and %d bytes, want the file's %d", status, len(body), len(file))
	}

	_, _, header := b.request("GET", "/clips/"+own+"/", "one", "")
	opening, _, _ := strings.Cut(header.Get("Location"), "#")
	viewer := "/clips/" + own + "/" + opening
	if status, body, _ := b.request("POST", viewer+"api/replay", "one", b.url); status != 200 || !strings.Contains(body, `"playing":false`) {
		t.Errorf("the viewer answers %d %s", status, body)
	}
	if status, _, _ := b.request("POST", viewer+"api/replay", "one", "https://elsewhere.example"); status != 403 {
		t.Errorf("a foreign origin gets %d, want 403", status)
	}
	b.shows("/clips/"+names["near r1"]+"/a/api/robots", `^200 OK\n.*"r0".*"r1".*"r2"`, true)
	c := b.dial(viewer+"ws", http.Header{"Authorization": {"Bearer one"}})
	c.send(`{"op":"hello"}`)
	c.await(1, `"broker":"clip"`)
	c.send(`{"op":"subscribe","id":"s","condition":"position.x > -999","initial":true}`)
	c.await(1, `"op":"notify".*"robot":"r1"`)
	c.send(`{"op":"command","id":"c","robot":"r1","name":"velocity","args":[0.3,0,0]}`)
	c.await(1, `"id":"c"`)
	b.shows("/api/robots", `"driver":\{`, false)
	b.reload(base)
	c.await(1, "closed")
}
