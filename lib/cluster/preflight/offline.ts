/** If this environment variable is set, a preview does not contact the engine. */
export const offlineVariable = "SERF_OFFLINE";

/**
 * The provider's Docker host in an offline preview. For `ssh://` the provider does not connect when it is configured.
 * For any other address the official provider pings the engine, even in a preview, and fails without a response
 * (https://github.com/pulumi/pulumi-docker/blob/v5.2.0/provider/image.go, configureDockerClient).
 */
export const offlineEngine = "ssh://offline.invalid";

/** Set by `npm stop`: the program then declares nothing, and only removes what an interrupted `up` has left. */
export const destroyVariable = "SERF_DESTROY";
