// The key of an object in a cache or a work queue, as client-go's MetaNamespaceKeyFunc computes it.

/** Returns `namespace/name`, or `name` for a cluster-scoped object. */
export const keyFor = (namespace: string | undefined, name: string): string =>
  namespace ? `${namespace}/${name}` : name;

/** Returns `namespace/name`, or the name of a cluster-scoped object. */
export function keyOf(object: {
  readonly metadata: { readonly name: string; readonly namespace?: string | undefined };
}): string {
  return keyFor(object.metadata.namespace, object.metadata.name);
}
