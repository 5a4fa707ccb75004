// The templates of --schema-location, with the variables that kubeconform's README documents.
import { existsSync, readdirSync, statSync } from 'node:fs';
import type { GroupVersionKind } from '../../apiserver/apimachinery/kube-object.js';
import { splitPathPattern } from '../repository/files/path-pattern.js';

const variable = /\{\{\s*\.(\w+)\s*\}\}/g;

const variables: Readonly<Record<string, (name: GroupVersionKind, release: string) => string>> = {
  Group: ({ group }) => group,
  ResourceKind: ({ kind }) => kind.toLowerCase(),
  ResourceAPIVersion: ({ version }) => version,
  KindSuffix: ({ group, version }) => `-${group.split('.')[0] ?? ''}-${version}`,
  NormalizedKubernetesVersion: (_, release) => release,
  StrictSuffix: () => '-strict',
};

/** The layout of the ecosystem catalog and of datreeio/CRDs-catalog. */
const catalogLayout = '{{.Group}}/{{.ResourceKind}}_{{.ResourceAPIVersion}}.json';
const kubeconformLayout =
  '{{.NormalizedKubernetesVersion}}-standalone{{.StrictSuffix}}/{{.ResourceKind}}{{.KindSuffix}}.json';

/** flux-schema's name for the catalog of https://github.com/controlplaneio-fluxcd/schema-catalog. */
const ecosystem = 'ecosystem';
const ecosystemUrl = 'https://schemas.fluxoperator.dev/catalog';

const below = (root: string, layout: string): string => `${root.replace(/\/$/, '')}/${layout}`;

/** Whether a directory has a subdirectory of either layout: an API group or a release. */
const isLocalCatalog = (path: string): boolean =>
  existsSync(path) &&
  statSync(path).isDirectory() &&
  readdirSync(path, { withFileTypes: true }).some(
    (entry) => entry.isDirectory() && /\w\.\w|-standalone/.test(entry.name),
  );

/**
 * Returns the templates to try for one --schema-location. kubeconform's `default` yields none,
 * because the built-in kinds need no schema.
 */
export function parseSchemaLocation(text: string): string[] {
  if (text === 'default') return [];
  if (text === ecosystem && !isLocalCatalog(text))
    return [below(process.env['FRONTDESK_ECOSYSTEM_URL'] || ecosystemUrl, catalogLayout)];
  const { pattern } = splitPathPattern(text);
  const rest = pattern.replaceAll(variable, (match, name: string) =>
    Object.hasOwn(variables, name) ? '' : match,
  );
  if (text === '' || rest.includes('{{'))
    throw new Error(
      `expected a path or URL with any of ${Object.keys(variables)
        .map((name) => `{{.${name}}}`)
        .join(', ')}`,
    );
  const hasVariables = rest !== pattern;
  if (text.endsWith('.json') || (hasVariables && pattern.includes('?'))) return [text];
  // kubeconform reads any other location as a directory, but one with variables may name a file.
  const inDirectory = [below(text, catalogLayout), below(text, kubeconformLayout)];
  if (!hasVariables) return inDirectory;
  return pattern.includes('.ResourceKind') ? [text, ...inDirectory] : [...inDirectory, text];
}

/**
 * Returns the paths or URLs to try for a kind. For the release 1.32.4, they have `v1.32.4`, then
 * `v1.32.0`, and then `master`, which is kubeconform's default.
 */
export function expandSchemaLocation(
  template: string,
  name: GroupVersionKind,
  kubernetesVersion: string,
): string[] {
  const { literal, pattern } = splitPathPattern(template);
  const expand = (version: string): string =>
    literal +
    pattern.replaceAll(variable, (_, key: string) => variables[key]?.(name, version) ?? '');
  // The version may come from a pull request and becomes part of a path, so it must have no slash.
  const [, minor, patch = '0'] = /^v?(1\.\d+)(?:\.([\w.+-]+)$)?/.exec(kubernetesVersion) ?? [];
  const releases = [patch, '0'].map((it) => `v${minor}.${it}`);
  return [...new Set([...releases, 'master'].map(expand))];
}
