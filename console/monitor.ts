// Builds the tables that a lesson shows below the diagram. They describe the cluster as it is now, so
// that the learner needs no command to see the result of a step.
import { getObjects, getString } from '../apiserver/apimachinery/field-accessors.ts';
import { formatBytes } from '../runtime/text/format-bytes.ts';
import { pluralize } from '../runtime/text/pluralize.ts';
import type { MonitorCell, MonitorTable } from './api-types.ts';
import type { ListedMember, MemberSpace, MonitorQuery } from './events.ts';
import type { MemberLink } from './member-link.ts';
import { formatValue, readStoredValues } from './stored-bytes.ts';
import { parseStoredObject, type ConsoleStore } from './stored-value.ts';
import { summarizeValue } from './value-summary.ts';

export interface MonitorDeps {
  readonly store: ConsoleStore;
  readonly links: readonly MemberLink[];
  readonly members: readonly ListedMember[];
  readonly probe: (link: MemberLink) => Promise<MemberSpace | undefined>;
}

const maxRevisions = 3;
/** etcd recommends 10 ms, which a browser or a busy laptop exceeds without any fault. */
const maxSyncSeconds = 0.2;
const maxQuotaShare = 0.8;

export const isNearlyFull = (space: Pick<MemberSpace, 'fileBytes' | 'quotaBytes'>): boolean =>
  space.fileBytes > space.quotaBytes * maxQuotaShare;

const cell = (text: string, isAlert: boolean): MonitorCell => (isAlert ? { alert: text } : text);

async function revisionRows(
  { store }: MonitorDeps,
  key: string,
  describe: (value: Uint8Array) => string[],
): Promise<string[][]> {
  const values = (await readStoredValues(store, key)).slice(-maxRevisions);
  return values.map(({ modRevision, value }) => [String(modRevision), ...describe(value)]);
}

const memberRows = (
  { links, probe }: MonitorDeps,
  describe: (space: MemberSpace) => MonitorCell[],
): Promise<MonitorCell[][]> =>
  Promise.all(
    links.map(async (link) => {
      const space = await probe(link);
      return [link.name, ...(space ? describe(space) : [{ alert: 'no answer' }])];
    }),
  );

const describeManagers = (value: Uint8Array): string[] => [
  summarizeValue(value),
  getObjects(parseStoredObject(value), 'metadata', 'managedFields')
    .map((entry) => `${getString(entry, 'manager')}: ${JSON.stringify(entry['fieldsV1'])}`)
    .join(', '),
];

const describeSpace = ({
  fileBytes,
  inUseBytes,
  quotaBytes,
  hasAlarm,
}: MemberSpace): MonitorCell[] => [
  ...[fileBytes, inUseBytes, quotaBytes].map((bytes) => formatBytes(bytes)),
  hasAlarm ? { alert: 'NOSPACE' } : 'none',
];

const describeHealth = ({
  hasLeader,
  syncSeconds,
  fileBytes,
  quotaBytes,
}: MemberSpace): MonitorCell[] => [
  cell(String(Number(hasLeader)), !hasLeader),
  cell(`${Math.round(syncSeconds * 1000)} ms`, syncSeconds > maxSyncSeconds),
  cell(
    `${formatBytes(fileBytes)} of ${formatBytes(quotaBytes)}`,
    isNearlyFull({ fileBytes, quotaBytes }),
  ),
];

function membersTable(members: readonly ListedMember[]): MonitorTable {
  const voterCount = members.filter(({ isLearner }) => !isLearner).length;
  return {
    title: `Member list: ${pluralize(voterCount, 'voter')}, so a quorum is ${Math.floor(voterCount / 2) + 1}`,
    columns: ['name', 'role', 'ID', 'peer URL'],
    rows: members
      .toSorted((one, other) => one.name.localeCompare(other.name))
      .map(({ name, id, peerUrl, isLearner, hasStarted }) => [
        name,
        `${isLearner ? 'learner' : 'voter'}${hasStarted ? '' : ', unstarted'}`,
        id,
        peerUrl,
      ]),
  };
}

export async function readMonitor(
  { type, key = '' }: MonitorQuery,
  deps: MonitorDeps,
): Promise<MonitorTable> {
  switch (type) {
    case 'managers':
      return {
        title: `Stored under ${key}`,
        columns: ['revision', 'data', 'managedFields'],
        rows: await revisionRows(deps, key, describeManagers),
      };
    case 'bytes':
      return {
        title: `Stored under ${key}`,
        columns: ['revision', 'first and last bytes'],
        rows: await revisionRows(deps, key, (value) => [formatValue(value)]),
      };
    case 'space':
      return {
        title: 'Database sizes',
        columns: ['member', 'file', 'in use', 'quota', 'alarm'],
        rows: await memberRows(deps, describeSpace),
      };
    case 'health':
      return {
        title: 'Metrics',
        columns: ['member', 'has_leader', 'wal_fsync', 'db_total_size'],
        rows: await memberRows(deps, describeHealth),
      };
    case 'members':
      return membersTable(deps.members);
  }
}
