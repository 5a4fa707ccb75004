// The manifests in inputs/. A name such as `a.patch.yaml` gives the completeness of its objects.
import { readdirSync, readFileSync } from 'node:fs';
import { checkFile } from '../../../client/diagnostics/check-file.ts';
import { KindCatalog } from '../../../client/diagnostics/kind-catalog.ts';

export const inputsDir = new URL('inputs/', import.meta.url);
export const inputNames = readdirSync(inputsDir).filter((name) => !name.endsWith('.txt'));
export const readInput = (name) => readFileSync(new URL(name, inputsDir), 'utf8');

export function checkInput(name, text = readInput(name), catalog = new KindCatalog()) {
  const [, completeness = 'complete'] = /\.(partial|patch)\./.exec(name) ?? [];
  return checkFile(name, text, catalog, { completeness }).diagnostics;
}
