// Narrows the templated `path` of an ApplicationSet to what its generators can put there.
// https://argo-cd.readthedocs.io/en/stable/operator-manual/applicationset/Generators/
import { posix } from 'node:path';
import { stringOrEmpty } from '../../../apiserver/apimachinery/kube-object.ts';
import { selectFields, type SourceField } from '../files/source-files.ts';

/** Captures the `path.path` of `{{ .path.path }}`. */
const firstParameter = /\{\{\s*\.?([\w.]+)\s*\}\}/;

/** A segment with a wildcard becomes an expression, which matches any text. */
const toTemplate = (glob: string): string => glob.replaceAll(/[^/]*[*?[][^/]*/g, '{{}}');

/** The result is empty if the generator's own text does not tell. */
function listValues(generator: SourceField, parameter: string): string[] {
  const select = (path: string): string[] =>
    selectFields(generator, path).map(({ value }) => stringOrEmpty(value));
  const directories = [
    ...select('git.directories.path').map(toTemplate),
    // By default, a wildcard in the pattern of files matches any number of directories.
    ...select('git.files.path').flatMap((glob) => {
      const parent = posix.dirname(glob.replace(/[*?[].*/, '*'));
      return [parent, `${parent}/{{}}`];
    }),
  ];
  return [
    ...(parameter === 'path' || parameter === 'path.path' ? directories : []),
    ...select(`list.elements.${parameter}`),
    ...selectFields(generator, 'matrix.generators').flatMap((it) => listValues(it, parameter)),
  ];
}

/**
 * Returns the path with each value of its first parameter, or as it is if those are not all known.
 * @param objects The ApplicationSets that may have the path.
 */
export function listGeneratedPaths(path: string, objects: readonly SourceField[]): string[] {
  const [expression, parameter = ''] = firstParameter.exec(path) ?? [];
  if (expression === undefined) return [path];
  const values = objects
    .filter(({ document }) => document.text.includes(path))
    .flatMap((it) => selectFields(it, 'spec.generators'))
    .map((generator) => listValues(generator, parameter));
  if (values.length === 0 || values.some((it) => it.length === 0)) return [path];
  return values.flat().map((value) => path.replace(expression, () => value));
}
