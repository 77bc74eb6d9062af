/** `npm run help`: lists the commands. */
import { print } from "../lib/output/printable.ts";
import { commandList } from "./commandLines/help.ts";

print(commandList());
