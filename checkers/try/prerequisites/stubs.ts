// With --simulation-strict, a simulated Pod waits for its Secrets and ConfigMaps, as a real one
// does. A flag such as `--ignore missing-secret:Secret/db` declares that something creates one at
// run time. This file then creates a stub with empty values for it, so that the Pod can
// start.
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import { requiredReferences } from '../../../simulation/kubelet/references.js';
import { missingConfigMapRule, missingSecretRule } from '../rules/installation/missing-objects.js';
import type { Target } from '../rules/rule.js';
import { podOf } from '../snapshot/pods.js';
import {
  findRoot,
  isStub,
  nameOf,
  stubAnnotation,
  toEntry,
  type Entry,
} from '../snapshot/snapshot.js';
import type { Trial } from '../trial/trial.js';

/** From now on, creates the stubs that each new Pod needs. */
export function provideStubs(trial: Trial): void {
  trial.cluster.recorder.onWrite((record, { effect }) => {
    if (effect !== 'created') return;
    const entry = toEntry(record);
    // If this fails, the Pod keeps waiting, and the report gives the missing object as the reason.
    if (entry.type === 'Pod') provideForPod(trial, entry).catch(() => undefined);
  });
}

async function provideForPod(trial: Trial, podEntry: Entry): Promise<void> {
  const findByUid = (uid: string): Entry | undefined => {
    const record = trial.cluster.recorder.get(uid);
    return record && toEntry(record);
  };
  const pod = podOf(podEntry);
  // A problem is reported, and so ignored, under the user's own object, such as the Pod's
  // Deployment.
  const workload = findRoot(podEntry, findByUid);
  if (pod === undefined || workload === undefined) return;
  const { namespace } = pod.metadata;
  for (const { kind, name, keys } of requiredReferences(pod)) {
    if (kind === 'PersistentVolumeClaim') continue;
    const rule = kind === 'Secret' ? missingSecretRule : missingConfigMapRule;
    const target = { kind, namespace, name };
    if (trial.isIgnored({ rule, object: nameOf(workload), target }))
      await createStub(trial, target, keys);
  }
}

async function createStub(
  { client }: Trial,
  { kind, namespace, name }: Target,
  keys: readonly string[],
): Promise<void> {
  const data = Object.fromEntries(keys.map((key) => [key, '']));
  const metadata = { name, namespace, annotations: { [stubAnnotation]: 'true' } };
  const stub = { apiVersion: 'v1', kind, metadata, data };
  await client.create(stub).catch(async (error: unknown) => {
    if (!(error instanceof ApiError) || error.code !== 409) throw error;
    // The object exists. If it is the stub for another Pod, it may lack this Pod's keys.
    const existing = await client.get(stub);
    if (isStub(existing)) await client.patch(stub, { data });
  });
}
