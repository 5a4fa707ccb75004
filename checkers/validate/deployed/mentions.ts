// Finds the directories that a file's Flux and Argo CD objects, or patches of such objects, may
// point to. cluster-reach.ts follows those directories, to decide without a build whether a cluster
// can deploy a certain file. For example, this mentions `./apps/prod`:
//
//   kind: Kustomization
//   spec:
//     path: ./apps/${ENV}
//     postBuild: {substitute: {ENV: prod}}
//
// `parseMentions` collects the paths and variables of one file, and `listDirectories` combines
// those of several files. The result may have too many directories, but must not lack one. If the
// text does not show a path, as when a kustomize replacement computes it, `hasOtherPaths` says so.
import { posix } from 'node:path';
import {
  getObject,
  getObjects,
  getString,
  getStrings,
  isSet,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  stringOrEmpty,
  type Json,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import { withValueAt } from '../../repository/helm/set-values.ts';
import { parseFields } from '../../repository/files/source-files.ts';

/** The settings in one file that decide which directories Flux or Argo CD applies. */
export interface Mentions {
  /** Each `spec.path` of Flux and `source.path` of Argo CD. `''` is the repository root. */
  readonly paths: string[];
  /** The entries of `components`, each of which is relative to the `path` of its object. */
  readonly components: string[];
  /** The entries of `postBuild.substitute`. */
  readonly variables: { readonly name: string; readonly value: string }[];
  /**
   * Whether a variable may have a value that is not among `variables`, as from `substituteFrom`.
   */
  hasOtherVariables: boolean;
  /** Whether the file may lead to a path that is not among `paths`, as through a replacement. */
  hasOtherPaths: boolean;
}

/** If a path has more expansions than this, its remaining variables are treated as unknown. */
const maxExpansions = 100;

/** Each setting of interest is below `spec`, so a text without that word need not be parsed. */
const specWord = /spec\b/;
/**
 * Matches two signs that the text does not show the real path:
 * - The target of a kustomize replacement, as in `fieldPaths: [spec.path]`.
 * - A Flux ExternalArtifact, which is a source whose files may have other paths than in the
 *   repository.
 */
const computedPath = /\bspec\.(?:path|components|sources?)\b|\bExternalArtifact\b/;
/** Matches a kustomize replacement that sets a whole `spec`, as with `fieldPaths: [spec]`. */
const replacedSpec = /\bfieldPaths\b[^:]*:[^:]*\bspec\b(?![.:])/;
/** Matches an object or a kustomization that may render a chart. */
const chartUser = /\b(?:HelmRelease|Application|helmCharts)\b/;

/**
 * @param options.isPatch Whether the file belongs to a kustomization, but is never a resource.
 * @param options.hasLocalCharts Whether the repository has a chart. The templates of a chart may
 *   yield a Flux or Argo CD object with any path.
 */
export function parseMentions(
  file: string,
  content: string,
  { isPatch, hasLocalCharts }: { isPatch: boolean; hasLocalCharts: boolean },
): Mentions {
  const text = withoutCrds(content);
  const mentions: Mentions = {
    paths: [],
    components: [],
    variables: [],
    hasOtherVariables: /substituteFrom|spec\.postBuild/.test(text),
    hasOtherPaths:
      computedPath.test(text) ||
      replacedSpec.test(text) ||
      transformsPath(text) ||
      (hasLocalCharts && chartUser.test(text)),
  };
  if (!specWord.test(text)) return mentions;
  for (const { value, document } of parseFields(file, text)) {
    // A document with a syntax error may have a path that the parser has not reached.
    mentions.hasOtherPaths ||= document.error !== undefined;
    addMentions(value, mentions, { isPatch });
  }
  return mentions;
}

/**
 * Removes the CRDs from a text. Flux's own CRDs mention words such as `substituteFrom` and
 * `ExternalArtifact`, which would make every path and variable count as unknown.
 */
const withoutCrds = (text: string): string =>
  text
    .split(/^(?=---)/m)
    .filter((document) => !/^kind: CustomResourceDefinition$/m.test(document))
    .join('');

/**
 * Whether a text configures a kustomize transformer to change a path or a variable, as with
 * `fieldSpecs: [{path: spec/path}]`.
 */
const transformsPath = (text: string): boolean =>
  /\b(?:fieldSpecs|namePrefix|nameSuffix|targets)\b/.test(text) &&
  /\bspec\/(?:path|components|sources?|postBuild)\b/.test(text);

/** Adds the paths, components and variables at any depth of a YAML value to `mentions`. */
function addMentions(
  value: Json | undefined,
  mentions: Mentions,
  { isPatch }: { isPatch: boolean },
): void {
  // A string may be an inline patch, as in `patch: |`.
  if (typeof value === 'string' && specWord.test(value))
    for (const inline of parseFields('', value))
      if (typeof inline.value === 'object') addMentions(inline.value, mentions, { isPatch: true });
  if (Array.isArray(value)) for (const item of value) addMentions(item, mentions, { isPatch });
  if (!isJsonObject(value)) return;
  const isJsonPatchOperation = isSet(value, 'op');
  if (isJsonPatchOperation) {
    addJsonPatchOperation(value, mentions);
    return;
  }
  addSpec(value, mentions, { isPatch });
  for (const member of Object.values(value)) addMentions(member, mentions, { isPatch });
}

/** Reads `{op: replace, path: /spec/path, value: X}` like the merge patch `{spec: {path: X}}`. */
function addJsonPatchOperation(operation: JsonObject, mentions: Mentions): void {
  const keys = getString(operation, 'path').split('/').slice(1);
  // The operations `copy`, `move` and `remove` have no value, so their result is unknown.
  if (!('value' in operation)) {
    mentions.hasOtherPaths ||= computedPath.test(keys.join('.'));
    mentions.hasOtherVariables ||= keys.includes('postBuild');
  }
  // The position in a list does not matter, so each index, and the `-` that appends, becomes 0.
  const path = keys.map((key) => (/^(?:-|\d+)$/.test(key) ? 0 : key));
  const mergePatch = withValueAt({}, path, operation['value'] ?? null);
  addMentions(mergePatch, mentions, { isPatch: true });
}

/** Adds the settings of one object. Flux has them in `spec`, and Argo CD in its sources. */
function addSpec(object: JsonObject, mentions: Mentions, { isPatch }: { isPatch: boolean }): void {
  const spec = getObject(object, 'spec');
  const isFluxKustomization = !isPatch && spec !== undefined && object['kind'] === 'Kustomization';
  for (const settings of [spec, getObject(spec, 'source'), ...getObjects(spec, 'sources')]) {
    const isArgoSource = isSet(settings, 'repoURL');
    // Without a `path`, a Flux Kustomization and an Argo CD Git source apply the repository root.
    // That excludes a patch of a Kustomization, and a source with `chart`, which is not from Git.
    const defaultsToRoot = isFluxKustomization
      ? settings === spec
      : isArgoSource && !isSet(settings, 'chart');
    if (settings?.['path'] !== undefined || defaultsToRoot)
      mentions.paths.push(getString(settings, 'path'));
    // In Argo CD, `ref` lets another source read values from any file of this repository.
    if (isArgoSource && isSet(settings, 'ref')) mentions.paths.push('');
    mentions.components.push(
      ...getStrings(settings, 'components'),
      ...getStrings(settings, 'kustomize', 'components'),
    );
  }
  // Quotes are removed, because `ENV: '"prod"'` gives `prod` once the substituted YAML is parsed.
  for (const [name, text] of Object.entries(getObject(spec, 'postBuild', 'substitute') ?? {}))
    mentions.variables.push({ name, value: stringOrEmpty(text).replaceAll(/["']/g, '') });
}

/**
 * Returns the directories that some files mention, with their variables expanded. A path with an
 * unknown variable is cut before that variable, so `apps/${ENV}/web` becomes `apps/`.
 */
export function listDirectories(mentions: readonly Mentions[]): string[] {
  // If any variable may have an unknown value, all variables are treated as unknown.
  const variables = mentions.some((it) => it.hasOtherVariables)
    ? []
    : mentions.flatMap((it) => it.variables);
  const expandAll = (written: readonly string[]): string[] =>
    [...new Set(written)].flatMap((path) => expandVariables(path, variables));
  const paths = expandAll(mentions.flatMap((it) => it.paths));
  const components = expandAll(mentions.flatMap((it) => it.components));
  // A patch may change the path to which a component is relative, so each path is tried.
  const componentPaths = paths.flatMap((path) =>
    components.map((component) => posix.join(path, component)),
  );
  return [...paths, ...componentPaths].map(cutAtFirstVariable);
}

/**
 * Returns a path with each combination of its variables' values. The expansion stops at the first
 * variable that has no known value.
 */
function expandVariables(writtenPath: string, variables: Mentions['variables']): string[] {
  let paths = [writtenPath];
  for (const [expression, usedName] of writtenPath.matchAll(/\$\{(\w+)\}/g)) {
    // A definition such as `ENV: ${ENV}` only passes the variable on, and adds no value.
    const values = new Set(
      variables.flatMap(({ name, value }) =>
        name === usedName && value !== expression ? value : [],
      ),
    );
    if (values.size === 0 || paths.length * values.size > maxExpansions) break;
    paths = paths.flatMap((path) =>
      [...values].map((value) => path.replace(expression, () => value)),
    );
  }
  return paths;
}

/** Turns Flux's `apps/eu-${ENV}/web`, or an ApplicationSet's `apps/{{name}}`, into `apps/`. */
const cutAtFirstVariable = (path: string): string => path.replace(/[^/]*[${].*/s, '');
