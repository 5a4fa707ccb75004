// Decides which resource a word on a command line means. The order of the rules is kubectl's: see
// `mappingFor` in cli-runtime, and `expandResourceShortcut` in client-go's restmapper package.
import { parseApiVersion } from '../apiserver/apimachinery/kube-object.ts';

export interface ServedResource {
  readonly groupVersion: string;
  readonly plural: string;
  readonly singular: string;
  readonly kind: string;
  readonly shortNames: readonly string[];
  readonly categories: readonly string[];
  readonly verbs: readonly string[];
  readonly namespaced: boolean;
}

export const hasFullName = ({ plural, singular }: ServedResource, name: string): boolean =>
  plural === name || singular === name;

const groupOf = ({ groupVersion }: ServedResource): string => parseApiVersion(groupVersion).group;

/**
 * Looks up `NAME`, `NAME.GROUP` or `NAME.VERSION.GROUP`. The start of a group is enough, as in
 * `storageclass.storage`.
 *
 * @param resources In the order of discovery, which decides between two matches of one rule.
 * @param onWarning Is told of each other resource that has the same short name.
 */
export function findResource(
  word: string,
  resources: readonly ServedResource[],
  onWarning?: (text: string) => void,
): ServedResource | undefined {
  const [typed = '', ...rest] = word.split('.');
  const name = typed.toLowerCase();
  const qualifier = rest.join('.').toLowerCase();
  const inVersion = resources.filter(({ groupVersion }) => {
    const { group, version } = parseApiVersion(groupVersion);
    return `${version}.${group}` === qualifier;
  });
  const inGroup = resources.filter((it) => qualifier === '' || groupOf(it) === qualifier);
  const inLongerGroup = resources.filter((it) => groupOf(it).startsWith(qualifier));

  const byFullName = (candidates: readonly ServedResource[]): ServedResource | undefined =>
    candidates.find((resource) => hasFullName(resource, name));
  const byKind = (candidates: readonly ServedResource[]): ServedResource | undefined =>
    candidates.find(({ kind }) => kind.toLowerCase() === name);
  // As in kubectl, a short name is case-sensitive.
  const byShortName = (candidates: readonly ServedResource[]): ServedResource | undefined => {
    const [first, ...others] = candidates.filter(({ shortNames }) => shortNames.includes(typed));
    for (const other of others)
      if (first !== undefined && groupResourceOf(other) !== groupResourceOf(first))
        onWarning?.(
          `short name "${typed}" could also match lower priority resource ${groupResourceOf(other)}`,
        );
    return first;
  };

  return (
    byFullName(inVersion) ??
    byShortName(inVersion) ??
    byFullName(inGroup) ??
    byShortName(inGroup) ??
    byShortName(inLongerGroup) ??
    byFullName(inLongerGroup) ??
    byKind([...inVersion, ...inGroup])
  );
}

const groupResourceOf = (resource: ServedResource): string =>
  [resource.plural, groupOf(resource)].filter(Boolean).join('.');
