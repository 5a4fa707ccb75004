// A chart cannot be installed twice in one cluster, because both releases would own the same
// object, such as a ClusterRole whose name lacks the namespace. Helm then refuses the second one.
// The check compares the names that the objects got in the first and in the second installation.
// https://helm.sh/docs/chart_best_practices/rbac/
import { releaseOf } from '../../snapshot/helm.ts';
import { listObjects, nameOf, type Entry } from '../../snapshot/snapshot.ts';
import type { Moments } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';
import type { Renaming } from '../shared/renaming.ts';

export const secondReleaseConflictsRule: Rule = {
  name: 'second-release-conflicts',
  severity: 'warning',
  summary:
    'A second release of the chart cannot be installed in the same cluster. It is always a note.',
  example:
    'A ClusterRole is named `{{ .Release.Name }}`, and two namespaces have a release `shop`.',
  fix: 'Put `.Release.Namespace` into the name.',
  checks: { secondInstallation: checkNames },
  assumptions: [
    {
      name: 'one-release-per-cluster',
      summary: 'A cluster has only one release of the chart, or its releases have different names.',
      explain: () => 'no cluster gets such a release',
    },
  ],
};

function* checkNames({
  first,
  second,
  renaming,
}: Moments['secondInstallation']): Iterable<Problem> {
  const secondObjects = second.installed.filter((it) => releaseOf(it) === renaming.second.name);
  const ofAnyRelease: Entry[] = [];
  const ofSameName: Entry[] = [];
  for (const entry of first.installed.filter((it) => releaseOf(it) === renaming.first.name)) {
    const { name, namespace } = entry.object.metadata;
    // Nothing shows whether a namespace is hard-coded if both installations were given the same one.
    if (namespace !== undefined && !renaming.changesNamespace) continue;
    const secondNames = secondObjects
      .filter(({ type, object }) => type === entry.type && object.metadata.namespace === namespace)
      .map(({ object }) => object.metadata.name);
    if (secondNames.includes(name) && renaming.changesName) ofAnyRelease.push(entry);
    else if (secondNames.some((it) => differsOnlyByRelease(name, it, renaming)))
      ofSameName.push(entry);
  }
  yield* describeConflict('a second release in the same cluster', ofAnyRelease);
  yield* describeConflict('a second release with the same name in another namespace', ofSameName);
}

/** A name with a hash may depend on the namespace without showing it, so it must match otherwise. */
const differsOnlyByRelease = (first: string, second: string, renaming: Renaming): boolean =>
  renaming.changesNamespace &&
  !renaming.containsSecondNamespace(second) &&
  renaming.normalize(first) === renaming.normalize(second);

function* describeConflict(release: string, shared: readonly Entry[]): Iterable<Problem> {
  const [first] = shared;
  if (first !== undefined)
    yield {
      object: nameOf(first),
      message: `${release} fails, because it also has ${listObjects(shared)}`,
    };
}
