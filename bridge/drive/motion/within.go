package motion

// Within returns a velocity within all limits, as a Machine would send it.
func Within(v Twist, limits []Limit) Twist {
	v, _, _ = reduce(v, 0, limits)
	return v
}
