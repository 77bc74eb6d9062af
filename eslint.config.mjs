// @ts-nocheck -- Pulumi's plugin has no types
import pulumi from "@pulumi/eslint-plugin";
import { defineConfig } from "eslint/config";
import tseslint from "typescript-eslint";

export default defineConfig(
  {
    ignores: [
      "node_modules/",
      ".serf/",
      "dist/",
      "examples/shop/",
      "eslint.config.mjs",
      ".dependency-cruiser.mjs",
    ],
  },
  tseslint.configs.strictTypeChecked,
  {
    languageOptions: { parserOptions: { projectService: true } },
    plugins: { "@pulumi": pulumi },
    rules: {
      // Registering the plugin does not enable its rules.
      ...Object.fromEntries(Object.keys(pulumi.rules).map((rule) => [`@pulumi/${rule}`, "error"])),
      "@typescript-eslint/restrict-template-expressions": [
        "error",
        {
          allowNumber: true,
          allowAny: false,
          allowNullish: false,
          allowBoolean: false,
          allowNever: false,
          allowRegExp: false,
        },
      ],
      "@typescript-eslint/no-non-null-assertion": "off",
      "@typescript-eslint/no-confusing-void-expression": ["error", { ignoreArrowShorthand: true }],
      "no-restricted-syntax": [
        "error",
        {
          selector: "ObjectExpression > SpreadElement > ObjectExpression",
          message: "Write the properties themselves, without a literal around them.",
        },
      ],
    },
  },
  {
    files: ["{cli,components,github,lib}/**/*.ts"],
    ignores: ["cli/{development,setup}/**", "lib/output/printable.ts"],
    rules: {
      // What others have written must not act on the reader's terminal: lib/output/printable.ts prints.
      "no-console": "error",
    },
  },
);
