// Package driving tests on whole brokers that a velocity ends with its program, that its duration
// counts the robot's time, and how a program reads and waits.
package driving
