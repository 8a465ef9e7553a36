package condition

// MostGuards is the former name of [MaxGuards].
//
// Deprecated: Use [MaxGuards].
const MostGuards = MaxGuards
