package check

import (
	"os"
	"path/filepath"
	"testing"

	"callboard/internal/charset"
)

func TestMapInUTF16WithoutMark(t *testing.T) {
	name := filepath.Join(t.TempDir(), "map.yaml")
	if err := os.WriteFile(name, []byte("i\x00m\x00a\x00g\x00e\x00:\x00"), 0o600); err != nil {
		t.Fatal(err)
	}
	var findings []Finding
	checker := Checker{Open: os.ReadFile, Report: func(f Finding) { findings = append(findings, f) }}
	if err := checker.File(name); err != nil || len(findings) != 1 {
		t.Fatalf("got %v and the findings %v, want one finding", err, findings)
	}
	if got, want := findings[0].Problem.Error(), name+":1:2: "+charset.NULMessage; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
