package store

// Sync commits all batches appended so far, so that they survive a power cut. Concurrent
// callers share a commit, and Append does not wait for it.
func (s *Store) Sync() error {
	batch, _ := s.Kept()
	s.committing.Lock()
	defer s.committing.Unlock()
	s.mu.Lock()
	committed := s.plan == nil && s.planned >= batch
	s.mu.Unlock()
	if committed {
		return nil
	}
	err := s.commitAll()
	if err != nil {
		s.wakeUp() // Run retries
	}
	return err
}
