package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/common/util/rpcutil"
	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
)

// alreadyReported is the exit code by which the SDK says that it has told the user what failed.
// Source: `nodeJSProcessExitedAfterLoggingUserActionableMessage` in @pulumi/pulumi/cmd/run.
const alreadyReported = 32

// Run runs a program, and ends with it. As with the official language host, the program gets SIGINT when Pulumi is interrupted
// or cancels the call, and is killed five seconds later.
func (h *host) Run(ctx context.Context, req *pulumirpc.RunRequest) (*pulumirpc.RunResponse, error) {
	args, err := h.programArguments(req)
	if err != nil {
		return nil, err
	}
	config, err := jsonOf(req.GetConfig(), "{}")
	if err != nil {
		return nil, err
	}
	secretKeys, err := jsonOf(req.GetConfigSecretKeys(), "[]")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(h.running, cancel)()
	node := exec.CommandContext(ctx, "node", args...)
	node.Cancel = func() error { return node.Process.Signal(os.Interrupt) }
	node.WaitDelay = 5 * time.Second
	node.Stdout, node.Stderr = os.Stdout, os.Stderr
	node.Env = append(os.Environ(), "PULUMI_CONFIG="+config, "PULUMI_CONFIG_SECRET_KEYS="+secretKeys)

	err = node.Run()
	var exit *exec.ExitError
	switch {
	case err == nil:
		return &pulumirpc.RunResponse{}, nil
	case ctx.Err() != nil:
		return &pulumirpc.RunResponse{Bail: true}, nil
	case !errors.As(err, &exit):
		return &pulumirpc.RunResponse{Error: fmt.Sprintf("cannot run Node.js: %v", err)}, nil
	case exit.ExitCode() == alreadyReported:
		return &pulumirpc.RunResponse{Bail: true}, nil
	default:
		return &pulumirpc.RunResponse{Error: fmt.Sprintf("the program ended with %v", exit)}, nil
	}
}

// programArguments returns the arguments for Node.js and for the SDK's script that loads the program.
func (h *host) programArguments(req *pulumirpc.RunRequest) ([]string, error) {
	run, err := script(req.GetInfo().GetProgramDirectory(), "run")
	if err != nil {
		return nil, err
	}
	args := append(nodeArgs(req.GetInfo()), run,
		"--monitor", req.GetMonitorAddress(),
		"--engine", h.engine,
		"--organization", req.GetOrganization(),
		"--project", req.GetProject(),
		"--stack", req.GetStack(),
		"--pwd", req.GetPwd(),
		"--root-directory", req.GetInfo().GetRootDirectory(),
		"--parallel", strconv.Itoa(int(req.GetParallel())),
	)
	if req.GetDryRun() {
		args = append(args, "--dry-run")
	}
	return append(append(args, req.GetInfo().GetEntryPoint()), req.GetArgs()...), nil
}

func jsonOf[T map[string]string | []string](value T, empty string) (string, error) {
	if len(value) == 0 {
		return empty, nil
	}
	text, err := json.Marshal(value)
	return string(text), err
}

// RunPlugin runs a policy pack, or a package of components. Each has a script of the SDK, and both want the options and
// the folder in another order.
func (h *host) RunPlugin(
	req *pulumirpc.RunPluginRequest, stream pulumirpc.LanguageRuntime_RunPluginServer,
) error {
	directory := req.GetInfo().GetProgramDirectory()
	name, args, workingDirectory := "run-plugin", append([]string{directory}, req.GetArgs()...), req.GetPwd()
	if req.GetKind() == "analyzer" {
		// As the official language host does it: paths in the options are relative to the pack.
		name, args, workingDirectory = "run-policy-pack", append(req.GetArgs(), directory), directory
	}
	run, err := script(directory, name)
	if err != nil {
		return err
	}
	closer, stdout, stderr, err := rpcutil.MakeRunPluginStreams(stream, false)
	if err != nil {
		return err
	}
	node := exec.CommandContext(stream.Context(), "node", append(append(nodeArgs(req.GetInfo()), run), args...)...)
	node.Dir, node.Env = workingDirectory, req.GetEnv()
	node.Stdout, node.Stderr = stdout, stderr
	err = node.Run()
	if closed := closer.Close(); closed != nil {
		return closed
	}
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		return fmt.Errorf("cannot run Node.js: %w", err)
	}
	return stream.Send(&pulumirpc.RunPluginResponse{
		Output: &pulumirpc.RunPluginResponse_Exitcode{Exitcode: int32(node.ProcessState.ExitCode())},
	})
}
