/**
 * Runs before each test file, and removes the variables that say who started the tests and why. The product and Pulumi
 * read them, for example to name a stack's owner or a plan's pull request. A test that needs one sets it.
 */
for (const name of Object.keys(process.env)) {
  if (/^(GITHUB_|RUNNER_|SUDO_USER$)/.test(name)) Reflect.deleteProperty(process.env, name);
}

// Pulumi and its plugins need a tenth less CPU time with fewer garbage collections.
process.env["GOGC"] ??= "400";
