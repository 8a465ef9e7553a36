//go:build quick

package experiment

// The quick build leaves out the statistics library and refuses --summary.

func wilsonInterval(int, int) *Interval { return nil }

func estimate([]float64) Estimate { return Estimate{} }
