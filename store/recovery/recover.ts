// Makes a stopped server the only member of a new cluster, with its own data or a snapshot's. The
// data is first staged beside `member`, so an error leaves `member` as it was. Before that, a
// replacement that was interrupted is finished or discarded.
import fs from 'node:fs';
import { join } from 'node:path';
import { defaultMemberName, defaultPeerUrl } from '../member-defaults.ts';
import type { Clock } from '../../runtime/time/clock.ts';
import type { BackendWrite } from '../backend/backend.ts';
import { openLmdbBackend } from '../backend/lmdb-backend.ts';
import { BackupRejectedError } from '../backup/errors.ts';
import { newClusterWrites, revisionBumpWrites } from '../backup/import-buckets.ts';
import { bootstrapHardState, createWal } from '../backup/restore.ts';
import type { SealedKeys } from '../backup/sealed-keys.ts';
import { bootstrapPosition } from '../consensus/open-replica.ts';
import { nodeDisk } from '../consensus/wal/disk.ts';
import { isLockFile } from '../data-dir.ts';
import { listReplacedData, replaceMemberDir, withDataDirLock } from '../replace-member-dir.ts';
import { historyIdWrite, partialHistoryId, randomId } from '../state/history-id.ts';
import { memberRemovalWrites } from '../state/members.ts';
import { describeRunningPeers } from './describe-running-peers.ts';
import { stageSource, type StagedData, type SourceOptions } from './stage-source.ts';

export interface RecoverOptions extends SourceOptions {
  /** Continues despite a running member of the old cluster, a foreign source, or the plan's objections. */
  readonly isForced: boolean;
  /** Decides about the files that belong to the data, such as keys. It must write nothing. */
  readonly planFiles?: (source: RecoverySource) => Promise<RecoveryPlan>;
}

export interface RecoverySource {
  readonly sealedKeys: SealedKeys | undefined;
  /** The names of the keys that encrypt the current values. */
  readonly encryptionKeys: readonly string[];
  /** Undefined if the data directory has no readable data. */
  readonly replaced:
    | { readonly isSameCluster: boolean; readonly encryptionKeys: readonly string[] }
    | undefined;
}

export interface RecoveryPlan {
  /** Reasons to refuse the recovery unless it is forced. */
  readonly objections: readonly string[];
  /**
   * Runs after all checks and before the new data takes its place, so that no server starts on the
   * data without the files. Resolves to the paths that it has created.
   */
  readonly writeFiles: () => Promise<readonly string[]>;
}

export interface RecoverDeps {
  readonly clock: Clock;
  readonly random: () => number;
}

export interface RecoverResult {
  readonly keptRevision: number;
  readonly keyCount: number;
  readonly newRevision: number;
  /** The `member` directories that this and earlier recoveries have replaced, oldest first. */
  readonly oldDataPaths: readonly string[];
}

/** @throws BackupRejectedError, BackupDamagedError, DataDirError, or an error of damaged data. */
export function recoverDataDir(options: RecoverOptions, deps: RecoverDeps): Promise<RecoverResult> {
  const { dataDir } = options;
  return withDataDirLock(dataDir, async () => {
    const { result } = await replaceMemberDir(dataDir, deps.clock, (staging) =>
      stageRecovery(staging, options, deps),
    );
    return { ...result, oldDataPaths: listReplacedData(dataDir) };
  });
}

async function stageRecovery(
  staging: string,
  options: RecoverOptions,
  { clock, random }: RecoverDeps,
): Promise<Omit<RecoverResult, 'oldDataPaths'>> {
  const { dataDir } = options;
  // The server's user could not clear a lock of root that a kill leaves behind.
  const lockFiles = fs.readdirSync(dataDir).filter(isLockFile);
  giveToOwner(
    lockFiles.map((name) => join(dataDir, name)),
    dataDir,
  );
  const old = await stageSource(staging, options, clock);
  const plan = await options.planFiles?.(describeSource(old));
  await checkRecovery(old, plan, options);
  options.onProgress('starting a new cluster');
  const newRevision = chooseRevision(old.highestRevision, clock.now());
  await startNewCluster(staging, old, newRevision, random);
  const { revision, keyCount } = old.source;
  const files = (await plan?.writeFiles()) ?? [];
  const names = fs.readdirSync(staging, { recursive: true, encoding: 'utf8' });
  giveToOwner([...files, staging, ...names.map((name) => join(staging, name))], dataDir);
  return { keptRevision: revision, keyCount, newRevision };
}

/**
 * Under sudo, gives files to the owner of the data directory. A volume may belong to root although
 * the server runs as another user, who then owns `member` and `pki`.
 */
