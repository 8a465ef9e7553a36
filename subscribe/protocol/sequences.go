package protocol

import "strings"

// SequencesOf, followed by a client ID, is the List.What that asks for the last numbers of that client's sequences.
const SequencesOf = "sequences/"

// SequencesClient returns the client whose sequences a List.What asks for.
func SequencesClient(what string) (client string, found bool) {
	client, found = strings.CutPrefix(what, SequencesOf)
	return client, found && client != ""
}
