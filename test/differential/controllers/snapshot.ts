// Reads the objects and Events of a namespace, without what differs between two correct runs:
// UIDs, recent times, addresses, hashes, generated names and the choice of Node.

import { sortKeys } from '../../../controllers/workloads/pods.ts';
import { systemClock } from '../../../runtime/time/clock.ts';

export const apiVersions = {
  ControllerRevision: 'apps/v1',
  CronJob: 'batch/v1',
  DaemonSet: 'apps/v1',
  Deployment: 'apps/v1',
  Endpoints: 'v1',
  EndpointSlice: 'discovery.k8s.io/v1',
  HorizontalPodAutoscaler: 'autoscaling/v2',
  Job: 'batch/v1',
  PersistentVolumeClaim: 'v1',
  Pod: 'v1',
  PodDisruptionBudget: 'policy/v1',
  ReplicaSet: 'apps/v1',
  ReplicationController: 'v1',
  StatefulSet: 'apps/v1',
};

/** Earlier times were written by a scenario or come from a schedule, so they must be equal. */
const startMs = systemClock.now() - 60_000;

const placeholders = [
  [/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, '<uid>'],
  [/\d{4}-\d\d-\d\dT[\d:.]+Z/g, (time) => (Date.parse(time) < startMs ? time : '<time>')],
  [/\b10(\.\d+){3}\b/g, '<ip>'],
  [/(?<=multiple HPAs: \[)[^\]]*/g, (names) => names.split(' ').sort().join(' ')],
  [/\bzone-[a-c]\b/g, '<zone>'],
  [/-[bcdfghjklmnpqrstvwxz2456789]{5}\b/g, '-<random>'],
];

/** Each function edits an object of its kind in place. */
const normalizers = {
  CronJob({ status }) {
    for (const reference of status.active ?? []) delete reference.resourceVersion;
  },
  Endpoints({ metadata, subsets = [] }) {
    // Whether the trigger time is present depends on how changes were batched.
    delete metadata.annotations;
    for (const { addresses, notReadyAddresses } of subsets)
      [addresses, notReadyAddresses].forEach(normalizeEndpoints);
    for (const { ports } of subsets) ports?.sort(byJson);
    subsets.sort((a, b) => byJson(a.ports, b.ports));
  },
  EndpointSlice({ metadata, endpoints, ports }) {
    ports?.sort(byJson);
    delete metadata.annotations?.['endpoints.kubernetes.io/last-change-trigger-time'];
    metadata.annotations ??= {};
    normalizeEndpoints(endpoints);
  },
  PersistentVolume({ spec }) {
    delete spec.claimRef?.resourceVersion;
  },
  Pod(pod) {
    const { phase, conditions = [] } = pod.status;
    pod.spec.nodeName &&= '<node>';
    // Both clusters have the same kubelet. The scheduler's message goes on about preemption.
    pod.status = {
      phase,
      conditions: conditions
        .filter(({ type }) => ['PodScheduled', 'Ready', 'DisruptionTarget'].includes(type))
        .map(({ type, status, reason, message }) => ({
          type,
          status,
          reason,
          message: firstSentence(message),
        })),
    };
  },
};

const byJson = (a, b) => (JSON.stringify(sortKeys(a)) < JSON.stringify(sortKeys(b)) ? -1 : 1);

function normalizeEndpoints(endpoints) {
  for (const endpoint of endpoints ?? []) endpoint.nodeName &&= '<node>';
  endpoints?.sort((a, b) => byJson(a.targetRef?.name ?? a, b.targetRef?.name ?? b));
}

const firstSentence = (message) => message?.replace(/(nodes are available: .*?\.) .*/, '$1');

/** Events that the real controllers record only when they act on an outdated cache. */
const raceMessages = /the object has been modified|already exists|" not found$/;

/**
 * Returns a function that takes a snapshot. It remembers the hashes of deleted objects.
 * `racingReasons` names the Events that depend on timing in this scenario.
 */
