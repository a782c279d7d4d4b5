// For `.ci/run eslint`, which copies this folder to build/eslint and installs the packages there.
import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  {
    languageOptions: {globals: globals.browser},
    rules: {
      "eqeqeq": ["error", "smart"],
      "no-control-regex": "off",
      "no-eval": "error",
      "no-implied-eval": "error",
      "no-var": "error",
    },
  },
];
