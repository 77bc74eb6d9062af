package main

import (
	"bytes"
	"debug/elf"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// checkHandlers prints a line "NAME PROBLEM" for each of the named handlers that cannot run in this image.
func checkHandlers(names []string) int {
	code := 0
	for _, name := range names {
		if problem := handlerProblem(filepath.Join(handlerFolder, name)); problem != "" {
			fmt.Println(name, problem)
			code = 1
		}
	}
	return code
}

func handlerProblem(path string) string {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return "has no file " + path
	}
	if info.Mode()&0o111 == 0 {
		return "has a file " + path + " that is not executable"
	}
	for _, interpreter := range interpretersOf(path) {
		if !isInstalled(interpreter) {
			return "needs " + interpreter + ", which the image does not have"
		}
	}
	return ""
}

// interpretersOf returns the programs that running a file needs: for a binary, its dynamic loader.
func interpretersOf(path string) []string {
	if binary, err := elf.Open(path); err == nil {
		defer binary.Close()
		for _, segment := range binary.Progs {
			if segment.Type == elf.PT_INTERP {
				loader, _ := io.ReadAll(segment.Open())
				return []string{string(bytes.TrimRight(loader, "\x00"))}
			}
		}
		return nil
	}
	content, _ := os.ReadFile(path)
	firstLine, _, _ := bytes.Cut(content, []byte("\n"))
	return parseShebang(string(firstLine))
}

// parseShebang returns the program in the first line of a script and, if that is env, the program that env looks up.
func parseShebang(line string) []string {
	rest, hasShebang := strings.CutPrefix(line, "#!")
	words := strings.Fields(rest)
	if !hasShebang || len(words) == 0 {
		return []string{shellPath}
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

func isInstalled(program string) bool {
	path, err := exec.LookPath(program)
	if err != nil {
		return false
	}
	// The link that stands for a missing shell runs no scripts.
	target, _ := os.Readlink(path)
	return filepath.Base(path) != "sh" || target != ownPath
}
