import type * as pulumi from "@pulumi/pulumi";
import { type Cluster, withTransformation } from "../runtime/cluster.ts";

interface AllOrNothing {
  /** The cluster, with the options that hold its resources back. */
  readonly cluster: Cluster;
  /** Runs a function that declares resources. None of them reaches Pulumi if it throws. */
  readonly declare: <Result>(declareResources: () => Result) => Result;
}

/** Without this, an `up` that skips the preview would deploy all that `index.ts` has declared before an error. */
export function allOrNothing(cluster: Cluster): AllOrNothing {
  let complete: PromiseWithResolvers<void> | undefined;
  const holdBack: pulumi.ResourceTransformation = ({ props, opts }) => {
    // Children wait for their parent.
    if (complete === undefined || opts.parent !== cluster.options.parent) return undefined;
    // The SDK resolves nested promises and outputs. Only its types do not allow them.
    const dependsOn = complete.promise.then(() => opts.dependsOn) as Promise<pulumi.Resource[]>;
    return { props, opts: { ...opts, dependsOn } };
  };
  return {
    cluster: withTransformation(cluster, holdBack),
    declare(declareResources) {
      complete = Promise.withResolvers();
      const result = declareResources();
      complete.resolve();
      return result;
    },
  };
}
