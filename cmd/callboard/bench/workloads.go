package bench

// Workloads lists all workloads, by name.
func Workloads() []Workload {
	return []Workload{adhoc(), engine(), first(), match(), multicast(), push(), roam(), simulation(), standby(), tasks()}
}
