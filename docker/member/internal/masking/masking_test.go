package masking

import (
	"testing"

	"serf-member/internal/disk"
	"serf-member/internal/expect"
)

func TestMask(t *testing.T) {
	var cases []struct {
		Name, Text, Masked string
		Secrets            []string
		IsCut              bool
	}
	expect.NoError(t, disk.ReadJSON("../../../../test/support/maskingCases.json", &cases))
	expect.Equal(t, "there are cases", len(cases) > 0, true)
	for _, c := range cases {
		expect.Equal(t, c.Name, Mask(c.Text, c.Secrets, c.IsCut), c.Masked)
	}
}

func TestAnOutputWithoutSecretsStaysAsItIs(t *testing.T) {
	const binary = "\x00\xff\x1b[m\r\n"
	expect.Equal(t, "the output", Mask(binary, []string{"hunter2"}, true), binary)
}
