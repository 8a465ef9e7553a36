package bench

// Workloads lists all workloads, by name.
func Workloads() []Workload {
	return []Workload{
		adhoc(), direct(), engine(), match(), multicast(),
		push(), roam(), simulation(), standby(), tasks(),
	}
}
