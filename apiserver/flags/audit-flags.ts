// Flags for the audit log's destination, policy and rotation.
import { must, type FlagTable, type FlagValues } from './parser/parse.js';
import { boolean, integerIn, nonEmpty } from './parser/value-parsers.js';

export const auditFlags = {
  'audit-log-path': {
    value: 'FILE',
    fallback: undefined,
    help: 'append what happened to each request as JSON lines of audit.k8s.io/v1; - is stdout',
    parse: nonEmpty,
  },
  'audit-log-maxsize': {
    value: 'MEGABYTES',
    fallback: '100',
    help: 'size at which the audit log gets its time in its name and a new one is begun; 0: any',
    parse: integerIn(0, 1_000_000),
  },
  'audit-log-maxbackup': {
    value: 'COUNT',
    fallback: '100',
    help: 'old audit logs to keep; 0: any number',
    parse: integerIn(0, 1_000_000),
  },
  'audit-log-maxage': {
    value: 'DAYS',
    fallback: '366',
    help: 'how long to keep old audit logs; 0: for ever',
    parse: integerIn(0, 1_000_000),
  },
  'audit-log-compress': {
    value: 'BOOL',
    fallback: 'false',
    help: 'pack old audit logs with gzip',
    parse: boolean,
  },
  'audit-policy-file': {
    value: 'FILE',
    fallback: undefined,
    help: 'Policy of audit.k8s.io/v1: how much of which requests; unset: all but tokens and the contents of Secrets and ConfigMaps',
    parse: nonEmpty,
  },
} as const satisfies FlagTable;

export interface AuditConfig {
  /** `-` selects stdout, and undefined disables the audit log. */
  readonly path: string | undefined;
  readonly policyFile: string | undefined;
  readonly rotation: AuditRotation;
}

export interface AuditRotation {
  readonly bytesMax: number;
  /** The number of rotated files to retain. 0 means no limit. */
  readonly countMax: number;
  /** The number of days to retain rotated files. 0 means no limit. */
  readonly daysMax: number;
  readonly isPacked: boolean;
}

export const auditConfig = (values: FlagValues<typeof auditFlags>): AuditConfig => ({
  path: values['audit-log-path'],
  policyFile: values['audit-policy-file'],
  rotation: {
    bytesMax: must(values, 'audit-log-maxsize') * 2 ** 20 || Infinity,
    countMax: must(values, 'audit-log-maxbackup'),
    daysMax: must(values, 'audit-log-maxage'),
    isPacked: must(values, 'audit-log-compress'),
  },
});
