// Package failover tests that sessions, stops, holds and faults outlast a crash, a restart or a takeover.
package failover
