// An `ObjectKey` names an object in a way that is the same in every run: `Secret default/db`, or
// `Node node-1` without a namespace. A `*` replaces the generated part of a name, so the Pods
// `web-x7k2p` and `web-9qd4z` share the key `Pod default/web-*`. Only this file knows the format.

/** The brand exists only in the type, and makes the casts in this file the only source of keys. */
export type ObjectKey = string & { readonly brand: 'ObjectKey' };

export const formatKey = (kind: string, namespace: string | undefined, name: string): ObjectKey =>
  `${kind} ${namespace ? `${namespace}/` : ''}${name}` as ObjectKey;

/** A command that ran in a Pod is compared like an object, as `Pod db-0: exec "pg_ctl reload"`. */
export const formatCommandKey = (pod: string, command: readonly string[]): ObjectKey =>
  `Pod ${pod}: exec "${command.join(' ')}"` as ObjectKey;

/** Replaces the parts of a key that vary between runs, such as a UID. */
export const rewriteKey = (key: ObjectKey, rewrite: (text: string) => string): ObjectKey =>
  rewrite(key) as ObjectKey;

export const kindInKey = (key: ObjectKey): string => key.replace(/ .*/, '');

/** Returns undefined for a cluster-scoped object, and if `*` has replaced the namespace's end. */
export const namespaceInKey = (key: ObjectKey): string | undefined => /^\S+ (.*)\//.exec(key)?.[1];

/** Returns `web-*` for `Pod default/web-*`. */
export const nameInKey = (key: ObjectKey): string => /[^ /]*$/.exec(key)?.[0] ?? '';

export const isGeneratedKey = (key: ObjectKey): boolean => key.includes('*');
