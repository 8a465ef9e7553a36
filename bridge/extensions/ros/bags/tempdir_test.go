package bags_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/klauspost/compress/zstd"

	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/recording"
)

func TestCompressedBagExpandsInTheGivenFolder(t *testing.T) {
	plain, err := os.ReadFile("../../../../testdata/bags/breach.mcap")
	if err != nil {
		t.Fatal(err)
	}
	encoder, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	bag := filepath.Join(t.TempDir(), "breach.mcap.zstd")
	if err := os.WriteFile(bag, encoder.EncodeAll(plain, nil), 0o600); err != nil {
		t.Fatal(err)
	}
	tempDir := t.TempDir()
	t.Setenv("TMPDIR", filepath.Join(tempDir, "missing"))
	file, err := bags.OpenWithTempDir(bag, tempDir)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for readers := 1; readers <= 2; readers++ { // the second opens the bag again
		reader, err := file.Reader(recording.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer reader.Close()
		if _, err := reader.Next(); err != nil {
			t.Fatal(err)
		}
		if copies, _ := os.ReadDir(tempDir); len(copies) < readers {
			t.Errorf("%d readers have %d folders", readers, len(copies))
		}
	}
}
