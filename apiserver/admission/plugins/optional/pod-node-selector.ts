// The PodNodeSelector plugin. Merges the node selector in a namespace's annotation into its Pods,
// and rejects selectors outside the namespace's configured allowlist.
import {
  getObject,
  getOrCreateObject,
  getStringMap,
} from '../../../apimachinery/field-accessors.ts';
import { quote } from '../../../apimachinery/api-error.ts';
import { ownValue, setKey } from '../../../apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.ts';
import {
  validateLabelValue,
  validateQualifiedName,
} from '../../../apimachinery/validation/names.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../../chain.ts';
import type { EntryGetter } from '../../listers.ts';
import { matchObject, admissionForbidden, readNamespace } from '../../plugin-helpers.ts';

type Labels = Readonly<Record<string, string>>;

const annotation = 'scheduler.alpha.kubernetes.io/node-selector';

/**
 * The configuration holds an allowlist per namespace, and a default selector for namespaces without
 * the annotation.
 */
export function podNodeSelector(
  getEntry: EntryGetter,
  configuration: JsonObject | undefined,
): AdmissionPlugin {
  const selectors = new Map(
    Object.entries(getStringMap(configuration, 'podNodeSelectorPluginConfig')).map(
      ([name, raw]) => [name, parseSelector(raw)],
    ),
  );
  const clusterDefault = selectors.get('clusterDefaultNodeSelector') ?? {};
  /** Returns the namespace's node selector. Throws if the Pod's selector conflicts with it. */
  const resolveSelector = async (request: AdmissionRequest, pod: KubeObject): Promise<Labels> => {
    const podSelector = getObject(pod, 'spec', 'nodeSelector') ?? {};
    const required = await readNamespace(request, getEntry, ({ metadata }) => {
      const raw = metadata.annotations?.[annotation];
      return raw === undefined ? clusterDefault : parseSelector(raw);
    });
    if (
      Object.entries(required).some(
        ([key, value]) => (ownValue(podSelector, key) ?? value) !== value,
      )
    )
      throw admissionForbidden(
        request,
        'pod node label selector conflicts with its namespace node label selector',
      );
    return required;
  };
  return {
    name: 'PodNodeSelector',
    mutate: async (request) => {
      const pod = matchObject(request, '', 'pods');
      if (pod === undefined) return;
      const required = Object.entries(await resolveSelector(request, pod));
      if (required.length === 0) return;
      const selector = getOrCreateObject(getOrCreateObject(pod, 'spec'), 'nodeSelector');
      for (const [key, value] of required) setKey(selector, key, value);
    },
    validate: async (request) => {
      const pod = matchObject(request, '', 'pods');
      if (pod === undefined) return;
      await resolveSelector(request, pod);
      const allowed = selectors.get(request.namespace ?? '') ?? {};
      if (Object.keys(allowed).length === 0) return;
      const requested = Object.entries(getObject(pod, 'spec', 'nodeSelector') ?? {});
      if (!requested.every(([key, value]) => ownValue(allowed, key) === value))
        throw admissionForbidden(
          request,
          'pod node label selector labels conflict with its namespace whitelist',
        );
    },
  };
}

/** Parses a selector of the form `a=b,c=d`. Throws if it is invalid. */
function parseSelector(raw: string): Labels {
  const labels = new Map<string, string>();
  for (const part of raw === '' ? [] : raw.split(',')) {
    const pair = part.split('=').map((side) => side.trim());
    const [key = '', value = ''] = pair;
    if (pair.length !== 2) throw new Error(`invalid selector: [${part.split('=').join(' ')}]`);
    const [message] = [...validateQualifiedName(key), ...validateLabelValue(value)];
    if (message !== undefined) throw new Error(`invalid selector: ${quote(part)}: ${message}`);
    labels.set(key, value);
  }
  return Object.fromEntries(labels);
}
