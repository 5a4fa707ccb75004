// Turns a --schema-location into the paths or URLs at which a kind's JSON schema may be. A location
// is a template with the variables that kubeconform's README documents. `parseSchemaLocation` turns
// the argument into templates, and `expandSchemaLocation` fills one in for a kind. For example:
//
//   schemas
//   → schemas/{{.Group}}/{{.ResourceKind}}_{{.ResourceAPIVersion}}.json, among others
//   → schemas/cert-manager.io/certificate_v1.json
import { existsSync, readdirSync, statSync } from 'node:fs';
import type { GroupVersionKind } from '../../apiserver/apimachinery/kube-object.ts';
import { splitPathPattern } from '../repository/files/path-pattern.ts';

/** Matches `{{ .Group }}`, and captures `Group`. */
const variable = /\{\{\s*\.(\w+)\s*\}\}/g;

type VariableValue = (name: GroupVersionKind, kubernetesVersion: string) => string;

const variables: Readonly<Record<string, VariableValue>> = {
  Group: ({ group }) => group,
  ResourceKind: ({ kind }) => kind.toLowerCase(),
  ResourceAPIVersion: ({ version }) => version,
  KindSuffix: ({ group, version }) => `-${group.split('.')[0] ?? ''}-${version}`,
  NormalizedKubernetesVersion: (_, kubernetesVersion) => kubernetesVersion,
  StrictSuffix: () => '-strict',
};

/** The layout of datreeio/CRDs-catalog, and of the catalog that `ecosystem` names. */
const catalogLayout = '{{.Group}}/{{.ResourceKind}}_{{.ResourceAPIVersion}}.json';
/** The layout that kubeconform assumes for a directory. */
const kubeconformLayout =
  '{{.NormalizedKubernetesVersion}}-standalone{{.StrictSuffix}}/{{.ResourceKind}}{{.KindSuffix}}.json';

/**
 * `--schema-location ecosystem` names the public catalog of
 * https://github.com/controlplaneio-fluxcd/schema-catalog. The tool flux-schema has the same
 * keyword.
 */
const ecosystem = 'ecosystem';
const ecosystemUrl = 'https://schemas.fluxoperator.dev/catalog';

const below = (root: string, layout: string): string => `${root.replace(/\/$/, '')}/${layout}`;

/** Whether a directory has a subdirectory such as `cert-manager.io` or `master-standalone`. */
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
  // A local directory of schemas named `ecosystem` takes precedence over the keyword.
  if (text === ecosystem && !isLocalCatalog(text))
    return [below(process.env['FRONTDESK_ECOSYSTEM_URL'] || ecosystemUrl, catalogLayout)];
  // An existing directory may have `{{` in its name. So variables count only in `pattern`, the rest
  // of the text after the part that exists on the disk.
  const { pattern } = splitPathPattern(text);
  const withoutKnownVariables = pattern.replaceAll(variable, (match, name: string) =>
    Object.hasOwn(variables, name) ? '' : match,
  );
  if (text === '' || withoutKnownVariables.includes('{{')) {
    const known = Object.keys(variables).map((name) => `{{.${name}}}`);
    throw new Error(`expected a path or URL with any of ${known.join(', ')}`);
  }
  const hasVariables = withoutKnownVariables !== pattern;
  // A layout cannot be appended to a URL such as `https://host/schema?kind={{.ResourceKind}}`.
  const isUrlWithQuery = hasVariables && pattern.includes('?');
  if (text.endsWith('.json') || isUrlWithQuery) return [text];
  // kubeconform reads any other location as a directory. A location with variables may also be a
  // file without an extension, so both are tried. The file comes first if the location has the
  // kind, as in `schemas/{{.ResourceKind}}`.
  const inDirectory = [below(text, catalogLayout), below(text, kubeconformLayout)];
  if (!hasVariables) return inDirectory;
  return pattern.includes('.ResourceKind') ? [text, ...inDirectory] : [...inDirectory, text];
}

/**
 * Returns the paths or URLs to try for a kind. For Kubernetes 1.32.4, the variable
 * `NormalizedKubernetesVersion` is first `v1.32.4`, then `v1.32.0`, and then `master`, which is
 * kubeconform's default.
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
  // `v1.32.4` yields `1.32` and `4`. No slash is captured, because the version becomes part of a
  // path, and a pull request could set it to `1.32./../x` in .frontdesk.yaml.
  const [, minor, patch = '0'] = /^v?(1\.\d+)(?:\.([\w.+-]+)$)?/.exec(kubernetesVersion) ?? [];
  const versions = [patch, '0'].map((it) => `v${minor}.${it}`);
  return [...new Set([...versions, 'master'].map(expand))];
}
