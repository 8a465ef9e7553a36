// Package releases opens the data of earlier releases, and runs broker processes beside those of the last
// one. The tests of standing holds are here too, because they use the same deployments.
package releases
