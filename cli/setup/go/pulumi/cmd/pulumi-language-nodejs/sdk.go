package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/pulumi/pulumi/pkg/v3/codegen/nodejs"
	"github.com/pulumi/pulumi/pkg/v3/codegen/schema"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource/plugin"
	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
)

// GeneratePackage writes the typed SDK of a package, which `pulumi package add` links into a program.
func (*host) GeneratePackage(
	_ context.Context, req *pulumirpc.GeneratePackageRequest,
) (*pulumirpc.GeneratePackageResponse, error) {
	loader, err := schema.NewLoaderClient(req.GetLoaderTarget())
	if err != nil {
		return nil, err
	}
	var spec schema.PackageSpec
	if err := json.Unmarshal([]byte(req.GetSchema()), &spec); err != nil {
		return nil, err
	}
	bound, diagnostics, err := schema.BindSpec(spec, loader, schema.ValidationOptions{AllowDanglingReferences: true})
	if err != nil {
		return nil, err
	}
	response := &pulumirpc.GeneratePackageResponse{Diagnostics: plugin.HclDiagnosticsToRPCDiagnostics(diagnostics)}
	if diagnostics.HasErrors() {
		return response, nil
	}
	files, err := nodejs.GeneratePackage(
		"pulumi-language-nodejs", bound, req.GetExtraFiles(), req.GetLocalDependencies(), req.GetLocal(), loader)
	if err != nil {
		return nil, err
	}
	for name, content := range files {
		if err := write(filepath.Join(req.GetDirectory(), name), content); err != nil {
			return nil, err
		}
	}
	return response, nil
}

// Link makes generated SDKs dependencies of a program, and returns how to import them. Pulumi then has them installed.
func (*host) Link(ctx context.Context, req *pulumirpc.LinkRequest) (*pulumirpc.LinkResponse, error) {
	program := req.GetInfo().GetProgramDirectory()
	instructions := []string{"You can import the SDK in your program with:\n"}
	for _, one := range req.GetPackages() {
		var sdk installedPackage
		if err := readJSON(filepath.Join(program, one.GetPath(), "package.json"), &sdk); err != nil {
			return nil, err
		}
		path := filepath.ToSlash(one.GetPath())
		npm := exec.CommandContext(ctx, "npm", "pkg", "set", fmt.Sprintf("dependencies[%s]=file:%s", sdk.Name, path))
		npm.Dir = program
		if output, err := npm.CombinedOutput(); err != nil {
			return nil, fmt.Errorf("`%s` in %s failed: %w\n%s", npm, program, err, output)
		}
		instructions = append(instructions, fmt.Sprintf("  import * as %s from %q;\n", identifier(sdk.Name), sdk.Name))
	}
	return &pulumirpc.LinkResponse{ImportInstructions: strings.Join(instructions, "\n")}, nil
}

// identifier returns a package's name as JavaScript can name it, without its scope: `serfCluster` for `@pulumi/serf-cluster`.
func identifier(name string) string {
	words := strings.FieldsFunc(name[strings.LastIndex(name, "/")+1:], func(char rune) bool {
		return char == '-' || char == '.' || char == '_'
	})
	for index, word := range words[1:] {
		words[index+1] = strings.ToUpper(word[:1]) + word[1:]
	}
	return strings.Join(words, "")
}

func write(file string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return os.WriteFile(file, content, 0o644)
}
