// The PodTolerationRestriction plugin. Adds default tolerations to Pods and checks them against an
// allowlist. Both come from the namespace's annotations, or else from the plugin configuration.
import { children, ensure, isSet } from '../../../kinds/validation/field-accessors.js';
import { qosClassOf } from '../../../kinds/core/pod/pod-resources.js';
import { notFound } from '../../../apimachinery/api-error.js';
import { parseJson } from '../../../apimachinery/json/json.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../../apimachinery/kube-object.js';
import { unchanged } from '../../../storage/preconditions.js';
import type { AdmissionPlugin, AdmissionRequest } from '../../chain.js';
import { type Lookup, readOnce } from '../../listers.js';
import { objectOf } from '../../new-object.js';
import { refusal } from '../../refusal.js';
import { expectConfiguration } from './configuration.js';
import { covers, reachReader, withoutCovered } from './toleration-superset.js';
import { unexpected } from './unexpected.js';

type Tolerations = readonly JsonObject[];

/** Bounds the work, because tolerations are compared pairwise. */
const tolerationsMax = 250;

const namespaces = { group: '', version: 'v1', plural: 'namespaces' };
const memoryPressure = {
  key: 'node.kubernetes.io/memory-pressure',
  operator: 'Exists',
  effect: 'NoSchedule',
};

/** A field is undefined if this source does not set it. */
interface Said {
  readonly added: Tolerations | undefined;
  readonly allowed: Tolerations | undefined;
}

export function podTolerationRestriction(
  look: Lookup,
  configuration: JsonObject | undefined,
): AdmissionPlugin {
  const version = 'podtolerationrestriction.admission.k8s.io/v1alpha1';
  expectConfiguration(configuration, [version], 'Configuration');
  const usual: Said = {
    added: tolerationsOf([...children(configuration, 'default')]),
    allowed: tolerationsOf([...children(configuration, 'whitelist')]),
  };
  const saidFor = async ({ namespace = '', guards }: AdmissionRequest): Promise<Said> => {
    const entry = await look(namespaces, namespace);
    if (entry === undefined) throw notFound(namespaces, namespace);
    guards.push(unchanged(entry));
    try {
      return saidBy(entry);
    } catch (error) {
      throw unexpected(error);
    }
  };
  const judge = (pod: KubeObject, { allowed }: Said): void => {
    const scope = allowed === undefined ? 'cluster' : 'namespace';
    if (!areWithin(children(pod, 'spec', 'tolerations'), allowed ?? usual.allowed ?? []))
      throw unexpected(
        `pod tolerations (possibly merged with namespace default tolerations) conflict with its ${scope} whitelist`,
      );
  };
  return {
    name: 'PodTolerationRestriction',
    mutate: async (request) => {
      const pod = podOf(request);
      if (pod === undefined) return;
      const said = await saidFor(request);
      add(pod, request.operation === 'CREATE' ? (said.added ?? usual.added ?? []) : []);
      judge(pod, said);
    },
    validate: async (request) => {
      const pod = podOf(request);
      if (pod !== undefined) judge(pod, await saidFor(request));
    },
  };
}

function podOf(request: AdmissionRequest): KubeObject | undefined {
  const pod = objectOf(request, '', 'pods', ['CREATE', 'UPDATE']);
  if (children(pod, 'spec', 'tolerations').length > tolerationsMax)
    throw refusal(request, `a Pod may have at most ${tolerationsMax} tolerations`);
  return pod;
}

/** Reads the settings from a Namespace. Throws if an annotation is not a list of tolerations. */
const saidBy = readOnce(({ metadata: { annotations = {} } }): Said => {
  const read = (name: string): Tolerations | undefined => {
    const text = annotations[`scheduler.alpha.kubernetes.io/${name}`];
    return text === undefined ? undefined : tolerationsOf(text === '' ? [] : parseJson(text));
  };
  return { added: read('defaultTolerations'), allowed: read('tolerationsWhitelist') };
});

function tolerationsOf(value: Json): Tolerations {
  const list = value ?? [];
  if (!Array.isArray(list) || !list.every(isToleration))
    throw new Error('expected a list of tolerations');
  if (list.length > tolerationsMax) throw new Error(`more than ${tolerationsMax} tolerations`);
  return list;
}

const types = {
  ...{ key: 'string', operator: 'string', value: 'string', effect: 'string' },
  tolerationSeconds: 'number',
};

const isToleration = (value: Json): value is JsonObject =>
  isJsonObject(value) &&
  Object.entries(types).every(
    ([field, type]) => !isSet(value, field) || typeof value[field] === type,
  );

/** Merges in the default tolerations. If there are none, the Pod's list keeps any duplicates. */
function add(pod: KubeObject, added: Tolerations): void {
  const spec = ensure(pod, 'spec');
  const all = [...added, ...(qosClassOf(spec) === 'BestEffort' ? [] : [memoryPressure])];
  if (all.length === 0) return;
  const reaches = [...children(spec, 'tolerations'), ...all].map(reachReader());
  spec['tolerations'] = withoutCovered(reaches).map(({ toleration }) => ({ ...toleration }));
}

function areWithin(tolerations: Tolerations, allowed: Tolerations): boolean {
  if (allowed.length === 0) return true;
  const reachOf = reachReader();
  const wide = allowed.map(reachOf);
  return tolerations
    .map(reachOf)
    .every((toleration) => wide.some((each) => covers(each, toleration)));
}
