// Summarizes a stored object in a few words for display next to its key. Kinds without their own
// summarizer show their phase.
import type { JsonObject } from '../apiserver/apimachinery/kube-object.ts';
import {
  getInt,
  getObject,
  getObjects,
  getOptionalInt,
  getString,
  getStringMap,
  getStrings,
} from '../apiserver/apimachinery/field-accessors.ts';
import { isEncrypted } from '../apiserver/storage/decryption-state.ts';
import { formatBytes } from '../runtime/text/format-bytes.ts';
import { deletionFields, type KeyChange } from './events.ts';
import { isSmallEnoughToParse, parseObject } from './stored-value.ts';

const phaseOf = (object: JsonObject): string => getString(object, 'status', 'phase');

const listImages = (object: JsonObject, ...template: readonly string[]): string =>
  getObjects(object, 'spec', ...template, 'containers')
    .map((container) => getString(container, 'image'))
    .join(', ');

function summarizeReplicas(object: JsonObject): string {
  const desired = getOptionalInt(object, 'spec', 'replicas') ?? '';
  const ready = getInt(object, 'status', 'readyReplicas') || 'none';
  return `${desired} × ${listImages(object, 'template', 'spec')}, ${ready} ready`;
}

function summarizeDeletionFields(object: JsonObject): string | undefined {
  if (getStrings(object, 'metadata', 'finalizers').length > 0) return 'has a finalizer';
  const [owner] = getObjects(object, 'metadata', 'ownerReferences');
  return owner && `owned by ${getString(owner, 'name')}`;
}

const summarizerByKind: Readonly<Record<string, (object: JsonObject) => string>> = {
  ConfigMap: (object) => {
    const [first, ...others] = Object.entries(getStringMap(object, 'data'));
    if (first === undefined) return summarizeDeletionFields(object) ?? 'ConfigMap with no data';
    const more = others.length > 0 ? `, ${others.length} more` : '';
    return `${first[0]}: ${first[1].split('\n')[0] ?? ''}${more}`;
  },
  DaemonSet: (object) => listImages(object, 'template', 'spec'),
  Deployment: summarizeReplicas,
  Lease: (object) => getString(object, 'spec', 'holderIdentity'),
  Pod: (object) => {
    const node = getString(object, 'spec', 'nodeName');
    const phase = phaseOf(object) === 'Pending' ? '' : phaseOf(object);
    return [listImages(object), node && `on ${node}`, phase].filter(Boolean).join(', ');
  },
  ReplicaSet: summarizeReplicas,
  // A Secret's data is revealed only on explicit request.
  Secret: () => 'not shown here',
  Service: (object) => {
    const port = getOptionalInt(getObjects(object, 'spec', 'ports')[0], 'port');
    const address = getString(object, 'spec', 'clusterIP');
    return [address, port && `port ${port}`].filter(Boolean).join(', ');
  },
  StatefulSet: summarizeReplicas,
};

const maxLength = 60;

function summarizeObject(object: JsonObject | undefined): string {
  if (object === undefined) return '';
  const kind = getString(object, 'kind');
  const summarize = Object.hasOwn(summarizerByKind, kind) ? summarizerByKind[kind] : undefined;
  const content = (summarize ?? phaseOf)(object);
  // A Namespace has a phase that says so.
  const isTerminating =
    kind !== 'Namespace' && getString(object, 'metadata', 'deletionTimestamp') !== '';
  const summary = [isTerminating && 'Terminating', content].filter(Boolean).join(', ');
  return summary.length <= maxLength ? summary : `${summary.slice(0, maxLength - 1)}…`;
}

/** Describes a value for a change event. It parses the value only once. */
export function describeValue(value: Uint8Array): Pick<KeyChange, 'summary' | 'deletionFields'> {
  if (isEncrypted(value)) return { summary: 'encrypted' };
  if (!isSmallEnoughToParse(value)) return { summary: formatBytes(value.length) };
  const object = parseObject(value);
  const metadata = getObject(object, 'metadata');
  const fields = deletionFields.filter((field) => metadata?.[field] !== undefined);
  return { summary: summarizeObject(object), ...(fields.length > 0 && { deletionFields: fields }) };
}

export const summarizeValue = (value: Uint8Array): string => describeValue(value).summary;
