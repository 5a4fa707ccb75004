// Reads one kustomization: its own mistakes, and where each of its paths leads.
import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import type { Problem } from '../../../client/diagnostics/problem.ts';
import { describeType, findMisspelled, quote } from '../../../client/diagnostics/wording.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { isIgnoredByGit } from '../files/find-files.ts';
import { isInside, leadsOut, mayRead, type Repository } from '../files/root.ts';
import {
  fieldNameOf,
  membersOf,
  selectFields,
  selectString,
  type SourceField,
} from '../files/source-files.ts';
import {
  findKustomizationField,
  foldKey,
  kustomizationFields,
  kustomizationNames,
  kustomizationPaths,
  mayBeDirectory,
  remoteBase,
  type PathRole,
} from './fields.ts';
import { findKustomizationFile } from './program.ts';

/** A problem at a field of a kustomization, or of a file that it names. */
export interface KustomizeProblem extends Omit<Problem, 'path'> {
  readonly at: SourceField;
}

export type Target =
  | { readonly type: 'file'; readonly file: string }
  | { readonly type: 'kustomization'; readonly file: string }
  /** The entry is a patch or the configuration of a plugin itself, and not a path. */
  | { readonly type: 'inline' }
  | { readonly type: 'remote' }
  | { readonly type: 'outside' }
  /** The path does not exist, and git ignores it: a local secret, or the output of a tool. */
  | { readonly type: 'ignored' }
  | { readonly type: 'missing'; readonly reason: string };

export interface Reference {
  readonly at: SourceField;
  /** The path or the URL, as it is written. */
  readonly name: string;
  /** The directory to which the path is relative. */
  readonly directory: string;
  readonly role: PathRole;
  readonly target: Target;
}

export interface Kustomization {
  readonly file: string;
  /** Its paths are relative to this directory, even if `file` is a link. */
  readonly directory: string;
  readonly content: SourceField;
  readonly isComponent: boolean;
  readonly references: readonly Reference[];
  readonly mistakes: readonly KustomizeProblem[];
}

/** @param resolved The references of another version of the content, whose targets are reused. */
export function toKustomization(
  content: SourceField,
  repository: Repository,
  resolved?: readonly Reference[],
): Kustomization {
  const directory = dirname(content.file);
  return {
    file: content.file,
    directory,
    content,
    isComponent: selectString(content, 'kind') === 'Component',
    references: listReferences(content, kustomizationPaths, { directory, repository }, resolved),
    mistakes: [...findMistakes(content), ...findOtherFiles(content)],
  };
}

export interface PathContext {
  readonly directory: string;
  readonly repository: Repository;
}

/** Lists the paths as they are written. `roles` has the role of each member that holds some. */
export const listPaths = (
  content: SourceField,
  roles = kustomizationPaths,
): Pick<Reference, 'at' | 'name' | 'role'>[] =>
  Object.entries(roles).flatMap(([member, role]) =>
    selectFields(content, member).flatMap((at) => {
      if (typeof at.value !== 'string' || (at.value === '' && !mayBeDirectory(role))) return [];
      // A generator's file may be given as KEY=PATH.
      const name = member.endsWith('files') ? at.value.replace(/^[^=]+=/, '') : at.value;
      return { at, name, role };
    }),
  );

export const listReferences = (
  content: SourceField,
  roles: Readonly<Record<string, PathRole>>,
  context: PathContext,
  resolved: readonly Reference[] = [],
): Reference[] =>
  listPaths(content, roles).map(({ at, name, role }, index) => {
    const known = resolved[index];
    const isKnown = known?.name === name && known.role === role;
    const target = isKnown ? known.target : findTarget(name, role, context);
    return { at, name, role, directory: context.directory, target };
  });

