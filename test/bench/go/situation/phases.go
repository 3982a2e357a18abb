package main

import "time"

// phases are the milestones of a run, in order.
type phases struct {
	// started: the clients send requests, and the impaired links become slow.
	started milestone
	// stopped: the clients send no further requests.
	stopped milestone
	// healed: all links are fast again.
	healed milestone
}

func newPhases() *phases {
	pending := func() milestone { return milestone{done: make(chan struct{})} }
	return &phases{pending(), pending(), pending()}
}

type milestone struct {
	done chan struct{}
	// at may be read once done is closed.
	at time.Time
}

func (m *milestone) reach() {
	m.at = time.Now()
	close(m.done)
}

func (m *milestone) reached() bool {
	select {
	case <-m.done:
		return true
	default:
		return false
	}
}
