package worlds

// MostPatrols is the former name of [MaxPatrols].
//
// Deprecated: Use [MaxPatrols].
func MostPatrols() int { return MaxPatrols() }
