// Opens the audit log, on a file or stdout, and loads the audit policy.
import { createWriteStream } from 'node:fs';
import type { Config } from '../../flags/config.js';
import { AuditLog } from '../../http/audit/audit-log.js';
import { auditPolicyOf, defaultPolicy, parseAuditPolicy } from '../../http/audit/policy.js';
import { pause, systemClock } from '../../../store/index.js';
import type { Ground } from '../server-context.js';
import { readNamed, unusable } from '../flag-files.js';
import { stayFor } from '../keep-process-alive.js';
import { RotatedFile } from './rotating-log-file.js';

/**
 * How long shutdown waits to audit controllers' pending writes, which never finish without a
 * quorum.
 */
const lastLinesMaxMs = 300;

/** The log is closed when the server stops. */
export async function openAuditLog(config: Config, ground: Ground): Promise<AuditLog | undefined> {
  const log = await open(config, ground);
  if (log === undefined) return undefined;
  ground.lifetime.closesLater(async () => {
    await stayFor(Promise.race([log.settled(), pause(systemClock, lastLinesMaxMs)]));
    await log.close();
  });
  return log;
}

async function open(
  { audit: { path, policyFile, rotation } }: Config,
  { clock, log: tell }: Pick<Ground, 'clock' | 'log'>,
): Promise<AuditLog | undefined> {
  // An invalid policy fails startup even if no audit log is configured.
  const policy =
    policyFile === undefined
      ? auditPolicyOf(defaultPolicy)
      : await readNamed('audit-policy-file', policyFile, (source) =>
          parseAuditPolicy(source, (mistakes) => {
            tell('audit policy has errors', { file: policyFile, mistakes: mistakes.join(', ') });
          }),
        );
  if (path === undefined) return undefined;
  if (path === '-') return new AuditLog(createWriteStream('', { fd: 1, autoClose: false }), policy);
  try {
    const file = await RotatedFile.open(path, rotation, clock);
    const log = new AuditLog(file, policy);
    file.tellLost = (lines) => {
      log.dropped += lines;
    };
    return log;
  } catch (error) {
    throw unusable('audit-log-path', path, error);
  }
}
