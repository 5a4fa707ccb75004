// Reads from a file's text which directories its deliveries and patches may point to. Nothing is
// built, so the result may list too many. cluster-reach.ts follows them.
import { posix } from 'node:path';
import {
  getObject,
  getObjects,
  getString,
  getStrings,
  isSet,
} from '../../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  stringOrEmpty,
  type Json,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import { withValueAt } from '../../repository/helm/set-values.js';
import { parseFields } from '../../repository/files/source-files.js';

/** The paths, components and variables that the deliveries and patches of one file set. */
export interface Mentions {
  readonly paths: string[];
  /**
   * A component is relative to its delivery's path. A patch may change that, so all paths are
   * tried.
   */
  readonly components: string[];
  readonly variables: (readonly [name: string, value: string])[];
  /** Whether a variable may have a value that is not among `variables`. */
  hasOtherVariables: boolean;
  /** Whether the file may lead to a path that is not among `paths`, as through a replacement. */
  hasOtherPaths: boolean;
}

/** If a path has more expansions than this, its remaining variables are treated as unknown. */
const maxExpansions = 100;

/** Each setting of interest is below `spec`, so a text without that word is not parsed. */
const pathSetting = /spec\b/;
/**
 * Matches a replacement of a path, such as `spec.path`, and an ExternalArtifact, whose paths differ
 * from those of the repository.
 */
const computedPath = /\bspec\.(?:path|components|sources?)\b|\bExternalArtifact\b/;
/** Matches a replacement of a whole `spec`. */
const replacedSpec = /\bfieldPaths\b[^:]*:[^:]*\bspec\b(?![.:])/;
/**
 * Whether a transformer's configuration names a field such as `spec/path`, and so computes its
 * value.
 */
const transformsPath = (text: string): boolean =>
  /\b(?:fieldSpecs|namePrefix|nameSuffix|targets)\b/.test(text) &&
  /\bspec\/(?:path|components|sources?|postBuild)\b/.test(text);
/** Matches an object that may use a local chart, which can yield any further delivery. */
const chartUser = /\b(?:HelmRelease|Application|helmCharts)\b/;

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
  if (!pathSetting.test(text)) return mentions;
  for (const { value, document } of parseFields(file, text)) {
    mentions.hasOtherPaths ||= document.error !== undefined;
    addMentions(value, mentions, { isPatch });
  }
  return mentions;
}

/** The CRDs of Flux name all its fields, and so would match each of the patterns above. */
const withoutCrds = (text: string): string =>
  text
    .split(/^(?=---)/m)
    .filter((it) => !/^kind: CustomResourceDefinition$/m.test(it))
    .join('');

/**
 * Adds the paths, components and variables at any depth of a value, including its inline patches.
 */
function addMentions(
  value: Json | undefined,
  mentions: Mentions,
  { isPatch }: { isPatch: boolean },
): void {
  if (typeof value === 'string' && pathSetting.test(value))
    for (const inline of parseFields('', value))
      if (typeof inline.value === 'object') addMentions(inline.value, mentions, { isPatch: true });
  if (Array.isArray(value)) for (const item of value) addMentions(item, mentions, { isPatch });
  if (!isJsonObject(value)) return;
  if (isSet(value, 'op')) {
    addOperation(value, mentions);
    return;
  }
  addSpec(value, mentions, { isPatch });
  for (const member of Object.values(value)) addMentions(member, mentions, { isPatch });
}

/** Reads a JSON patch operation on `/spec/path` like the merge patch `{spec: {path: VALUE}}`. */
function addOperation(operation: JsonObject, mentions: Mentions): void {
  const keys = getString(operation, 'path').split('/').slice(1);
  const path = keys.map((key) => (/^(?:-|\d+)$/.test(key) ? 0 : key));
  // The operations `copy`, `move` and `remove` have no value, so their result is unknown.
  mentions.hasOtherPaths ||= !('value' in operation) && computedPath.test(keys.join('.'));
  mentions.hasOtherVariables ||= !('value' in operation) && keys.includes('postBuild');
  addMentions(withValueAt({}, path, operation['value'] ?? null), mentions, { isPatch: true });
}

/** Flux has its settings in `spec`, and Argo CD in `spec.source` or `spec.sources`. */
function addSpec(value: JsonObject, mentions: Mentions, { isPatch }: { isPatch: boolean }): void {
  const spec = getObject(value, 'spec');
  const isFluxKustomization = !isPatch && spec !== undefined && value['kind'] === 'Kustomization';
  for (const source of [spec, getObject(spec, 'source'), ...getObjects(spec, 'sources')]) {
    // A delivery without a path delivers the repository root.
    const defaultsToRoot = isFluxKustomization
      ? source === spec
      : isSet(source, 'repoURL') && !isSet(source, 'chart');
    if (source?.['path'] !== undefined || defaultsToRoot)
      mentions.paths.push(getString(source, 'path'));
    // In Argo CD, `ref` lets another source read values from any file of this repository.
    if (isSet(source, 'repoURL') && isSet(source, 'ref')) mentions.paths.push('');
    mentions.components.push(
      ...getStrings(source, 'components'),
      ...getStrings(source, 'kustomize', 'components'),
    );
  }
  for (const [name, text] of Object.entries(getObject(spec, 'postBuild', 'substitute') ?? {}))
    mentions.variables.push([name, stringOrEmpty(text).replaceAll(/["']/g, '')]);
}

/**
 * Returns the mentioned directories, with their variables expanded. A path with an unknown variable
 * is cut before it, so `apps/${ENV}/web` becomes `apps/`.
 */
export function listDirectories(mentions: readonly Mentions[]): string[] {
  const variables = mentions.some((it) => it.hasOtherVariables)
    ? []
    : mentions.flatMap((it) => it.variables);
  const expand = (written: string): string[] => {
    let paths = [written];
    for (const [use, name] of written.matchAll(/\$\{(\w+)\}/g)) {
      // A definition such as `ENV: ${ENV}` only passes the variable on, and adds no value.
      const values = new Set(
        variables.flatMap(([key, it]) => (key === name && it !== use ? it : [])),
      );
      if (values.size === 0 || paths.length * values.size > maxExpansions) break;
      paths = paths.flatMap((path) => [...values].map((it) => path.replace(use, () => it)));
    }
    return paths;
  };
  const paths = [...new Set(mentions.flatMap((it) => it.paths))].flatMap(expand);
  const components = [...new Set(mentions.flatMap((it) => it.components))].flatMap(expand);
  return [...paths, ...paths.flatMap((path) => components.map((it) => posix.join(path, it)))].map(
    (path) => path.replace(/[^/]*[${].*/s, ''),
  );
}
