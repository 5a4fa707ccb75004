// With --simulation-strict, a Pod waits for its Secrets and ConfigMaps. If --ignore declares that one
// is created at run time, this file creates a placeholder for it, as that controller would.
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.js';
import { requiredReferences } from '../../simulation/kubelet/references.js';
import { podOf } from './checks/subject.js';
import {
  isPlaceholder,
  nameOf,
  placeholderAnnotation,
  type Entry,
  type History,
} from './history.js';
import type { IgnorePattern } from './rules.js';

export function providePlaceholders(
  history: History,
  client: LocalClient,
  patterns: readonly IgnorePattern[],
): void {
  const provide = async (entry: Entry): Promise<void> => {
    const [pod, root] = [podOf(entry), history.rootOf(entry)];
    if (pod === undefined || root === undefined) return;
    const { namespace } = pod.metadata;
    for (const { kind, name, keys } of requiredReferences(pod)) {
      if (kind === 'PersistentVolumeClaim') continue;
      const rule = kind === 'Secret' ? 'missing-secret' : 'missing-configmap';
      const problem = { rule, object: nameOf(root), target: { kind, namespace, name } } as const;
      if (!patterns.some((pattern) => pattern.matches(problem, history.aliasesOf))) continue;
      const data = Object.fromEntries(keys.map((key) => [key, '']));
      const metadata = { name, namespace, annotations: { [placeholderAnnotation]: 'true' } };
      const placeholder = { apiVersion: 'v1', kind, metadata, data };
      await client.create(placeholder).catch(async (error: unknown) => {
        if (!(error instanceof ApiError) || error.code !== 409) throw error;
        if (isPlaceholder(await client.get(placeholder))) await client.patch(placeholder, { data });
      });
    }
  };
  history.onCreate = (entry) => {
    // If this fails, the Pod keeps waiting, and the report gives the missing object as the reason.
    if (entry.type === 'Pod') provide(entry).catch(() => undefined);
  };
}
