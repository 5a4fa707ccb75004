// If a chart of `helmCharts` is missing, the rest of its kustomization is still built. These functions
// deal with the edits that are meant for the chart's objects.
import { resolve } from 'node:path';
import {
  getObjects,
  getString,
  getStrings,
  isSet,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import {
  isJsonObject,
  type JsonObject,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import { readDocuments } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { isInside } from '../files/root.ts';
import { digestOf } from '../model/render-cache.ts';
import { digestOfRemoteEdits, type BuildInputs, type Contents } from './build-inputs.ts';

const parseObjects = (text: string | Buffer = ''): JsonObject[] =>
  fallBackOnError([], () => readDocuments(Buffer.from(text)))
    .map(({ value }) => value)
    .filter(isJsonObject);

/**
 * A patch without a `target` fails the build unless it matches, so this gives each of them the target
 * that it names.
 */
export function withOptionalPatches(
  directory: string,
  kustomization: JsonObject,
  files: Contents,
): JsonObject {
  const legacy = getStrings(kustomization, 'patchesStrategicMerge').map((it) =>
    /[\n{]/.test(it) ? { patch: it } : { path: it },
  );
  const patches = [...legacy, ...getObjects(kustomization, 'patches')].flatMap(
    (entry): JsonObject[] => {
      const path = getString(entry, 'path');
      const objects = parseObjects(
        path === '' ? getString(entry, 'patch') : files.get(resolve(directory, path)),
      );
      // Kustomize reports a patch that cannot be read.
      if (isSet(entry, 'target') || objects.length === 0) return [entry];
      return objects.map((object): JsonObject => {
        const [name, namespace] = ['name', 'namespace'].map((it) =>
          getString(object, 'metadata', it),
        );
        const target = { kind: getString(object, 'kind'), name, namespace };
        return { ...entry, path: undefined, patch: stringifyJson(object), target };
      });
    },
  );
  return { ...kustomization, patches, patchesStrategicMerge: undefined };
}

/** These fields change every object of a build, or any of them. */
const generalFields = [
  'namespace',
  'namePrefix',
  'nameSuffix',
  'labels',
  'commonLabels',
  'commonAnnotations',
  'replicas',
  'replacements',
  'transformers',
];

/** Returns a digest of the edits that may apply to an object which is not among `objects`. */
export function digestOfChartEdits(inputs: BuildInputs, objects: readonly KubeObject[]): string {
  const kustomizations = new Map(
    [...inputs.kustomizations].map(([base, it]) => [
      base,
      withOptionalPatches(base, it, inputs.files),
    ]),
  );
  const general = [...kustomizations.values()].flatMap((content) =>
    generalFields.filter((it) => isSet(content, it)).map((it) => ({ [it]: content[it] })),
  );
  const transformerPaths = [...kustomizations].flatMap(([base, content]) =>
    getStrings(content, 'transformers').map((path) => resolve(base, path)),
  );
  const transformers = [...inputs.files]
    .filter(([file]) => transformerPaths.some((path) => isInside(path, file)))
    .flatMap(([, content]) => parseObjects(content));
  return digestOf(
    digestOfRemoteEdits({ ...inputs, kustomizations }, objects),
    stringifyJson(general),
    stringifyJson(transformers),
  );
}
