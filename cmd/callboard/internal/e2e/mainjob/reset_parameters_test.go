package mainjob

import (
	"bytes"
	"os"
	"testing"
	"time"

	"callboard/bridge/recording"
)

func TestEachTrialHasItsParameters(t *testing.T) {
	files := threeResets(t, "whole.log", false)
	world := new(recording.World).WithParameters(recording.Parameters{"cave": {"SIZE": "0.4"}})
	var zipped bytes.Buffer
	if err := world.WriteZip(&zipped, time.Unix(1e9, 0)); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(recording.WorldName(files[0]), zipped.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	expectQuery(t, files, "--measure x=position.x --per-world --json", `^0 (.*"parameters":\{"SIZE":"0\.4"\}.*\n){3}`)
}
