// node:module for a browser, where the packages that Node.js loads on first use are bundled.
import * as jsYaml from 'js-yaml';
import * as re2js from 're2js';
import { unavailableError } from './unavailable.ts';

const packages = new Map<string, unknown>([
  ['js-yaml', jsYaml],
  ['re2js', re2js],
  // A browser does not tell its limit. This is that of Chromium on a small machine.
  ['node:v8', { getHeapStatistics: () => ({ heap_size_limit: 2 ** 30 }) }],
]);

export const createRequire =
  () =>
  (name: string): unknown => {
    if (!packages.has(name)) throw unavailableError(name);
    return packages.get(name);
  };
