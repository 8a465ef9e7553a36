// Package readings groups the packages that prepare readings for matching, and that find the robots whose
// readings are missing. They may import driving, remembered and support.
package readings
