package safefile

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"
)

func TestReadText(t *testing.T) {
	wide := func(order binary.AppendByteOrder, s string) string {
		var b []byte
		for _, unit := range utf16.Encode([]rune(s)) {
			b = order.AppendUint16(b, unit)
		}
		return string(b)
	}
	const token = "sécret-0123456789\r\n"
	for name, c := range map[string]struct{ file, want string }{
		"UTF-8":          {token, token},
		"UTF-8 with BOM": {"\ufeff" + token, token},
		"UTF-16LE":       {wide(binary.LittleEndian, "\ufeff"+token), token},
		"UTF-16BE":       {wide(binary.BigEndian, "\ufeff"+token), token},
		"empty UTF-16":   {"\xff\xfe", ""},
		"Latin-1":        {"s\xe9cret", "s\xe9cret"},
	} {
		path := filepath.Join(t.TempDir(), "token")
		if err := os.WriteFile(path, []byte(c.file), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, read := range []func(string, int64) ([]byte, error){ReadText, ReadNamedText} {
			if got, err := read(path, 100); err != nil || string(got) != c.want {
				t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
			}
		}
	}
}

func TestReadTextRefusesUndecodableFile(t *testing.T) {
	for file, want := range map[string]string{
		"a\x00b\x00":            "token:1:2: found a NUL byte",
		"\x00a\x00b":            "token:1:1: found a NUL byte",
		"\xff\xfea\x00\x00\xd8": "token:1:2: found an invalid UTF-16 character",
	} {
		path := filepath.Join(t.TempDir(), "token")
		if err := os.WriteFile(path, []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadText(path, 100); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %q, %v; want %s", file, got, err, want)
		}
	}
}
