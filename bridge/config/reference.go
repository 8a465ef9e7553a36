package config

import _ "embed"

//go:embed reference.toml
var reference string

// Reference returns a valid configuration file that describes every key. Optional keys are
// commented out, and each section starts with a line "### Title".
func Reference() string { return reference }
