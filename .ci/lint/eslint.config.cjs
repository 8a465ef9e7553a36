// CommonJS, because require() finds the cached packages through NODE_PATH and import does not.
const js = require("@eslint/js");
const globals = require("globals");

module.exports = [
  js.configs.recommended,
  { files: ["clients/web/**"], languageOptions: { globals: globals.browser } },
  { ignores: ["clients/web/static/**"], languageOptions: { globals: globals.node } },
];
