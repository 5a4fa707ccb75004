// Explains why a wait may have failed: rejected requests, and Pods that are not ready.
import { getObject } from '../../apiserver/apimachinery/field-accessors.ts';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.ts';
import type { Pod } from '../../apiserver/kinds/objects.ts';
import { isExempt, isRejected, matchesRequest } from './match.ts';
import type {
  RequestMatch,
  RequestRecord,
} from '../../apiserver/apimachinery/test-control-types.ts';

const maxLines = 5;
const noNodes = 'the cluster has no simulated nodes';

/** Keeps text from clients on one line, and keeps it from controlling a terminal. */
const asOneLine = (text: string): string => text.replace(/\p{Cc}+/gu, ' ');

function limited(lines: readonly string[]): string[] {
  const more = lines.length > maxLines ? [`and ${lines.length - maxLines} more`] : [];
  return [...lines.slice(0, maxLines).map(asOneLine), ...more];
}

/** Returns text such as `update Website/status by operator`. */
export function describeRequest(record: RequestRecord): string {
  const { verb, kind, resource, subresource, path, user } = record;
  return `${verb} ${kind || resource || path}${subresource && `/${subresource}`} by ${user}`;
}

/** Returns a line for each distinct text, with its count, the most frequent first. */
export function summarizeByCount(
  records: readonly RequestRecord[],
  textOf: (record: RequestRecord) => string,
  detailOf: (last: RequestRecord) => string = () => '',
): string[] {
  const groups = new Map<string, { count: number; last: RequestRecord }>();
  for (const record of records)
    groups.set(textOf(record), {
      count: (groups.get(textOf(record))?.count ?? 0) + 1,
      last: record,
    });
  return limited(
    [...groups]
      .sort(([, a], [, b]) => b.count - a.count)
      .map(([text, { count, last }]) => `${count} x ${text}${detailOf(last)}`),
  );
}

/** Describes the requests that fail exactly one condition of `match`, such as its verb. */
export function describeNearMatches(
  match: RequestMatch | undefined = {},
  records: readonly RequestRecord[],
): string[] {
  // Safe because the rule has been validated.
  const fields = Object.keys(match) as (keyof RequestMatch)[];
  // With one condition, every request would be a near match.
  if (fields.length < 2) return [];
  const differences = (record: RequestRecord) =>
    fields.filter((field) => !matchesRequest({ [field]: match[field] }, record));
  const near = records.filter(
    (record) =>
      record.resource !== '' && !isExempt(match, record) && differences(record).length === 1,
  );
  return summarizeByCount(near, (record) => {
    const [field = 'verb'] = differences(record);
    return `${describeRequest(record)}, whose ${field} is ${JSON.stringify(record[field] ?? false)}`;
  });
}

/** Clients routinely look for an object or a path that does not exist. */
const isLookup = ({ code, verb, kind, resource }: RequestRecord): boolean =>
  code === 404 && verb === 'get' && (kind !== '' || resource === '');

export const describeRejections = (records: readonly RequestRecord[]): string[] =>
  summarizeByCount(
    records.filter((record) => isRejected(record) && !isLookup(record)),
    (record) => `${describeRequest(record)}: ${record.code ?? ''}`,
    ({ fault, message = '' }) => (fault ? ` (injected by rule ${fault.id})` : ` ${message}`),
  );

export async function describeUnreadyPods(
  client: LocalClient,
  isSimulated: boolean,
): Promise<string[]> {
  const { items } = await client.list<Pod>({ apiVersion: 'v1', kind: 'Pod' });
  return limited(
    items.flatMap((pod) => {
      const { namespace = '', name } = pod.metadata;
      const reason = whyNotReady(pod, isSimulated);
      return reason === undefined ? [] : `Pod ${namespace}/${name} is not ready: ${reason}`;
    }),
  );
}

const workloadKinds = [
  { apiVersion: 'apps/v1', kind: 'Deployment' },
  { apiVersion: 'apps/v1', kind: 'ReplicaSet' },
  { apiVersion: 'apps/v1', kind: 'StatefulSet' },
  { apiVersion: 'apps/v1', kind: 'DaemonSet' },
  { apiVersion: 'batch/v1', kind: 'Job' },
  { apiVersion: 'batch/v1', kind: 'CronJob' },
];

/**
 * The workload controllers run only with simulated nodes. A workload with a status is left out,
 * because the test or its own controller manager takes care of it.
 */
export async function describeWorkloadsWithoutNodes(client: LocalClient): Promise<string[]> {
  const lines: string[] = [];
  for (const type of workloadKinds)
    for (const workload of (await client.list(type)).items) {
      // Some counters of a status are zero by default.
      if (Object.values(getObject(workload, 'status') ?? {}).some(Boolean)) continue;
      const { namespace = '', name } = workload.metadata;
      lines.push(`${type.kind} ${namespace}/${name} has no Pods: ${noNodes}`);
    }
  return limited(lines);
}

export function whyNotReady({ spec, status }: Pod, isSimulated: boolean): string | undefined {
  const { phase = '', conditions = [], initContainerStatuses = [] } = status;
  const conditionOf = (type: string) => conditions.find((condition) => condition.type === type);
  const explain = (cause: { reason?: string | undefined; message?: string | undefined } = {}) =>
    [cause.reason, cause.message].filter(Boolean).join(': ');
  if (phase === 'Succeeded' || conditionOf('Ready')?.status === 'True') return undefined;
  if (spec.nodeName === undefined) {
    const fallback = isSimulated ? 'it is not scheduled' : noNodes;
    return explain(conditionOf('PodScheduled')) || fallback;
  }
  for (const { name, state, restartCount } of [
    ...initContainerStatuses,
    ...(status.containerStatuses ?? []),
  ]) {
    const { waiting, terminated } = state ?? {};
    const restarts = restartCount > 0 ? ` (restarts: ${restartCount})` : '';
    if (waiting !== undefined && waiting.reason !== 'PodInitializing')
      return `container ${name}: ${explain(waiting)}${restarts}`;
    if (terminated !== undefined && terminated.exitCode !== 0)
      return `container ${name}: ${explain(terminated)}, exit code ${terminated.exitCode}${restarts}`;
  }
  return explain(status) || explain(conditionOf('Ready')) || phase;
}
