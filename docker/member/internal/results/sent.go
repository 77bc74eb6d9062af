package results

// A declared event is a version, and anybody with the gossip key can send another one. So the member notes what each of
// its handlers has been sent since it last ran the declared event.

import (
	"fmt"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/group"
	"serf-member/internal/logs"
)

// The last event of a declared name that Serf has given to a handler. It has no digest if there was none.
type sentEvent struct {
	Digest string
	// Masked.
	Beginning    string
	HasSucceeded bool
}

func sentPath(handler, name string) string {
	return container.RunPath("sent-" + Digest([]byte(handler+" "+name)))
}

func (s sentEvent) save(handler, name string) {
	logs.WarnOf(disk.WriteJSON(sentPath(handler, name), s, 0o600), "the member may report another payload than it has run")
}

// NoteDeclared is for a handler that is about to run a declared event.
func NoteDeclared(handler, name string) { sentEvent{}.save(handler, name) }

// IsDeclared says whether the handler has run a declared event with this name.
func IsDeclared(handler, name string) bool { return disk.Exists(sentPath(handler, name)) }

// NoteSent is for a run that has ended.
func (r Run) NoteSent(name, maskedPayload string) {
	sentEvent{r.Payload, Beginning(maskedPayload), r.State == "succeeded"}.save(r.Handler, name)
}

// SentInstead returns the beginning of the payload with which a sent event has undone this declared one.
func SentInstead(event group.Event) (beginning string, isUndone bool) {
	for handler := range event.Handlers {
		var sent sentEvent
		disk.ReadJSON(sentPath(handler, event.Name), &sent)
		isHarmless := sent.HasSucceeded && sent.Digest == Digest([]byte(event.Payload))
		if sent.Digest != "" && !isHarmless {
			return sent.Beginning, true
		}
	}
	return "", false
}

// Beginning shortens a payload for a message.
func Beginning(payload string) string { return fmt.Sprintf("%.60s", payload) }
