// Package masking hides the container's secrets in a handler's output before it is shortened, and before other members
// can ask for it. lib/output/masking.ts masks what the commands read from Docker. Both pass test/support/maskingCases.json.
package masking

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"serf-member/internal/container"
	"serf-member/internal/keyring"
)

// Shorter strings, such as the braces of a JSON secret, occur in any output.
const minLength = 3

// A shorter end of a secret matches the start of too many ordinary lines.
const minCutLength = 4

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
	// Those from env files; see lib/docker/secrets.ts.
	for _, variable := range os.Environ() {
		if key, list, _ := strings.Cut(variable, "="); strings.HasPrefix(key, "SERF_SECRET_VARIABLES") {
			for name := range strings.FieldsSeq(list) {
				secrets = append(secrets, os.Getenv(name))
			}
		}
	}
	return secrets
}

func WithoutColours(text string) string {
	return regexp.MustCompile(`\x1b\[[\d;:]*m(\x1b\[K)?`).ReplaceAllString(text, "")
}

// Mask replaces secrets with "[secret]", and then removes colours, which may interrupt one. An output without secrets stays as
// it is, since a response may be binary. One that has lost its beginning may start within a secret.
func Mask(output string, secrets []string, isCut bool) string {
	text := WithoutColours(output)
	isHidden := make([]bool, len(text))
	hide := func(start, length int) {
		for at := start; at < start+length; at++ {
			isHidden[at] = true
		}
	}
	// Each line on its own, since loggers prefix and indent lines.
	for line := range strings.Lines(strings.ReplaceAll(WithoutColours(strings.Join(secrets, "\n")), "\r", "\n")) {
		if line = strings.TrimSpace(line); utf8.RuneCountInString(line) < minLength {
			continue
		}
		for _, spelling := range spellingsOf(line) {
			for length := minCutLength; isCut && length < len(spelling); length++ {
				if strings.HasPrefix(text, spelling[len(spelling)-length:]) {
					hide(0, length)
				}
			}
			for end := len(text); strings.Contains(text[:end], spelling); {
				start := strings.LastIndex(text[:end], spelling)
				hide(start, len(spelling))
				// Occurrences may overlap.
				end = start + len(spelling) - 1
			}
		}
	}
	if !slices.Contains(isHidden, true) {
		return output
	}
	var masked strings.Builder
	for at := range len(text) {
		if !isHidden[at] {
			masked.WriteByte(text[at])
		} else if at == 0 || !isHidden[at-1] {
			masked.WriteString("[secret]")
		}
	}
	// The lines of a key get one mark, so that they do not fill a log's tail.
	return regexp.MustCompile(`\[secret\](\r?\n\[secret\])+`).ReplaceAllString(masked.String(), "[secret]")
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
