package main

import "testing"

func TestAWorkloadWaitsForItsDependenciesUpToALimit(t *testing.T) {
	inSandbox(t)
	seed := startSeed(t)
	db := newMember(t, "db", seed).withPort()
	startAfterDB := func(name string, timeout int) *testMember {
		member := newMember(t, name, seed).withWorkload("touch /running" + idle)
		member.settings.After = dependencies{[]dependency{{containerAddress, db.settings.Port}}, timeout}
		return member.start()
	}
	patient, impatient := startAfterDB("patient", 300), startAfterDB("impatient", 1)

	impatient.awaitFile("/running")
	expectText(t, impatient.log(), "after 1 s, the workload no longer waits for "+containerAddress)
	patient.awaitReadiness("its workload waits for " + containerAddress)
	expectText(t, patient.log(), "the workload waits for "+containerAddress)
	expectEqual(t, "it has started", patient.has("/running"), false)

	db.listen(containerAddress)
	patient.awaitFile("/running")
}
