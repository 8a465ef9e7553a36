package tempdir

import (
	"os"

	"golang.org/x/sys/windows"
)

// shareWithChildren has nothing to do, because claim notices any open file of a child process.
func shareWithChildren(*os.File) error { return nil }

// claim reports whether a folder is abandoned, and returns the path to remove. Windows does not
// rename a folder while the lock file, or any other file in it, is open.
func claim(dir string) (string, bool) {
	file := openLockFile(dir)
	if file == nil {
		return "", false
	}
	file.Close()
	claimed := dir + "-abandoned"
	return claimed, os.Rename(dir, claimed) == nil
}

func haveSameOwner(a, b string) bool {
	first := ownerOf(a)
	return first != "" && first == ownerOf(b)
}

// ownerOf returns the security identifier of a file's owner, or "" if it is unknown.
func ownerOf(path string) string {
	security, err := windows.GetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, windows.OWNER_SECURITY_INFORMATION)
	if err != nil || security == nil {
		return ""
	}
	owner, _, err := security.Owner()
	if err != nil || owner == nil {
		return ""
	}
	return owner.String()
}
