package matrixtest

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/BurntSushi/toml"
)

// extraRecipes use features with a memory, for which the manual has no whole rule.
var extraRecipes = map[string]string{
	"stop-topic": stopRule("stop-topic", `topic("stop").data`),
	"rest":       stopRule("rest", "once(position.stall, 12)"),
	"count":      stopRule("count", "count_over(position.stall, 12) >= 3"),
	"all-rest":   stopRule("all-rest", "fleet_count(once(position.stall, 12)) > 0"),
	"hysteresis": stopRule("hysteresis", "since(laser.min < 2, laser.min < 1)"),
	"ignore":     stopRule("ignore", "laser.min < 1") + "blind = 'ignore'\n",
	"for":        stopRule("for", "laser.min < 1") + "for = 1.5\n",

	"guessed-lift": stopRule("guessed-lift", `topic("lift").height > 5`),
	"guessed-door": stopRule("guessed-door", `!other("door", custom.open)`) + "robots = ['r*']\ntimeout = 1\n",
}

func stopRule(name, when string) string {
	return fmt.Sprintf("[[rule]]\nname = %q\nwhen = %q\nlimit = { speed = 0, turn = 0 }\n", name, when)
}

var tomlBlock = regexp.MustCompile("(?s)```toml\n(.*?)```")

// loadRecipes returns the whole TOML block of each limit and latch, by the rule's name.
var loadRecipes = sync.OnceValues(func() (map[string]string, error) {
	root := os.DirFS("../../../..")
	recipes := maps.Clone(extraRecipes)
	visit := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".md") {
			return err
		}
		page, err := fs.ReadFile(root, path)
		if err != nil {
			return err
		}
		if err := addRecipes(recipes, string(page)); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		return nil
	}
	if err := fs.WalkDir(root, "README.md", visit); err != nil {
		return nil, err
	}
	return recipes, fs.WalkDir(root, "docs", visit)
})

func addRecipes(recipes map[string]string, page string) error {
	for _, match := range tomlBlock.FindAllStringSubmatch(page, -1) {
		block := match[1]
		if !strings.Contains(block, "[[rule]]") {
			continue
		}
		var tables struct {
			Rule []struct {
				Name  string
				Limit map[string]any
				Latch bool
			}
		}
		if _, err := toml.Decode(block, &tables); err != nil {
			return err
		}
		for _, rule := range tables.Rule {
			if rule.Limit == nil && !rule.Latch {
				continue
			}
			if other, isTaken := recipes[rule.Name]; isTaken && other != block {
				return fmt.Errorf("another recipe is named %q too", rule.Name)
			}
			recipes[rule.Name] = block
		}
	}
	return nil
}

func TestEveryRecipeHasSituations(t *testing.T) {
	recipes, err := loadRecipes()
	if err != nil {
		t.Fatal(err)
	}
	for recipe := range recipes {
		if extraRecipes[recipe] != "" {
			continue
		}
		for _, name := range []string{"clear", "active", "imminent", "dead", "hung"} {
			if _, found := findSituation(recipe + "/" + name); !found {
				t.Errorf("add the situation %s/%s to situations_test.go", recipe, name)
			}
		}
	}
	for _, s := range situations {
		if recipes[s.recipe] == "" {
			t.Errorf("the manual has no recipe for %s", s)
		}
	}
}

func findSituation(name string) (situation, bool) {
	i := slices.IndexFunc(situations, func(s situation) bool { return s.String() == name })
	if i < 0 {
		return situation{}, false
	}
	return situations[i], true
}
