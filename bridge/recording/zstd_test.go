package recording_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/klauspost/compress/zstd"

	"callboard/bridge/recording"
)

// TestCutZstdLogIsDamaged cuts a log of many blocks, which must not pass for a complete one.
func TestCutZstdLogIsDamaged(t *testing.T) {
	var log bytes.Buffer
	for i := range 10000 {
		fmt.Fprintf(&log, "%d.000 16777343 6665 position2d 00 001 001 %d 0 0 0.5 0 0 0\n", i+1, i*i%997)
	}
	encoder, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	packed := encoder.EncodeAll(log.Bytes(), nil)
	for _, size := range []int{len(packed), len(packed) - 2, len(packed) / 2} {
		name := filepath.Join(t.TempDir(), "run.log.zst")
		if err := os.WriteFile(name, packed[:size], 0o600); err != nil {
			t.Fatal(err)
		}
		file, err := recording.Open(name)
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		damage, err := file.Damage(nil)
		if err != nil {
			t.Fatal(err)
		}
		if isCut := size < len(packed); file.Format() != recording.Log || damage.Unknown != isCut {
			t.Errorf("%d of %d bytes: got a %s with damage %+v", size, len(packed), file.Format(), damage)
		}
	}
}
