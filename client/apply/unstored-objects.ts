// A server dry run stores nothing, so it can reject an object only because an earlier object of the
// same set is missing or outdated. The real apply would not fail there.
import { getString } from '../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { ServerError } from '../api-client.ts';

interface Dependency {
  readonly kind: string;
  readonly name: string;
  /** The status code with which the server rejects an object that needs a missing one. */
  readonly code: number;
}

const clusterScopedKinds = ['Namespace', 'PriorityClass', 'RuntimeClass', 'ClusterRole'];

/** Returns the objects that admission looks up. */
function dependenciesOf(object: KubeObject): Dependency[] {
  const { kind, metadata } = object;
  const dependencies = [{ kind: 'Namespace', name: metadata.namespace ?? '', code: 404 }];
  if (kind === 'Pod')
    dependencies.push(
      { kind: 'ServiceAccount', name: getString(object, 'spec', 'serviceAccountName'), code: 403 },
      { kind: 'PriorityClass', name: getString(object, 'spec', 'priorityClassName'), code: 403 },
      { kind: 'RuntimeClass', name: getString(object, 'spec', 'runtimeClassName'), code: 403 },
    );
  if (kind === 'RoleBinding' || kind === 'ClusterRoleBinding')
    dependencies.push({
      kind: getString(object, 'roleRef', 'kind'),
      name: getString(object, 'roleRef', 'name'),
      code: 404,
    });
  return dependencies;
}

const keyOf = (kind: string, name = '', namespace = ''): string =>
  [kind, clusterScopedKinds.includes(kind) ? '' : namespace, name].join('/');

/** The objects that a dry run has reported as created. */
export class UnstoredObjects {
  readonly #keys = new Set<string>();

  add({ kind, metadata }: KubeObject): void {
    this.#keys.add(keyOf(kind, metadata.name, metadata.namespace));
  }

  /** Returns the kind of the unstored object whose absence has caused the error, if there is one. */
  findCause(error: unknown, object: KubeObject): string | undefined {
    if (!(error instanceof ServerError)) return undefined;
    return dependenciesOf(object).find(
      ({ kind, name, code }) =>
        this.#keys.has(keyOf(kind, name, object.metadata.namespace)) &&
        error.code === code &&
        // A 403 has many other causes, such as a quota.
        (code !== 403 || /\b(?:not|was) found\b/.test(error.message)) &&
        error.message.includes(name),
    )?.kind;
  }
}
