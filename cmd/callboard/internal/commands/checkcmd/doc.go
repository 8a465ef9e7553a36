// Package checkcmd implements check, which validates files and conditions.
package checkcmd
