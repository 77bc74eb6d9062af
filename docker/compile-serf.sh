# Compiles Serf into /out. That leaves most of what the project's own programs import in Go's caches. So their Dockerfiles
# begin with the same steps as the one beside this file, and any builder runs those steps only once on an engine.
set -eu
# The linker strips the debug symbols anyway.
go env -w GOFLAGS=-gcflags=all=-dwarf=false
# SERF_SUM verifies the module, and the module's own go.sum verifies its dependencies, so no checksum database is needed.
found=$(go mod download -json "github.com/hashicorp/serf@v${SERF_VERSION}")
sum=$(printf '%s' "$found" | sed -n 's/^.*"Sum": "\(.*\)".*$/\1/p')
if [ "$sum" != "$SERF_SUM" ]; then
  echo "Serf ${SERF_VERSION}: the module's checksum is '$sum', expected '$SERF_SUM'" >&2
  exit 1
fi
cd "$(printf '%s' "$found" | sed -n 's/^.*"Dir": "\(.*\)".*$/\1/p')"
version=github.com/hashicorp/serf/version
go build -trimpath -ldflags "-s -w -X ${version}.Version=${SERF_VERSION} -X ${version}.VersionPrerelease=" -o /out/serf ./cmd/serf
