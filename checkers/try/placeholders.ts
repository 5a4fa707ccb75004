// With --simulation-strict, a simulated Pod waits for its Secrets and ConfigMaps, as a real one
// does. A flag such as `--ignore missing-secret:Secret/db` declares that something creates one at
// run time. This file then creates a placeholder with empty values for it, so that the Pod can
// start. A `Trial` is one run of `frontdesk try`, with its cluster and settings.
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import { requiredReferences } from '../../simulation/kubelet/references.js';
import {
  findRoot,
  isPlaceholder,
  nameOf,
  placeholderAnnotation,
  toEntry,
  type Entry,
} from './history.js';
import { podOf } from './pods.js';
import type { Trial } from './trial.js';

export function providePlaceholders(trial: Trial): void {
  const { cluster, client } = trial;
  const get = (uid: string): Entry | undefined => {
    const record = cluster.recorder.get(uid);
    return record && toEntry(record);
  };
  const provide = async (entry: Entry): Promise<void> => {
    if (entry.type !== 'Pod') return;
    const pod = podOf(entry);
    const root = findRoot(entry, get);
    if (pod === undefined || root === undefined) return;
    const { namespace } = pod.metadata;
    for (const { kind, name, keys } of requiredReferences(pod)) {
      if (kind === 'PersistentVolumeClaim') continue;
      const rule = kind === 'Secret' ? 'missing-secret' : 'missing-configmap';
      const problem = { rule, object: nameOf(root), target: { kind, namespace, name } } as const;
      if (!trial.isIgnored(problem)) continue;
      const data = Object.fromEntries(keys.map((key) => [key, '']));
      const metadata = { name, namespace, annotations: { [placeholderAnnotation]: 'true' } };
      const placeholder = { apiVersion: 'v1', kind, metadata, data };
      await client.create(placeholder).catch(async (error: unknown) => {
        if (!(error instanceof ApiError) || error.code !== 409) throw error;
        // Another Pod has caused a placeholder already, which may lack the keys of this one.
        if (isPlaceholder(await client.get(placeholder))) await client.patch(placeholder, { data });
      });
    }
  };
  cluster.recorder.onWrite((record, { effect }) => {
    // If this fails, the Pod keeps waiting, and the report gives the missing object as the reason.
    if (effect === 'created') provide(toEntry(record)).catch(() => undefined);
  });
}
