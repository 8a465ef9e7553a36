package regular

import (
	"encoding/binary"
	"os"
	"path/filepath"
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
	const key = "\x9c\x41\x07\xe2\x55\x10\xb3\x7a\x21\x8f\xc4\x66\x02\x39"
	for name, c := range map[string]struct{ file, want string }{
		"UTF-8":                  {token, token},
		"UTF-8 with BOM":         {"\ufeff" + token, token},
		"UTF-16LE":               {wide(binary.LittleEndian, "\ufeff"+token), token},
		"UTF-16BE":               {wide(binary.BigEndian, "\ufeff"+token), token},
		"UTF-16LE without BOM":   {wide(binary.LittleEndian, token), token},
		"UTF-16BE without BOM":   {wide(binary.BigEndian, token), token},
		"empty UTF-16":           {"\xff\xfe", ""},
		"binary key like UTF-16": {"\xff\xfe" + key, "\xff\xfe" + key},
		"binary key like UTF-8":  {"\ufeff" + key, "\ufeff" + key},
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
