// Creates stubs: empty objects that let a Pod start, and that the checks still report as missing.
// With --simulation-strict, a Pod waits for its Secrets and ConfigMaps, and a flag such as `--ignore
// missing-secret:Secret/db` declares that something creates one at run time. A Pod always needs its
// ServiceAccount and claims, which a source that was not rendered may deliver.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { requiredReferences } from '../../../simulation/kubelet/references.ts';
import { applyRules } from '../rules/apply-rules.ts';
import { missingConfigMapRule, missingSecretRule } from '../rules/installation/missing-objects.ts';
import type { Target } from '../rules/rule.ts';
import { unrenderedSourceProvides } from '../rules/shared/absence-assumptions.ts';
import { unknownValueIsValid } from '../rules/shared/hidden-values.ts';
import { podOf } from '../snapshot/pods.ts';
import { findUnready, type ClusterState } from '../snapshot/readiness.ts';
import {
  findRoot,
  isStub,
  nameOf,
  stubAnnotation,
  toEntry,
  type Entry,
} from '../snapshot/snapshot.ts';
import { Subject } from '../snapshot/subject.ts';
import type { Trial } from '../trial/trial.ts';
import { isAccepted } from './is-accepted.ts';

const annotations = { [stubAnnotation]: 'true' };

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
  const metadata = { name, namespace, annotations };
  const stub = { apiVersion: 'v1', kind, metadata, data };
  await client.create(stub).catch(async (error: unknown) => {
    if (!(error instanceof ApiError) || error.code !== 409) throw error;
    // The object exists. If it is the stub for another Pod, it may lack this Pod's keys.
    const existing = await client.get(stub);
    if (isStub(existing)) await client.patch(stub, { data });
  });
}

/**
 * Creates the ServiceAccounts and claims that unready workloads wait for, if a source that was not
 * rendered may deliver them, or if their real names are unknown. Resolves to whether it created any.
 */
export async function provideAssumedObjects(trial: Trial, state: ClusterState): Promise<boolean> {
  const { snapshot } = state;
  const context = { notRendered: trial.gitOps.incomplete };
  const targets = findUnready(snapshot.installed, state)
    .flatMap((entry) => applyRules('object', new Subject(snapshot, entry), trial.runContext()))
    .filter(({ rule }) => rule.blocksPods === true)
    .filter((problem) =>
      [unrenderedSourceProvides, unknownValueIsValid].some((it) => it.explain(problem, context)),
    )
    .flatMap(({ target }) => target ?? []);
  const { client } = trial;
  let hasCreated = false;
  for (const { kind, namespace = '', name } of targets) {
    // Several workloads may need the same object, and a snapshot leaves out the earlier stubs.
    const records = trial.cluster.recorder.named({ group: '', kind }, namespace, name);
    if (records.some((record) => !toEntry(record).isGone)) continue;
    const stub = { apiVersion: 'v1', kind, metadata: { name, namespace, annotations } };
    const creation =
      kind === 'PersistentVolumeClaim' ? createBoundClaim(trial, stub) : client.create(stub);
    if (await isAccepted(creation)) hasCreated = true;
  }
  return hasCreated;
}

/** The real claim's class and access modes are unknown, so any number of Nodes can mount this one. */
async function createBoundClaim({ client }: Trial, claim: KubeObject): Promise<void> {
  const { name = '', namespace } = claim.metadata;
  const common = { accessModes: ['ReadWriteMany'], storageClassName: '' };
  const capacity = { storage: '1Gi' };
  await client.create({ ...claim, spec: { ...common, resources: { requests: capacity } } });
  await client.create({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { generateName: 'stub-', annotations },
    spec: {
      ...common,
      capacity,
      claimRef: { name, namespace },
      csi: { driver: 'stand-in.frontdesk.test', volumeHandle: name },
    },
  });
}
