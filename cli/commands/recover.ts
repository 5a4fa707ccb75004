// `frontdesk recover` makes a stopped server the only member of a new cluster, and says what to do next.
import { describeValue } from '../../apiserver/storage/describe-value.ts';
import { fileFlag, switchFlag } from '../../cluster/flags/parser/flag-builders.ts';
import { nonEmpty } from '../../cluster/flags/parser/value-parsers.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import { parseArguments, UsageError } from '../../runtime/options/flag-parser.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import {
  dataDirOfDatabase,
  isSameDirectory,
  recoverDataDir,
  type RecoverResult,
  type RecoverySource,
} from '../../store/index.ts';
import { ProgressLine } from '../output/progress-line.ts';
import { limitGarbage } from '../process/limit-garbage.ts';
import { planKeys, readRecoveryKeyFile, type KeyPlan } from './recover-keys.ts';

export const recoverFlags = {
  'data-dir': {
    value: 'DIR',
    default: './frontdesk-data',
    help: 'Data directory of the stopped server.',
    parse: nonEmpty,
  },
  from: fileFlag("Snapshot, or a member's database file, to use instead of the directory's data."),
  'recovery-key': fileFlag(
    "File with the key from `snapshot key`, to restore the server's keys and encryption configuration from --from.",
  ),
  force: switchFlag(
    'Recover even if a member of the old cluster still answers, --from is from another cluster, or keys seem to be missing.',
  ),
};

export async function recover(argv: readonly string[]): Promise<number> {
  // The directory must be the one that `serve` uses. The other flags are too risky for a variable.
  const env = { FRONTDESK_DATA_DIR: process.env['FRONTDESK_DATA_DIR'] };
  const withoutDefault = { ...recoverFlags['data-dir'], default: undefined };
  const table = { ...recoverFlags, 'data-dir': withoutDefault };
  const { flags, positionals } = parseArguments(table, argv, env);
  if (positionals.length > 0)
    throw new UsageError('recover takes no arguments: use --data-dir DIR and --from SNAPSHOT');
  const { from, 'recovery-key': keyPath } = flags;
  if (keyPath !== undefined && from === undefined)
    throw new UsageError('--recovery-key needs a snapshot: name one with --from');
  const keyFile = keyPath === undefined ? undefined : readRecoveryKeyFile(keyPath);
  const dataDir = flags['data-dir'] ?? defaultDataDirFor(from);
  const progress = new ProgressLine(process.stderr);
  const garbageLimit = limitGarbage(systemClock);
  const warnings: string[] = [];
  let keyPlan: KeyPlan | undefined;
  const planFiles = async (source: RecoverySource): Promise<KeyPlan> => {
    keyPlan = await planKeys(source, { dataDir, from: from ?? dataDir, keyFile });
    return keyPlan;
  };
  const options = {
    dataDir,
    from,
    isForced: flags.force === true,
    describeValue,
    planFiles,
    onProgress: (activity: string) => {
      progress.update(activity);
      garbageLimit.check();
    },
    onWarning: (text: string) => void warnings.push(text),
  };
  const result = await recoverDataDir(options, { clock: systemClock, random: Math.random }).finally(
    () => {
      progress.stop();
      garbageLimit.stop();
    },
  );
  if (from !== undefined) warnings.push(...(keyPlan?.warnings ?? []));
  for (const warning of warnings) process.stderr.write(`warning: ${printable(warning)}\n`);
  for (const line of describeResult(result, dataDir, from, keyPlan?.encryptionConfigPath))
    process.stdout.write(`${printable(line)}\n`);
  return 0;
}

/** @throws UsageError if `from` suggests that the operator means another directory. */
function defaultDataDirFor(from: string | undefined): string {
  const dataDir = recoverFlags['data-dir'].default;
  const home = from === undefined ? undefined : dataDirOfDatabase(from);
  if (home === undefined || isSameDirectory(home, dataDir)) return dataDir;
  throw new UsageError(
    `--from is the database of ${home}, but the recovery would go into ${dataDir}. Name the directory to recover with --data-dir`,
  );
}

function* describeResult(
  { keyCount, keptRevision, newRevision, oldDataPaths }: RecoverResult,
  dataDir: string,
  from: string | undefined,
  encryptionConfigPath: string | undefined,
): Iterable<string> {
  yield `Recovered ${keyCount} ${keyCount === 1 ? 'key' : 'keys'} at revision ${keptRevision} from ${from ?? dataDir}.`;
  yield `The new cluster starts at revision ${newRevision}, so every client will list again.`;
  if (oldDataPaths.length > 0)
    yield `The old data is in ${oldDataPaths.join(' and ')}. Delete it when you no longer need it.`;
  if (encryptionConfigPath === undefined)
    yield `Start the server on ${dataDir} with its usual flags, including any --encryption-provider-config.`;
  else {
    yield `The snapshot's encryption keys are in ${encryptionConfigPath}. Every member needs that file, in place of any other.`;
    yield `Start the server on ${dataDir} with its usual flags and --encryption-provider-config=${encryptionConfigPath}`;
  }
  // A repeated recovery no longer knows the former members.
  yield "It is now the only member. If there were others, move member/ out of each one's data directory, and start it with --join and a token from frontdesk member token.";
}
