// Package driving groups the packages that carry commands to a robot, hold it and stop it. They may import
// support, and the public packages config and why.
package driving
