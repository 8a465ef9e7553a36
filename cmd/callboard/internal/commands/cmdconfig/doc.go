// Package cmdconfig turns the flags that name configurations, robots and worlds into a scenario.
package cmdconfig
