// Summarizes a stored object in a few words for display next to its key. Kinds without their own
// summarizer show their phase.
type Row = (object: Record<string, unknown>) => string;

const at = (value: unknown, ...path: readonly (string | number)[]): unknown =>
  path.reduce<unknown>(
    (found, step) =>
      typeof found === 'object' && found !== null
        ? (found as Record<string | number, unknown>)[step] // Safe because it is an object.
        : undefined,
    value,
  );

const text = (value: unknown): string =>
  typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
    ? String(value)
    : '';

const images = (spec: unknown): string => {
  const containers = at(spec, 'containers');
  return Array.isArray(containers)
    ? containers.map((each) => text(at(each, 'image'))).join(', ')
    : '';
};

const replicas: Row = (object) => {
  const wanted = text(at(object, 'spec', 'replicas'));
  const ready = text(at(object, 'status', 'readyReplicas'));
  const image = images(at(object, 'spec', 'template', 'spec'));
  return `${wanted} × ${image}, ${ready === '' || ready === '0' ? 'none' : ready} ready`;
};

const firstEntry: Row = (object) => {
  const data = at(object, 'data');
  if (typeof data !== 'object' || data === null) return 'empty';
  const [[name, value] = ['', ''], ...others] = Object.entries(data);
  return `${name}: ${text(value).split('\n')[0] ?? ''}${others.length > 0 ? `, ${others.length} more` : ''}`;
};

const byKind: Readonly<Record<string, Row>> = {
  ConfigMap: firstEntry,
  DaemonSet: (object) => images(at(object, 'spec', 'template', 'spec')),
  Deployment: replicas,
  Lease: (object) => text(at(object, 'spec', 'holderIdentity')),
  Namespace: (object) => text(at(object, 'status', 'phase')),
  Pod: (object) => {
    const phase = text(at(object, 'status', 'phase'));
    return [images(at(object, 'spec')), phase === 'Pending' ? '' : phase]
      .filter(Boolean)
      .join(', ');
  },
  ReplicaSet: replicas,
  // A Secret's data is revealed only on explicit request.
  Secret: () => 'hidden',
  Service: (object) => {
    const port = text(at(object, 'spec', 'ports', 0, 'port'));
    const address = text(at(object, 'spec', 'clusterIP'));
    return [address, port === '' ? '' : `port ${port}`].filter(Boolean).join(', ');
  },
  StatefulSet: replicas,
};

const lengthMax = 60;

export function summaryOf(object: unknown): string {
  if (typeof object !== 'object' || object === null) return '';
  const kind = text(at(object, 'kind'));
  const row = Object.hasOwn(byKind, kind) ? byKind[kind] : undefined;
  // Safe because of the check above.
  const words = row ? row(object as Record<string, unknown>) : text(at(object, 'status', 'phase'));
  return words.length <= lengthMax ? words : `${words.slice(0, lengthMax - 1)}…`;
}
