// Package clips groups the packages of the extension that records a clip when a rule becomes active. They
// import no other group but support.
package clips
