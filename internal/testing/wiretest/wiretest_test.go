package wiretest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAChangeNeedsAHigherVersion(t *testing.T) {
	file := filepath.Join(t.TempDir(), "wire.schema")
	if err := os.WriteFile(file, []byte("version 6\n1 bool A\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		version   int
		line      string
		mayUpdate bool
		want      string
	}{
		{6, "1 bool A", false, "<nil>"},
		{6, "1 text A", true, "raise frame.Version"},
		{7, "1 text A", false, "CALLBOARD_UPDATE_WIRE=1"},
		{7, "1 text A", true, "<nil>"},
		{7, "1 text A", false, "<nil>"},
		{7, "1 bool A", true, "raise frame.Version"},
	} {
		if err := compare(file, step.version, []string{step.line}, step.mayUpdate); !strings.Contains(fmt.Sprint(err), step.want) {
			t.Errorf("%+v: %v", step, err)
		}
	}
}
