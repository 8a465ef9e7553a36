package problem

import (
	"bytes"
	"testing"
	"unicode/utf8"
)

func FuzzDecodeText(f *testing.F) {
	for _, seed := range []string{"", "a", "\ufeffa", "\xff\xfea\x00\x00\xd8", "\x00a\x00b", "\xfe\xff\x00"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		text, encoding := DecodeText(data)
		if encoding == "" && !bytes.Equal(text, data) || encoding != "" && !utf8.Valid(text) {
			t.Errorf("DecodeText(%q) = %q, %q; want the input unchanged, or valid UTF-8", data, text, encoding)
		}
	})
}
