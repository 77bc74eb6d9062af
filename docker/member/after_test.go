package main

import (
	"testing"

	"serf-member/internal/expect"
	"serf-member/internal/workload"
)

func TestAWorkloadWaitsForItsDependenciesUpToALimit(t *testing.T) {
	inSandbox(t)
	seed := startSeed(t)
	db := newMember(t, "db", seed).withPort()
	startAfterDB := func(name string, timeout int) *testMember {
		member := newMember(t, name, seed).withWorkload("touch /running" + idle)
		member.settings.After = workload.Dependencies{Dependencies: []workload.Dependency{{Host: containerAddress, Port: db.settings.Port}}, Timeout: timeout}
		return member.start()
	}
	patient, impatient := startAfterDB("patient", 300), startAfterDB("impatient", 1)

	impatient.awaitFile("/running")
	expect.Text(t, impatient.log(), "after 1 s, the workload no longer waits for "+containerAddress)
	patient.awaitReadiness("its workload waits for " + containerAddress)
	expect.Text(t, patient.log(), "the workload waits for "+containerAddress)
	expect.Equal(t, "it has started", patient.has("/running"), false)

	db.listen(containerAddress)
	patient.awaitFile("/running")
}
