//go:build quick

package experiment

// The quick build leaves out the statistics library, which is slow to compile, and refuses --summary.

func wilsonInterval(int, int) *Interval { return nil }

func estimate([]float64) Estimate { return Estimate{} }