function findTarget(name: string, role: PathRole, context: PathContext): Target {
  const { directory, repository } = context;
  if (/^https?:/i.test(name)) return { type: 'remote' };
  // Kustomize follows the link in `/link/../file`, which `resolve` would remove.
  if (isAbsolute(name)) return { type: 'outside' };
  const path = fallBackOnError(undefined, () => realpathSync.native(resolve(directory, name)));
  const stats = path === undefined ? undefined : statSync(path);
  const mayBeInline = role === 'plugin' || role === 'patch';
  if (stats?.isFile() !== true) {
    if (mayBeInline && /\n|^\s*\{/.test(name)) return { type: 'inline' };
    if (mayBeDirectory(role) && remoteBase.test(name)) return { type: 'remote' };
  }
  if (path === undefined || stats === undefined)
    return explainAbsence(resolve(directory, name), repository);
  const isBase = stats.isDirectory() && mayBeDirectory(role);
  if (!mayRead(repository, path, isBase ? path : directory)) return { type: 'outside' };
  if (isBase) return findBase(path, repository);
  if (!stats.isFile()) return { type: 'missing', reason: 'is not a file' };
  if (role === 'component') return { type: 'missing', reason: 'is not a directory' };
  return { type: 'file', file: path };
}

function explainAbsence(path: string, repository: Repository): Target {
  // The report must not tell which files exist outside the repository.
  if (!repository.trustsBases && !isInside(repository.root, path)) return { type: 'outside' };
  return isIgnoredByGit(path) ? { type: 'ignored' } : { type: 'missing', reason: 'does not exist' };
}

/** Returns the path with fewer leading `../`, if that exists in the repository. */
export function findIntendedPath(name: string, context: PathContext): string | undefined {
  if (!name.startsWith('../')) return undefined;
  const shorter = name.slice('../'.length);
  const path = resolve(context.directory, shorter);
  const isInRepository = existsSync(path) && !leadsOut(context.repository.root, path);
  return isInRepository && shorter !== '' ? shorter : findIntendedPath(shorter, context);
}

/** @param directory A real path. */
export function findBase(directory: string, repository: Repository): Target {
  const file = findKustomizationFile(directory);
  if (file === undefined) return { type: 'missing', reason: 'has no kustomization.yaml' };
  const isReadable = mayRead(repository, file, directory);
  return isReadable ? { type: 'kustomization', file } : { type: 'outside' };
}

const versionsByKind: Readonly<Record<string, string>> = {
  Kustomization: 'kustomize.config.k8s.io/v1beta1',
  Component: 'kustomize.config.k8s.io/v1alpha1',
};

function findMistakes(content: SourceField): KustomizeProblem[] {
  const { value = null, document } = content;
  // The check of the file's text explains a syntax error.
  if (document.error !== undefined) return [];
  if (value !== null && !isJsonObject(value)) {
    const message = `a kustomization must be a map, not ${describeType(value)}`;
    return [{ at: content, code: 'wrong-type', message }];
  }
  return [...membersOf(content).flatMap((at) => checkField(at, content)), ...checkKind(content)];
}

function findOtherFiles(at: SourceField): KustomizeProblem[] {
  const names = kustomizationNames.filter((name) => existsSync(join(dirname(at.file), name)));
  const message = `a directory may have only one kustomization, not ${names.join(' and ')}`;
  return names.length > 1 ? [{ at, code: 'build-failed', message }] : [];
}

function checkField(at: SourceField, content: SourceField): KustomizeProblem[] {
  const { value = null } = at;
  const name = fieldNameOf(at);
  const field = findKustomizationField(name);
  if (field === undefined) {
    const intended = findMisspelled(name, Object.keys(kustomizationFields));
    const message = `unknown field ${quote(name)} in the kustomization`;
    const hint = intended && `did you mean "${intended}"?`;
    const canRename =
      intended !== undefined &&
      kustomizationFields[intended]?.type === typeOf(value) &&
      membersOf(content).every((other) => fieldNameOf(other) !== intended);
    const changes: KustomizeProblem['changes'] = canRename
      ? [{ type: 'rename', key: intended }]
      : [];
    return [{ at, isAtKey: true, code: 'unknown-field', message, hint, changes }];
  }
  if (value === null) return [];
  if (typeOf(value) !== field.type) return [wrongType(at, name, field.type)];
  if (field.paths?.[''] === undefined || 'path' in field.paths) return [];
  return membersOf(at)
    .filter((item) => typeof item.value !== 'string')
    .map((item) => wrongType(item, `an entry of ${name}`, 'string'));
}

export function typeOf(value: Json | undefined): string {
  if (Array.isArray(value)) return 'list';
  return isJsonObject(value) ? 'map' : typeof value;
}

const wrongType = (at: SourceField, name: string, type: string): KustomizeProblem => ({
  at,
  code: 'wrong-type',
  message: `${name} must be a ${type}, not ${describeType(at.value ?? null)}`,
});

function checkKind(content: SourceField): KustomizeProblem[] {
  const mustBe = (name: string, expected: string): KustomizeProblem[] =>
    membersOf(content)
      .filter((at) => foldKey(fieldNameOf(at)) === foldKey(name))
      .map((at) => ({ at, code: 'invalid-value', message: `${name} must be ${expected}` }));
  const kind = selectString(content, 'kind') || 'Kustomization';
  const version = Object.hasOwn(versionsByKind, kind) ? versionsByKind[kind] : undefined;
  if (version === undefined) return mustBe('kind', 'Kustomization or Component');
  const written = selectString(content, 'apiVersion') || version;
  return written === version ? [] : mustBe('apiVersion', `${version} for a ${kind}`);
}
