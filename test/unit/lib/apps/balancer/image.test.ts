import { expect, test } from "vitest";
import { balancerBuild, recordedBalancerImage } from "../../../../../lib/apps/balancer/image.ts";

const args = {
  prefix: "serf-dev",
  serfImage: "serf-dev:serf",
  builderImage: "builder:1",
  haproxyImage: "haproxy:own",
};
const buildArgs = {
  SERF_IMAGE: "serf-dev:serf",
  BUILDER_IMAGE: "builder:1",
  HAPROXY_IMAGE: "haproxy:own",
};

/** A state with a balancer's image, as either builder records it. */
function state(builder: "client" | "provider", program?: number) {
  const resource = (type: string, name: string, outputs: object) => ({
    urn: `urn:pulumi:dev::serf::serf:cluster:BalancerImage$${type}::${name}`,
    type,
    outputs: { ...outputs },
  });
  const input = { image: "serf-dev:balancer-1", buildArgs };
  return [
    {
      urn: "urn:pulumi:dev::serf::serf:cluster:BalancerImage::balancer-image",
      type: "serf:cluster:BalancerImage",
      outputs: { program },
    },
    resource("docker:index/remoteImage:RemoteImage", "balancer-image", {
      name: "serf-dev:balancer-1",
      ...(builder === "provider" && { build: { buildArgs } }),
    }),
    ...(builder === "client"
      ? [
          resource("command:local:Command", "balancer-image-build", {
            stdin: JSON.stringify(input),
          }),
        ]
      : []),
  ];
}

test.each(["client", "provider"] as const)(
  "a balancer of the first release, built by the %s, keeps its image until something else changes",
  (builder) => {
    const previous = recordedBalancerImage(state(builder));
    expect(balancerBuild(args, previous, 1)).toEqual({ ref: "serf-dev:balancer-1", buildArgs });
    const others = [
      balancerBuild(args, previous, 2),
      balancerBuild({ ...args, serfImage: "serf-dev:other" }, previous, 1),
      balancerBuild(args, recordedBalancerImage(state(builder, 2)), 3),
      balancerBuild(args, recordedBalancerImage([]), 1),
    ];
    for (const { ref, program } of others) {
      expect(ref).not.toBe("serf-dev:balancer-1");
      expect(program).toBe(4);
    }
    const second = recordedBalancerImage(state(builder, 2));
    expect(balancerBuild(args, second, 2)).toEqual({
      ref: "serf-dev:balancer-1",
      buildArgs,
      program: 2,
    });
  },
);
