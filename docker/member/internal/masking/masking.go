// Package masking hides the container's secrets in a handler's output before it is shortened, and before other members
// can ask for it. Keep it in step with lib/host/masking.ts, which masks what the commands read from Docker.
package masking

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"unicode/utf16"

	"serf-member/internal/container"
	"serf-member/internal/keyring"
)

// Shorter strings, such as the braces of a JSON secret, occur in any output.
const minLength = 3

// Secrets leaves out the files that this user cannot read, and that a handler thus cannot print.
func Secrets() []string {
	declared, _ := keyring.Read(keyring.DeclaredPath)
	own, _ := keyring.Read(keyring.OwnPath())
	secrets := append(declared, own...)
	files, _ := filepath.Glob("/run/secrets/*")
	for _, path := range append(files, container.TokenPath) {
		content, _ := os.ReadFile(path)
		secrets = append(secrets, string(content))
	}
	return secrets
}

// Mask replaces secrets with "[secret]", and removes colours, which may interrupt one. If the text has lost its beginning,
// it may start within a secret, so as much is hidden there as the longest secret takes.
func Mask(text string, secrets []string, isCut bool) string {
	text = regexp.MustCompile(`\x1b\[[\d;:]*m(\x1b\[K)?`).ReplaceAllString(text, "")
	isHidden := make([]bool, len(text))
	hide := func(start, length int) {
		for at := start; at < min(start+length, len(text)); at++ {
			isHidden[at] = true
		}
	}
	// Each line on its own, since loggers prefix and indent lines.
	for line := range strings.Lines(strings.ReplaceAll(strings.Join(secrets, "\n"), "\r", "\n")) {
		if line = strings.TrimSpace(line); len(line) < minLength {
			continue
		}
		for _, spelling := range spellingsOf(line) {
			if isCut {
				hide(0, len(spelling))
			}
			for end := len(text); strings.Contains(text[:end], spelling); {
				start := strings.LastIndex(text[:end], spelling)
				hide(start, len(spelling))
				// Occurrences may overlap.
				end = start + len(spelling) - 1
			}
		}
	}
	var masked strings.Builder
	for at := range len(text) {
		if !isHidden[at] {
			masked.WriteByte(text[at])
		} else if at == 0 || !isHidden[at-1] {
			masked.WriteString("[secret]")
		}
	}
	return masked.String()
}

// spellingsOf returns a text as it is, as `echo $NAME` prints it, in a URL, and in the string literals of the usual loggers.
func spellingsOf(text string) []string {
	quoted, _ := json.Marshal(text)
	goJSON := string(quoted[1 : len(quoted)-1])
	plainJSON := strings.NewReplacer(`\u003c`, "<", `\u003e`, ">", `\u0026`, "&").Replace(goJSON)
	var asciiJSON []byte
	for _, unit := range utf16.Encode([]rune(plainJSON)) {
		if unit <= '~' {
			asciiJSON = append(asciiJSON, byte(unit))
		} else {
			asciiJSON = fmt.Appendf(asciiJSON, `\u%04x`, unit)
		}
	}
	inQuery := url.QueryEscape(text)
	inURL := strings.NewReplacer("+", "%20", "%21", "!", "%27", "'", "%28", "(", "%29", ")", "%2A", "*").Replace(inQuery)
	inSingleQuotes := strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(text)
	return []string{text, strings.Join(strings.Fields(text), " "), inQuery, inURL, goJSON, plainJSON, string(asciiJSON), inSingleQuotes}
}
