package group

// See roleTag in lib/serf/tags.ts.
const RoleTag = "role"

// The tag that tells other members whether the workload is ready.
const ReadyTag = "ready"

// The tag with the address and port at which other members reach a workload.
const EndpointTag = "endpoint"

// The tag that tells the seed's metrics how many of a member's files are not up to date. It is absent while all are.
const FailingTemplatesTag = "failing-templates"
