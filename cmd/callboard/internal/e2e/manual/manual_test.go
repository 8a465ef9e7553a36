package manual

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"io/fs"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/systemtest"
)

// manualBlock is a fenced code block with the directives above it.
// docs/contributing/writing-examples.md describes the directives.
type manualBlock struct {
	line           int
	language, text string
	directives     map[string][]string
}

func (b manualBlock) has(directive string) bool { return b.directives[directive] != nil }

// manualBlocks returns a page's blocks in one language, except skipped ones.
func manualBlocks(t *testing.T, page, language string) (blocks []manualBlock) {
	t.Helper()
	text := commandtest.ReadMarkdown(t, page)
	for _, m := range commandtest.FencedBlock.FindAllStringSubmatchIndex(text, -1) {
		b := manualBlock{1 + strings.Count(text[:m[4]], "\n"), text[m[4]:m[5]], text[m[6]:m[7]], map[string][]string{}}
		for line := range strings.Lines(text[m[2]:m[3]]) {
			d := commandtest.BlockDirective.FindStringSubmatch(line)
			if d == nil {
				t.Fatalf("%s:%d: unknown directive %s", page, b.line, line)
			}
			b.directives[d[1]+d[3]] = append(b.directives[d[1]+d[3]], d[2])
		}
		switch {
		case b.has("skip"):
		case b.language != "sh" && regexp.MustCompile(`(?m)^((build/)?callboard|make|go run|go tool) `).MatchString(b.text):
			t.Errorf("%s:%d: commands in a block that is not marked sh", page, b.line)
		case b.language != language:
		case b.has("continue") && len(blocks) > 0:
			last := &blocks[len(blocks)-1]
			last.text += b.text
			for name, values := range b.directives {
				last.directives[name] = append(last.directives[name], values...)
			}
		default:
			blocks = append(blocks, b)
		}
	}
	return blocks
}

// exampleKeyPair returns httptest's certificate and key as PEM, by file extension.
func exampleKeyPair(t *testing.T) map[string]string {
	t.Helper()
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	return map[string]string{
		".crt": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})),
		".key": string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})),
	}
}

// TestManualSnippets passes every configuration and condition to callboard check, which must not even warn.
func TestManualSnippets(t *testing.T) {
	systemtest.Require(t)
	dir := t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "worlds"), os.DirFS("../../../../../worlds")); err != nil {
		t.Fatal(err)
	}
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("zones.toml", "[zones]\ndock = [[0, 0], [2, 0], [2, 1]]\n")
	pems := exampleKeyPair(t)
	secretFile := regexp.MustCompile(`"(\w+\.(?:key|crt|token|creds))"`)
	for _, page := range commandtest.ManualPages(t) {
		check := func(b manualBlock, args ...string) {
			cmd := exec.CommandContext(t.Context(), "callboard", append([]string{"check"}, args...)...)
			cmd.Dir = dir
			if out, err := cmd.CombinedOutput(); err != nil || strings.Contains(string(out), "warning: ") {
				t.Errorf("%s:%d: %v\n%s", page, b.line, err, out)
			}
		}
		for _, b := range manualBlocks(t, page, "toml") {
			for _, m := range secretFile.FindAllStringSubmatch(b.text, -1) {
				write(m[1], cmp.Or(pems[filepath.Ext(m[1])], "a-secret-for-the-examples"))
			}
			write("example.toml", b.text)
			check(b, "example.toml")
		}
		for _, b := range manualBlocks(t, page, "condition") {
			args := []string{"--config", "zones.toml"}
			for line := range strings.Lines(b.text) {
				args = append(args, "--condition", strings.TrimSpace(line))
			}
			check(b, args...)
		}
	}
}

// markdownAnchors returns the anchors that GitHub gives to a page's headings.
func markdownAnchors(text string) (anchors []string) {
	punctuation := regexp.MustCompile(`\]\(.*?\)|[^\pL\pN_ -]`)
	seen := map[string]int{}
	for _, m := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(commandtest.FencedBlock.ReplaceAllString(text, ""), -1) {
		anchor := strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-")
		if seen[anchor]++; seen[anchor] > 1 {
			anchor += "-" + strconv.Itoa(seen[anchor]-1)
		}
		anchors = append(anchors, anchor)
	}
	return anchors
}

// TestManualLinks checks the relative links and anchors of every Markdown file.
func TestManualLinks(t *testing.T) { checkMarkdownLinks(t, "../../../../..") }

func checkMarkdownLinks(t *testing.T, root string) {
	code := regexp.MustCompile("`[^`]*`")
	link := regexp.MustCompile(`(?m)(?:\]\(|^\[[^]^]+\]: +)([^)\s]+)`)
	err := filepath.WalkDir(root, func(page string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir() && slices.Contains([]string{".git", ".venv", "build", "node_modules"}, e.Name()):
			return fs.SkipDir
		case filepath.Ext(page) != ".md":
			return nil
		}
		prose := code.ReplaceAllString(commandtest.FencedBlock.ReplaceAllString(commandtest.ReadMarkdown(t, page), ""), "")
		for _, m := range link.FindAllStringSubmatch(prose, -1) {
			checkMarkdownLink(t, page, m[1])
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func checkMarkdownLink(t *testing.T, page, link string) {
	t.Helper()
	u, err := url.Parse(link)
	if err != nil {
		t.Errorf("%s: %v", page, err)
		return
	}
	if u.IsAbs() {
		return
	}
	target := page
	if u.Path != "" {
		target = filepath.Join(filepath.Dir(page), u.Path)
	}
	if _, err := os.Stat(target); err != nil {
		t.Errorf("%s: broken link %s", page, link)
	} else if u.Fragment != "" && filepath.Ext(target) == ".md" && !slices.Contains(markdownAnchors(commandtest.ReadMarkdown(t, target)), u.Fragment) {
		t.Errorf("%s: no heading for %s", page, link)
	}
}

// TestManualFrontPage checks that the README is short, and that an index links to every page.
func TestManualFrontPage(t *testing.T) {
	text := commandtest.ReadMarkdown(t, "../../../../../README.md")
	if words := len(strings.Fields(text)); words > 1000 {
		t.Errorf("the README has %d words; the limit is 1000", words)
	}
	if !strings.Contains(text, "(docs/README.md)") {
		t.Error("the README does not link to the manual's index")
	}
	const docs = "../../../../../docs/"
	index := commandtest.ReadMarkdown(t, docs+"README.md")
	extensions := commandtest.ReadMarkdown(t, docs+"extensions/README.md")
	for _, page := range commandtest.ManualPages(t) {
		name, isInManual := strings.CutPrefix(filepath.ToSlash(page), docs)
		extension, isExtension := strings.CutPrefix(name, "extensions/")
		isListed := strings.Contains(index, "("+name) || isExtension && strings.Contains(extensions, "("+extension)
		if isInManual && name != "README.md" && !isListed {
			t.Errorf("no index links to docs/%s", name)
		}
	}
}
