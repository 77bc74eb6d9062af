package handler

import (
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/exit"
	"serf-member/internal/serfrpc"
)

func hostsPath() string { return container.DataPath("hosts") }

// WriteHosts is the handler "hosts". It rewrites the whole file from the agent's list of members, so a missed event does
// no harm. Runs can overlap, and an older one may write last, so each run repeats until the file matches the list.
func WriteHosts([]string) int {
	self := os.Getenv("SERF_SELF_NAME")
	// An agent that leaves no longer sees the cluster, and keeps its last file.
	if os.Getenv("SERF_EVENT") == "member-leave" {
		if leaving, _ := io.ReadAll(os.Stdin); strings.Contains("\n"+string(leaving), "\n"+self+"\t") {
			return 0
		}
	}
	for {
		members, err := serfrpc.Local().Members()
		if err != nil {
			return exit.Of(err)
		}
		text := hostsText(self, members)
		if current, _ := os.ReadFile(hostsPath()); string(current) == text {
			return 0
		}
		if err := disk.ReplaceFile(hostsPath(), []byte(text), 0o644); err != nil {
			return exit.Of(err)
		}
	}
}

func hostsText(self string, members []serfrpc.Member) string {
	var text strings.Builder
	fmt.Fprintf(&text, "# The live members of the cluster as %s sees them.\n", self)
	text.WriteString("# The event handler \"hosts\" of the Serf agent rewrites this file when they change.\n")
	slices.SortFunc(members, func(a, b serfrpc.Member) int { return strings.Compare(a.Name, b.Name) })
	for _, member := range members {
		address, _, err := net.SplitHostPort(member.Addr)
		if err == nil && member.Status == "alive" && isHostName(member.Name) {
			fmt.Fprintf(&text, "%s\t%s\n", address, member.Name)
		}
	}
	return text.String()
}

var hostLabel = regexp.MustCompile(`^[[:alnum:]]+(-+[[:alnum:]]+)*$`)

// isHostName also rejects names that look like an address or like localhost.
func isHostName(name string) bool {
	labels := strings.Split(name, ".")
	last := labels[len(labels)-1]
	if len(name) > 253 || strings.Trim(last, "0123456789") == "" || strings.EqualFold(last, "localhost") {
		return false
	}
	return !slices.ContainsFunc(labels, func(label string) bool { return len(label) > 63 || !hostLabel.MatchString(label) })
}

// PrintMemberAddress prints the address of a live member, from the file that the handler "hosts" writes.
func PrintMemberAddress(arguments []string) int {
	if len(arguments) != 1 {
		return exit.Usage("member-address NAME")
	}
	content, err := os.ReadFile(hostsPath())
	if err != nil {
		fmt.Fprintf(os.Stderr, "member-address: %s does not exist; turn on the handler \"hosts\", which writes it\n", hostsPath())
		return 1
	}
	for line := range strings.Lines(string(content)) {
		if address, found := strings.CutSuffix(line, "\t"+arguments[0]+"\n"); found {
			fmt.Println(address)
			return 0
		}
	}
	fmt.Fprintln(os.Stderr, "member-address: there is no live member named", arguments[0])
	return 1
}
