package main

// The program has fixed paths, and expects to be the first process of a container. So the test binary runs again in
// namespaces of its own, which need no root and reach no other network. There it starts "containers": a folder as the
// root file system, in which the test binary is serf-member. The race detector and -cover thus see those processes too.

import (
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"
	"testing"
	"unsafe"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/exit"
)

const (
	// Tells the test binary what it is started for.
	stageVariable = "SERF_TEST_STAGE"
	// Names a folder of the container that is a mount.
	volumeVariable = "SERF_TEST_VOLUME"
	// The only address of the sandbox that is not a loopback address, as a container has one.
	containerAddress = "192.0.2.1"
	// Ends a container's first process, and with it all others, like SIGKILL, but lets it write its coverage. It is not
	// among the workload.ForwardedSignals.
	crashSignal = syscall.SIGXFSZ
	// The race detector would wait a second in each process that exits.
	raceOptions = "GORACE=atexit_sleep_ms=0"
)

var testBinary, serfBinary string

// Why the tests with containers are skipped; empty in the sandbox.
var skipReason string

func TestMain(m *testing.M) {
	switch os.Getenv(stageVariable) {
	case "member":
		exitOn(crashSignal)
		main()
	case "workload":
		runSlowProgram()
	case "enter":
		panic(enterContainer(os.Args[1], os.Args[2:]))
	}
	testBinary, _ = os.Executable()
	serfBinary, _ = exec.LookPath("serf")
	switch os.Getenv(stageVariable) {
	case "probe":
		if err := prepareSandbox(); err != nil {
			os.Exit(exit.Of(err))
		}
		return
	case "sandbox":
		if err := prepareSandbox(); err != nil {
			panic(err)
		}
		// The tests mostly wait for Serf, so the number of CPUs is too low a default.
		flag.Set("test.parallel", "10")
	default:
		if serfBinary == "" {
			skipReason = "serf is not on the PATH; test/go/programs.test.ts builds it"
		} else if output, err := sandboxCommand("probe").CombinedOutput(); err != nil {
			skipReason = fmt.Sprintf("user namespaces are not available: %v: %s", err, output)
		} else {
			os.Exit(runInSandbox())
		}
	}
	m.Run()
}

func exitOn(exitSignal os.Signal) {
	received := make(chan os.Signal, 1)
	signal.Notify(received, exitSignal)
	go func() {
		<-received
		os.Exit(128 + int(syscall.SIGKILL))
	}()
}

func runInSandbox() int {
	command := sandboxCommand("sandbox", os.Args[1:]...)
	command.Stdout, command.Stderr = os.Stdout, os.Stderr
	return exit.Of(command.Run())
}

// sandboxCommand runs the test binary as the agents' user. As the first process of its namespace, it leaves no other behind.
func sandboxCommand(stage string, arguments ...string) *exec.Cmd {
	const capNetAdmin, capSysChroot, capSysAdmin = 12, 18, 21
	command := exec.Command(testBinary, arguments...)
	command.Env = append(os.Environ(), stageVariable+"="+stage, raceOptions)
	command.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET | syscall.CLONE_NEWPID | syscall.CLONE_NEWNS,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: container.AgentID, HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{ContainerID: container.AgentID, HostID: os.Getgid(), Size: 1}},
		AmbientCaps: []uintptr{capNetAdmin, capSysChroot, capSysAdmin},
		Pdeathsig:   syscall.SIGKILL,
	}
	return command
}

func prepareSandbox() error {
	if os.Getpid() != 1 {
		return errors.New(stageVariable + " must not be set by hand")
	}
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_DGRAM, 0)
	if err != nil {
		return err
	}
	defer syscall.Close(socket)
	// See struct ifreq in netdevice(7).
	configure := func(name string, operation uintptr, head uint16, address net.IP) error {
		request := struct {
			name       [16]byte
			head, port uint16
			address    [20]byte
		}{head: head}
		copy(request.name[:], name)
		copy(request.address[:], address.To4())
		if _, _, number := syscall.Syscall(syscall.SYS_IOCTL, uintptr(socket), operation, uintptr(unsafe.Pointer(&request))); number != 0 {
			return fmt.Errorf("%s: %w", name, number)
		}
		return nil
	}
	return errors.Join(
		configure("lo", syscall.SIOCSIFFLAGS, syscall.IFF_UP, nil),
		configure("lo:1", syscall.SIOCSIFADDR, syscall.AF_INET, net.ParseIP(containerAddress)),
		syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""),
		mountProc("/proc"),
	)
}

// enterContainer runs in new namespaces, so that its mounts end with the container. It returns only an error.
func enterContainer(root string, arguments []string) error {
	if os.Getpid() != 1 {
		return errors.New(stageVariable + " must not be set by hand")
	}
	self, _ := os.Executable()
	steps := []error{
		syscall.Sethostname([]byte(os.Getenv("HOSTNAME"))),
		mountProc(root + "/proc"),
		bindReadOnly(self, root+container.OwnPath),
		bindReadOnly(os.Getenv("SERF_TEST_SERF"), root+container.SerfPath),
		bind("/dev/null", root+"/dev/null"),
	}
	for _, folder := range filepath.SplitList(os.Getenv("SERF_TEST_FOLDERS")) {
		if disk.Exists(folder) {
			steps = append(steps, bindReadOnly(folder, root+folder))
		}
	}
	if volume := os.Getenv(volumeVariable); volume != "" {
		steps = append(steps, bind(root+volume, root+volume))
	}
	if folder := os.Getenv("GOCOVERDIR"); folder != "" {
		steps = append(steps, bind(folder, root+"/coverage"), os.Setenv("GOCOVERDIR", "/coverage"))
	}
	if err := errors.Join(append(steps, syscall.Chroot(root), os.Chdir("/"))...); err != nil {
		return err
	}
	if os.Getenv(refusalVariable) != "" {
		if err := refuseSignals(); err != nil {
			return err
		}
	}
	os.Setenv(stageVariable, "member")
	return syscall.Exec(arguments[0], arguments, os.Environ())
}

func mountProc(target string) error {
	os.MkdirAll(target, 0o755)
	return syscall.Mount("proc", target, "proc", syscall.MS_NOSUID|syscall.MS_NODEV|syscall.MS_NOEXEC, "")
}

func bind(source, target string) error {
	if info, err := os.Stat(source); err != nil {
		return err
	} else if info.IsDir() {
		os.MkdirAll(target, 0o755)
	} else if !disk.Exists(target) {
		os.MkdirAll(filepath.Dir(target), 0o755)
		os.WriteFile(target, nil, 0o644)
	}
	return syscall.Mount(source, target, "", syscall.MS_BIND|syscall.MS_REC, "")
}

func bindReadOnly(source, target string) error {
	var mounted syscall.Statfs_t
	if err := errors.Join(bind(source, target), syscall.Statfs(target, &mounted)); err != nil {
		return err
	}
	// A user namespace may not lift these restrictions.
	kept := uintptr(mounted.Flags) & (syscall.MS_NOSUID | syscall.MS_NODEV | syscall.MS_NOEXEC)
	return syscall.Mount("", target, "", syscall.MS_BIND|syscall.MS_REMOUNT|syscall.MS_RDONLY|kept, "")
}
