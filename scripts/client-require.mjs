// Replaces node:module in `frontdesk/client`. The YAML reader loads js-yaml through createRequire,
// which a user's bundler cannot follow. These are the exports that reading a document needs.
import { EVENT_ID, getScalarValue, parseEvents, SCALAR_STYLE, YAMLException } from 'js-yaml';

const jsYaml = { EVENT_ID, getScalarValue, parseEvents, SCALAR_STYLE, YAMLException };

export const createRequire = () => (/** @type {string} */ name) => {
  if (name !== 'js-yaml') throw new Error(`frontdesk/client does not include ${name}`);
  return jsYaml;
};
