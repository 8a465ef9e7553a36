package rosdef

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func libraryOf(t *testing.T, files map[string]string) *Library {
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	library, err := NewLibrary([]string{dir})
	if err != nil {
		t.Fatal(err)
	}
	return library
}

func TestResolve(t *testing.T) {
	library := libraryOf(t, map[string]string{
		"src/cart/msg/Lift.msg":     "geometry_msgs/Vector3 force\ntools/Fork fork",
		"install/cart/msg/Lift.msg": "geometry_msgs/Vector3  force # N\r\ntools/Fork fork\r\n",
		"tools-main/package.xml":    "<package><name>tools</name></package>",
		"tools-main/msg/Fork.msg":   "\xff\xfeb\x00o\x00o\x00l\x00 \x00u\x00p\x00",
		"src/cart/msg/Twice.msg":    "bool a",
		"old/cart/msg/Twice.msg":    "bool b",
		"src/cart/msg/Bad.msg":      "bool a\nbool",
		"std_msgs/msg/Bool.msg":     "float64 own",
	})
	emptyRange := "00010000" + strings.Repeat("00", 32)
	for _, c := range []struct{ name, carried, sample, want string }{
		{"cart/msg/Lift", "", "", "force.x force.y force.z fork.up"},
		{"cart/Lift", "bool carried", "", "carried"},
		{"cart/Lift", "tools/Fork incomplete", "", "incomplete.up"},
		{"cart/Lift", "module cart { };", "", "fork.up"},
		{"cart/action/Lift", "", "", "fork.up"},
		{"cart/Twice", "", "", "define cart/Twice differently"},
		{"cart/Bad", "", "", `Bad.msg:2: the line is "bool"`},
		{"cart/Absent", "", "", "type cart/Absent has no definition"},
		{"std_msgs/Bool", "", "00010000 01", "data"},
		{"std_msgs/Bool", "", "00010000 0000000000000000", "own"},
		{"sensor_msgs/Range", "", emptyRange, "max_range range;"},
		{"sensor_msgs/Range", "", emptyRange + "00000000", "max_range range variance;"},
	} {
		var sample []byte
		if c.sample != "" {
			sample = unhex(c.sample)
		}
		var got string
		if found, err := library.Resolve(c.name, CDR, c.carried, sample); err != nil {
			got = err.Error()
		} else {
			found.Leaves(func(path string, _ *Type) { got += " " + path })
		}
		if !strings.Contains(got+";", c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestLibraryRefusesAMissingFolder(t *testing.T) {
	if _, err := NewLibrary([]string{filepath.Join(t.TempDir(), "absent")}); err == nil {
		t.Error("no error")
	}
}
