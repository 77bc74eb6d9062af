package main

import (
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"regexp"
	"strings"

	"serf-member/internal/proc"
)

// A refusal is why HAProxy does not accept a configuration.
type refusal struct {
	// HAProxy's first alert. Later ones mostly say that there was an error.
	Cause string `json:"cause"`
	// The alerts that name a line.
	Lines []refusedLine `json:"lines"`
}

type refusedLine struct {
	Text   string `json:"text"`
	Reason string `json:"reason"`
}

// checkConfig validates the content of a configuration file, and changes nothing.
func checkConfig(content string) (*refusal, error) {
	cfg, err := parseConfig([]byte(content))
	if err != nil {
		return nil, err
	}
	// Some errors appear only with a server.
	servers := map[server]target{}
	for backend := range cfg.Apps {
		servers[server{backend, "any"}] = target{Address: netip.AddrPortFrom(noAddress, 80)}
	}
	text, err := cfg.render(servers)
	if err != nil {
		return nil, err
	}
	return validate(text)
}

// validate returns nil if HAProxy accepts the text.
func validate(text string) (*refusal, error) {
	file, err := os.CreateTemp(runFolder, "check")
	if err != nil {
		return nil, err
	}
	// A file that stays is harmless.
	defer os.Remove(file.Name())
	defer file.Close()
	if _, err := file.WriteString(text); err != nil {
		return nil, err
	}
	messages, output, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer messages.Close()
	command := exec.Command("haproxy", "-c", "-f", file.Name())
	command.Stderr = output
	check, err := proc.Start(command)
	output.Close()
	if err != nil {
		return nil, err
	}
	printed, err := io.ReadAll(messages)
	code := check.Wait()
	if err != nil || code == 0 {
		return nil, err
	}
	if len(printed) == 0 {
		return nil, fmt.Errorf("haproxy -c exited with code %d", code)
	}
	return parseRefusal(text, strings.ReplaceAll(string(printed), file.Name(), "haproxy.cfg")), nil
}

var (
	alerts = regexp.MustCompile(`(?m)^\[ALERT\] +\(\d+\) : (?:config : )?(.*)$`)
	// A position refers to the generated line.
	lineAlert = regexp.MustCompile(`parsing \[[^\]]*:(\d+)\] ?: ?(.*?)(?: at position \d+:)?$`)
)

func parseRefusal(text, output string) *refusal {
	found := &refusal{Cause: strings.TrimSpace(output), Lines: []refusedLine{}}
	lines := strings.Split(text, "\n")
	for index, alert := range alerts.FindAllStringSubmatch(output, -1) {
		if index == 0 {
			found.Cause = alert[1]
		}
		match := lineAlert.FindStringSubmatch(alert[1])
		// HAProxy reports an unterminated `.if` at the end of the file.
		if match == nil || strings.HasPrefix(match[2], "non-terminated") {
			continue
		}
		if line := number(match[1]); line >= 1 && line <= len(lines) {
			found.Lines = append(found.Lines, refusedLine{strings.TrimSpace(lines[line-1]), match[2]})
		}
	}
	return found
}
