// The texts of `frontdesk keys`.
import type { KeyInfo, KeyProgress, KeyStatus } from '../../apiserver/http/endpoints/key-types.ts';
import { humanDuration } from '../../apiserver/kinds/columns/duration.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { formatColumns } from '../output/table.ts';

const heading = ['KEY', 'ID', 'AGE', 'MEMBERS', 'NEEDED FOR'];

const usesByType = {
  ca: 'certificates and join tokens',
  'service-account': 'ServiceAccount tokens',
  'front-proxy-ca': 'extension API servers',
  recovery: 'snapshots',
} as const;

const countSecrets = (count: number): string => `${count} ${count === 1 ? 'Secret' : 'Secrets'}`;

const formatRow = (key: KeyInfo, nowMs: number): readonly string[] => [
  key.type,
  key.id,
  key.createdAt === null ? '-' : humanDuration(Math.max(0, nowMs - Date.parse(key.createdAt))),
  key.members.join() || '-',
  key.type === 'encryption' ? countSecrets(key.secrets ?? 0) : usesByType[key.type],
];

export function formatKeyStatus(status: KeyStatus, nowMs: number): string {
  const { keys, members, running } = status;
  const lines = [
    ...members.flatMap(({ name, problem }) => (problem ? [`${name} ${problem}.`] : [])),
    ...describeOrphanedKeys(status),
    describeEncryption(status),
    ...describeKeptFiles(status),
  ];
  if (running)
    lines.push(`keys ${running.command} is running: ${running.step}. ${running.detail}`.trimEnd());
  const table = formatColumns([heading, ...keys.map((key) => formatRow(key, nowMs))]);
  return table + lines.map(printable).join('\n');
}

/** A member that sends no report may have the key. */
function describeOrphanedKeys({ keys, members }: KeyStatus): readonly string[] {
  const isOrphaned = ({ type, members: holders }: KeyInfo): boolean =>
    type !== 'recovery' && type !== 'encryption' && holders.length === 0;
  if (members.some(({ problem }) => problem) || !keys.some(isOrphaned)) return [];
  return ['A key that no member uses is still trusted. To revoke it, run frontdesk keys replace.'];
}

function describeEncryption({ keys, unencryptedSecrets }: KeyStatus): string {
  if (unencryptedSecrets === 0 && keys.some(({ type }) => type === 'encryption'))
    return 'Every Secret is encrypted.';
  if (unencryptedSecrets === 0) return 'There are no Secrets, and no managed key to encrypt them.';
  return `Not encrypted: ${countSecrets(unencryptedSecrets)}. To change that, run frontdesk keys encrypt.`;
}

export function describeKeptFiles({ keptFiles }: KeyProgress): readonly string[] {
  if (keptFiles.length === 0) return [];
  return [
    'These files may hold earlier copies of Secrets. Delete them when you no longer need them:',
    ...keptFiles.map(({ member, path }) => `  ${member}: ${path}`),
  ];
}

export function describeReplacement({ keys, members, otherCredentials }: KeyStatus): string[] {
  const lines = [
    'Every certificate, kubeconfig and token that the cluster has issued will become invalid.',
    'These members will get the new keys:',
    ...members.map(({ name, peerUrls }) => `  ${name} ${peerUrls.join()}`),
  ];
  const recoveryKey = keys.find(({ type }) => type === 'recovery');
  if (recoveryKey) lines.push(`Snapshots will seal them to the recovery key ${recoveryKey.id}.`);
  if (otherCredentials.length > 0)
    lines.push(`The credentials of these flags will stay valid: ${otherCredentials.join(', ')}`);
  return lines;
}
