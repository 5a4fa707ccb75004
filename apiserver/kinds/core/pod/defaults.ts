// Defaults for Pods and Pod templates. Pod-only defaults (requests from limits, service links, host
// ports) are separate, because they must not appear in a workload's template.
import {
  isJsonObject,
  stringOrEmpty,
  type Json,
  type JsonObject,
} from '../../../apimachinery/kube-object.ts';
import {
  defaultObject,
  defaults,
  itemDefaults,
  largeItemDefaults,
  type FieldDefaulter,
  omitEmpty,
  defaultIf,
  whenEmpty,
} from '../../validation/defaults.ts';
import {
  getObject,
  getObjects,
  getBool,
  isEmpty,
  getString,
  getStringMap,
} from '../../../apimachinery/field-accessors.ts';
import { addMissingResources, canonicalResourceList } from '../../validation/quantities.ts';
import { fieldRefDefaults } from './downward-api.ts';
import { defaultPullPolicy } from './image.ts';
import { defaultPodLevelResources } from './pod-resources.ts';
import { volumeDefaults } from './volume-defaults.ts';

const handler = {
  httpGet: defaults({ path: whenEmpty('/'), scheme: whenEmpty('HTTP') }),
};

const probe = defaults({
  timeoutSeconds: whenEmpty(1),
  periodSeconds: whenEmpty(10),
  successThreshold: whenEmpty(1),
  failureThreshold: whenEmpty(3),
  ...handler,
  grpc: defaults({ service: '' }),
});

const resourceDefaults = { limits: canonicalResourceList, requests: canonicalResourceList };

const containers = largeItemDefaults({
  imagePullPolicy: whenEmpty(({ image }) => defaultPullPolicy(stringOrEmpty(image))),
  terminationMessagePath: whenEmpty('/dev/termination-log'),
  terminationMessagePolicy: whenEmpty('File'),
  resources: defaultObject(resourceDefaults),
  ports: itemDefaults({ protocol: whenEmpty('TCP') }),
  env: itemDefaults({
    valueFrom: defaults(fieldRefDefaults, { fileKeyRef: defaults({ optional: false }) }),
  }),
  livenessProbe: probe,
  readinessProbe: probe,
  startupProbe: probe,
  lifecycle: defaults({ postStart: defaults(handler), preStop: defaults(handler) }),
});

const podSpecDefaults = defaultObject({
  restartPolicy: whenEmpty('Always'),
  terminationGracePeriodSeconds: 30,
  dnsPolicy: whenEmpty('ClusterFirst'),
  securityContext: {},
  schedulerName: whenEmpty('default-scheduler'),
  // `serviceAccount` is a deprecated alias of `serviceAccountName`. Both are always served.
  serviceAccountName: whenEmpty(({ serviceAccount: old }) => old || undefined),
  serviceAccount: (old, { serviceAccountName: name }) => name || old,
  hostNetwork: omitEmpty,
  hostPID: omitEmpty,
  hostIPC: omitEmpty,
  containers,
  initContainers: containers,
  ephemeralContainers: containers,
  volumes: itemDefaults(volumeDefaults),
  overhead: canonicalResourceList,
  resources: defaults(resourceDefaults),
});

export const templateDefaults = defaults({ metadata: {}, spec: podSpecDefaults });

/** Returns a copy of the template's labels, or undefined if it has none. */
export function templateLabels(template: Json | undefined): Record<string, string> | undefined {
  const labels = isJsonObject(template) ? getStringMap(template, 'metadata', 'labels') : {};
  return isEmpty(labels) ? undefined : { ...labels };
}

const defaultedLabels = new WeakSet<JsonObject>();

/** Returns true if `defaultLabelsFromTemplate` has set the labels. Go then shares one map. */
export const hasLabelsFromTemplate = (workload: JsonObject): boolean =>
  defaultedLabels.has(getObject(workload, 'metadata', 'labels') ?? {});

/** Copies the template's labels to a workload that has none. Only the oldest kinds do this. */
export function defaultLabelsFromTemplate(workload: JsonObject): void {
  const metadata = getObject(workload, 'metadata');
  const labels = templateLabels(getObject(workload, 'spec')?.['template']);
  if (metadata === undefined || labels === undefined || !isEmpty(metadata['labels'])) return;
  metadata['labels'] = labels;
  defaultedLabels.add(labels);
}

const requestsFromLimits: FieldDefaulter = (requests, { limits }) =>
  isJsonObject(limits)
    ? addMissingResources(isJsonObject(requests) ? requests : {}, limits)
    : requests;
const containerRequestDefaults = itemDefaults({
  resources: defaults({ requests: requestsFromLimits }),
});

const hostPortDefaults = defaultIf(
  (spec) => getBool(spec, 'hostNetwork'),
  itemDefaults({
    ports: itemDefaults({ hostPort: whenEmpty(({ containerPort }) => containerPort ?? 0) }),
  }),
);

/** Replaces a negative grace period with one second. Templates keep the negative value. */
const fixNegativeGracePeriod: FieldDefaulter = (grace) =>
  typeof grace === 'number' && grace < 0 ? 1 : grace;

/** Keeps the legacy `podIP` in sync with `podIPs[0]`. If they differ, `podIP` takes precedence. */
function mirrorPodIp(status: JsonObject): void {
  const ip = getString(status, 'podIP');
  const [first] = getObjects(status, 'podIPs');
  if (ip !== '' && (first === undefined || getString(first, 'ip') !== ip))
    status['podIPs'] = [{ ip }];
  else if (ip === '' && first !== undefined) status['podIP'] = getString(first, 'ip');
}

const containerStatuses = itemDefaults({
  allocatedResources: canonicalResourceList,
  resources: defaults(resourceDefaults),
});

/** The defaults of a Pod, except for its Pod-level resources. */
export const basicPodDefaults = defaults({
  spec: defaultObject(
    podSpecDefaults,
    { containers: containerRequestDefaults, initContainers: containerRequestDefaults },
    { terminationGracePeriodSeconds: fixNegativeGracePeriod },
    { enableServiceLinks: true, containers: hostPortDefaults, initContainers: hostPortDefaults },
  ),
  status: defaults(mirrorPodIp, {
    allocatedResources: canonicalResourceList,
    resources: defaults(resourceDefaults),
    containerStatuses,
    initContainerStatuses: containerStatuses,
    ephemeralContainerStatuses: containerStatuses,
  }),
});

export const podDefaults = defaults(basicPodDefaults, { spec: defaults(defaultPodLevelResources) });
