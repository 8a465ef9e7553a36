package recording_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"strings"
	"testing"

	"callboard/bridge/recording"
)

func TestTarArchiveIsNamed(t *testing.T) {
	const log = "## Player version 3.0.2\n1 0 6665 aio 0 1 1 1 7\n"
	for _, format := range []tar.Format{tar.FormatGNU, tar.FormatUSTAR} {
		var plain, zipped bytes.Buffer
		archive := tar.NewWriter(&plain)
		headerErr := archive.WriteHeader(&tar.Header{Name: "a.log", Size: int64(len(log)), Format: format})
		_, err := archive.Write([]byte(log))
		if err := errors.Join(headerErr, err, archive.Close()); err != nil {
			t.Fatal(err)
		}
		compressor := gzip.NewWriter(&zipped)
		if _, err := compressor.Write(plain.Bytes()); err != nil || compressor.Close() != nil {
			t.Fatal(err)
		}
		for _, data := range [][]byte{plain.Bytes(), zipped.Bytes()} {
			_, err := recording.New(recording.Config{R: bytes.NewReader(data), Size: int64(len(data))})
			if err == nil || !strings.Contains(err.Error(), "is a tar archive") {
				t.Errorf("%v: got %v", format, err)
			}
		}
	}
}
