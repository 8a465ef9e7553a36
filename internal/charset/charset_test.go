package charset

import (
	"bytes"
	"io"
	"testing"
	"testing/iotest"
)

func TestDecode(t *testing.T) {
	for _, c := range []struct{ data, marked, want string }{
		{"", "", ""},
		{"é", "", "é"},
		{"\xe9", "", "\xe9"},
		{"\ufeff", UTF8, ""},
		{"\ufeffé\ufffd", UTF8, "é\ufffd"},
		{"\xff\xfe", UTF16, ""},
		{"\xff\xfe\xe9\x00\x3e\xd8\x16\xdd", UTF16, "é🤖"},
		{"\xfe\xff\x00\xe9\xd8\x3e\xdd\x16", UTF16, "é🤖"},
	} {
		if got := Marked([]byte(c.data)); got != c.marked {
			t.Errorf("Marked(%q) = %q, want %q", c.data, got, c.marked)
		}
		if got, invalid := Decode("f", []byte(c.data)); invalid != nil || string(got) != c.want {
			t.Errorf("Decode(%q) = %q, %v; want %q", c.data, got, invalid, c.want)
		}
	}
}

func TestDecodeReportsThePlace(t *testing.T) {
	for data, want := range map[string]string{
		"a\néb\x00":                     "f:2:3: " + NULMessage,
		"\xff\xfe\x00\x00a\x00\x00\x00": "f:1:1: " + NULMessage, // UTF-32
		"\xff\xfe\n\x00a\x00\x00\xd8":   "f:2:2: " + InvalidUTF16Message,
		"\xfe\xff\x00a\x00":             "f:1:2: " + InvalidUTF16Message,
		"\ufeff\ufeffa":                 "f:1:1: found a second byte order mark",
	} {
		if got, invalid := Decode("f", []byte(data)); invalid == nil || invalid.Error() != want {
			t.Errorf("Decode(%q) = %q, %v; want %s", data, got, invalid, want)
		}
	}
}

// FuzzDecodeText checks that data without a mark is unchanged, and that a stream gives the same text.
func FuzzDecodeText(f *testing.F) {
	for _, seed := range []string{"", "a", "\ufeffa", "\xff\xfea\x00\x00\xd8", "\x00a\x00b", "\xfe\xff\x00"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		text := Convert(data)
		if Marked(data) == "" && !bytes.Equal(text, data) {
			t.Errorf("Convert(%q) = %q, want the input", data, text)
		}
		streamed, err := io.ReadAll(NewReader(iotest.OneByteReader(bytes.NewReader(data))))
		if err != nil || !bytes.Equal(streamed, text) {
			t.Errorf("NewReader(%q) gives %q, %v; want %q", data, streamed, err, text)
		}
	})
}
