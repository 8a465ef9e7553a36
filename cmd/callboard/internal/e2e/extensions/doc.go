// Package extensions tests the commands for rules, experiments, tasks, the standby and NATS.
package extensions
