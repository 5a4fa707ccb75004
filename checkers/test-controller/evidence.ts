// Describes what a controller did, for findings and diagnoses.
import { summarizeByCount } from '../../cluster/test-controls/diagnosis.js';
import { isRejected, writeVerbs } from '../../cluster/test-controls/match.js';
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.js';
import { formatKey } from './normalize.js';
import { isBackground, type Run } from './run.js';

export interface Evidence {
  /** The last writes and rejected requests, oldest first. */
  readonly requests: readonly string[];
  readonly log: readonly string[];
}

const maxRequests = 8;
const maxLogLines = 30;
/** The number of errors that are shown although they precede the last requests or log lines. */
const maxEarlierErrors = 3;
/** The last alternative is klog's prefix for errors. */
const errorPattern = /(?:error|exception|panic|fatal)\b|^[EF]\d{4} /i;

/** Returns text such as `patch Website/status default/shop`. */
function describeRequest(record: RequestRecord): string {
  const { verb, kind, resource, subresource, namespace, generateName, path } = record;
  const name = record.name || (generateName === undefined ? '' : `${generateName}*`);
  const target = `${kind || resource || path}${subresource && `/${subresource}`}`;
  return `${verb} ${name === '' ? target : formatKey(target, namespace, name)}`;
}

function isNotable(record: RequestRecord): boolean {
  const isWrite = writeVerbs.includes(record.verb);
  const isError = isRejected(record) && (isWrite || record.code !== 404);
  // A controller that cannot acquire its Lease does nothing else.
  if (record.resource === 'leases') return isError;
  return !isBackground(record) && (isWrite || isError);
}

function describeOutcome(
  { code, reason, changed, fault }: RequestRecord,
  crashRuleId?: number,
): string {
  if (fault !== undefined && fault.id === crashRuleId)
    return 'committed, then the controller was killed';
  if (fault?.type === 'lost-response') return 'committed, but the response was lost';
  const note = fault ? '(injected)' : changed === false ? '(no change)' : '';
  return [code ?? 'no response', reason, note].filter(Boolean).join(' ');
}

/** Replaces each sequence of lines that are not kept with one line. */
function excerpt(
  lines: readonly string[],
  isKept: (index: number) => boolean,
  describeGap: (length: number) => string,
): string[] {
  const kept = [...lines.entries()].filter(([index]) => isKept(index));
  return kept.flatMap(([index, line], position) => {
    const length = index - (kept[position - 1]?.[0] ?? -1) - 1;
    return length === 0 ? [line] : [describeGap(length), line];
  });
}

/** Returns the last `count` lines, after the last errors that precede them. */
export function excerptLog(lines: readonly string[], count: number): string[] {
  const start = lines.length - count;
  const errors = lines
    .flatMap((line, index) => (index < start && errorPattern.test(line) ? [index] : []))
    .slice(-maxEarlierErrors);
  return excerpt(
    lines,
    (index) => index >= start || errors.includes(index),
    () => '(…)',
  );
}

/** Returns the last requests, after the one that met the fault and the first distinct errors. */
export function excerptRequests(records: readonly RequestRecord[], crashRuleId?: number): string[] {
  const notable = records.filter(isNotable);
  const lines = notable.map(
    (record) => `${describeRequest(record)}: ${describeOutcome(record, crashRuleId)}`,
  );
  const rejected = notable.map((record) => isRejected(record) && record.fault === undefined);
  const errors = [...new Set(lines.filter((_, index) => rejected[index]))]
    .slice(0, maxEarlierErrors)
    .map((line) => lines.indexOf(line));
  const isKept = (index: number): boolean =>
    index >= lines.length - maxRequests ||
    errors.includes(index) ||
    notable[index]?.fault !== undefined;
  return excerpt(lines, isKept, (length) => `(${length} more)`);
}

/** Covers the requests after `afterId`. */
export const collectEvidence = (run: Run, afterId: number): Evidence => ({
  requests: excerptRequests(run.requests(afterId), run.crashRuleId),
  log: excerptLog(run.controller.log, maxLogLines),
});

/** Returns lines such as `40 x update Website/status default/shop: 200`. */
export const summarizeWrites = (run: Run, afterId: number): string[] =>
  summarizeByCount(
    run.requests(afterId).filter((record) => isNotable(record) && record.changed !== false),
    (record) => {
      const name = record.generateName === undefined ? record.name : '';
      return `${describeRequest({ ...record, name })}: ${record.code ?? 'no response'}`;
    },
    ({ message }) => (message === undefined ? '' : ` ${message}`),
  );
