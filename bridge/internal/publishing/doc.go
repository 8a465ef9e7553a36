// Package publishing groups the packages of the extension that lets programs publish readings. They may
// import driving and support.
package publishing
