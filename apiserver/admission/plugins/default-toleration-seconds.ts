// The DefaultTolerationSeconds plugin. Adds tolerations for the not-ready and unreachable taints to
// Pods that lack them. They last five minutes unless flags override that.
import { getObjects, getOrCreateObject, getString } from '../../apimachinery/field-accessors.ts';
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import type { AdmissionPlugin } from '../chain.ts';
import { matchObject } from '../plugin-helpers.ts';

const effect = 'NoExecute';

/** How long a Pod stays bound to a node that is not ready or unreachable, in seconds. */
export interface TolerationSeconds {
  readonly notReady: number;
  readonly unreachable: number;
}

/** An empty key matches all taints, and an empty effect matches all effects. */
const toleratesKey =
  (key: string) =>
  (toleration: JsonObject): boolean =>
    ['', key].includes(getString(toleration, 'key')) &&
    ['', effect].includes(getString(toleration, 'effect'));

export function defaultTolerationSeconds(
  { notReady, unreachable }: TolerationSeconds = { notReady: 300, unreachable: 300 },
): AdmissionPlugin {
  const defaults = [
    { key: 'node.kubernetes.io/not-ready', tolerationSeconds: notReady },
    { key: 'node.kubernetes.io/unreachable', tolerationSeconds: unreachable },
  ];
  return {
    name: 'DefaultTolerationSeconds',
    resources: ['pods'],
    mutate: (request) => {
      const pod = matchObject(request, '', 'pods', ['CREATE', 'UPDATE']);
      if (pod === undefined) return;
      const existing = getObjects(pod, 'spec', 'tolerations');
      const missing = defaults.filter(({ key }) => !existing.some(toleratesKey(key)));
      if (missing.length === 0) return;
      getOrCreateObject(pod, 'spec')['tolerations'] = [
        ...existing,
        ...missing.map(({ key, tolerationSeconds }) => {
          return { key, operator: 'Exists', effect, tolerationSeconds };
        }),
      ];
    },
  };
}
