// The DefaultTolerationSeconds plugin. Adds tolerations for the not-ready and unreachable taints to
// Pods that lack them. They last five minutes unless flags override that.
import { children, ensure, text } from '../../kinds/validation/field-accessors.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import type { AdmissionPlugin } from '../chain.js';
import { objectOf } from '../new-object.js';

const effect = 'NoExecute';

/** How long a Pod stays bound to a node that is not ready or unreachable, in seconds. */
export interface TolerationSeconds {
  readonly notReady: number;
  readonly unreachable: number;
}

/** An empty key matches all taints, and an empty effect matches all effects. */
const covers =
  (key: string) =>
  (toleration: JsonObject): boolean =>
    ['', key].includes(text(toleration, 'key')) &&
    ['', effect].includes(text(toleration, 'effect'));

export function defaultTolerationSeconds(
  { notReady, unreachable }: TolerationSeconds = { notReady: 300, unreachable: 300 },
): AdmissionPlugin {
  const usual = [
    { key: 'node.kubernetes.io/not-ready', tolerationSeconds: notReady },
    { key: 'node.kubernetes.io/unreachable', tolerationSeconds: unreachable },
  ];
  return {
    name: 'DefaultTolerationSeconds',
    mutate: (request) => {
      const pod = objectOf(request, '', 'pods', ['CREATE', 'UPDATE']);
      if (pod === undefined) return;
      const given = children(pod, 'spec', 'tolerations');
      const missing = usual.filter(({ key }) => !given.some(covers(key)));
      if (missing.length === 0) return;
      ensure(pod, 'spec')['tolerations'] = [
        ...given,
        ...missing.map(({ key, tolerationSeconds }) => {
          return { key, operator: 'Exists', effect, tolerationSeconds };
        }),
      ];
    },
  };
}
