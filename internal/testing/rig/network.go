package rig

import "fmt"

// Mesh starts the brokers b0, b1 and so on, one for each text, and links each with all others.
// Every broker holds the registry. A text continues the table [broker].
func (r *Rig) Mesh(texts ...string) []*Broker {
	r.Helper()
	return r.link(texts, `mode = "every"`, len(texts))
}

// Row is like Mesh, but links each broker only with the next. b0 holds the registry.
func (r *Rig) Row(texts ...string) []*Broker {
	r.Helper()
	return r.link(texts, `broker = "b0"`, 1)
}

// link starts brokers that are neighbours if their numbers differ by reach at most.
func (r *Rig) link(texts []string, registry string, reach int) []*Broker {
	r.Helper()
	var links []string
	for range texts {
		links = append(links, r.FreeAddress())
	}
	var brokers []*Broker
	for i, text := range texts {
		text = fmt.Sprintf("links = %q\n%s[registry]\n%s\n", links[i], text, registry)
		for other, address := range links {
			if other != i && max(other-i, i-other) <= reach {
				text += neighbourTable(fmt.Sprint("b", other), address)
			}
		}
		brokers = append(brokers, r.Broker(fmt.Sprint("b", i), text))
	}
	return brokers
}

func neighbourTable(id, address string) string {
	return fmt.Sprintf("[[neighbour]]\nid = %q\naddress = %q\n", id, address)
}
