// Opens the audit log, on a file or stdout, and loads the audit policy.
import { realpathSync, statSync } from 'node:fs';
import { parse } from 'node:path';
import type { AuditRotation } from '../../flags/audit-flags.ts';
import type { Config } from '../../flags/config.ts';
import { AuditLog } from '../../../apiserver/http/audit/audit-log.ts';
import {
  compileAuditPolicy,
  defaultPolicy,
  parseAuditPolicy,
} from '../../../apiserver/http/audit/policy.ts';
import { literalName } from '../../../runtime/files/git-ignore.ts';
import { excludeFromGit, protectStdout } from '../../../runtime/files/protect-secret.ts';
import { sleep, systemClock } from '../../../runtime/time/clock.ts';
import type { ServerContext } from '../server-context.ts';
import { readFlagFile, flagFileError } from '../flag-files.ts';
import { keepProcessAlive } from '../../../runtime/process/keep-process-alive.ts';
import { lacksReader, RotatingLogFile } from './rotating-log-file.ts';

/**
 * How long shutdown waits to audit controllers' pending writes, which never finish without a
 * quorum.
 */
const drainTimeoutMs = 300;
const readerPollIntervalMs = 100;

/** The log is closed when the server stops. */
export async function openAuditLog(
  { audit: { path, policyFile, rotation } }: Config,
  context: ServerContext,
): Promise<AuditLog | undefined> {
  const { lifetime, log: logger } = context;
  // An invalid policy fails startup even if no audit log is configured.
  const policy =
    policyFile === undefined
      ? compileAuditPolicy(defaultPolicy)
      : await readFlagFile('audit-policy-file', policyFile, (source) =>
          parseAuditPolicy(source, (errors) => {
            logger('audit policy has errors', { file: policyFile, mistakes: errors.join(', ') });
          }),
        );
  if (path === undefined) return undefined;
  const file = await openFile(path, rotation, context);
  protectLog(path);
  const log = new AuditLog(file, policy, systemClock);
  log.onRejected = () => {
    logger('requests are refused because the audit log is stalled', { file: path });
  };
  file.onFailure = (error) => {
    logger('background task failed', { task: 'write the audit log' }, error);
  };
  file.onLinesDropped = (lines) => {
    logger('audit events were lost at shutdown', { file: path, events: String(lines) });
  };
  lifetime.defer(async () => {
    await keepProcessAlive(Promise.race([log.settled(), sleep(systemClock, drainTimeoutMs)]));
    file.stopRetrying();
    await keepProcessAlive(log.close());
  });
  return log;
}

/** The log can hold stored objects. A new file is private, and an existing one keeps its mode. */
function protectLog(path: string): void {
  if (path === '-') protectStdout();
  else if (statSync(path).isFile()) {
    const { name, ext } = parse(path);
    const rotatedFiles = `${literalName(name)}-????-??-??T*${literalName(ext)}*`;
    excludeFromGit(realpathSync(path), [rotatedFiles]);
  }
}

/** Waits for the reader of a FIFO, which may start after the server. */
async function openFile(
  path: string,
  rotation: AuditRotation,
  { clock, starting, log }: ServerContext,
): Promise<RotatingLogFile> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await RotatingLogFile.open(path, rotation, clock);
    } catch (error) {
      if (!(await lacksReader(path, error))) throw flagFileError('audit-log-path', path, error);
    }
    if (attempt === 1) log('waiting for a reader of the audit log', { file: path });
    await sleep(systemClock, readerPollIntervalMs, starting);
    starting.throwIfAborted();
  }
}
