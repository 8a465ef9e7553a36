package node

import (
	"callboard/bridge/node/internal/listing"
	"callboard/bridge/robots/blind"
)

// The elements of lists.
type (
	Robot         = listing.Robot         // a robot, and where it is read
	Broker        = listing.Broker        // a broker and its load
	OtherBroker   = listing.OtherBroker   // a broker that did not answer
	Coverage      = listing.Coverage      // the area in which clients connect to a broker
	Neighbour     = listing.Neighbour     // a configured broker, and the link to it
	Segment       = listing.Segment       // a neighbour's use of multicast
	Session       = listing.Session       // a client at its edge broker
	Subscription  = listing.Subscription  // a subscription of one client
	Sequence      = listing.Sequence      // the progress of one client's notifications from one source
	Numbering     = listing.Numbering     // the last numbers of one client's sequences at one source broker
	SkippedClient = listing.SkippedClient // a client whose tests were skipped because matching fell behind
)

// BlindSummary lists for which robots a condition lacks an input, and why.
type BlindSummary = blind.Summary
