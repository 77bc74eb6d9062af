package main

import (
	"runtime"
	"syscall"
	"testing"
	"unsafe"

	"serf-member/internal/expect"
)

// Gives a container the filter of refuseSignals.
const refusalVariable = "SERF_TEST_REFUSES_SIGNALS"

// refuseSignals lets kill(2) fail in the next program, except with the signal 0, as a faulty AppArmor profile does; see seccomp(2).
func refuseSignals() error {
	const load, ifEqual, give = syscall.BPF_LD | syscall.BPF_W | syscall.BPF_ABS, syscall.BPF_JMP | syscall.BPF_JEQ, syscall.BPF_RET
	const callNumber, secondArgument, fail, allow = 0, 24, 0x50000, 0x7fff0000
	const setNoNewPrivileges, modeFilter = 38, 2
	steps := []syscall.SockFilter{
		{Code: load, K: callNumber},
		{Code: ifEqual, K: syscall.SYS_KILL, Jf: 3},
		{Code: load, K: secondArgument},
		{Code: ifEqual, K: 0, Jt: 1},
		{Code: give, K: fail | uint32(syscall.EACCES)},
		{Code: give, K: allow},
	}
	filter := syscall.SockFprog{Len: uint16(len(steps)), Filter: &steps[0]}
	runtime.LockOSThread()
	syscall.RawSyscall6(syscall.SYS_PRCTL, setNoNewPrivileges, 1, 0, 0, 0, 0)
	if _, _, number := syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_SECCOMP, modeFilter, uintptr(unsafe.Pointer(&filter))); number != 0 {
		return number
	}
	return nil
}

func TestAMemberThatCannotSignalDoesNotStartItsWorkload(t *testing.T) {
	inSandbox(t)
	db := newMember(t, "db", nil).withWorkload("echo the workload runs")
	db.deploy()
	db.env = append(db.env, refusalVariable+"=true")
	db.boot().expectExit(1)
	expect.Text(t, db.log(), "forbids signals within a container (permission denied)")
	expect.Text(t, db.log(), "upgrade Docker")
}

func TestNoImageIsBuiltWhereAMemberCannotSignal(t *testing.T) {
	inSandbox(t)
	c := newContainer(t)
	c.hasShell, c.env = false, []string{refusalVariable + "=true"}
	result := c.run("install")
	expect.Equal(t, "the exit code", result.code, 1)
	expect.Text(t, result.stderr, "forbids signals within a container")
}
