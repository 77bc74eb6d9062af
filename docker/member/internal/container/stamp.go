package container

import "os"

// Stamp tells this container from earlier ones with the same data folder. Docker creates the file with the container.
func Stamp() int64 {
	info, err := os.Stat("/.dockerenv")
	if err != nil {
		return 0
	}
	return info.ModTime().UnixNano()
}
