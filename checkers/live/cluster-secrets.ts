// Tells the collector of Secrets what a checker's cluster has stored.
import { getObject, getObjects } from '../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { KnownSecrets } from '../repository/secrets/known-secrets.ts';
import type { ClusterRecorder } from './recorder.ts';

/** Adds every version of each Secret, and the names and ports that must stay readable. */
export function addClusterSecrets(secrets: KnownSecrets, recorder: ClusterRecorder): void {
  for (const { latest } of recorder.records)
    secrets.addPublicWords([latest.metadata.name, ...portsOf(latest)]);
  for (const { writes } of recorder.list({ group: '', kind: 'Secret' }))
    secrets.addObjects(writes.map(({ object }) => object));
}

/** Returns the port numbers that a Service or a Pod declares. */
function portsOf(object: KubeObject): string[] {
  const specAndContainers = [
    getObject(object, 'spec'),
    ...getObjects(object, 'spec', 'containers'),
  ];
  return specAndContainers
    .flatMap((part) => getObjects(part, 'ports'))
    .flatMap(({ port, targetPort, containerPort }) => [port, targetPort, containerPort])
    .filter((port) => typeof port === 'number')
    .map(String);
}
