package results

// A Serf query could not fetch the record: it waits in the handlers' queue, even for clients of the RPC, it runs the users'
// handlers for all queries, and other stacks could read the output. So a member answers datagrams of its own. They are
// encrypted with the RPC token, which only the members of one stack share, and anything else gets no reply.

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/events"
	"serf-member/internal/group"
	"serf-member/internal/logs"
)

// A question is about one event or query.
type question struct {
	// As in "user:deploy".
	Event string
	// The digest.
	Payload string
	// The sender's Lamport clock before and after the event. They differ by one, unless another event arrived at that moment.
	From, To int
	// Empty for a mere question.
	Action Action
	// The events that the settings declare for the member, after Digested. Nil stands for those in its group's file.
	Events []group.Event
}

// Digested returns the events with digests in place of their payloads, which may not fit into a datagram.
func Digested(events []group.Event) []group.Event {
	digested := slices.Clone(events)
	for index, event := range digested {
		digested[index].Payload = Digest([]byte(event.Payload))
	}
	return digested
}

// An Action is what a deployment wants a member to do, mostly about the declared events; see lib/cluster/events/states.ts.
type Action string

// Any other one only repeats failed events at once.
const (
	Take            Action = "take"
	WithdrawAndTake Action = "withdraw and take"
	// The event of the question is about to be sent for the guests and other stacks, and the member has already run it.
	Skip Action = "skip"
	// Asks only for IsReady.
	Check Action = "check"
	// Has the effect of the reload signal; see lib/cluster/configuration/reload.ts.
	Reload Action = "reload"
)

// Declared is a member's state in the declared events.
type Declared struct {
	// The name of the first event that the member has not taken as it is declared, and of the first taken one that has not succeeded.
	Outdated, Due string
	// The beginning of the payload that it has for the outdated event; empty if it has none.
	Payload string
	// Whether it has taken the outdated event with other scripts.
	IsEdited bool
	// Whether that payload is from an event that somebody has sent.
	WasSent bool
	// By the name of each event that has succeeded, the beginning of the payload that it runs.
	Payloads map[string]string
	// Why the last attempt has failed, masked.
	Failure string
	// False while the events wait for the workload's start.
	HasBegun bool
	// Whether its workload is ready, which includes that the events have succeeded.
	IsReady bool
}

// A DeclaredEvents is the runner of the package declared.
type DeclaredEvents interface {
	Answer(Action, []group.Event) (*Declared, error)
}

// An Answer is what a member knows about the event of a question.
type Answer struct {
	// The names of the handlers that it has for the event, whether they have run or not.
	Handlers []string
	Runs     []Run
	// Whether a handler has had a later event of the same name.
	HasLater bool
	// Whether it runs a handler, for any event. One that has not started may then be waiting for that.
	IsBusy bool
	// Zero for Serf's default.
	ResponseLimit int
	Declared      *Declared
	Loaded        *Loaded
	// The only answer to Reload.
	IsReloading bool
}

// That of any datagram.
const maxQuestionSize = 64 << 10

// Serve answers until the container stops. The path is that of the configuration which the agent has loaded.
func Serve(connection net.PacketConn, member, configPath string, declared DeclaredEvents, loaded *LoadedRecord) {
	for packet := make([]byte, maxQuestionSize); ; {
		size, sender, err := connection.ReadFrom(packet)
		if err == nil {
			var reply []byte
			if reply, err = replyTo(packet[:size], member, configPath, declared, loaded); reply != nil {
				_, err = connection.WriteTo(reply, sender)
			}
		}
		logs.WarnOf(err, "the results of handlers were not reported")
	}
}

// replyTo ignores a question for another member, which may have had this address. A reply fits only its own question.
func replyTo(packet []byte, member, configPath string, declared DeclaredEvents, loaded *LoadedRecord) ([]byte, error) {
	key, err := stackKey()
	var asked question
	if err != nil || unseal(key, packet, []byte(member), &asked) != nil {
		return nil, err
	}
	if asked.Action == Reload {
		err := syscall.Kill(os.Getpid(), container.ReloadSignal)
		return seal(key, Answer{IsReloading: err == nil}, packet), err
	}
	var config group.Config
	runs, err := readRuns()
	if err := errors.Join(err, disk.ReadJSON(configPath, &config)); err != nil {
		return nil, err
	}
	answer, event := Answer{Handlers: config.HandlersOf(asked.Event), ResponseLimit: config.ResponseLimit}, Digest([]byte(asked.Event))
	if asked.Action == Skip {
		events.SkipUpTo(answer.Handlers, strings.TrimPrefix(asked.Event, "user:"), asked.From)
	}
	if answer.Declared, err = declared.Answer(asked.Action, asked.Events); err != nil {
		return nil, err
	}
	answer.IsBusy, answer.Loaded = events.AreHandlersBusy(), loaded.read()
	for _, run := range runs {
		if run.Event == event && run.LamportTime >= asked.To {
			answer.HasLater = true
		} else if run.Event == event && run.LamportTime >= asked.From && run.Payload == asked.Payload {
			answer.Runs = append(answer.Runs, run)
		}
	}
	return seal(key, answer, packet), nil
}

func stackKey() (cipher.AEAD, error) {
	token, err := disk.ReadWord(container.TokenPath)
	if err != nil {
		return nil, err
	}
	key := sha256.Sum256([]byte("results " + token))
	// This fails only for a key of another length.
	block, _ := aes.NewCipher(key[:])
	return cipher.NewGCMWithRandomNonce(block)
}

// seal encrypts a value so that it can be read only in the same context.
func seal(key cipher.AEAD, value any, context []byte) []byte {
	content, _ := json.Marshal(value)
	return key.Seal(nil, nil, content, context)
}

func unseal(key cipher.AEAD, packet, context []byte, target any) error {
	content, err := key.Open(nil, nil, packet, context)
	if err != nil {
		return err
	}
	return json.Unmarshal(content, target)
}
