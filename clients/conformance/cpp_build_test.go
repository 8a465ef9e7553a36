//go:build linux

package conformance

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"callboard/clients/cpp"
	"callboard/internal/testing/systemtest"
)

const cppWarnings = "-Wall -Wextra -Werror"

func runTool(t testing.TB, name string, args ...string) {
	t.Helper()
	output, err := exec.Command(systemtest.Program(t, name), args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s", name, args, err, output)
	}
}

// exportCpp writes the files of "callboard library cpp" below a new folder, and returns that folder.
func exportCpp(t testing.TB, subfolder string) string {
	root := t.TempDir()
	if err := os.CopyFS(filepath.Join(root, subfolder), cpp.Package); err != nil {
		t.Fatal(err)
	}
	return root
}

// cppBySubdirectory returns the CMake lines that provide the library, as do the next two.
func cppBySubdirectory(t testing.TB) string {
	return fmt.Sprintf("add_subdirectory(%q callboard)", exportCpp(t, "."))
}

func cppByFetchContent(t testing.TB, subfolder string) string {
	root := exportCpp(t, subfolder)
	runTool(t, "git", "-C", root, "init", "--initial-branch=main")
	runTool(t, "git", "-C", root, "add", ".")
	runTool(t, "git", "-C", root, "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--no-gpg-sign", "-m", "Add the library")
	options := fmt.Sprintf("GIT_REPOSITORY %q GIT_TAG main", "file://"+root)
	if subfolder != "." {
		options += " SOURCE_SUBDIR " + subfolder
	}
	return "include(FetchContent)\nFetchContent_Declare(callboard " + options + ")\nFetchContent_MakeAvailable(callboard)"
}

func cppByInstall(t testing.TB) string {
	source := exportCpp(t, ".")
	build := filepath.Join(source, "build")
	prefix := t.TempDir()
	runTool(t, "cmake", "-S", source, "-B", build, "-DCMAKE_CXX_FLAGS="+cppWarnings)
	runTool(t, "cmake", "--build", build)
	runTool(t, "cmake", "--install", build, "--prefix", prefix)
	if err := os.RemoveAll(source); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("set(CMAKE_PREFIX_PATH %q)\nfind_package(callboard 0.6 REQUIRED)", prefix)
}

// configureCpp creates a user's project with a program for each source, and returns its build folder.
func configureCpp(t testing.TB, provideLibrary, flags string, sources ...string) string {
	project := "cmake_minimum_required(VERSION 4.4)\nproject(user CXX)\n" + provideLibrary + "\n"
	for _, source := range sources {
		path, err := filepath.Abs(filepath.Join("../cpp", source))
		if err != nil {
			t.Fatal(err)
		}
		name := strings.TrimSuffix(filepath.Base(source), ".cpp")
		project += fmt.Sprintf("add_executable(%s %q)\ntarget_link_libraries(%[1]s PRIVATE callboard::callboard)\n", name, path)
	}
	root := t.TempDir()
	if err := os.WriteFile(filepath.Join(root, "CMakeLists.txt"), []byte(project), 0o600); err != nil {
		t.Fatal(err)
	}
	build := filepath.Join(root, "build")
	runTool(t, "cmake", "-S", root, "-B", build, "-DCMAKE_CXX_FLAGS="+cppWarnings+" "+flags)
	return build
}

func buildCpp(t testing.TB, provideLibrary, flags string, sources ...string) string {
	build := configureCpp(t, provideLibrary, flags, sources...)
	runTool(t, "cmake", "--build", build)
	return build
}

// cppLibrary runs the driver of a build. Any report of a sanitizer fails the test.
func cppLibrary(build string) library {
	return library{name: "cpp", command: func(t testing.TB) *exec.Cmd {
		reports := filepath.Join(t.TempDir(), "report")
		t.Cleanup(func() {
			files, _ := filepath.Glob(reports + "*")
			for _, file := range files {
				text, _ := os.ReadFile(file)
				t.Errorf("%s", text)
			}
		})
		cmd := exec.Command(filepath.Join(build, "driver"))
		cmd.Env = append(os.Environ(), "ASAN_OPTIONS=log_path="+reports, "TSAN_OPTIONS=log_path="+reports)
		return cmd
	}}
}
