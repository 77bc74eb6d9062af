import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { balancerFolder, portProxyLabels } from "../../../../../lib/apps/balancer/image.ts";

function labelsAfterEdit(file: string, from: string, to: string) {
  const context = mkdtempSync(join(tmpdir(), "balancer-"));
  onTestFinished(() => rmSync(context, { recursive: true }));
  cpSync(balancerFolder, context, { recursive: true });
  const text = readFileSync(join(context, file), "utf8");
  expect(text).toContain(from);
  writeFileSync(join(context, file), text.replace(from, to));
  return portProxyLabels(context);
}

test.each([
  ["port.cfg", "retries 3", "retries 4"],
  ["Dockerfile", "HAPROXY_IMAGE=haproxy:", "HAPROXY_IMAGE=haproxy:9"],
])("a port proxy is replaced when what it runs changes in %s", (file, from, to) => {
  expect(labelsAfterEdit(file, from, to)).not.toEqual(portProxyLabels());
});

test.each([
  ["port.cfg", "# Each", "# Every"],
  ["Dockerfile", "BUILDER_IMAGE=golang:", "BUILDER_IMAGE=golang:9"],
  ["main.go", "package main", "package other"],
])("a port proxy keeps running when something else changes in %s", (file, from, to) => {
  expect(labelsAfterEdit(file, from, to)).toEqual(portProxyLabels());
});
