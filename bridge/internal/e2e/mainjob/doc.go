// Package mainjob tests Player sessions, conditions, delivery, roaming and replay on whole brokers.
package mainjob
