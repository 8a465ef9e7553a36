// Package manual tests the manual's examples, the help, the reference pages and the packages.
package manual
