// Summarizes a stored object in a few words for display next to its key. Kinds without their own
// summarizer show their phase.
type Summarizer = (object: Record<string, unknown>) => string;

const getPath = (value: unknown, ...path: readonly (string | number)[]): unknown =>
  path.reduce<unknown>(
    (found, step) =>
      typeof found === 'object' && found !== null
        ? (found as Record<string | number, unknown>)[step] // Safe because it is an object.
        : undefined,
    value,
  );

const scalarToString = (value: unknown): string =>
  typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
    ? String(value)
    : '';

const listImages = (spec: unknown): string => {
  const containers = getPath(spec, 'containers');
  return Array.isArray(containers)
    ? containers.map((each) => scalarToString(getPath(each, 'image'))).join(', ')
    : '';
};

const summarizeReplicas: Summarizer = (object) => {
  const desired = scalarToString(getPath(object, 'spec', 'replicas'));
  const ready = scalarToString(getPath(object, 'status', 'readyReplicas'));
  const image = listImages(getPath(object, 'spec', 'template', 'spec'));
  return `${desired} × ${image}, ${ready === '' || ready === '0' ? 'none' : ready} ready`;
};

const summarizeFirstEntry: Summarizer = (object) => {
  const data = getPath(object, 'data');
  if (typeof data !== 'object' || data === null) return 'ConfigMap with no data';
  const [[name, value] = ['', ''], ...others] = Object.entries(data);
  return `${name}: ${scalarToString(value).split('\n')[0] ?? ''}${others.length > 0 ? `, ${others.length} more` : ''}`;
};

const summarizerByKind: Readonly<Record<string, Summarizer>> = {
  ConfigMap: summarizeFirstEntry,
  DaemonSet: (object) => listImages(getPath(object, 'spec', 'template', 'spec')),
  Deployment: summarizeReplicas,
  Lease: (object) => scalarToString(getPath(object, 'spec', 'holderIdentity')),
  Namespace: (object) => scalarToString(getPath(object, 'status', 'phase')),
  Pod: (object) => {
    const phase = scalarToString(getPath(object, 'status', 'phase'));
    const node = scalarToString(getPath(object, 'spec', 'nodeName'));
    return [
      listImages(getPath(object, 'spec')),
      node && `on ${node}`,
      phase === 'Pending' ? '' : phase,
    ]
      .filter(Boolean)
      .join(', ');
  },
  ReplicaSet: summarizeReplicas,
  // A Secret's data is revealed only on explicit request.
  Secret: () => 'hidden',
  Service: (object) => {
    const port = scalarToString(getPath(object, 'spec', 'ports', 0, 'port'));
    const address = scalarToString(getPath(object, 'spec', 'clusterIP'));
    return [address, port === '' ? '' : `port ${port}`].filter(Boolean).join(', ');
  },
  StatefulSet: summarizeReplicas,
};

const maxLength = 60;

export function summarizeObject(object: unknown): string {
  if (typeof object !== 'object' || object === null) return '';
  const kind = scalarToString(getPath(object, 'kind'));
  const summarize = Object.hasOwn(summarizerByKind, kind) ? summarizerByKind[kind] : undefined;
  // Safe because of the check above.
  const summary = summarize
    ? summarize(object as Record<string, unknown>)
    : scalarToString(getPath(object, 'status', 'phase'));
  return summary.length <= maxLength ? summary : `${summary.slice(0, maxLength - 1)}…`;
}
