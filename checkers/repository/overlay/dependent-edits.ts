// Some edits of a kustomization fail the build unless the object that they name exists. If a chart of
// `helmCharts` is missing, this file finds the edits that need its objects, and builds without them.
import { resolve } from 'node:path';
import { getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import {
  isJsonObject,
  type JsonObject,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import { readDocuments } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { emptyContent } from '../kustomize/kustomization-index.ts';
import { listPaths } from '../kustomize/kustomization.ts';
import { digestOf } from '../model/render-cache.ts';
import type { RenderedManifest } from '../model/rendering.ts';
import type { Contents } from './build-inputs.ts';

/** The kustomizations of one build, by their directory. The top one comes first. */
export type Kustomizations = ReadonlyMap<string, JsonObject>;

/** The fields with such edits, in the order in which kustomize applies them. */
const editFields = ['configMapGenerator', 'secretGenerator', 'replicas', 'replacements', 'vars'];

interface Edit {
  readonly directory: string;
  readonly field: string;
  readonly entry: JsonObject;
}

/** Kustomize's errors have no codes. */
export const isUnmatchedEdit = (error: unknown): boolean =>
  error instanceof UsageError &&
  /nothing selected by|cannot be mapped to a field|does not match a config|does not exist; cannot merge/.test(
    error.message,
  );

export interface PartialBuild {
  readonly manifests: readonly RenderedManifest[];
  /** The kustomization's own objects that take a value from a missing chart, and so are left out. */
  readonly incomplete: readonly KubeObject[];
  /** Changes with the edits and the objects that are left out. */
  readonly digest: string;
}

/**
 * Adds the edits one at a time, and skips each for which kustomize finds no object.
 * @throws UsageError if the build fails for another reason.
 */
export async function buildWithoutDependentEdits(
  kustomizations: Kustomizations,
  files: Contents,
  build: (edited: Kustomizations) => Promise<readonly RenderedManifest[]>,
): Promise<PartialBuild> {
  const applied: Edit[] = [];
  const skipped: Edit[] = [];
  for (const edit of listEdits(kustomizations, files)) {
    const isUnmatched =
      needsObject(edit) &&
      (await build(withEdits(kustomizations, [...applied, edit])).then(
        () => false,
        // A later edit may resolve any other error. If none does, the last build reports it.
        isUnmatchedEdit,
      ));
    if (isUnmatched) skipped.push(edit);
    applied.push(...(isUnmatched ? markTargets(edit, skipped.length) : [edit]));
  }
  const built = await build(withEdits(kustomizations, applied));
  const own = built.filter(({ object }) => object.metadata.name?.includes(marker) !== true);
  const variables = skipped
    .filter(({ field }) => field === 'vars')
    .map(({ entry }) => `$(${getString(entry, 'name')})`);
  const incomplete = own
    .map(({ object }) => object)
    .filter(
      (object) =>
        object.metadata.annotations?.[marker] !== undefined ||
        variables.some((it) => stringifyJson(object).includes(it)),
    );
  return {
    manifests: own.filter(({ object }) => !incomplete.includes(object)),
    incomplete,
    digest: digestOf(
      stringifyJson(incomplete),
      ...skipped.flatMap((it) => listContents(it, files)),
    ),
  };
}

const needsObject = ({ field, entry }: Edit): boolean =>
  !field.endsWith('Generator') || ['merge', 'replace'].includes(getString(entry, 'behavior'));

/** The edits of a base come before those of its overlay. */
const listEdits = (kustomizations: Kustomizations, files: Contents): Edit[] =>
  [...kustomizations].reverse().flatMap(([directory, kustomization]) =>
    editFields.flatMap((field) =>
      getObjects(kustomization, field)
        .flatMap((entry) =>
          field === 'replacements' ? readReplacements(directory, entry, files) : [entry],
        )
        .map((entry) => ({ directory, field, entry })),
    ),
  );

/** An entry may name a file with one replacement or a list. */
function readReplacements(directory: string, entry: JsonObject, files: Contents): JsonObject[] {
  const content = files.get(resolve(directory, getString(entry, 'path'))) ?? Buffer.alloc(0);
  const documents = fallBackOnError([], () => readDocuments(content));
  const value = documents[0]?.value ?? null;
  const replacements = (Array.isArray(value) ? value : [value]).filter(isJsonObject);
  // Kustomize reports a file that cannot be read.
  return replacements.length > 0 ? replacements : [entry];
}

function withEdits(kustomizations: Kustomizations, edits: readonly Edit[]): Kustomizations {
  const edited = new Map<string, JsonObject>();
  for (const [directory, kustomization] of kustomizations) {
    const own = edits.filter((it) => it.directory === directory);
    const fields = editFields.map(
      (field) => [field, own.filter((it) => it.field === field).map((it) => it.entry)] as const,
    );
    edited.set(directory, { ...kustomization, ...Object.fromEntries(fields) });
  }
  return edited;
}

const marker = 'frontdesk-missing-chart';

/**
 * The targets of a skipped replacement keep their placeholders, which need not be valid. Only
 * kustomize can tell which objects it selects, so these edits have it annotate them.
 */
function markTargets({ directory, field, entry }: Edit, index: number): Edit[] {
  if (field !== 'replacements') return [];
  const name = `${marker}-${index}`;
  const targets = getObjects(entry, 'targets').map((target) => ({
    ...target,
    fieldPaths: [`metadata.annotations.${marker}`],
    options: { create: true },
  }));
  return [
    { directory, field: 'configMapGenerator', entry: { name } },
    { directory, field, entry: { source: { name, fieldPath: 'kind' }, targets } },
  ];
}

function listContents({ directory, field, entry }: Edit, files: Contents): (string | Buffer)[] {
  const paths = listPaths({ ...emptyContent(directory), value: { [field]: [entry] } });
  return [
    stringifyJson(entry),
    ...paths.flatMap(({ name }) => files.get(resolve(directory, name)) ?? []),
  ];
}
