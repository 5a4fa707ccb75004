// An upgrade deletes a Namespace in which the new version still has objects. For example, a chart
// drops its Namespace template, so Helm deletes the Namespace, and Kubernetes everything in it.
// Helm reports a success.
// https://kubernetes.io/docs/tasks/administer-cluster/namespaces/#deleting-a-namespace
import { describeObject } from '../../../report.ts';
import { listDeletedNamespaces } from '../../snapshot/changes.ts';
import { isLive, listObjects, nameOf } from '../../snapshot/snapshot.ts';
import type { Upgrade } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';

export const namespaceDeletedRule: Rule = {
  name: 'namespace-deleted',
  severity: 'error',
  summary: 'An upgrade deletes a Namespace, and with it objects of the new version.',
  example: 'The old chart has a Namespace template, and the new one only the objects in it.',
  fix: 'First release a version that gives the Namespace `helm.sh/resource-policy: keep`.',
  checks: { upgrade: checkNamespaces },
};

function* checkNamespaces({ before, after, declared }: Upgrade): Iterable<Problem> {
  const declaredNames = new Set(declared.map(describeObject));
  for (const namespace of listDeletedNamespaces(before, after)) {
    const { name } = namespace.object.metadata;
    // A Namespace that is a hook is created again, and then gets the objects of the new version.
    if (isLive(after.latest('Namespace', undefined, name))) continue;
    const lost = after.entries.filter(
      (entry) =>
        entry.isUserCreated &&
        !entry.isHook &&
        entry.object.metadata.namespace === name &&
        declaredNames.has(describeObject(nameOf(entry))),
    );
    if (lost.length === 0) continue;
    yield {
      object: nameOf(namespace),
      message: `the upgrade deletes this Namespace, and with it ${listObjects(lost)}, which the new version declares`,
      advice:
        '; keep it in the project, or first release a version that annotates it with helm.sh/resource-policy: keep',
    };
  }
}
