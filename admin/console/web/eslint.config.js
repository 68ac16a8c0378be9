// SPDX-License-Identifier: Apache-2.0
import { defineConfig } from "eslint/config";
import typescript from "typescript-eslint";

export default defineConfig({
  files: ["**/*.{ts,tsx}"],
  ignores: ["core/messages.ts"], // generated
  extends: [typescript.configs.recommendedTypeChecked],
  languageOptions: { parserOptions: { projectService: true } },
  rules: {
    eqeqeq: "error",
    "no-sequences": ["error", { allowInParentheses: false }],
    complexity: ["error", 25],
    "max-lines-per-function": ["error", 70],
    "no-restricted-syntax": ["error", {
      selector: "[name=/^(dangerouslySetInnerHTML|innerHTML|outerHTML|insertAdjacentHTML)$/]",
      message: "Text from the server must stay text.",
    }],
  },
}, {
  files: ["**/*.tsx"], // formatted markup takes a line for each attribute
  rules: { "max-lines-per-function": ["error", 150] },
});
