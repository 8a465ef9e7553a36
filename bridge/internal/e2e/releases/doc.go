// Package releases opens the data of earlier releases, and runs broker processes beside those of the last
// one.
package releases
