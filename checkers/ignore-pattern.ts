// The syntax of --ignore, which `try` and `validate` share: a name, and after a colon an object or
// a path. For example, `missing-secret:deploy/web-*`.
import type { Resource } from '../apiserver/kinds/resource.ts';
import { escapeRegExp } from '../runtime/text/escape-regexp.ts';

interface NamedObject {
  readonly kind: string;
  readonly namespace?: string | undefined;
  readonly name: string;
}

/** Splits the text at its first colon, as into `missing-secret` and `deploy/web-*`. */
export function splitIgnorePattern(text: string): { name: string; path: string | undefined } {
  const [, name = '', path] = /^([^:]*)(?::(.*))?$/s.exec(text) ?? [];
  return { name, path };
}

/** Whether a path has the form `KIND/NAME` or `KIND/NAMESPACE/NAME`. */
export const isObjectPath = (path: string): boolean => /^[^/]+(\/[^/]+){1,2}$/.test(path);

/** `*` stands for any text without a slash. Case does not matter, as in kubectl's kinds. */
export function compileWildcards(path: string): RegExp {
  const trimmed = path.replace(/^\.\/|\/$/g, '');
  return new RegExp(`^${trimmed.split(/\*+/).map(escapeRegExp).join('[^/]*')}$`, 'i');
}

/** Returns each way in which a pattern can name the object. */
export const pathsOf = (
  { kind, namespace = '', name }: NamedObject,
  aliases: readonly string[],
): string[] =>
  [kind, ...aliases].flatMap((alias) => [`${alias}/${name}`, `${alias}/${namespace}/${name}`]);

/** Returns `a`, `a/b` and `a/b/c` for `a/b/c`, so that a directory's pattern accepts its files. */
export const withDirectories = (file: string | undefined): string[] =>
  file?.split('/').map((_, index, segments) => segments.slice(0, index + 1).join('/')) ?? [];

/** Returns the other names that kubectl accepts for a kind. */
export const listAliases = (
  kind: string,
  resources: readonly Pick<Resource, 'kind' | 'singular' | 'plural' | 'shortNames' | 'group'>[],
): string[] =>
  resources
    .filter((resource) => resource.kind === kind)
    .flatMap(({ singular, plural, shortNames, group }) => [
      plural,
      ...shortNames,
      `${singular}.${group}`,
      `${plural}.${group}`,
    ]);
