package masking

import (
	"testing"

	"serf-member/internal/expect"
)

func TestMask(t *testing.T) {
	secrets := []string{`it's  <a> "ké"`, "{\r\n first line\nsecond line\n}", "abab"}
	for _, spelling := range []string{
		`it's  <a> "ké"`, `it's <a> "ké"`, `it\'s  <a> "ké"`, `it's%20%20%3Ca%3E%20%22k%C3%A9%22`,
		`it's  <a> \"ké\"`, `it's  <a> \"k\u00e9\"`, `it's  \u003ca\u003e \"ké\"`,
		"first line", "second \x1b[1mline\x1b[0m", "ababab",
	} {
		expect.Equal(t, spelling, Mask("{ "+spelling+" }", secrets, false), "{ [secret] }")
	}
	expect.Equal(t, "a text that begins within a secret", Mask("sesame and so on", []string{"opensesame"}, true), "[secret] so on")
}
