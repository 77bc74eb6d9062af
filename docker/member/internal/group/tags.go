package group

// See roleTag in lib/serf/tags.ts.
const RoleTag = "role"

// The tag that tells other members whether the workload is ready.
const ReadyTag = "ready"

// The tag with the address and port at which other members reach a workload.
const EndpointTag = "endpoint"
