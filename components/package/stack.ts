/**
 * The program of a project that `npx serf-cluster init` has written. Its outputs are named exports, because Pulumi runs
 * a default export only if the project's package.json has `type: module`.
 */
import program from "../../index.ts";

const outputs = program();

export const image = outputs.then((stack) => stack.image);
export const seed = outputs.then((stack) => stack.seed);
export const joiners = outputs.then((stack) => stack.joiners);
export const host = outputs.then((stack) => stack.host);
export const members = outputs.then((stack) => stack.members);
export const network = outputs.then((stack) => stack.network);
