// Opens the audit log, on a file or stdout, and loads the audit policy.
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
  { audit: { path, policyFile, rotation } }: Config,
  { clock, lifetime, log: logger }: ServerContext,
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
  const file = await RotatingLogFile.open(path, rotation, clock).catch((error: unknown) => {
    throw flagFileError('audit-log-path', path, error);
  });
  const log = new AuditLog(file, policy);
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
