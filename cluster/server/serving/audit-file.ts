// Opens the audit log, on a file or stdout, and loads the audit policy.
import { createWriteStream } from 'node:fs';
import type { Config } from '../../flags/config.js';
import { AuditLog } from '../../../apiserver/http/audit/audit-log.js';
import {
  compileAuditPolicy,
  defaultPolicy,
  parseAuditPolicy,
} from '../../../apiserver/http/audit/policy.js';
import { sleep, systemClock } from '../../../runtime/time/clock.js';
import type { ServerContext } from '../server-context.js';
import { readFlagFile, flagFileError } from '../flag-files.js';
import { keepProcessAlive } from '../../../runtime/process/keep-process-alive.js';
import { RotatingLogFile } from './rotating-log-file.js';

/**
 * How long shutdown waits to audit controllers' pending writes, which never finish without a
 * quorum.
 */
const drainTimeoutMs = 300;

/** The log is closed when the server stops. */
export async function openAuditLog(
  config: Config,
  context: ServerContext,
): Promise<AuditLog | undefined> {
  const log = await createAuditLog(config, context);
  if (log === undefined) return undefined;
  context.lifetime.defer(async () => {
    await keepProcessAlive(Promise.race([log.settled(), sleep(systemClock, drainTimeoutMs)]));
    await log.close();
  });
  return log;
}

async function createAuditLog(
  { audit: { path, policyFile, rotation } }: Config,
  { clock, log: logger }: Pick<ServerContext, 'clock' | 'log'>,
): Promise<AuditLog | undefined> {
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
  if (path === '-') return new AuditLog(createWriteStream('', { fd: 1, autoClose: false }), policy);
  try {
    const file = await RotatingLogFile.open(path, rotation, clock);
    const log = new AuditLog(file, policy);
    file.onFailure = (error) => {
      logger('background task failed', { task: 'write the audit log' }, error);
    };
    file.onLinesDropped = (lines) => {
      log.dropped += lines;
    };
    return log;
  } catch (error) {
    throw flagFileError('audit-log-path', path, error);
  }
}
