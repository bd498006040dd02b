// scripts/check/lint_new.py chooses the files.
import {createRequire} from 'node:module';

const require = createRequire(new URL('build/lint-tools/', import.meta.url));
const globals = require('globals');

export default [
  require('@eslint/js').configs.recommended,
  {files: ['observer/page/**', 'examples/*/page/**', 'scripts/docs/**'], languageOptions: {globals: globals.browser}},
  {ignores: ['observer/page/**', 'examples/*/page/**', 'scripts/docs/**'], languageOptions: {globals: globals.node}},
  {files: ['examples/evm/tests/hardhat/**'], languageOptions: {globals: globals.mocha}},
];
