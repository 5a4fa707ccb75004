// Reads the objects and Events of a namespace, without what differs between two correct runs:
// UIDs, times, addresses, hashes, generated names and the choice of Node.

export const apiVersions = {
  ControllerRevision: 'apps/v1',
  DaemonSet: 'apps/v1',
  Deployment: 'apps/v1',
  Endpoints: 'v1',
  EndpointSlice: 'discovery.k8s.io/v1',
  Job: 'batch/v1',
  PersistentVolumeClaim: 'v1',
  Pod: 'v1',
  PodDisruptionBudget: 'policy/v1',
  ReplicaSet: 'apps/v1',
  ReplicationController: 'v1',
  StatefulSet: 'apps/v1',
};

const placeholders = [
  [/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, '<uid>'],
  [/\d{4}-\d\d-\d\dT[\d:.]+Z/g, '<time>'],
  [/\b10(\.\d+){3}\b/g, '<ip>'],
  [/\bzone-[a-c]\b/g, '<zone>'],
  [/-[bcdfghjklmnpqrstvwxz2456789]{5}\b/g, '-<random>'],
];

/** Each function edits an object of its kind in place. */
const normalizers = {
  Endpoints({ metadata, subsets = [] }) {
    // Whether the trigger time is present depends on how changes were batched.
    delete metadata.annotations;
    for (const { addresses, notReadyAddresses } of subsets)
      [addresses, notReadyAddresses].forEach(normalizeEndpoints);
    subsets.sort((a, b) => a.ports?.[0].port - b.ports?.[0].port);
  },
  EndpointSlice({ metadata, endpoints }) {
    delete metadata.annotations;
    normalizeEndpoints(endpoints);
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

function normalizeEndpoints(endpoints) {
  for (const endpoint of endpoints ?? []) endpoint.nodeName &&= '<node>';
  endpoints?.sort((a, b) => a.targetRef.name.localeCompare(b.targetRef.name));
}

const firstSentence = (message) => message?.replace(/(nodes are available: .*?\.) .*/, '$1');

/** Events that the real controllers record only when they act on an outdated cache. */
const raceMessages = /the object has been modified|already exists|" not found$/;

/** Returns a function that takes a snapshot. It remembers the hashes of deleted objects. */
export function snapshotter(client, namespace) {
  const imagesByHash = new Map();
  const list = async (kind, apiVersion) =>
    (await client.list({ apiVersion, kind, namespace })).items.map((item) => ({ kind, ...item }));
  const mask = (value) => {
    let text = JSON.stringify(value);
    for (const [hash, image] of imagesByHash) text = text.replaceAll(hash, `<hash of ${image}>`);
    for (const [pattern, placeholder] of placeholders) text = text.replace(pattern, placeholder);
    return text;
  };
  return async () => {
    const lists = await Promise.all(Object.entries(apiVersions).map((entry) => list(...entry)));
    const objects = lists.flat();
    for (const { kind, metadata, spec, data } of objects) {
      const template = (kind === 'ReplicaSet' ? spec : data?.spec)?.template;
      const [, hash] =
        Object.entries(metadata.labels ?? {}).find(([key]) => /hash$/.test(key)) ?? [];
      if (template && hash) imagesByHash.set(hash, template.spec.containers[0].image);
    }
    const events = (await list('Event', 'v1'))
      .filter((event) => isComparable(event, objects))
      .map((event) => mask(describeEvent(event)).replace(/\b(from|to) \d+/g, '$1 N'));
    const snapshot = { events: [...new Set(events)].sort().map((text) => JSON.parse(text)) };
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

function isComparable({ involvedObject, reason, message, source }, objects) {
  if (source?.component === 'kubelet' || raceMessages.test(message)) return false;
  if (involvedObject.kind !== 'Pod') return true;
  // How far a short-lived Pod got, and whether a Pod had to wait for a Node, depends on timing.
  const pod = objects.find(({ metadata }) => metadata.uid === involvedObject.uid);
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
