// The PodTolerationRestriction plugin. Adds default tolerations to Pods and checks them against an
// allowlist. Both come from the namespace's annotations, or else from the plugin configuration.
import { getObjects, getOrCreateObject, isSet } from '../../../apimachinery/field-accessors.ts';
import { computeQosClass } from '../../../kinds/core/pod/pod-resources.ts';
import { parseJson } from '../../../apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../../apimachinery/kube-object.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../../chain.ts';
import { type EntryGetter, memoizeByEntry } from '../../listers.ts';
import {
  matchObject,
  admissionForbidden,
  unclassifiedError,
  readNamespace,
} from '../../plugin-helpers.ts';
import { checkConfigurationKind } from './configuration.ts';
import {
  isSuperset,
  createTolerationInterner,
  dropRedundantTolerations,
} from './toleration-superset.ts';

type Tolerations = readonly JsonObject[];

/** Bounds the work, because tolerations are compared pairwise. */
const maxTolerations = 250;

const memoryPressure = {
  key: 'node.kubernetes.io/memory-pressure',
  operator: 'Exists',
  effect: 'NoSchedule',
};

/** A field is undefined if this source does not set it. */
interface TolerationSettings {
  readonly defaults: Tolerations | undefined;
  readonly allowed: Tolerations | undefined;
}

export function podTolerationRestriction(
  getEntry: EntryGetter,
  configuration: JsonObject | undefined,
): AdmissionPlugin {
  const version = 'podtolerationrestriction.admission.k8s.io/v1alpha1';
  checkConfigurationKind(configuration, [version], 'Configuration');
  const clusterSettings: TolerationSettings = {
    defaults: parseTolerations([...getObjects(configuration, 'default')]),
    allowed: parseTolerations([...getObjects(configuration, 'whitelist')]),
  };
  const checkAllowlist = (pod: KubeObject, { allowed }: TolerationSettings): void => {
    const scope = allowed === undefined ? 'cluster' : 'namespace';
    if (
      !areAllowed(getObjects(pod, 'spec', 'tolerations'), allowed ?? clusterSettings.allowed ?? [])
    )
      throw unclassifiedError(
        `pod tolerations (possibly merged with namespace default tolerations) conflict with its ${scope} whitelist`,
      );
  };
  return {
    name: 'PodTolerationRestriction',
    mutate: async (request) => {
      const pod = podOf(request);
      if (pod === undefined) return;
      const settings = await readNamespace(request, getEntry, readNamespaceSettings);
      mergeTolerations(
        pod,
        request.operation === 'CREATE' ? (settings.defaults ?? clusterSettings.defaults ?? []) : [],
      );
      checkAllowlist(pod, settings);
    },
    validate: async (request) => {
      const pod = podOf(request);
      if (pod !== undefined)
        checkAllowlist(pod, await readNamespace(request, getEntry, readNamespaceSettings));
    },
  };
}

function podOf(request: AdmissionRequest): KubeObject | undefined {
  const pod = matchObject(request, '', 'pods', ['CREATE', 'UPDATE']);
  if (getObjects(pod, 'spec', 'tolerations').length > maxTolerations)
    throw admissionForbidden(request, `a Pod may have at most ${maxTolerations} tolerations`);
  return pod;
}

/** Reads the settings from a Namespace. Throws if an annotation is not a list of tolerations. */
const readNamespaceSettings = memoizeByEntry(
  ({ metadata: { annotations = {} } }): TolerationSettings => {
    const read = (name: string): Tolerations | undefined => {
      const raw = annotations[`scheduler.alpha.kubernetes.io/${name}`];
      return raw === undefined ? undefined : parseTolerations(raw === '' ? [] : parseJson(raw));
    };
    return { defaults: read('defaultTolerations'), allowed: read('tolerationsWhitelist') };
  },
);

function parseTolerations(value: Json): Tolerations {
  const list = value ?? [];
  if (!Array.isArray(list) || !list.every(isToleration))
    throw new Error('expected a list of tolerations');
  if (list.length > maxTolerations) throw new Error(`more than ${maxTolerations} tolerations`);
  return list;
}

const fieldTypes = {
  key: 'string',
  operator: 'string',
  value: 'string',
  effect: 'string',
  tolerationSeconds: 'number',
};

const isToleration = (value: Json): value is JsonObject =>
  isJsonObject(value) &&
  Object.entries(fieldTypes).every(
    ([field, type]) => !isSet(value, field) || typeof value[field] === type,
  );

/** Merges in the default tolerations. If there are none, the Pod's list keeps any duplicates. */
function mergeTolerations(pod: KubeObject, defaults: Tolerations): void {
  const spec = getOrCreateObject(pod, 'spec');
  const additions = [
    ...defaults,
    ...(computeQosClass(spec) === 'BestEffort' ? [] : [memoryPressure]),
  ];
  if (additions.length === 0) return;
  const interned = [...getObjects(spec, 'tolerations'), ...additions].map(
    createTolerationInterner(),
  );
  spec['tolerations'] = dropRedundantTolerations(interned).map(({ toleration }) => ({
    ...toleration,
  }));
}

function areAllowed(tolerations: Tolerations, allowed: Tolerations): boolean {
  if (allowed.length === 0) return true;
  const intern = createTolerationInterner();
  const internedAllowed = allowed.map(intern);
  return tolerations
    .map(intern)
    .every((toleration) => internedAllowed.some((candidate) => isSuperset(candidate, toleration)));
}
