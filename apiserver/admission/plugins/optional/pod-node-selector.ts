// The PodNodeSelector plugin. Merges the node selector in a namespace's annotation into its Pods,
// and rejects selectors outside the namespace's configured allowlist.
import { child, ensure, textMap } from '../../../kinds/validation/field-accessors.js';
import { notFound, quote } from '../../../apimachinery/api-error.js';
import { ownValue, setKey } from '../../../apimachinery/json/json.js';
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import { isLabelValue, isQualifiedName } from '../../../apimachinery/validation/names.js';
import { unchanged } from '../../../storage/preconditions.js';
import type { AdmissionPlugin, AdmissionRequest } from '../../chain.js';
import type { Lookup } from '../../listers.js';
import { objectOf } from '../../new-object.js';
import { refusal } from '../../refusal.js';
import { unexpected } from './unexpected.js';

type Labels = Readonly<Record<string, string>>;

const namespaces = { group: '', version: 'v1', plural: 'namespaces' };
const annotation = 'scheduler.alpha.kubernetes.io/node-selector';

/**
 * The configuration holds an allowlist per namespace, and a default selector for namespaces without
 * the annotation.
 */
export function podNodeSelector(
  look: Lookup,
  configuration: JsonObject | undefined,
): AdmissionPlugin {
  const selectors = new Map(
    Object.entries(textMap(configuration, 'podNodeSelectorPluginConfig')).map(([name, text]) => [
      name,
      labelsOf(text),
    ]),
  );
  /** Returns the namespace's node selector. Throws if the Pod's selector conflicts with it. */
  const wantedFor = async (request: AdmissionRequest, pod: KubeObject): Promise<Labels> => {
    const own = child(pod, 'spec', 'nodeSelector') ?? {};
    const wanted = await selectorOf(request, look, selectors.get('clusterDefaultNodeSelector'));
    if (Object.entries(wanted).some(([key, value]) => (ownValue(own, key) ?? value) !== value))
      throw refusal(
        request,
        'pod node label selector conflicts with its namespace node label selector',
      );
    return wanted;
  };
  return {
    name: 'PodNodeSelector',
    mutate: async (request) => {
      const pod = objectOf(request, '', 'pods');
      if (pod === undefined) return;
      const wanted = Object.entries(await wantedFor(request, pod));
      if (wanted.length === 0) return;
      const selector = ensure(ensure(pod, 'spec'), 'nodeSelector');
      for (const [key, value] of wanted) setKey(selector, key, value);
    },
    validate: async (request) => {
      const pod = objectOf(request, '', 'pods');
      if (pod === undefined) return;
      await wantedFor(request, pod);
      const allowed = selectors.get(request.namespace ?? '') ?? {};
      if (Object.keys(allowed).length === 0) return;
      const asked = Object.entries(child(pod, 'spec', 'nodeSelector') ?? {});
      if (!asked.every(([key, value]) => ownValue(allowed, key) === value))
        throw refusal(
          request,
          'pod node label selector labels conflict with its namespace whitelist',
        );
    },
  };
}

async function selectorOf(
  { namespace = '', guards }: AdmissionRequest,
  look: Lookup,
  usual: Labels = {},
): Promise<Labels> {
  const entry = await look(namespaces, namespace);
  if (entry === undefined) throw notFound(namespaces, namespace);
  guards.push(unchanged(entry));
  const text = entry.metadata.annotations?.[annotation];
  if (text === undefined) return usual;
  try {
    return labelsOf(text);
  } catch (error) {
    throw unexpected(error);
  }
}

/** Parses a selector of the form `a=b,c=d`. Throws if it is invalid. */
function labelsOf(text: string): Labels {
  const labels = new Map<string, string>();
  for (const part of text === '' ? [] : text.split(',')) {
    const pair = part.split('=').map((side) => side.trim());
    const [key = '', value = ''] = pair;
    if (pair.length !== 2) throw new Error(`invalid selector: [${part.split('=').join(' ')}]`);
    const [why] = [...isQualifiedName(key), ...isLabelValue(value)];
    if (why !== undefined) throw new Error(`invalid selector: ${quote(part)}: ${why}`);
    labels.set(key, value);
  }
  return Object.fromEntries(labels);
}
