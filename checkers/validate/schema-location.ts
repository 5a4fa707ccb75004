// The templates of --schema-location, with the variables that kubeconform's README documents.
import type { GroupVersionKind } from '../../apiserver/apimachinery/kube-object.js';

const variable = /\{\{\s*\.(\w+)\s*\}\}/g;

const variables: Readonly<Record<string, (name: GroupVersionKind, release: string) => string>> = {
  Group: ({ group }) => group,
  ResourceKind: ({ kind }) => kind.toLowerCase(),
  ResourceAPIVersion: ({ version }) => version,
  KindSuffix: ({ group, version }) => `-${group.split('.')[0] ?? ''}-${version}`,
  NormalizedKubernetesVersion: (_, release) => release,
  StrictSuffix: () => '-strict',
};

/** The layouts of datreeio/CRDs-catalog and of kubeconform's own registry. */
const layouts = [
  '{{.Group}}/{{.ResourceKind}}_{{.ResourceAPIVersion}}.json',
  '{{.NormalizedKubernetesVersion}}-standalone{{.StrictSuffix}}/{{.ResourceKind}}{{.KindSuffix}}.json',
];

/** Returns the templates to try. `default` has none, because the built-in kinds need no schema. */
export function parseSchemaLocation(text: string): string[] {
  if (text === 'default') return [];
  const rest = text.replaceAll(variable, (match, name: string) =>
    Object.hasOwn(variables, name) ? '' : match,
  );
  if (text === '' || rest.includes('{{'))
    throw new Error(
      `expected a path or URL with any of ${Object.keys(variables)
        .map((name) => `{{.${name}}}`)
        .join(', ')}`,
    );
  return rest !== text || text.endsWith('.json')
    ? [text]
    : layouts.map((layout) => `${text.replace(/\/$/, '')}/${layout}`);
}

/** kubeconform calls the release `master` unless one is given, so both names are tried. */
export function expandSchemaLocation(
  template: string,
  name: GroupVersionKind,
  release: string,
): string[] {
  const expand = (version: string): string =>
    template.replaceAll(variable, (_, key: string) => variables[key]?.(name, version) ?? '');
  return [...new Set([`v${release}.0`, 'master'].map(expand))];
}
