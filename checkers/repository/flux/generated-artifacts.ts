// Works out which ExternalArtifacts a Flux ArtifactGenerator creates, and where their files come from.
// https://fluxcd.io/flux/components/source/artifactgenerators/
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { getObjects, getString, isSet } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { escapeRegExp } from '../../../runtime/text/escape-regexp.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { NotRendered } from '../model/not-rendered.ts';
import type { Target } from '../model/rendering.ts';

export interface GeneratedArtifact {
  readonly generator: KubeObject;
  readonly namespace: string;
  readonly name: string;
  readonly copies: readonly JsonObject[];
  /** Set if the source of `pathPattern` cannot be searched. The fields keep their placeholders. */
  readonly failure?: NotRendered;
}

/**
 * Returns the real path of a directory in the generator's source that has this alias.
 * @throws NotRendered
 */
type LocateDirectory = (alias: string, directory: string) => string;

/** The text that each placeholder, such as `{app}`, stands for. */
type Captures = ReadonlyMap<string, string>;

const placeholder = /\{\w+\}/g;

/** Returns the expression for a text with placeholders. It has a group for each of them. */
const toRegExp = (template: string): RegExp =>
  new RegExp(`^${template.split(placeholder).map(escapeRegExp).join('(.+)')}$`);

/**
 * With `pathPattern`, each artifact is a template for every directory that matches, as in
 * source-watcher's buildArtifactRequests.
 */
export function expandArtifacts(
  generator: KubeObject,
  locateDirectory: LocateDirectory,
): GeneratedArtifact[] {
  const fillAll = (captures: Captures): GeneratedArtifact[] =>
    getObjects(generator, 'spec', 'artifacts').map((it) => fillArtifact(generator, it, captures));
  const pattern = getString(generator, 'spec', 'pathPattern');
  if (pattern === '') return fillAll(new Map());
  try {
    return matchPathPattern(pattern, locateDirectory).flatMap(fillAll);
  } catch (error) {
    if (!(error instanceof NotRendered)) throw error;
    return fillAll(new Map()).map((template) => ({ ...template, failure: error }));
  }
}

/** Prefers an artifact that is known to exist to a template that may yield the target. */
export function findArtifactFor(
  { name, namespace = '' }: Target,
  artifacts: readonly GeneratedArtifact[],
): GeneratedArtifact | undefined {
  const isTarget = (it: GeneratedArtifact): boolean =>
    it.name === name && it.namespace === namespace;
  const mayYieldTarget = (it: GeneratedArtifact): boolean =>
    it.failure !== undefined &&
    toRegExp(it.name).test(name) &&
    toRegExp(it.namespace).test(namespace);
  return artifacts.findLast(isTarget) ?? artifacts.findLast(mayYieldTarget);
}

/** A pattern looks like `@repo/apps/{app}/envs/{env}`. */
function matchPathPattern(pattern: string, locateDirectory: LocateDirectory): Captures[] {
  const [alias = '', ...segments] = pattern.slice('@'.length).split('/').filter(Boolean);
  const firstCapture = segments.findIndex((segment) => segment.includes('{'));
  const fixedSegments = firstCapture === -1 ? segments : segments.slice(0, firstCapture);
  const directory = locateDirectory(alias, fixedSegments.join('/'));
  return matchDirectories(directory, segments.slice(fixedSegments.length), new Map());
}

/** Symbolic links are not followed, so the search stays in the source. */
function matchDirectories(
  directory: string,
  [segment, ...laterSegments]: readonly string[],
  captures: Captures,
): Captures[] {
  if (segment === undefined) return [captures];
  const placeholders = segment.match(placeholder) ?? [];
  const namePattern = toRegExp(segment);
  const entries = fallBackOnError([], () => readdirSync(directory, { withFileTypes: true }));
  return entries.flatMap((entry) => {
    const match = namePattern.exec(entry.name);
    if (match === null || !entry.isDirectory()) return [];
    const extended = new Map(captures);
    for (const [index, name] of placeholders.entries()) extended.set(name, match[index + 1] ?? '');
    return matchDirectories(join(directory, entry.name), laterSegments, extended);
  });
}

/** Flux lowercases a captured text in a name or a namespace, and keeps its case in a path. */
function fillArtifact(
  generator: KubeObject,
  template: JsonObject,
  captures: Captures,
): GeneratedArtifact {
  const fillPath = (text: string): string =>
    text.replaceAll(placeholder, (name) => captures.get(name) ?? name);
  const fillName = (text: string): string =>
    text.replaceAll(placeholder, (name) => captures.get(name)?.toLowerCase() ?? name);
  return {
    generator,
    namespace: fillName(getString(template, 'namespace')) || (generator.metadata.namespace ?? ''),
    name: fillName(getString(template, 'name')),
    copies: getObjects(template, 'copy').map((copy) => ({
      ...copy,
      from: fillPath(getString(copy, 'from')),
      to: fillPath(getString(copy, 'to')),
    })),
  };
}

/**
 * Returns the root on which all copies agree, if there is one. The root `repo/apps` means the
 * directory `apps` in the source that has the alias `repo`.
 */
export function findCommonRoot(
  copies: readonly JsonObject[],
): { alias: string | undefined; directory: string } | undefined {
  const [root, ...otherRoots] = copies.map(rootOfCopy);
  if (root === undefined || otherRoots.some((other) => other !== root)) return undefined;
  const [alias, ...segments] = root.split('/');
  return { alias, directory: segments.join('/') };
}

/**
 * Returns the directory that a `copy` operation turns into the artifact's root. There is none if it
 * moves or excludes files.
 */
function rootOfCopy(copy: JsonObject): string | undefined {
  if (isSet(copy, 'exclude')) return undefined;
  // Only the copy of a whole directory matches: `@repo/apps/base/**` gives `repo/apps/base/`.
  const [, from, glob] = /^@([^*]*\/)(\*\*)?$/.exec(getString(copy, 'from')) ?? [];
  if (from === undefined) return undefined;
  // `@artifact/base/` gives `/base/`.
  const to = getString(copy, 'to').replace(/^@artifact/, '');
  // Without `**`, the directory lands below `to`. If that is its own path, Flux's search finds it there.
  const keepsLayout = glob === undefined ? to === from.slice(from.indexOf('/')) : from.endsWith(to);
  if (!keepsLayout) return undefined;
  // `repo/apps/base/` without the final `/base/` is the root, `repo/apps`.
  return from.slice(0, from.length - to.length);
}
