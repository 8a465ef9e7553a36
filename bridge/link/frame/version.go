package frame

import "fmt"

// Version numbers the protocols between brokers: links, pairs and pools. Brokers of different
// versions refuse each other. Raise it whenever a message changes, as DESIGN.md describes.
const Version = 8

// Remedy is the advice for brokers of different versions. Both ends log it, so it names neither.
const Remedy = "run the same release on all brokers (see docs/6-brokers/upgrading.md)"

// CheckVersion returns an error unless another broker speaks Version.
func CheckVersion(version uint64) error {
	if version != Version {
		return fmt.Errorf("the brokers speak protocol versions %d and %d; %s", min(version, Version), max(version, Version), Remedy)
	}
	return nil
}