function giveToOwner(paths: readonly string[], dataDir: string): void {
  if (process.geteuid?.() !== 0) return;
  const owner = [dataDir, join(dataDir, 'member'), join(dataDir, 'pki')]
    .map((path) => fs.statSync(path, { throwIfNoEntry: false }))
    .find((stats) => stats !== undefined && stats.uid !== 0);
  if (owner) for (const path of paths) fs.lchownSync(path, owner.uid, owner.gid);
}

const describeSource = ({ source, replaced }: StagedData): RecoverySource => ({
  sealedKeys: source.sealedKeys,
  encryptionKeys: [...source.values.encryptionKeys],
  replaced: replaced && {
    isSameCluster: replaced.origin === 'same-cluster',
    encryptionKeys: [...replaced.values.encryptionKeys],
  },
});

/** Reports all reasons for a refusal at once, because --force overrides them all. */
async function checkRecovery(
  { source, replaced, peers }: StagedData,
  plan: RecoveryPlan | undefined,
  options: RecoverOptions,
): Promise<void> {
  const { dataDir, from, isForced, onWarning } = options;
  const foreign = `${from} is from another cluster than the data in ${dataDir}`;
  const isForeign = replaced?.origin === 'another-cluster';
  const erasesAll = source.keyCount === 0 && replaced !== undefined && replaced.keyCount > 0;
  if (from !== undefined && replaced?.origin === 'unknown')
    onWarning(
      `${from} has no write in common with the data that it replaces, so it may be from another cluster`,
    );
  // The directory's key is not kept, because the recovery may be meant to undo an attacker's writes.
  const ownRecoveryKey = replaced?.values.recoveryKey;
  if (ownRecoveryKey !== undefined && ownRecoveryKey !== source.values.recoveryKey)
    onWarning(
      `${from} does not have the recovery key that ${dataDir} uses, so later snapshots are not sealed to it. After the start, run frontdesk snapshot key --force`,
    );
  if (isForced) {
    if (isForeign) onWarning(foreign);
    return;
  }
  const forceAdvice = `--force continues, and keeps the replaced data in ${join(dataDir, 'member.old-TIME')}`;
  const reasons = [...(plan?.objections ?? [])];
  if (erasesAll)
    reasons.unshift(
      `${from} has no keys. Name another snapshot with --from. Otherwise, ${forceAdvice}`,
    );
  else if (isForeign)
    reasons.unshift(
      `${foreign}. Check --from and --data-dir. If the server has lost its data and started empty, this is expected: ${forceAdvice}`,
    );
  const runningPeers = await describeRunningPeers(peers);
  if (runningPeers !== undefined) reasons.push(runningPeers);
  if (reasons.length > 0) throw new BackupRejectedError(reasons.join('. Also, '));
}

/**
 * No store sustains 100,000 revisions a second. Until the year 2286, the result has at most 15
 * digits, which is what backup/snapshot-directory.ts and the console's routes accept.
 */
const revisionsPerMs = 100;
const minRevisionBump = 1_000_000_000;

/**
 * Returns a revision above all that clients may have seen. It follows the clock, because an earlier
 * recovery from the same snapshot may have left no other trace on this machine.
 */
export function chooseRevision(highestKnown: number, nowMs: number): number {
  const fromClock = minRevisionBump + Math.floor(nowMs) * revisionsPerMs;
  return fromClock > highestKnown ? fromClock : highestKnown + minRevisionBump;
}

/** Rewrites the staged database as the state of a newly bootstrapped member, and creates its WAL. */
async function startNewCluster(
  staging: string,
  old: StagedData,
  revision: number,
  random: () => number,
): Promise<void> {
  const newId = (): bigint => BigInt(`0x${randomId(random)}`);
  const identity = { clusterId: newId(), memberId: newId() };
  const { name = defaultMemberName, peerUrls = [defaultPeerUrl] } = old.self ?? {};
  const members = [{ id: identity.memberId, name, peerUrls, clientUrls: [], isLearner: false }];

  const backend = await openLmdbBackend(join(staging, 'snap'), { skipsCheck: true });
  try {
    // An alarm belongs to an old member. The new one raises its own if the cause remains.
    const alarmRemovals = [...backend.scan('alarm')].map(({ key }): BackendWrite => ({
      bucket: 'alarm',
      key,
    }));
    await backend.commit([
      ...alarmRemovals,
      // A former member learns from these IDs that its data is outdated: see member/start/.
      ...old.memberIds.flatMap(memberRemovalWrites),
      ...newClusterWrites({ ...bootstrapPosition, members }),
      ...revisionBumpWrites(revision),
      historyIdWrite(partialHistoryId(revision)),
    ]);
  } finally {
    await backend.close();
  }

  // A member's own data keeps its format, so that a rollback remains possible.
  const position = { ...bootstrapPosition, members, formatVersion: old.source.formatVersion };
  await createWal(nodeDisk(join(staging, 'wal')), identity, bootstrapHardState, position);
}
