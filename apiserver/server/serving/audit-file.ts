// Opens the audit log: a file that is appended to, or stdout, and the policy that says what comes into it.
import { createWriteStream } from 'node:fs';
import type { Config } from '../../flags/config.js';
import { AuditLog } from '../../http/audit/audit-log.js';
import { auditPolicyOf, defaultPolicy, parseAuditPolicy } from '../../http/audit/policy.js';
import { pause, systemClock } from '../../../store/index.js';
import type { Ground } from '../server-context.js';
import { readNamed, unusable } from '../flag-files.js';
import { stayFor } from '../keep-process-alive.js';
import { RotatedFile } from './rotating-log-file.js';

/** For the writes that controllers have begun: without a majority they would not end. */
const lastLinesMaxMs = 300;

/** It is closed with the server. */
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
  // A faulty one ends the start also where there is no log yet.
  const policy =
    policyFile === undefined
      ? auditPolicyOf(defaultPolicy)
      : await readNamed('audit-policy-file', policyFile, (source) =>
          parseAuditPolicy(source, (mistakes) => {
            tell('audit policy has mistakes', { file: policyFile, mistakes: mistakes.join(', ') });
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
