package web_test

import (
	"context"
	"fmt"
	"net/url"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// testHighestSpeed compares the poses with query at the slider's time, while the recording loops.
func testHighestSpeed(t *testing.T, chromium context.Context) {
	dir := built(t)
	file := twoTrials(t)
	q := queryResults{poses: queried(t, dir, file, "position.time >= 0", selectPose...)}
	p := visit(t, chromium, command(t, dir, 1, "view", file, "--paused", "--speed", "max", "--listen", "127.0.0.1:0")[0])
	p.until(`window.callboard?.isMomentShown`)
	p.do(`const label = document.querySelector("#replay-time");
		window.seen = [];
		new MutationObserver(() => {
			if (document.querySelector("#map").getAttribute("aria-busy") === "true") return;
			seen.push({ Label: label.textContent, Poses: Object.fromEntries(callboard.robots.map((r) => [r.name, { X: r.x, Y: r.y, Yaw: r.yaw }])) });
		}).observe(label, { childList: true, characterData: true, subtree: true })`)
	p.do(togglePlayback)
	p.until(`seen.length >= 8`)
	for _, got := range value[[]struct {
		Label string
		Poses map[string]pose
	}](p, `seen`) {
		var named moment
		if _, err := fmt.Sscanf(got.Label, "%f s in trial %d of 2", &named.Time, &named.Trial); err != nil {
			t.Fatalf("the time is %q: %v", got.Label, err)
		}
		if diff := cmp.Diff(q.stateAt(named).Poses, got.Poses, cmpopts.EquateApprox(0, 1e-9)); diff != "" {
			t.Fatalf("at %s (-query +web UI):\n%s", got.Label, diff)
		}
	}
}

// testBlindInAPause opens a recording whose readings the broker has not had yet. Only the missing device is a true cause.
func testBlindInAPause(t *testing.T, chromium context.Context) {
	address := command(t, built(t), 1, "view", twoTrials(t), "--paused", "--listen", "127.0.0.1:0")[0]
	p := visit(t, chromium, address+"/#"+url.Values{"condition": {"laser.min < 0.5", "bumper.any"}}.Encode())
	p.until(`window.callboard?.isMomentShown && callboard.subscriptions.filter((s) => s.live).length === 2`)
	p.says(`.card[data-id="w2"] .blind`, "Blind for port-6665, port-6666: no bumper")
	if got := value[string](p, `document.querySelector('.card[data-id="w1"] .blind').textContent`); got != "" {
		t.Errorf("the card says %q, want no warning", got)
	}

	shown := value[[]int](p, `Promise.all([import("/page/blind.js"), import("/page/pauses.js")]).then(([{ blindCauses }, { Pauses }]) => {
		const watch = { subscription: { blind: [{ cause: "no_reading" }] } }, pauses = new Pauses();
		blindCauses(watch, pauses);
		return [true, false, true].map((isPaused) => { pauses.setRecording(isPaused); return blindCauses(watch, pauses).length; });
	})`)
	if diff := cmp.Diff([]int{0, 1, 1}, shown); diff != "" {
		t.Errorf("causes before, during and after playback (-want +got):\n%s", diff)
	}
}
