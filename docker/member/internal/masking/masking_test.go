package masking

import (
	"testing"

	"serf-member/internal/disk"
	"serf-member/internal/expect"
	"serf-member/internal/keyring"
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

func TestTheValuesOfListedVariablesAreMaskedAndNotTheirNames(t *testing.T) {
	t.Setenv("SERF_SECRET_VARIABLES", "FIRST app.second UNSET")
	t.Setenv("SERF_SECRET_VARIABLES_2", "THIRD")
	t.Setenv("FIRST", "hunter1")
	t.Setenv("app.second", "hunter2")
	t.Setenv("THIRD", "hunter3")
	t.Setenv("LEVEL", "info")
	masked := Mask("FIRST=hunter1 app.second=hunter2 THIRD=hunter3 LEVEL=info UNSET=", Secrets(), false)
	expect.Equal(t, "the output", masked, "FIRST=[secret] app.second=[secret] THIRD=[secret] LEVEL=info UNSET=")
}

// During a rotation the agent has a key that the configuration has not.
func TestTheAgentsOwnKeysAreMasked(t *testing.T) {
	t.Setenv("SERF_RUN", t.TempDir())
	expect.NoError(t, disk.WriteJSON(keyring.OwnPath(), []string{"Zmlyc3Q=", "c2Vjb25k"}, 0o600))
	expect.Equal(t, "the output", Mask("Zmlyc3Q= and c2Vjb25k", Secrets(), false), "[secret] and [secret]")
}
