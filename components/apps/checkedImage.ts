import * as pulumi from "@pulumi/pulumi";
import { checkedApp } from "../../lib/apps/startCheck.ts";
import type { AppPlan } from "../../lib/apps/plan/app.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { checkStart } from "../cluster/userContainer.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { warnOfUnheededCheck } from "./healthCheckArgs.ts";

/** The ID of an app's image on an engine, once the app's new containers are known to be able to start in it. */
export function checkedImage(
  { group, app, image, instances, labels }: AppPlan,
  engine: Engine,
  imageId: pulumi.Output<string>,
): pulumi.Output<string> {
  const check = async (id: string | undefined) => {
    await warnOfUnheededCheck(engine, id ?? image.ref, { group, app });
    const isChanged = instances.some(
      ({ engine: name, hasSameSettings, recorded }) =>
        name === engine.name && !(hasSameSettings && recorded!.image === id),
    );
    if (!isChanged) return;
    await checkStart(engine, { ref: image.ref, id }, checkedApp(group, app), labels);
  };
  return pulumi.all([imageId, knownValue(imageId).then(check)]).apply(([id]) => id);
}
