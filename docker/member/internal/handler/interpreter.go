package handler

import (
	"bytes"
	"debug/elf"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"serf-member/internal/container"
	"serf-member/internal/proc"
)

// Check prints a line "NAME PROBLEM" for each of the named handlers that cannot run in this image.
func Check(names []string) int {
	code := 0
	for _, name := range names {
		if problem := handlerProblem(filepath.Join(container.HandlerFolder, name)); problem != "" {
			fmt.Println(name, problem)
			code = 1
		}
	}
	return code
}

// See access(2).
const mayExecute = 1

func handlerProblem(path string) string {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return "has no file " + path
	}
	if info.Mode()&0o111 == 0 {
		return "has a file " + path + " that is not executable"
	}
	content, err := os.ReadFile(path)
	if err != nil || syscall.Access(path, mayExecute) != nil {
		return fmt.Sprintf("has a file %s that the user %d may not read and run; give it the mode 755", path, os.Getuid())
	}
	interpreters, problem := interpretersOf(content)
	if problem != "" {
		return "has a file " + path + " that " + problem
	}
	for _, interpreter := range interpreters {
		if !proc.IsInstalled(interpreter) {
			return "needs " + interpreter + ", which the image does not have"
		}
	}
	return ""
}

// interpretersOf returns the programs that running a file needs, which for a binary is its dynamic loader, or else why no
// program can run it.
func interpretersOf(content []byte) (interpreters []string, problem string) {
	if binary, err := elf.NewFile(bytes.NewReader(content)); err == nil {
		for _, segment := range binary.Progs {
			if segment.Type == elf.PT_INTERP {
				loader, _ := io.ReadAll(segment.Open())
				return []string{string(bytes.TrimRight(loader, "\x00"))}, ""
			}
		}
		return nil, ""
	}
	firstLine, _, _ := strings.Cut(string(content), "\n")
	switch {
	case strings.Contains(firstLine, "\x00"):
		return nil, "is neither a Linux program nor a script in UTF-8"
	// What RepairScript has left, such as the target of a link.
	case strings.HasPrefix(firstLine, byteOrderMark), strings.Contains(firstLine, "\r"):
		return nil, "has a byte order mark or a CR in its first line; save it as plain UTF-8 with LF line endings"
	}
	return parseShebang(firstLine), ""
}

// parseShebang returns the program in the first line of a script and, if that is env, the program that env looks up.
func parseShebang(line string) []string {
	rest, hasShebang := strings.CutPrefix(line, "#!")
	words := strings.Fields(rest)
	if !hasShebang || len(words) == 0 {
		return []string{container.ShellPath}
	}
	if filepath.Base(words[0]) == "env" {
		for _, word := range words[1:] {
			if !strings.HasPrefix(word, "-") && !strings.Contains(word, "=") {
				return []string{words[0], word}
			}
		}
	}
	return words[:1]
}

const byteOrderMark = "\ufeff"

// RepairScript undoes what editors and checkouts on Windows do to a script. A byte order mark hides its #! from the
// kernel, and a CR becomes a part of the interpreter's name, or of a command's last word.
// lib/docker/images/handlerFiles.ts does that for handlerFolder. Both pass test/support/scriptCases.json.
func RepairScript(path string, mode fs.FileMode) error {
	if !mode.IsRegular() {
		return nil
	}
	content, err := os.ReadFile(path)
	script := bytes.TrimPrefix(content, []byte(byteOrderMark))
	isScript := mode&0o111 != 0 || bytes.HasPrefix(script, []byte("#!"))
	if err != nil || !isScript || bytes.IndexByte(script, 0) >= 0 {
		return err
	}
	// A script that has a CR only in between, as in an HTTP request, means it.
	firstLine, _, _ := bytes.Cut(script, []byte("\n"))
	wholeLines := script[:bytes.LastIndexByte(script, '\n')+1]
	if bytes.HasSuffix(firstLine, []byte("\r")) || bytes.HasSuffix(wholeLines, []byte("\r\n")) {
		script = bytes.ReplaceAll(script, []byte("\r\n"), []byte("\n"))
	}
	if len(script) == len(content) {
		return nil
	}
	return os.WriteFile(path, script, mode)
}
