// Flags for the audit log's destination, policy and rotation.
import { requireFlag, type FlagTable, type FlagValues } from '../../runtime/options/flag-parser.ts';
import { boolean, integerIn } from './parser/value-parsers.ts';
import { fileFlag } from './parser/flag-builders.ts';

export const auditFlags = {
  'audit-log-path': fileFlag(
    'File to append audit events to, as audit.k8s.io/v1 JSON lines. Use - for stdout.',
  ),
  'audit-log-maxsize': {
    value: 'MEGABYTES',
    default: '100',
    help: 'Size in megabytes at which the audit log is rotated. 0 disables rotation.',
    parse: integerIn(0, 1_000_000),
  },
  'audit-log-maxbackup': {
    value: 'COUNT',
    default: '100',
    help: 'Maximum number of rotated audit logs to retain. 0 means no limit.',
    parse: integerIn(0, 1_000_000),
  },
  'audit-log-maxage': {
    value: 'DAYS',
    default: '366',
    help: 'Maximum number of days to retain rotated audit logs. 0 means no limit.',
    parse: integerIn(0, 1_000_000),
  },
  'audit-log-compress': {
    value: 'BOOL',
    default: 'false',
    help: 'Compress rotated audit logs with gzip.',
    parse: boolean,
  },
  'audit-policy-file': fileFlag(
    'Audit Policy file (audit.k8s.io/v1). Default: log everything except tokens and the contents of Secrets and ConfigMaps.',
  ),
} as const satisfies FlagTable;

export interface AuditConfig {
  /** `-` selects stdout, and undefined disables the audit log. */
  readonly path: string | undefined;
  readonly policyFile: string | undefined;
  readonly rotation: AuditRotation;
}

export interface AuditRotation {
  readonly maxBytes: number;
  /** The number of rotated files to retain. 0 means no limit. */
  readonly maxBackups: number;
  /** The number of days to retain rotated files. 0 means no limit. */
  readonly maxAgeDays: number;
  readonly isCompressed: boolean;
}

export const auditConfig = (values: FlagValues<typeof auditFlags>): AuditConfig => ({
  path: values['audit-log-path'],
  policyFile: values['audit-policy-file'],
  rotation: {
    // A size of 0 disables rotation.
    maxBytes: requireFlag(values, 'audit-log-maxsize') * 2 ** 20 || Infinity,
    maxBackups: requireFlag(values, 'audit-log-maxbackup'),
    maxAgeDays: requireFlag(values, 'audit-log-maxage'),
    isCompressed: requireFlag(values, 'audit-log-compress'),
  },
});
