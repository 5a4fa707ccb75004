// Looks for a project's CRDs, so that the advice for a missing kind can name them.
import { existsSync, readdirSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { quoteArgument } from '../../../runtime/shell/terminal-shell.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import type { GroupKind } from '../../group-kind.ts';
import { readText } from '../../repository/files/source-files.ts';

/** The places where kubebuilder, the Operator SDK and Helm keep CRDs. */
const usualPaths = ['config/crd/bases', 'config/crd', 'config/crds', 'deploy/crds', 'crds'];

/**
 * Returns a value for -f, quoted for a shell. It is in the working directory or beside the inputs.
 * @param files The files of the manifests and samples. A path that has one of them is skipped.
 * @param wanted The kind that the path must define, if it is known.
 */
export function findCrdPath(files: readonly string[], wanted?: GroupKind): string | undefined {
  const paths = files.map((file) => resolve(file));
  const isInUse = (candidate: string): boolean =>
    paths.some((path) => !relative(candidate, path).startsWith('..'));
  const parents = paths.flatMap((path) => ['..', '../..', '../../..'].map((up) => join(path, up)));
  const found = [...new Set([process.cwd(), ...parents])]
    .flatMap(listCandidates)
    .flatMap((path) => (wanted && isInUse(path) ? listEntries(path) : [path]))
    .filter((path) => existsSync(path) && !isInUse(path))
    .find((path) => !wanted || [path, ...listEntries(path)].some((it) => mentionsCrd(it, wanted)));
  return found && quoteArgument(relative('.', found) || '.');
}

const listCandidates = (root: string): string[] => [
  ...usualPaths.map((path) => join(root, path)),
  ...listEntries(join(root, 'charts')).map((chart) => join(chart, 'crds')),
  ...listEntries(root).filter((path) => /crds?\.ya?ml$/.test(path)),
];

const listEntries = (directory: string): string[] =>
  fallBackOnError([], () => readdirSync(directory)).map((name) => join(directory, name));

/** Searches the text, because a project's CRDs can take seconds to parse. */
function mentionsCrd(file: string, { group, kind }: GroupKind): boolean {
  const text = readText(file);
  const values = [...text.matchAll(/\b(?:kind|group)"?: *["']?([\w.-]+)/g)].map(
    ([, value]) => value,
  );
  return ['CustomResourceDefinition', group, kind].every((value) => values.includes(value));
}
