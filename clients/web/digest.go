package web

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
)

const digestElement = `<meta name="digest" content="%.12x">`

// withDigest writes a digest of all files into index.html, by which an open tab notices an upgrade.
func withDigest(files fs.FS) fs.FS {
	return WithGenerated(files, "index.html", func() ([]byte, error) {
		digest := sha256.New()
		err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			content, err := fs.ReadFile(files, name)
			fmt.Fprintf(digest, "%q %d %s", name, len(content), content)
			return err
		})
		if err != nil {
			return nil, err
		}
		markup, err := fs.ReadFile(files, "index.html")
		blank := fmt.Appendf(nil, digestElement, "")
		return bytes.Replace(markup, blank, fmt.Appendf(nil, digestElement, digest.Sum(nil)), 1), err
	})
}