export function snapshotter(client, { namespace, racingReasons = [] }) {
  const imagesByHash = new Map();
  const list = async (kind, apiVersion, scope = { namespace }) =>
    (await client.list({ apiVersion, kind, ...scope })).items.map((item) => ({ kind, ...item }));
  const mask = (value) => {
    let text = JSON.stringify(sortKeys(value));
    for (const [hash, image] of imagesByHash) text = text.replaceAll(hash, `<hash of ${image}>`);
    for (const [pattern, placeholder] of placeholders) text = text.replace(pattern, placeholder);
    return text;
  };
  return async () => {
    const lists = await Promise.all(Object.entries(apiVersions).map((entry) => list(...entry)));
    // A scenario's volumes have its namespace as a prefix. Their Events are in `default`.
    const isOwn = ({ name }) => name.startsWith(namespace);
    const volumes = (await list('PersistentVolume', 'v1', {})).filter(({ metadata }) =>
      isOwn(metadata),
    );
    const volumeEvents =
      volumes.length === 0 ? [] : await list('Event', 'v1', { namespace: 'default' });
    const objects = [...lists.flat(), ...volumes];
    for (const { kind, metadata, spec, data } of objects) {
      const template = (kind === 'ReplicaSet' ? spec : data?.spec)?.template;
      const [, hash] =
        Object.entries(metadata.labels ?? {}).find(([key]) => /hash$/.test(key)) ?? [];
      if (template && hash) imagesByHash.set(hash, template.spec.containers[0].image);
    }
    const events = (await list('Event', 'v1'))
      .concat(volumeEvents.filter(({ involvedObject }) => isOwn(involvedObject)))
      .filter((event) => isComparable(event, objects) && !racingReasons.includes(event.reason))
      .map((event) => mask(describeEvent(event)).replace(/\b(from|to) \d+/g, '$1 N'));
    const snapshot = Object.fromEntries(events.map((text) => [`Event ${JSON.parse(text)}`, true]));
    for (const text of objects.map((object) => mask(normalize(object))).sort()) {
      const object = JSON.parse(text);
      (snapshot[`${object.kind}/${object.metadata.name}`] ??= []).push(object);
    }
    return snapshot;
  };
}

function normalize(original) {
  const object = structuredClone(original);
  const { metadata, status } = object;
  if (status?.observedGeneration !== undefined)
    status.observedGeneration = status.observedGeneration === metadata.generation;
  // The number of steps in which a controller scales a dependent varies with timing.
  if (metadata.ownerReferences !== undefined || object.kind === 'ReplicaSet')
    delete metadata.generation;
  delete metadata.resourceVersion;
  delete metadata.managedFields;
  status?.conditions?.sort((a, b) => a.type.localeCompare(b.type));
  normalizers[object.kind]?.(object);
  return object;
}

/** Whether the real controllers record these depends on timing. */
const ignoredReasons = ['MissingJob', 'UnexpectedJob', 'WaitForPodScheduled'];

function isComparable({ involvedObject, reason, message, source }, objects) {
  if (source?.component === 'kubelet' || raceMessages.test(message)) return false;
  if (ignoredReasons.includes(reason)) return false;
  if (involvedObject.kind !== 'Pod') return true;
  // How far a short-lived Pod got, and whether a Pod had to wait for a Node, depends on timing.
  const { name, uid } = involvedObject;
  // The real taint eviction controller leaves out the UID.
  const pod = objects.find(
    ({ kind, metadata }) =>
      kind === 'Pod' && metadata.name === name && metadata.uid === (uid ?? metadata.uid),
  );
  return pod !== undefined && (reason !== 'FailedScheduling' || pod.spec.nodeName === undefined);
}

function describeEvent({ involvedObject: { kind, name }, type, reason, message, ...event }) {
  const text =
    reason === 'FailedScheduling'
      ? ''
      : message
          .replace('(combined from similar events): ', '')
          .replace(/to node-\d+$/, 'to <node>');
  const source = event.source?.component ?? event.reportingComponent;
  return `${kind}/${name} ${type} ${reason} (${source}) ${text}`;
}
