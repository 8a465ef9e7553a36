// Package driving groups the packages that assign devices to a robot, carry commands to it, hold it and stop
// it. They import no other group but support.
package driving
